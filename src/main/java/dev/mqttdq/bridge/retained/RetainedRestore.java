package dev.mqttdq.bridge.retained;

import dev.mqttdq.bridge.retained.RestoreSchedule.Progress;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BridgeSettings.RetainRule;
import dev.mqttdq.config.validation.TemplateRules;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.flow.SharedLimit;
import dev.mqttdq.ingress.IngressAdapter;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.retained.RetainedReplay;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.catalog.Catalog;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the source's retained messages again ({@code restore_retained}) as the {@link RestoreSchedule} decides, and
 * keeps these <i>copies</i> from overriding newer messages. An <i>opposite</i> bridge carries the same topics in the
 * other direction. A bridge without the setting takes part if an opposite bridge has it, because that bridge must first
 * learn what has changed at its remote. A bridge that leaves the setting unwritten restores only when its destination
 * switches to another server.
 *
 * <p>{@link #check} belongs to the ingress loop. The other methods run on connection and partition threads.
 */
public final class RetainedRestore implements RetainedReplay.Policy {

    /**
     * The number of topics whose last value is remembered. A further topic can cross the link twice. The memory grows
     * with the topics in use, to at most 4 MB per table.
     */
    private static final int TOPICS_PER_BRIDGE = 98_000;

    private static final int TOPICS_PER_PARTITION = 10_000;

    private final IngressAdapter ingress;
    private final QueueCounters queue;
    private final LongSupplier failedConnects;
    private final LongSupplier exhaustedByCloses;
    private final RunningSources sources;
    private final RestoreSchedule schedule;
    private final Network network;
    private final Catalog catalog;

    /** Null until it is needed, because most bridges never read its document. */
    private @Nullable DestinationServer destination;

    /** Distinguishes the copies of this run from those that an earlier one left in the queue. */
    private final String run;

    /**
     * The retained messages that arrived since the last reconnect. They reach the remote anyway, so their copies are
     * skipped.
     */
    private final RecentValues forwarded;

    /** What the opposite bridges have received from the remote since the last reconnect, by remote topic. */
    private final RecentValues atRemote;

    private final SharedLimit topicLimit;

    /** All its tables, including those of the partitions. */
    private final List<RecentValues> tables = new CopyOnWriteArrayList<>();

    /**
     * Counts the reconnects of opposite bridges. Each counts as a gap in this bridge's subscription, because its own
     * connection to the same broker may have been dead without noticing.
     */
    private final AtomicLong suspectedGaps = new AtomicLong();

    /** Edits after which the remote lacks the retained messages. */
    private final AtomicLong edits = new AtomicLong();

    private long switches;
    private volatile boolean followsSwitches;
    private volatile long checkedGaps;
    private volatile BridgeSettings settings;
    private volatile TwoWayBridges twoWay = TwoWayBridges.NONE;

    /** The bridges of {@link #twoWay} that are running. */
    private volatile List<RetainedRestore> opposite = List.of();

    private volatile Progress progress = Progress.UNKNOWN;
    private volatile long newSessions;
    private @Nullable Configuration decidedFor;
    private long newSessionsAtRemote;
    private long lastEpoch = 1;
    private long lastReconnects;
    private long lastEdits;
    private boolean wasPoisonSuspected;
    private long lastRemoved;
    private long removedSuspects;

    public RetainedRestore(
            BridgeSettings settings,
            IngressAdapter ingress,
            QueueCounters queue,
            LongSupplier failedConnects,
            LongSupplier exhaustedByCloses,
            RunningSources sources,
            Network network,
            Catalog catalog,
            SharedLimit topicLimit) {
        this.topicLimit = topicLimit;
        forwarded = newTable(TOPICS_PER_BRIDGE);
        atRemote = newTable(TOPICS_PER_BRIDGE);
        run = Long.toHexString(network.random().nextLong());
        this.network = network;
        this.catalog = catalog;
        this.settings = settings;
        this.ingress = ingress;
        this.queue = queue;
        this.failedConnects = failedConnects;
        this.exhaustedByCloses = exhaustedByCloses;
        this.sources = sources;
        // If both sides may have changed unnoticed, the remote's value wins, because other sites share it.
        schedule = new RestoreSchedule((settings.source().isLocal() ? "2" : "1") + settings.name());
        findOpposite();
    }

    private RecentValues newTable(int topics) {
        RecentValues table = new RecentValues(topics, topicLimit);
        tables.add(table);
        return table;
    }

    /** Call it when the bridge stops. */
    public void close() {
        tables.forEach(RecentValues::close);
    }

    /** Whether a bridge with these settings can ever take part. */
    public static boolean appliesTo(BridgeSettings settings) {
        return settings.restoreRetained()
                || settings.site() != null
                || settings.remote().servers().size() > 1;
    }

    /** Whether a bridge that does not write {@code restore_retained} restores after a switch of its destination. */
    private static boolean restoresAfterSwitch(BridgeSettings bridge, Configuration configuration) {
        boolean isUnwritten = configuration.implied().contains("bridges." + bridge.name() + ".restore_retained");
        boolean canRestore = !configuration.cluster().enabled()
                && !bridge.unbatch()
                && bridge.deadline().isZero();
        boolean retains = bridge.remoteRetain() != RetainRule.FALSE && !TemplateRules.mergesTopics(bridge);
        // A copy would get a new arrival time, and with site it could overwrite a newer value from the other side.
        boolean isHarmless = bridge.arrivalField() == null && bridge.site() == null;
        return isUnwritten && bridge.remote().servers().size() > 1 && canRestore && retains && isHarmless;
    }

    public void reconfigure(BridgeSettings next) {
        BridgeSettings before = settings;
        settings = next;
        boolean movesTopics = !next.remoteTopic().equals(before.remoteTopic())
                || !Objects.equals(next.stripPrefix(), before.stripPrefix());
        boolean beginsToRetain = before.remoteRetain() == RetainRule.FALSE && next.remoteRetain() != RetainRule.FALSE;
        if (movesTopics || beginsToRetain) {
            edits.incrementAndGet();
        }
    }

    private void findOpposite() {
        TwoWayBridges found = sources.oppositeOf(settings);
        opposite = found.names().stream()
                .map(sources::restoreOf)
                .filter(Objects::nonNull)
                .toList();
        twoWay = found;
    }

    private boolean isActive() {
        return followsSwitches || settings.restoreRetained() || !twoWay.names().isEmpty();
    }

    @SuppressWarnings("ReferenceEquality") // Comparing whole configurations each second would be too slow.
    private void watchDestination(List<ConnectorSnapshot> connectors) {
        Configuration configuration = sources.configuration();
        if (configuration != decidedFor) {
            decidedFor = configuration;
            BridgeSettings configured = configuration.bridges().get(settings.name());
            followsSwitches = configured != null && restoresAfterSwitch(configured, configuration);
        }
        if (!followsSwitches || !connectors.stream().allMatch(ConnectorSnapshot::connected)) {
            return;
        }
        if (destination == null) {
            destination = new DestinationServer(settings.name(), catalog);
        }
        if (destination.hasSwitchedTo(network.currentServer(settings.remote()), settings.remote())) {
            switches++;
        }
    }

    /**
     * Call it once a second.
     *
     * @param reconnects the total to the remote, including replacements of the connectors
     */
    public void check(List<ConnectorSnapshot> connectors, long reconnects) {
        findOpposite();
        watchDestination(connectors);
        IngressState source = ingress.state();
        long suspected = suspectedGaps.get();
        RestoreSchedule.Totals totals = totals(source, connectors, reconnects, suspected);
        boolean reconnected = totals.reconnects() != lastReconnects;
        if (reconnected || totals.edits() != lastEdits || ingress.epoch().number() > lastEpoch) {
            lastEdits = totals.edits();
            lastEpoch = Math.max(lastEpoch, ingress.epoch().number());
            lastReconnects = totals.reconnects();
            forwarded.clear();
            atRemote.clear();
        }
        if (reconnected && settings.restoreRetained()) {
            opposite.forEach(other -> other.suspectedGaps.incrementAndGet());
        }
        schedule.observe(totals);
        newSessions = ingress.epoch().newSessions();
        if (isActive() && opposite.size() == twoWay.names().size()) {
            restoreIfDue(connectors);
        }
        // A bridge that is being drained must not hold up the others.
        progress = source.presence() == Presence.STAYING ? schedule.progress() : new Progress(true, false, "");
        checkedGaps = suspected;
    }

    private Progress progress() {
        return checkedGaps == suspectedGaps.get() ? progress : Progress.UNKNOWN;
    }

    private RestoreSchedule.Totals totals(
            IngressState source, List<ConnectorSnapshot> connectors, long reconnects, long suspected) {
        long epoch = ingress.epoch().number();
        // A subscription with a refused filter also counts, so that the other filters are still restored.
        boolean subscribed = source.presence() == Presence.STAYING
                && !ingress.isAwaitingReplay()
                && (source.subscribed() || (source.connected() && source.problem() != null));
        return new RestoreSchedule.Totals(
                subscribed,
                connectors.stream().allMatch(ConnectorSnapshot::connected),
                epoch == 0 || followsSwitches ? 0 : epoch + suspected,
                reconnects,
                settings.restoreRetained() ? edits.get() : switches,
                failedConnects.getAsLong(),
                countPoisonMessages(connectors),
                ingress.arrivals(),
                queue.enqueue(),
                queue.dequeue());
    }

    /**
     * Counts the poison messages, on which the remote closed the connection, that have left the queue. Besides the
     * dead-lettered ones, that includes messages that expired or were deleted while one was suspected.
     */
    private long countPoisonMessages(List<ConnectorSnapshot> connectors) {
        long removed = queue.drop(reason -> reason.isOfAge() || reason.isByOperator());
        if (wasPoisonSuspected) {
            removedSuspects += removed - lastRemoved;
        }
        lastRemoved = removed;
        wasPoisonSuspected = isPoisonSuspected(connectors);
        return removedSuspects + queue.drop(DropReason.HUNG_UP) + exhaustedByCloses.getAsLong();
    }

    private static boolean isPoisonSuspected(List<ConnectorSnapshot> connectors) {
        return connectors.stream().anyMatch(connector -> connector.cause() == DeliveryProblem.Cause.POISON_SUSPECTED);
    }

    private void restoreIfDue(List<ConnectorSnapshot> connectors) {
        // Reconnects that only come from the retries of a poison message are no reason for a restore.
        boolean onlyRetries = !schedule.hadOutage() && isPoisonSuspected(connectors);
        List<Progress> others = opposite.stream().map(RetainedRestore::progress).toList();
        boolean afterGap = schedule.hasGap();
        if (schedule.beginIfDue(settings.restoreRetained() && !onlyRetries, others)) {
            // If the remote has lost a session, it has probably lost its retained messages too. Then also restore the
            // messages that originally came from it.
            long lost = opposite.stream().mapToLong(other -> other.newSessions).sum();
            boolean includeOwn = lost != newSessionsAtRemote && others.stream().noneMatch(Progress::hasGap);
            newSessionsAtRemote = lost;
            // MQTT 3.1.1 hides which live messages were retained, so after a gap a copy may be newer than any of them.
            // Store such a copy like a resent message, which is never dropped as outdated.
            ingress.requestRetained(
                    new RetainedReplay.Request(key(), afterGap ? Origin.Resent.KEY : key(), includeOwn));
            if (destination != null) {
                destination.restored(settings.remote());
            }
        }
    }

    /**
     * The record key for the copies of a restore. It changes with each outage of the remote, which identifies the
     * copies that were queued before it.
     */
    private String key() {
        return new Origin.Restored(run + " " + failedConnects.getAsLong()).key();
    }

    @Override
    public boolean restores(TopicFilter filter) {
        return settings.restoreRetained() || twoWay.filters().contains(filter);
    }

    @Override
    public boolean replays(TopicFilter filter) {
        return followsSwitches || restores(filter);
    }

    @Override
    public boolean admit(ApplicationMessage message, boolean copy) {
        if (!isActive()) {
            return true;
        }
        for (RetainedRestore other : opposite) {
            if (copy) {
                other.atRemote.put(message.topic(), message.payload());
            } else {
                other.atRemote.putAny(message.topic());
            }
        }
        if (copy) {
            return !forwarded.matches(message.topic(), message.payload()) && !isCurrentAtRemote(message);
        }
        if (message.retain()) {
            forwarded.put(message.topic(), message.payload());
        }
        return true;
    }

    private boolean isCurrentAtRemote(ApplicationMessage copy) {
        return atRemote.matches(settings.remoteTopic(copy.topic()), copy.payload());
    }

    /**
     * Creates a test for one partition, which finds the copies that a newer value has made outdated by the time they
     * are to be sent.
     */
    public Predicate<StoredMessage> outdatedCopies() {
        RecentValues notRetained = newTable(TOPICS_PER_PARTITION);
        return stored -> {
            ApplicationMessage message = stored.message();
            if (stored.origin() instanceof Origin.Replayed) {
                return false;
            }
            if (stored.origin() instanceof Origin.Restored restored) {
                return notRetained.differs(message.topic(), message.payload())
                        || isCurrentAtRemote(message)
                        || predatesOutage(restored);
            }
            if (isActive() && message.retain()) {
                notRetained.remove(message.topic());
            } else if (isActive()) {
                notRetained.put(message.topic(), message.payload());
            }
            return false;
        };
    }

    /**
     * Whether a copy of a two-way bridge was queued before the last outage. It is then outdated, because the remote's
     * value may have changed meanwhile, and another restore follows the outage.
     */
    private boolean predatesOutage(Origin.Restored copy) {
        return settings.restoreRetained() && !twoWay.names().isEmpty() && !key().equals(copy.key());
    }
}
