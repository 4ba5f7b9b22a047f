package dev.mqttdq.egress;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.egress.flow.AckTimeout;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.FlowControl;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.flow.InflightWindow;
import dev.mqttdq.egress.flow.LinkShare;
import dev.mqttdq.egress.retry.PoisonDetector;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.RetryAdvice;
import dev.mqttdq.egress.retry.RetryPolicy;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.IsolationTurns;
import dev.mqttdq.mqtt.Network.Lane;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.RemoteException.Reason;
import dev.mqttdq.mqtt.SessionListener;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.mqtt.SessionSettings;
import dev.mqttdq.mqtt.SupervisedSession;
import dev.mqttdq.mqtt.TakeoverDetector;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.support.GenericMessage;

/**
 * Publishes some partitions through one connection, at least once and in order per topic. It fills the {@link InflightWindow} from its
 * {@link PartitionFeed}s and sends the batches into the outbound flow, where the {@link RetryAdvice} handles each result. Whatever is
 * in flight when the connection closes is read from disk again.
 *
 * <p>Belongs to a loop on the connection's I/O thread. Any thread may call {@link #snapshot} and {@link #lastProgressNanos}.
 */
final class Connector implements SessionListener<PublishingConnection> {

    private static final Logger log = LoggerFactory.getLogger(Connector.class);
    private static final Duration MAX_GATED = Duration.ofSeconds(10);
    private static final Duration SCAN = Duration.ofSeconds(1);
    private static final Duration IDLE_CHECK = Duration.ofMillis(20);
    private static final Duration SEARCH_CHECK = Duration.ofMillis(50);

    private enum State {
        /** Not started, or stopping. */
        STOPPED,
        CONNECTING,
        /** Connected, and waiting for the {@link SendGate}. */
        GATED,
        /** Connected, but the remote has not responded to any message yet. */
        UNPROVEN,
        PROVEN,
        /** Completes the exchanges of a resumed session, then reconnects with a new session. */
        RESUMING,
        /** Waits for the messages in flight, then reconnects: with new credentials, to another server, or as {@link ConnectionDemand} asks. */
        ROTATING
    }

    /**
     * What the connectors of one bridge share.
     *
     * @param lastAccepted when the most recent acknowledged message was sent
     */
    record Shared(
            SessionRuntime runtime,
            MessageChannel outbound,
            SendingContext sending,
            ConnectionLog connections,
            RepeatedWarning drops,
            RepeatedWarning refusals,
            AtomicLong lastAccepted) {}

    private final Shared shared;
    private final int index;
    private final String clientId;
    private final EventLoop loop;
    private final SupervisedSession session;
    private final InflightWindow window;
    private final AckTimeout ackTimeout;
    private final PoisonDetector poison;
    private final TakeoverDetector takeovers;
    private final DeliveryOutcomes outcomes;
    private final LinkShare link;
    private final FlowControl flow;
    private final SessionResumption resumption;
    private final BackOff backOff;
    private final ConnectionDemand demand;
    private final CoalescedTask pumpTask;

    private BridgeSettings settings;
    private List<PartitionFeed> feeds;
    private State state = State.STOPPED;
    private boolean paused;
    /** Between the shared connection and its own, which is neither an outage nor a reconnect. */
    private boolean moving;

    private @Nullable PublishingConnection connection;
    private Connack limits = Connack.UNLIMITED;
    private @Nullable IsolationTurns queuedAt;
    private @Nullable Runnable afterRotation;
    private @Nullable String connectionProblem = ConnectorSnapshot.NOT_YET;
    private @Nullable String server;
    private int turn;
    private long connections;
    private long downgradeLoggedFor;
    private long connectedAt;
    private long bytesCounted;
    private long lastAccepted;
    private volatile long lastProgress;
    private volatile FlowStats flowStats = FlowStats.NONE;
    private volatile ConnectorSnapshot snapshot;

