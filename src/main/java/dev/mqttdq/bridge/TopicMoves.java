package dev.mqttdq.bridge;

import dev.mqttdq.bridge.SelectionHistory.Topics;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.store.StorageException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the {@link TopicMove} of each bridge. It compares stored selections and sessions with the configuration, so it
 * also covers an edit while the service was stopped, and bridges on other instances. Belongs to the manager's thread.
 */
final class TopicMoves {

    private static final Logger log = LoggerFactory.getLogger(TopicMoves.class);
    private static final Selection NOTHING = new Selection(TopicFilters.NONE, TopicFilters.NONE, 0, null, false);

    private final BridgeContext context;
    private final StoredSelections selections;
    private final Supplier<Configuration> configuration;
    private final Predicate<String> draining;

    /** The last start of each bridge that has run in this process. */
    private final Map<String, Start> latest = new ConcurrentHashMap<>();

    private record Start(Topics topics, TopicMove move) {}

    /** @param draining whether a bridge is leaving its source, and so will not subscribe */
    TopicMoves(BridgeContext context, Supplier<Configuration> configuration, Predicate<String> draining) {
        this.context = context;
        this.configuration = configuration;
        this.draining = draining;
        selections = new StoredSelections(context.engine().catalog());
    }

    /** Call it once for each start of a bridge, or of the drain of a removed one. */
    TopicMove begin(LocalSubscription subscription) {
        String name = subscription.bridge();
        BridgeSettings settings = configuration.get().bridges().get(name);
        latest.keySet().retainAll(configuration.get().bridges().keySet());
        SelectionHistory history = load(subscription, settings);
        Start previous = latest.get(name);
        boolean fromReload = previous != null && (previous.move.isFinished() || previous.move.isFromReload());
        TopicMove move = history.formers().isEmpty() ? TopicMove.NONE : new Move(subscription, history, fromReload);
        latest.put(name, new Start(Topics.of(history.current()), move));
        return move;
    }

    /** @param settings null for a removed bridge, which gives up all its topics */
    private SelectionHistory load(LocalSubscription subscription, @Nullable BridgeSettings settings) {
        try {
            SelectionHistory stored = selections.history(subscription.bridge(), subscription.wanted());
            return settings == null ? stored.followedBy(NOTHING) : recordStart(subscription, settings, stored);
        } catch (StorageException e) {
            log.warn(
                    "Bridge {}: cannot read its earlier filters: {}; topics that have moved to another bridge stop at once",
                    subscription.bridge(),
                    e.getMessage());
            return SelectionHistory.of(subscription.wanted());
        }
    }

    private SelectionHistory recordStart(
            LocalSubscription subscription, BridgeSettings settings, SelectionHistory stored) {
        SelectionHistory history = stored;
        String formerName = Objects.requireNonNullElse(settings.renamedFrom(), "");
        if (!formerName.isEmpty() && !formerName.equals(stored.inherited())) {
            history = selections.history(formerName).map(stored::inheriting).orElse(stored);
        }
        List<String> neighbours = others(subscription, configuration.get())
                .filter(other ->
                        !other.remote().server().equals(settings.remote().server()))
                .filter(other -> other.filterTopic().overlaps(settings.filterTopic()))
                .map(TopicMoves::fingerprint)
                .toList();
        history = history.startedWith(neighbours, formerName);
        if (!history.equals(stored)) {
            selections.save(settings.name(), history);
        }
        return history;
    }

    private static Stream<BridgeSettings> others(LocalSubscription subscription, Configuration now) {
        return now.bridges().values().stream()
                .filter(other -> other.enable() && !other.name().equals(subscription.bridge()))
                .filter(other -> !other.source().isListener()
                        && other.source().server().equals(subscription.source().server()));
    }

    private static String fingerprint(BridgeSettings bridge) {
        return ClientIdHash.of(bridge.name()
                + Stream.of(bridge.filterTopic(), bridge.excluded())
                        .map(filters ->
                                filters.all().stream().map(TopicFilter::value).toList())
                        .toList());
    }

    private static boolean covers(TopicFilters filters, TopicFilter other) {
        return filters.all().stream()
                .anyMatch(filter -> new FilterLevels(filter.value()).covers(new FilterLevels(other.value())));
    }

    /** @param filters those of its subscriptions that may receive moved topics */
    private record Successor(String name, Topics topics, List<TopicFilter> filters) {}

    private record Successors(Configuration configuration, List<Successor> all) {}

