package dev.mqttdq.bridge.retained;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The bridges that carry a bridge's topics in the opposite direction. A pair counts only if at least one of the two has
 * {@code restore_retained}.
 *
 * @param filters the bridge's own filters that are carried in both directions
 */
record TwoWayBridges(List<String> names, Set<TopicFilter> filters) {

    static final TwoWayBridges NONE = new TwoWayBridges(List.of(), Set.of());

    static TwoWayBridges of(BridgeSettings bridge, List<BridgeSettings> candidates) {
        List<String> names = new ArrayList<>();
        Set<TopicFilter> filters = new HashSet<>();
        for (BridgeSettings other : candidates) {
            if (!other.name().equals(bridge.name()) && (bridge.restoreRetained() || other.restoreRetained())) {
                List<TopicFilter> shared = feeding(bridge, other);
                if (!shared.isEmpty() && !feeding(other, bridge).isEmpty()) {
                    names.add(other.name());
                    filters.addAll(shared);
                }
            }
        }
        return new TwoWayBridges(List.copyOf(names), Set.copyOf(filters));
    }

    /** The filters of one bridge whose output the other one subscribes to. */
    private static List<TopicFilter> feeding(BridgeSettings from, BridgeSettings to) {
        if (!from.remote().key().equals(to.source().key())) {
            return List.of();
        }
        return from.filterTopic().widest().stream()
                .filter(filter -> from.remoteTopics(filter.value()).stream().anyMatch(topics -> receives(to, topics)))
                .toList();
    }

    private static boolean receives(BridgeSettings bridge, String topics) {
        return bridge.filterTopic().all().stream()
                .anyMatch(filter -> new FilterLevels(topics).overlaps(new FilterLevels(filter.value())));
    }
}