    Connector(
            Shared shared, int index, BridgeSettings settings, RateLimit bridgeRate, List<PartitionQueue> partitions) {
        this.shared = shared;
        this.index = index;
        this.settings = settings;
        boolean onDemand = ConnectionDemand.appliesTo(settings);
        demand = new ConnectionDemand(onDemand);
        // The shared connection has the first ID, so the first connector's own connection takes the one after the last.
        clientId =
                ClientIds.of(settings, shared.sending().node(), onDemand && index == 0 ? settings.poolSize() : index);
        Lane lane = shared.runtime().network().lane();
        loop = lane.loopOfBridge(
                settings.name(), "connector-" + index, shared.runtime().loop()::nanoTime);
        RandomGenerator random = shared.runtime().network().random();
        window = new InflightWindow(settings.maxInflight());
        link = shared.sending().links().join(settings);
        flow = new FlowControl(window, link, bridgeRate, now());
        resumption = new SessionResumption(settings, random);
        backOff = new BackOff(random);
        ackTimeout = new AckTimeout(settings.ackTimeout());
        poison = new PoisonDetector(now());
        takeovers = new TakeoverDetector(clientId);
        outcomes = new DeliveryOutcomes(settings.name(), shared, poison::removed);
        pumpTask = new CoalescedTask(loop, this::pump);
        feeds = feeds(partitions);
        session = SupervisedSession.publishing(shared.connections(), loop, lane, this::sessionSettings, backOff, this)
                .guardedBy(shared.runtime().lease())
                .onPrimaryAvailable(this::returnToPrimary);
        lastProgress = now();
        lastAccepted = lastProgress;

        snapshot = takeSnapshot();
    }

    private SessionSettings sessionSettings() {
        boolean sharing = demand.beginAttempt(needsOwnConnection());
        String id = sharing ? ClientIds.of(settings, shared.sending().node(), 0) : clientId;
        takeovers.setClientId(id);
        ConnectionOptions options = ConnectionOptions.DEFAULT
                .with(ConnectionOptions.Feature.SHARE_CLIENT_ID, sharing)
                .withMinBytesPerSecond(ackTimeout.minBytesPerSecond())
                .with(
                        ConnectionOptions.Feature.TOPIC_ALIASES,
                        settings.remote().link().topicAliases());
        return resumption.apply(
                SessionSettings.ofPublisher(settings.remote(), settings.protoVer(), id, settings.keepalive())
                        .with(options));
    }

    /** A longer transfer allowance applies to a whole connection, and a poison message would disconnect the other connectors. */
    private boolean needsOwnConnection() {
        return ackTimeout.minBytesPerSecond() < ConnectionOptions.DEFAULT.minBytesPerSecond() || poison.isSearching();
    }

    private List<PartitionFeed> feeds(List<PartitionQueue> partitions) {
        HeapShare share = shared.runtime().network().held();
        return partitions.stream()
                .map(queue -> new PartitionFeed(queue, loop, this::pump, share, () -> settings))
                .toList();
    }

    void feedFrom(List<PartitionQueue> partitions) {
        feeds.forEach(PartitionFeed::close);
        feeds = feeds(partitions);
        turn = 0;
        poison.reset(now());
        pump();
    }

    void reconfigure(BridgeSettings settings, RateLimit bridgeRate) {
        this.settings = settings;
        flow.setBridgeRate(bridgeRate);
        feeds.forEach(PartitionFeed::reconsider);
        poison.retryNow();
        pump();
    }

    /** Keeps the connection, but returns the backlog to the disk, where an operator can delete it. */
    void pause(boolean paused) {
        this.paused = paused;
        whenIdle(() -> {
            if (this.paused) {
                abandonSession("the bridge is paused");
                feeds.forEach(PartitionFeed::rewind);
                snapshot = takeSnapshot();
            }
        });
        pump();
    }

    void start() {
        state = State.CONNECTING;
        settings.remote().unresolvedVariable().ifPresentOrElse(this::reportUnsetVariable, session::start);
        scan();
    }

    private void reportUnsetVariable(String variable) {
        connectionProblem = "environment variable " + variable + " is not set, so there is no server to connect to";
        if (index == 0) {
            log.error("{}: {}; messages are kept on disk", settings.name(), connectionProblem);
        }
    }

    /** Stops sending, and runs a task when nothing is in flight. */
    void quiesce(Runnable idle) {
        state = State.STOPPED;
        whenIdle(idle);
    }

