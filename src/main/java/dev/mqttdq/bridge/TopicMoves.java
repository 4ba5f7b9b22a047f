package dev.mqttdq.bridge;

import dev.mqttdq.bridge.SelectionHistory.Topics;
import dev.mqttdq.bridge.TopicEdit.Successor;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.store.StorageException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the {@link TopicMove} of each bridge: the topics that an edit has moved to other bridges, and that it must keep
 * accepting until those have subscribed and its own session has caught up. It compares stored selections and sessions
 * with the configuration, so it also covers an edit while the service was stopped, and bridges on other instances.
 * Belongs to the manager's thread.
 */
final class TopicMoves {

    private static final Logger log = LoggerFactory.getLogger(TopicMoves.class);

    private final BridgeContext context;
    private final StoredSelections selections;
    private final Supplier<Configuration> configuration;
    private final Predicate<String> draining;

    /** The last start of each bridge that has run in this process. */
    private final Map<String, Start> latest = new ConcurrentHashMap<>();

    private record Start(SelectionHistory history, TopicMove move) {}

    /** @param draining whether a bridge is leaving its source, and so will not subscribe */
    TopicMoves(BridgeContext context, Supplier<Configuration> configuration, Predicate<String> draining) {
        this.context = context;
        this.configuration = configuration;
        this.draining = draining;
        selections = new StoredSelections(context.engine().catalog());
    }

    /** Call it once for each start of a bridge, or of the drain of a removed or disabled one. */
    TopicMove begin(LocalSubscription subscription) {
        String name = subscription.bridge();
        BridgeSettings settings = enabledSettings(name, configuration.get());
        latest.keySet().retainAll(configuration.get().bridges().keySet());
        SelectionHistory history = load(subscription, settings);
        Start previous = latest.get(name);
        boolean fromReload = previous != null && (previous.move.isFinished() || previous.move.isFromReload());
        TopicMove move = history.previous().isEmpty() ? TopicMove.NONE : new Move(subscription, history, fromReload);
        latest.put(name, new Start(history, move));
        return move;
    }

    private static @Nullable BridgeSettings enabledSettings(String bridge, Configuration configuration) {
        BridgeSettings settings = configuration.bridges().get(bridge);
        return settings != null && settings.enable() ? settings : null;
    }

    /** @param settings null for a removed or disabled bridge, which gives up all its topics */
    private SelectionHistory load(LocalSubscription subscription, @Nullable BridgeSettings settings) {
        try {
            SelectionHistory stored = selections.history(subscription.bridge(), subscription.wanted());
            return settings == null ? stored.followedBy(TopicEdit.NOTHING) : recordStart(settings, stored);
        } catch (StorageException e) {
            log.warn(
                    "Bridge {}: cannot read its earlier filters: {}; topics that have moved to another bridge stop at once",
                    subscription.bridge(),
                    e.getMessage());
            return SelectionHistory.of(subscription.wanted());
        }
    }

    private SelectionHistory recordStart(BridgeSettings settings, SelectionHistory stored) {
        SelectionHistory history = stored;
        String formerName = Objects.requireNonNullElse(settings.renamedFrom(), "");
        if (!formerName.isEmpty() && !formerName.equals(stored.inherited())) {
            history = selections.history(formerName).map(stored::inheriting).orElse(stored);
        }
        history = history.startedWith(TopicEdit.neighbours(settings, configuration.get()), formerName);
        if (!history.equals(stored)) {
            selections.save(settings.name(), history);
        }
        return history;
    }

