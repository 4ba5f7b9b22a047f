package dev.mqttdq.config.validation;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.message.TopicFilter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds forwarding loops: chains of bridges in which each receives what the previous one publishes, back to the first.
 * Topics are traced through filters, exclusions, prefixes and templates; a bridge with a hop limit or a site name
 * breaks a loop. Forwarding between brokers outside the configuration is not visible here.
 */
public final class LoopFinder {

    private static final int SAMPLE_ROUNDS = 20;

    private final List<BridgeSettings> bridges;
    private final Predicate<BrokerSettings> isListener;
    private final int longest;
    private final Set<Step> harmless = new HashSet<>();
    private final List<Step> way = new ArrayList<>();
    private final List<Loop> loops = new ArrayList<>();

    /** A set of topics that enter a bridge. */
    private record Step(BridgeSettings bridge, TopicPattern topics) {}

    /**
     * @param bridges the bridges of the loop, in forwarding order
     * @param topics an example of the topics that loop
     * @param certain false if a {@code remote_topic} selects single levels, so that a message may stop matching after
     *     some rounds
     */
    record Loop(List<BridgeSettings> bridges, String topics, boolean certain) {}

    private LoopFinder(Collection<BridgeSettings> all, Predicate<BrokerSettings> isListener) {
        this.isListener = isListener;
        bridges = all.stream()
                .filter(bridge -> bridge.enable() && bridge.maxHops() == 0)
                .filter(bridge -> !bridge.needsSiteTagAt(bridge.source()) || !bridge.needsSiteTagAt(bridge.remote()))
                .toList();
        longest = 2
                + bridges.stream()
                        .flatMap(bridge -> bridge.filterTopic().all().stream())
                        .mapToInt(filter -> filter.value().split("/", -1).length)
                        .max()
                        .orElse(0);
    }

    /** Returns one loop for each set of bridges. */
    static List<Loop> among(Collection<BridgeSettings> bridges, Predicate<BrokerSettings> isListener) {
        LoopFinder finder = new LoopFinder(bridges, isListener);
        finder.bridges.forEach(bridge -> bridge.filterTopic()
                .all()
                .forEach(filter -> finder.follow(bridge, TopicPattern.of(filter.delivered()))));
        return finder.loops;
    }

    private void follow(BridgeSettings bridge, TopicPattern topics) {
        Step step = new Step(bridge, topics);
        int before = way.indexOf(step);
        if (before >= 0) {
            found(way.subList(before, way.size()));
        } else if (!topics.isWithin(bridge.excluded()) && harmless.add(step)) {
            way.add(step);
            List<TopicPattern> published = topics.through(bridge, longest);
            bridges.stream()
                    .filter(next -> next.source().isListener()
                            ? isListener.test(bridge.remote())
                            : areOne(bridge.remote(), next.source()))
                    .filter(next -> !skipsOutputOf(bridge, next))
                    .forEach(next -> next.filterTopic().all().stream()
                            .flatMap(filter -> published.stream()
                                    .flatMap(pattern -> pattern.matching(filter.delivered()).stream()))
                            .forEach(taken -> follow(next, taken)));
            way.remove(way.size() - 1);
        }
    }

    /**
     * Whether the next bridge recognizes the site tag of this one and skips its messages. The tag may be lost elsewhere
     * in a chain, so it counts only between two direct neighbours.
     */
    private static boolean skipsOutputOf(BridgeSettings bridge, BridgeSettings next) {
        return bridge.needsSiteTagAt(bridge.remote())
                && next.needsSiteTagAt(next.source())
                && Objects.equals(bridge.site(), next.site());
    }

    /** Whether the two are the same broker, or can be during a failover. */
    public static boolean areOne(BrokerSettings broker, BrokerSettings other) {
        return broker.key().equals(other.key())
                || broker.servers().stream()
                        .filter(ServerAddress::isKnown)
                        .anyMatch(server -> other.servers().stream().anyMatch(server::isSamePlaceAs));
    }

    private void found(List<Step> round) {
        List<BridgeSettings> members =
                round.stream().map(Step::bridge).distinct().toList();
        boolean certain =
                members.stream().noneMatch(bridge -> bridge.remoteTopic().selectsLevels()) || circulates(round);
        Predicate<Loop> same = loop -> Set.copyOf(loop.bridges).equals(Set.copyOf(members));
        loops.removeIf(loop -> certain && !loop.certain && same.test(loop));
        if (loops.stream().noneMatch(same)) {
            loops.add(new Loop(members, round.get(0).topics().toString(), certain));
        }
    }

    /**
     * Whether a sample topic really goes round the loop many times. That confirmation is needed because a
     * {@link TopicPattern} does not track which levels are equal, or how many there are.
     */
    private static boolean circulates(List<Step> round) {
        String topic = round.get(0).topics().toString().replaceAll("[+#]", "x");
        for (int step = 0; step < SAMPLE_ROUNDS * round.size() && topic.length() < TopicFilter.MAX_BYTES; step++) {
            BridgeSettings bridge = round.get(step % round.size()).bridge();
            boolean forwarded = bridge.filterTopic().matches(topic)
                    && !bridge.excluded().matches(topic)
                    && bridge.remoteTopicProblem(topic) == null;
            if (!forwarded || bridge.batch().isEnabled() || bridge.unbatch()) {
                return false;
            }
            topic = bridge.remoteTopic(topic);
        }
        return true;
    }
}