    private void whenIdle(Runnable task) {
        if (window.size() == 0 || connection == null) {
            task.run();
        } else {
            connection.confirmQos0();
            loop.schedule(IDLE_CHECK, () -> whenIdle(task));
        }
    }

    /** Reconnects once nothing is in flight. Only the latest callback runs. */
    void rotateCredentials(Runnable whenConnected) {
        afterRotation = whenConnected;
        if (state != State.STOPPED && state != State.ROTATING) {
            reconnectWhenIdle(session::reconnect);
        }
    }

    private void returnToPrimary() {
        if (isConnectedState()) {
            reconnectWhenIdle(session::returnToPrimary);
        }
    }

    /** With nothing in flight, the change of connection can neither duplicate nor reorder a message. */
    private void reconnectWhenIdle(Runnable reconnect) {
        state = State.ROTATING;
        whenIdle(() -> {
            if (state == State.ROTATING) {
                state = State.CONNECTING;
                reconnect.run();
            }
        });
    }

    void stop() {
        state = State.STOPPED;
        session.stop();
        connection = null;
        link.close();
        feeds.forEach(PartitionFeed::close);
    }

    EventLoop loop() {
        return loop;
    }

    DeliveryOutcomes outcomes() {
        return outcomes;
    }

    RetryPolicy retryPolicy() {
        return new RetryPolicy(settings.maxPublishRetries(), backOff);
    }

    FlowStats flowStats() {
        return flowStats;
    }

    ConnectorSnapshot snapshot() {
        return snapshot;
    }

    /** When a message was last delivered, or none was waiting for the remote; up to a second old. */
    long lastProgressNanos() {
        return lastProgress;
    }

    @Override
    public void connected(PublishingConnection connection, Connack connack) {
        if (inflight().stream().anyMatch(this::hasExpired)) {
            abandonSession("an interrupted message has expired");
        }
        SessionResumption.Action action = resumption.connected(session.server(), connack);
        if (action != SessionResumption.Action.RESUME) {
            abandonSession("the remote no longer has it, or has other limits");
        }
        if (action == SessionResumption.Action.RECONNECT) {
            replaceConnection();
            return;
        }
        this.connection = connection;
        String previous = server;
        server = session.server().toString();
        connectedAt = now();
        ackTimeout.restart();
        bytesCounted = 0;
        limits = connack;
        window.open(limits);
        poison.restartPass(now());
        takeovers.connected(now());
        outcomes.clearRejection();
        connectionProblem = null;
        connections += moving && server.equals(previous) ? 0 : 1;
        moving = false;
        demand.connected();
        if (state == State.CONNECTING) {
            state = action == SessionResumption.Action.RESUME ? State.RESUMING : State.GATED;
            shared.sending().gate().remoteIsReachable();
        }
        if (action == SessionResumption.Action.RESUME) {
            shared.outbound().send(new GenericMessage<>(new RemotePublisher.Deliveries(connection, false, inflight())));
        }
        pump();
        if (afterRotation != null && state != State.ROTATING) {
            afterRotation.run();
            afterRotation = null;
        }
    }

    @Override
    public void disconnected(RemoteException reason) {
        connectionProblem = reason.getMessage();
        moving = false;
        boolean explained = window.size() > 0 && (state != State.PROVEN || poison.isSearching() || hasSuspects());
        takeovers.disconnected(reason, explained, now());
        if (connection == null) {
            outcomes.countRetries(Reason.CONNECT_FAILED, 1);
            demand.connectFailed();
            if (!resumption.connectFailed(reason)) {
                abandonSession(String.valueOf(reason.getMessage()));
            }
            if (!reason.isOwnReconnect() && !reason.isFailedSessionCheck()) {
                poison.reset(now());
            }
        } else {
            connection = null;
            outcomes.countRetries(
                    reason.reason() == Reason.TIMEOUT ? Reason.TIMEOUT : Reason.CONNECTION_LOST, window.size());
            failInflight(reason);
            String diagnosis = diagnosis();
            if (diagnosis != null) {
                shared.refusals()
                        .warn(suppressed -> log.warn(
                                "{}: {}{}", settings.name(), diagnosis, RepeatedWarning.suppressed(suppressed)));
            }
        }
        state = isConnectedState() || state == State.RESUMING || state == State.GATED ? State.CONNECTING : state;
        snapshot = takeSnapshot();
    }