    /**
     * Updates the {@linkplain SelectionHistory#neighbours neighbours} of a bridge that a reload has left running, so
     * that its next edit knows them.
     */
    void recordNeighbours(BridgeSettings bridge) {
        Start start = latest.get(bridge.name());
        if (start == null) {
            return;
        }
        SelectionHistory history = start.history.withNeighbours(TopicEdit.neighbours(bridge, configuration.get()));
        if (!history.equals(start.history)) {
            latest.put(bridge.name(), new Start(history, start.move));
            selections.saveNeighbours(bridge.name(), history);
        }
    }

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
            TopicEdit edit = edit(configuration.get());
            successors = new Successors(edit.configuration(), edit.successors());
            if (!finished) {
                edit.warnings().forEach(log::warn);
            }
            if (!finished && !successors.all.isEmpty()) {
                log.info(
                        "Bridge {}: topics move to {}; both receive them meanwhile",
                        subscription.bridge(),
                        successors.all.stream().map(Successor::name).toList());
            }
        }

        /**
         * The bridges that take over topics. They are computed again for each configuration, because a later edit can
         * change them without restarting this bridge.
         */
        @SuppressWarnings("ReferenceEquality") // Each change installs a new instance.
        private List<Successor> successors() {
            Configuration now = configuration.get();
            Successors known = successors;
            if (known.configuration != now && !isOutdatedBy(now)) {
                // Accept a successor with another remote only if there was one before. Otherwise adding such a bridge
                // would make this one forward topics again that it had already stopped.
                boolean hadOtherRemote = !known.all.stream().allMatch(Successor::sameRemote);
                known = new Successors(
                        now,
                        edit(now).successors().stream()
                                .filter(successor -> successor.sameRemote() || hadOtherRemote)
                                .toList());
                successors = known;
            }
            return known.all;
        }

        /** Whether this bridge is about to restart with other topics, perhaps with the moved ones again. */
        private boolean isOutdatedBy(Configuration now) {
            BridgeSettings settings = enabledSettings(subscription.bridge(), now);
            Selection wanted = settings == null ? TopicEdit.NOTHING : Selection.of(settings);
            return !Topics.of(wanted).equals(Topics.of(history.current()));
        }

        private TopicEdit edit(Configuration now) {
            return new TopicEdit(subscription.bridge(), subscription.source().server(), history, now);
        }

        @Override
        public boolean keeps(String wireTopic, String topic) {
            // A message for a removed filter is part of the backlog, however late it arrives.
            if ((finished && history.current().filter().matches(wireTopic)) || Selection.isInternal(topic)) {
                return false;
            }
            boolean excluded = Topics.of(subscription.wanted()).excludes(wireTopic, topic);
            return history.previous().stream().anyMatch(topics -> topics.takes(wireTopic, topic))
                    && successors().stream()
                            .filter(successor -> successor.sameRemote() || !excluded)
                            .anyMatch(successor -> successor.topics().takes(wireTopic, topic));
        }

        @Override
        public Destination destinationOf(TopicFilter earlier) {
            List<Successor> takers = successors().stream()
                    .filter(successor -> new TopicFilters(successor.filters()).deliversAnyOf(earlier))
                    .toList();
            if (takers.isEmpty() || subscription.wanted().filter().deliversAllOf(earlier)) {
                return Destination.NONE;
            }
            return takers.stream().allMatch(Successor::sameRemote) ? Destination.SAME_REMOTE : Destination.OTHER_REMOTE;
        }

        @Override
        public List<String> awaited() {
            if (isOutdatedBy(configuration.get())) {
                return List.of(subscription.bridge());
            }
            return successors().stream()
                    .filter(successor -> !finished && !hasSubscribed(successor) && !draining.test(successor.name()))
                    .map(Successor::name)
                    .toList();
        }

        private boolean hasSubscribed(Successor successor) {
            return context.sessions()
                            .grantedFilters(
                                    successor.name(), subscription.source().server())
                            .containsAll(successor.filters())
                    && runsWithItsTopics(successor);
        }

        /**
         * Whether the successor already runs with the settings that give it the topics. It may still run with an older
         * configuration that excludes them, here or on another instance.
         */
        private boolean runsWithItsTopics(Successor successor) {
            if (!context.engine().catalog().isShared()) {
                Start start = latest.get(successor.name());
                return start != null && Topics.of(start.history.current()).equals(successor.topics());
            }
            return selections
                    .history(successor.name())
                    .filter(stored -> Topics.of(stored.current()).equals(successor.topics()))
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
