package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.Records;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The differences between two configurations: for each bridge, and whether any message queue differs. It compares
 * resolved settings, including those of the remote, so spelling, order and explicit defaults make no difference.
 *
 * @param bridges the bridges that differ, by name
 * @param queues whether the settings of message queues or of the listener differ
 */
public record ConfigurationDiff(Map<String, Kind> bridges, boolean queues) {

    private static final Settings<BridgeSettings> BRIDGE = new Settings<>(BridgeSettings.class);

    /** How a bridge has changed, which decides whether it is rebuilt. */
    public enum Kind {
        /** The bridge is new, whether it is enabled or not. */
        ADDED("added"),
        /** The bridge is no longer configured. */
        REMOVED("removed"),
        /** The bridge was enabled and is now disabled. */
        DISABLED("disabled"),
        /** Only settings that are read for each message differ, so the connections and the subscription stay. */
        SENDING_ONLY("reconfigured"),
        /** Only the connections to the destination are replaced, so the subscription stays. */
        OUTBOUND_ONLY("rebuilt"),
        /** The bridge has to be stopped and restarted. */
        REBUILD("rebuilt");

        private final String word;

        Kind(String word) {
            this.word = word;
        }
    }

    public static ConfigurationDiff between(Configuration before, Configuration after) {
        Map<String, Kind> bridges = new TreeMap<>();
        Stream.concat(before.bridges().keySet().stream(), after.bridges().keySet().stream())
                .forEach(name -> {
                    Kind kind = kind(name, before, after);
                    if (kind != null) {
                        bridges.put(name, kind);
                    }
                });
        return new ConfigurationDiff(
                Collections.unmodifiableMap(bridges), !before.queues().equals(after.queues()));
    }

    private static @Nullable Kind kind(String bridge, Configuration before, Configuration after) {
        BridgeSettings old = before.bridges().get(bridge);
        BridgeSettings now = after.bridges().get(bridge);
        if (old == null) {
            return Kind.ADDED;
        }
        if (now == null) {
            return Kind.REMOVED;
        }
        if (old.enable() && !now.enable()) {
            return Kind.DISABLED;
        }
        // Every subscription depends on whether it is shared.
        boolean shared = after.cluster().enabled();
        if (shared != before.cluster().enabled()
                || shared && !before.shareGroup(old).equals(after.shareGroup(now))) {
            return Kind.REBUILD;
        }
        if (old.source().subscribesLike(now.source())) {
            return kind(Records.copy(BridgeSettings.class, old, Map.of("source", now.source())), now);
        }
        return Kind.REBUILD;
    }

    private static @Nullable Kind kind(BridgeSettings old, BridgeSettings now) {
        if (now.equals(old)) {
            return null;
        }
        // Turning batches on or off also concerns the inbound flow, which stores a batch stream ID with each message.
        if (old.batch().isEnabled() != now.batch().isEnabled()) {
            return Kind.REBUILD;
        }
        return switch (BRIDGE.effectOfChange(old, now)) {
            case LIVE -> Kind.SENDING_ONLY;
            case OUTBOUND -> Kind.OUTBOUND_ONLY;
            case REBUILD -> Kind.REBUILD;
        };
    }

    public boolean isEmpty() {
        return bridges.isEmpty() && !queues;
    }

    /** Summarizes the changes for the log. */
    @Override
    public String toString() {
        Stream<String> changes =
                bridges.entrySet().stream().map(bridge -> bridge.getKey() + " " + bridge.getValue().word);
        return isEmpty()
                ? "no bridge changed"
                : Stream.concat(
                                changes,
                                Stream.of("listener or queue settings changed").filter(any -> queues))
                        .collect(Collectors.joining(", "));
    }

    /** The names of the bridges with one of these kinds of change. */
    public List<String> bridges(Kind... kinds) {
        return bridges.keySet().stream()
                .filter(name -> List.of(kinds).contains(bridges.get(name)))
                .toList();
    }
}