    /** Requeues the messages that were kept in flight for a resumed session. Call it while disconnected. */
    private void abandonSession(String why) {
        if (window.size() > 0) {
            log.warn(
                    "{}: the session at the remote is not resumed ({}); {} messages may be duplicated",
                    settings.name(),
                    why,
                    window.size());
            resumption.abandon();
            requeueInflight(new PublishFailure(
                    PublishFailure.Kind.INTERRUPTED, new RemoteException(Reason.CONNECTION_LOST, "session lost")));
        }
    }

    private boolean hasExpired(Delivery delivery) {
        return outgoing(delivery.stored()) instanceof Outgoing.Impossible impossible
                && (impossible.reason() == DropReason.EXPIRED || impossible.reason() == DropReason.TOO_OLD);
    }

    private Outgoing outgoing(StoredMessage stored) {
        return Outgoing.of(
                stored.message(), settings, limits, shared.runtime().wallClock().millis());
    }

    private void replaceConnection() {
        connection = null;
        session.stop();
        session.start();
    }

    /** In the order of sending. */
    private List<Delivery> inflight() {
        return feeds.stream()
                .flatMap(feed -> feed.inflight().values().stream())
                .sorted((one, other) -> Long.signum(one.sentAtNanos() - other.sentAtNanos()))
                .toList();
    }

    private void failInflight(RemoteException reason) {
        List<Delivery> inflight = inflight();
        if (reason.isTimeout()) {
            inflight.stream()
                    .mapToInt(delivery -> delivery.publish().payload().length)
                    .max()
                    .ifPresent(ackTimeout::timedOut);
        }
        boolean resumable = !paused
                && !poison.isSearching()
                && !hasSuspects()
                && inflight.stream().anyMatch(delivery -> delivery.publish().qos() == Qos.EXACTLY_ONCE);
        if (!resumable || !resumption.suspend()) {
            requeueInflight(new PublishFailure(attribute(reason, inflight), reason));
        }
    }

    private void requeueInflight(PublishFailure failure) {
        inflight().forEach(delivery -> delivery.complete(failure));
        feeds.forEach(PartitionFeed::rewind);
    }

    /** Only a message that was alone in flight can be blamed. Of several, each is sent alone next time if the failure looks repeatable. */
    private PublishFailure.Kind attribute(RemoteException reason, List<Delivery> inflight) {
        if (reason.isOwnReconnect()) {
            return PublishFailure.Kind.INTERRUPTED;
        }
        if (reason.isBrokerFault()) {
            poison.reset(now());
        } else if (inflight.size() == 1 && !reason.isOfOthers()) {
            Delivery alone = inflight.get(0);
            PublishFailure.Kind kind =
                    poison.failedAlone(alone.stored(), alone.publish(), reason.isHangUp(), alone.sentAtNanos(), now());
            session.reconnectAfter(poison.reconnectDelay());
            return kind;
        } else {
            poison.connectionLost(inflight.isEmpty(), now());
            if (state != State.PROVEN
                    || inflight.stream().anyMatch(delivery -> delivery.past().cut())) {
                feeds.forEach(PartitionFeed::suspectInflight);
            }
        }
        return PublishFailure.Kind.INTERRUPTED;
    }

    /** An attempt leaves the window; the retry advice decides on its message next. */
    void completed(Delivery delivery, @Nullable PublishFailure failure) {
        long now = now();
        window.remove(delivery.publish(), delivery.isWrittenQos0());
        if (failure == null) {
            lastProgress = now;
        }
        boolean responded = failure == null || failure.cause().reason() == Reason.REASON_CODE;
        delivery.leaveLink(responded);
        if (responded) {
            resumption.acknowledged();
            state = state == State.UNPROVEN ? State.PROVEN : state;
            lastAccepted = failure == null ? delivery.sentAtNanos() : lastAccepted;
            session.proved();
            poison.acknowledged(delivery.stored(), delivery.sentAtNanos(), now);
            ackTimeout.acknowledged(delivery.publish().payload().length, now - delivery.sentAtNanos());
        }
        pumpTask.runSoon();
    }

    void qos0Written() {
        window.qos0Written();
    }