    private final class Move implements TopicMove {

        private final LocalSubscription subscription;
        private final SelectionHistory history;
        private final boolean fromReload;
        private volatile boolean finished;
        private volatile Successors successors;

        Move(LocalSubscription subscription, SelectionHistory history, boolean fromReload) {
            this.subscription = subscription;
            this.history = history;
            this.fromReload = fromReload;
            finished = !history.moving();
            successors = findSuccessors(configuration.get());
            if (!finished && !successors.all.isEmpty()) {
                log.info(
                        "Bridge {}: topics move to {}; both receive them meanwhile",
                        subscription.bridge(),
                        successors.all.stream().map(Successor::name).toList());
            }
        }

        /** A later edit can change them without restarting this bridge. */
        @SuppressWarnings("ReferenceEquality") // Each change installs a new instance.
        private List<Successor> successors() {
            Configuration now = configuration.get();
            Successors known = successors;
            if (known.configuration != now && !isOutdatedBy(now)) {
                known = findSuccessors(now);
                successors = known;
            }
            return known.all;
        }

        /** Whether this bridge is about to restart with other topics, perhaps with the moved ones again. */
        private boolean isOutdatedBy(Configuration now) {
            BridgeSettings settings = now.bridges().get(subscription.bridge());
            return !Topics.of(settings == null ? NOTHING : Selection.of(settings))
                    .equals(Topics.of(history.current()));
        }

        private Successors findSuccessors(Configuration now) {
            return new Successors(
                    now,
                    others(subscription, now)
                            .map(other ->
                                    new Successor(other.name(), Topics.of(Selection.of(other)), movedFilters(other)))
                            .filter(successor -> !successor.filters.isEmpty())
                            .toList());
        }

        private List<TopicFilter> movedFilters(BridgeSettings other) {
            if (history.bystanders().contains(fingerprint(other))) {
                return List.of();
            }
            return other.filterTopic().widest().stream()
                    .filter(filter -> history.formers().stream().anyMatch(former -> mayHaveGivenUp(former, filter)))
                    .toList();
        }

        /** Whether the bridge may have lost a topic of this filter since it had the former ones. */
        private boolean mayHaveGivenUp(Topics former, TopicFilter filter) {
            Selection current = history.current();
            Stream<TopicFilter> removed = former.filter().all().stream()
                    .filter(old -> !covers(current.filter(), old) && !covers(current.filter(), filter));
            Stream<TopicFilter> excluded =
                    current.excluded().all().stream().filter(added -> !covers(former.excluded(), added));
            return new TopicFilters(Stream.concat(removed, excluded).toList())
                    .overlaps(new TopicFilters(List.of(filter)));
        }

        @Override
        public boolean keeps(String wireTopic, String topic) {
            // A message for a removed filter is part of the backlog, however late it arrives.
            if ((finished && history.current().filter().matches(wireTopic)) || Selection.isInternal(topic)) {
                return false;
            }
            return history.formers().stream().anyMatch(former -> former.takes(wireTopic, topic))
                    && successors().stream().anyMatch(successor -> successor.topics.takes(wireTopic, topic));
        }

        @Override
        public List<String> awaited() {
            if (isOutdatedBy(configuration.get())) {
                return List.of(subscription.bridge());
            }
            return successors().stream()
                    .filter(successor -> !finished && !hasSubscribed(successor) && !draining.test(successor.name))
                    .map(Successor::name)
                    .toList();
        }

        private boolean hasSubscribed(Successor successor) {
            return context.sessions()
                            .grantedFilters(
                                    successor.name, subscription.source().server())
                            .containsAll(successor.filters)
                    && runsWithItsTopics(successor);
        }

        /** It may still run with a configuration that excludes them, here or on another instance. */
        private boolean runsWithItsTopics(Successor successor) {
            if (!context.engine().catalog().isShared()) {
                Start start = latest.get(successor.name);
                return start != null && start.topics.equals(successor.topics);
            }
            return selections
                    .history(successor.name)
                    .filter(stored -> Topics.of(stored.current()).equals(successor.topics))
                    .isPresent();
        }

        @Override
        public boolean isFromReload() {
            return fromReload;
        }

        @Override
        public boolean isFinished() {
            return finished;
        }

        @Override
        public void finish() {
            finished = true;
            selections.finishMove(subscription.bridge(), history);
            if (!successors().isEmpty()) {
                log.info("Bridge {}: the move of its former topics has finished", subscription.bridge());
            }
        }
    }
}
