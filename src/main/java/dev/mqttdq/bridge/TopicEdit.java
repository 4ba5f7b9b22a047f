package dev.mqttdq.bridge;

import dev.mqttdq.bridge.SelectionHistory.Topics;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.ClientIdHash;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compares the topics that a bridge forwarded before an edit with a configuration, to find the bridges that have taken
 * them over.
 *
 * @param server the address of the bridge's source
 */
record TopicEdit(String bridge, String server, SelectionHistory history, Configuration configuration) {

    /** The selection of a removed bridge. */
    static final Selection NOTHING = new Selection(TopicFilters.NONE, TopicFilters.NONE, 0, null, false);

    /**
     * A bridge that takes over topics.
     *
     * @param filters those of its subscriptions that may receive them
     * @param sameRemote whether it sends them to the same server, as the same user
     */
    record Successor(String name, Topics topics, List<TopicFilter> filters, boolean sameRemote) {}

    /** The warnings for a change that has not been applied yet. */
    static List<String> warnings(Configuration active, Configuration candidate) {
        List<String> warnings = new ArrayList<>();
        for (BridgeSettings before : active.bridges().values()) {
            String name = nameIn(candidate, before.name());
            Selection next = selection(name, candidate);
            if (before.enable() && !before.source().isListener() && !next.equals(Selection.of(before))) {
                SelectionHistory history = SelectionHistory.of(Selection.of(before))
                        .withNeighbours(neighbours(before, active))
                        .followedBy(next);
                warnings.addAll(new TopicEdit(name, before.source().server(), history, candidate).warnings());
            }
        }
        return warnings.stream().distinct().toList();
    }

    private static String nameIn(Configuration configuration, String name) {
        if (configuration.bridges().containsKey(name)) {
            return name;
        }
        return configuration.bridges().values().stream()
                .filter(other -> name.equals(other.renamedFrom()))
                .map(BridgeSettings::name)
                .findFirst()
                .orElse(name);
    }

    static Selection selection(String bridge, Configuration configuration) {
        BridgeSettings settings = configuration.bridges().get(bridge);
        return settings == null ? NOTHING : Selection.of(settings);
    }

    /** See {@link SelectionHistory#neighbours}. */
    static List<String> neighbours(BridgeSettings bridge, Configuration configuration) {
        return subscribers(bridge.source().server(), configuration)
                .filter(other -> !other.remote().hasSameAccount(bridge.remote()))
                .filter(other -> other.filterTopic().all().stream().anyMatch(bridge.filterTopic()::deliversAnyOf))
                .map(TopicEdit::fingerprint)
                .toList();
    }

    private static Stream<BridgeSettings> subscribers(String server, Configuration configuration) {
        return configuration.bridges().values().stream()
                .filter(bridge -> bridge.enable() && !bridge.source().isListener())
                .filter(bridge -> bridge.source().server().equals(server));
    }

    private static String fingerprint(BridgeSettings bridge) {
        return ClientIdHash.of(bridge.name()
                + Stream.of(bridge.filterTopic(), bridge.excluded())
                        .map(filters ->
                                filters.all().stream().map(TopicFilter::value).toList())
                        .toList());
    }

    List<Successor> successors() {
        return candidates()
                .map(this::asSuccessor)
                .filter(successor -> !successor.filters.isEmpty())
                .toList();
    }

    private Stream<BridgeSettings> candidates() {
        return subscribers(server, configuration)
                .filter(other -> !other.name().equals(bridge))
                .filter(other ->
                        hasSameRemote(other) || !history.unaffectedBridges().contains(fingerprint(other)));
    }

    private Successor asSuccessor(BridgeSettings other) {
        boolean sameRemote = hasSameRemote(other);
        List<TopicFilter> filters = other.filterTopic().widest().stream()
                .filter(filter -> takesOver(filter, sameRemote))
                .toList();
        return new Successor(other.name(), Topics.of(Selection.of(other)), filters, sameRemote);
    }

    private boolean takesOver(TopicFilter filter, boolean sameRemote) {
        if (sameRemote) {
            return overlapsRemovedFilter(filter) || overlapsNewExclusion(filter);
        }
        // A bridge to another remote never takes over excluded topics, because such an exclusion applies at once.
        return overlapsRemovedFilter(filter) && !history.current().excluded().deliversAllOf(filter);
    }

    /**
     * Whether the other bridge has the same remote as this one. A removed bridge has no settings any more, so its
     * stored list of the bridges with other remotes decides.
     */
    private boolean hasSameRemote(BridgeSettings other) {
        BridgeSettings settings = configuration.bridges().get(bridge);
        if (settings == null) {
            return !history.neighbours().contains(fingerprint(other));
        }
        return settings.remote().hasSameAccount(other.remote());
    }

    private Stream<TopicFilter> previousFilters() {
        return history.previous().stream().flatMap(topics -> topics.filter().all().stream());
    }

    private boolean overlapsRemovedFilter(TopicFilter filter) {
        TopicFilters current = history.current().filter();
        List<TopicFilter> removed =
                previousFilters().filter(old -> !current.deliversAllOf(old)).toList();
        return !current.deliversAllOf(filter) && new TopicFilters(removed).deliversAnyOf(filter);
    }

    private boolean overlapsNewExclusion(TopicFilter filter) {
        List<TopicFilter> added = history.current().excluded().all().stream()
                .filter(exclusion -> history.previous().stream()
                        .anyMatch(topics -> !topics.excluded().deliversAllOf(exclusion)))
                .toList();
        return new TopicFilters(added).deliversAnyOf(filter);
    }

    /** The ways in which the edit can lose or strand messages, each with its remedy. */
    List<String> warnings() {
        Stream<String> moves = candidates()
                .filter(other -> !hasSameRemote(other))
                .filter(other -> other.filterTopic().all().stream()
                        .anyMatch(filter -> overlapsRemovedFilter(filter) || overlapsNewExclusion(filter)))
                .map(other -> ("Bridge %1$s: topics move to bridge %2$s, which has another remote, so messages that the"
                                + " source still holds for %1$s can be lost. To lose none, first add bridge %2$s,"
                                + " let %1$s catch up, and then edit it")
                        .formatted(bridge, other.name()));
        Stream<String> queues = previousFilters()
                .flatMap(filter -> filter.brokerQueue().stream())
                .distinct()
                .filter(queue -> !isConsumed(queue))
                .map(queue -> ("Bridge %s: no bridge reads the broker's queue %s any more, so messages can stay in it."
                                + " Keep its filter until the queue is empty")
                        .formatted(bridge, Printable.of(queue)));
        return Stream.concat(moves, queues).toList();
    }

    private boolean isConsumed(String queue) {
        return subscribers(server, configuration)
                .flatMap(other -> other.filterTopic().all().stream())
                .flatMap(filter -> filter.brokerQueue().stream())
                .anyMatch(queue::equals);
    }
}