    void leftLink(LinkShare.Sent sent, boolean acknowledged) {
        link.complete(sent, acknowledged && sent.atNanos() - connectedAt >= 0);
        pumpTask.runSoon();
    }

    private boolean isConnectedState() {
        return state == State.UNPROVEN || state == State.PROVEN;
    }

    private boolean hasSuspects() {
        for (PartitionFeed feed : feeds) {
            if (feed.hasSuspects()) {
                return true;
            }
        }
        return false;
    }

    private void pump() {
        feeds.forEach(PartitionFeed::recordPublished);
        long accepted =
                shared.lastAccepted().accumulateAndGet(lastAccepted, (one, other) -> one - other > 0 ? one : other);
        if (state == State.RESUMING && window.size() == 0) {
            state = State.CONNECTING;
            replaceConnection();
        }
        if (state == State.GATED) {
            if (shared.sending().gate().isOpen() || now() - connectedAt > MAX_GATED.toNanos()) {
                state = State.UNPROVEN;
            } else {
                pumpTask.runWithin(IDLE_CHECK);
            }
        }
        link.beginBatch(now());
        PublishingConnection current = connection;
        boolean publishing = isConnectedState() && !paused;
        if (current != null && publishing && hasIsolationTurn(current)) {
            if (poison.isSearching()) {
                if (window.size() == 0
                        && poison.advance(feeds.stream().allMatch(PartitionFeed::isExhausted), accepted, now())) {
                    feeds.forEach(PartitionFeed::rewind);
                }
                pumpTask.runWithin(SEARCH_CHECK);
            }
            fillWindow(current);
        }
        if (current != null && window.awaitsOnlyConfirmation() && isWaitingForConfirmation()) {
            current.confirmQos0();
        }
        accountForBatch(publishing);
        snapshot = takeSnapshot();
    }

    /** False while this connector searches for a poison message, and another user of its connection is doing the same. */
    private boolean hasIsolationTurn(PublishingConnection current) {
        if (poison.isSearching()) {
            queuedAt = current.isolationTurns();
            if (queuedAt != null && !queuedAt.tryTake(this, now())) {
                poison.restartPass(now());
                return false;
            }
        } else if (queuedAt != null) {
            queuedAt.leave(this);
            queuedAt = null;
        }
        return true;
    }

    /** Whether sending cannot continue before the written QoS 0 messages are settled. */
    private boolean isWaitingForConfirmation() {
        return !isConnectedState()
                || poison.isSearching()
                || hasSuspects()
                || feeds.stream().anyMatch(PartitionFeed::awaitsSettlement);
    }

    private void accountForBatch(boolean publishing) {
        boolean backlogged = false;
        boolean outOfMemory = false;
        for (PartitionFeed feed : feeds) {
            backlogged |= publishing && feed.hasNext();
            outOfMemory |= publishing && feed.isOutOfMemory();
        }
        long written = connection == null ? 0 : connection.bytesSent() - bytesCounted;
        bytesCounted += written;
        shared.sending().bytesSent().add(written);
        flow.classify(backlogged, outOfMemory, connection != null && connection.isRateLimited(), now());
        link.endBatch(written, backlogged, now());
        flowStats = connection == null ? FlowStats.NONE : flow.stats();
    }

    private void fillWindow(PublishingConnection current) {
        long now = now();
        boolean isolating = hasSuspects();
        int limit = Math.min(poison.window(now), isolating ? 1 : Integer.MAX_VALUE);
        List<Delivery> batch = new ArrayList<>();
        int emptyFeeds = 0;
        while (window.size() < limit && flow.hasRoom(now) && emptyFeeds < feeds.size()) {
            PartitionFeed feed = feeds.get(turn);
            turn = (turn + 1) % feeds.size();
            boolean eligible = !isolating || poison.isSearching() || feed.hasSuspects();
            emptyFeeds = eligible && takeNext(feed, batch, now) ? 0 : emptyFeeds + 1;
        }
        if (!batch.isEmpty()) {
            shared.outbound().send(new GenericMessage<>(new RemotePublisher.Deliveries(current, limit == 1, batch)));
        }
        if (flow.throttledFor(now) > 0) {
            pumpTask.runWithin(Duration.ofNanos(flow.throttledFor(now)));
        } else {
            feeds.forEach(feed -> feed.replenish(window.readAhead(now())));
        }
    }

    /** Returns whether the feed had a message, sent or not. */
    private boolean takeNext(PartitionFeed feed, List<Delivery> batch, long now) {
        if (!feed.hasNext() || !flow.acquire(now)) {
            return false;
        }
        StoredMessage stored;
        while ((stored = feed.next()) != null && !poison.admits(stored)) {
            feed.skip(stored);
        }
        if (stored == null) {
            return false;
        }
        Outgoing outgoing = outgoing(stored);
        if (outgoing instanceof Outgoing.Impossible impossible) {
            outcomes.drop(feed, stored, impossible.reason(), 0, impossible.detail());
        } else if (outgoing instanceof Outgoing.Send send) {
            if (send.lowered() && downgradeLoggedFor != connections) {
                downgradeLoggedFor = connections;
                log.warn(
                        "{}: the remote's limits require a lower QoS or no retain flag; publishing to {} with QoS {} and retain={}",
                        settings.name(),
                        Printable.of(send.publish().topic()),
                        send.publish().qos().value(),
                        send.publish().retain());
            }
            Delivery delivery = new Delivery(
                    this,
                    feed,
                    stored,
                    send.publish(),
                    feed.past(stored),
                    link.send(send.publish().packetSize(), send.publish().qos(), now()));
            window.add(send.publish());
            feed.sent(delivery);
            batch.add(delivery);
        }
        return true;
    }

    private void scan() {
        if (state == State.STOPPED) {
            return;
        }
        loop.schedule(SCAN, this::scan);
        if (connection == null && feeds.stream().anyMatch(PartitionFeed::blocksOthers)) {
            abandonSession("other messages need the memory");
        }
        feeds.forEach(PartitionFeed::acquitIfEmpty);
        Delivery oldest = feeds.stream()
                .flatMap(feed -> feed.inflight().values().stream().limit(1))
                .min((one, other) -> Long.signum(one.sentAtNanos() - other.sentAtNanos()))
                .orElse(null);
        if (ackTimeout.isOverdue(oldest, connection == null || connection.isTransferring(), now()) && oldest != null) {
            session.renew(new RemoteException(
                    Reason.TIMEOUT,
                    "timeout: no acknowledgement from the remote of a message for "
                            + Printable.of(oldest.publish().topic()) + " within "
                            + settings.ackTimeout().toSeconds() + " s"));
        }
        if (demand.sample(flowStats.bottleneck(), needsOwnConnection()) && isConnectedState()) {
            reconnectWhenIdle(() -> {
                moving = connection != null;
                replaceConnection();
            });
        }
        // Waiting for an operator or for a rate limit that other connectors use up is not a stall.
        boolean heldBack = paused || (flowStats.bottleneck() == Bottleneck.RATE_LIMIT && problem() == null);
        if (oldest == null && (heldBack || feeds.stream().noneMatch(PartitionFeed::isBehind))) {
            lastProgress = now();
        }
        pump();
    }

    /** Explains repeated disconnects; null if there is no explanation. */
    private @Nullable String diagnosis() {
        String conflict = takeovers.conflict(now());
        return conflict != null ? conflict : poison.problem();
    }

    private @Nullable String problem() {
        String diagnosis = diagnosis();
        if (diagnosis == null) {
            return connectionProblem != null ? connectionProblem : outcomes.rejection();
        }
        return connectionProblem == null ? diagnosis : connectionProblem + "; " + diagnosis;
    }

    private ConnectorSnapshot takeSnapshot() {
        long backlog = 0;
        for (PartitionFeed feed : feeds) {
            backlog += feed.backlog();
        }
        boolean connected = connection != null || moving;
        ConnectorSnapshot.Status status =
                connected ? ConnectorSnapshot.Status.CONNECTED : ConnectorSnapshot.Status.DISCONNECTED;
        return new ConnectorSnapshot(
                index,
                status,
                backlog,
                window.size(),
                Math.max(0, connections - 1),
                problem(),
                connected ? server : null);
    }

    private long now() {
        return loop.nanoTime();
    }
}
