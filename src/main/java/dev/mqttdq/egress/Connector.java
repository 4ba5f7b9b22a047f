package dev.mqttdq.egress;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.batch.BatchSender;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.feed.PartitionFeeds;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.send.ConnectorState;
import dev.mqttdq.egress.send.MessageSender;
import dev.mqttdq.egress.send.Sender;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.CoalescedTask;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.Network.IoThread;
import dev.mqttdq.mqtt.client.RetryTurns;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.Assert;

/**
 * Publishes some of a bridge's partitions through one connection, at least once and in order per topic. It manages the
 * connection and its {@link ConnectorState}, and the {@link Sender} moves the messages. Messages that are in flight
 * when the connection closes are read from disk again, unless the session is resumed. A <i>hang-up</i> is a close while
 * a suspected poison message is alone in flight.
 *
 * <p>Belongs to a loop on the connection's I/O thread. Any thread may call {@link #snapshot}, {@link #flowStats},
 * {@link #untilNextAttempt} and {@link #lastProgressNanos}.
 */
final class Connector implements ConnectionListener<PublishingConnection>, Sender.Owner {

    private static final Logger log = LoggerFactory.getLogger(Connector.class);
    private static final Duration MAX_GATED = Duration.ofSeconds(10);
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final Duration IDLE_CHECK = Duration.ofMillis(20);

    private final ConnectorContext context;
    private final int index;
    private final String clientId;
    private final SerialLoop loop;
    private final CoalescedTask pumpTask;
    private final PartitionFeeds feeds;

    private final Sender<?> sender;
    private final ConnectorHealth health;
    private final ConnectionDemand demand;
    private final SessionResumption resumption;
    private final SupervisedConnection supervisor;

    private BridgeSettings settings;
    private ConnectorState state = ConnectorState.STOPPED;
    private boolean paused;

    /**
     * The total time that the connector has waited for the {@code SendGate}, which delays publishing until replies can
     * be received. It is reset when the link works in both directions.
     */
    private long gatedNanos;

    private @Nullable PublishingConnection connection;
    private @Nullable Runnable afterRotation;
    private volatile ConnectorSnapshot snapshot;

    Connector(ConnectorContext context, int index, BridgeSettings settings, List<PartitionFeeds.Source> partitions) {
        this.context = context;
        this.index = index;
        this.settings = settings;
        boolean onDemand = ConnectionDemand.appliesTo(settings);
        demand = new ConnectionDemand(onDemand);
        // The shared connection has the first ID, so the first connector's own connection takes the one after the last.
        clientId =
                ClientIds.of(settings, context.sending().node(), onDemand && index == 0 ? settings.poolSize() : index);
        Network network = context.runtime().network();
        IoThread ioThread = network.ioThreadOf(settings.name());
        loop = ioThread.loopOfBridge(
                settings.name(), "connector-" + index, context.runtime().loop()::nanoTime);
        pumpTask = new CoalescedTask(loop, this::pump);
        feeds = new PartitionFeeds(
                partitions,
                queue -> new PartitionFeed(
                        queue,
                        loop,
                        this::pump,
                        network.held(),
                        context.sending().holdLimits(),
                        () -> this.settings));

        Sender.Parts parts = new Sender.Parts(context, loop, feeds, pumpTask, this);
        sender = settings.batch().isEnabled() ? new BatchSender(parts, settings) : new MessageSender(parts, settings);

        resumption = new SessionResumption(settings, network.random());
        supervisor = SupervisedConnection.publishing(
                        context.connections(),
                        loop,
                        ioThread,
                        this::sessionSettings,
                        new BackOff(network.random()),
                        this)
                .carrying(sender)
                .guardedBy(context.runtime().lease())
                .reconnectingThrough(this::reconnectIfPublishing);
        health = new ConnectorHealth(index, supervisor, sender);
        snapshot = takeSnapshot();
    }

    private ConnectionSettings sessionSettings() {
        boolean sharing = demand.beginAttempt(needsOwnConnection());
        String id = sharing ? ClientIds.of(settings, context.sending().node(), 0) : clientId;

        ConnectionOptions options = ConnectionOptions.DEFAULT
                .with(ConnectionOptions.Feature.SHARE_CLIENT_ID, sharing)
                .withMinBytesPerSecond(sender.minBytesPerSecond())
                .with(ConnectionOptions.Feature.VERSION_FALLBACK, settings.allowsVersionFallback())
                .with(
                        ConnectionOptions.Feature.TOPIC_ALIASES,
                        settings.remote().link().topicAliases());
        return resumption.apply(
                ConnectionSettings.ofPublisher(settings.remote(), settings.protoVer(), id, settings.keepalive())
                        .with(options));
    }

    /**
     * Whether a large message has timed out, so that the connection must assume a slower link. That must not lengthen
     * the timeouts of the other connectors on a shared connection.
     */
    private boolean needsOwnConnection() {
        return sender.minBytesPerSecond() < ConnectionOptions.DEFAULT.minBytesPerSecond();
    }

    private void enter(ConnectorState next) {
        state = state.transitionTo(next);
    }

    void start() {
        enter(ConnectorState.CONNECTING);
        Optional<String> server = settings.remote().unresolvedVariable();
        Optional<String> exclusion = settings.unsetExclusion();
        if (server.isPresent()) {
            reportUnsetVariable(server.get(), "there is no server to connect to");
        } else if (exclusion.isPresent()) {
            reportUnsetVariable(exclusion.get(), "exclude_topic is unknown and nothing is sent");
        } else {
            supervisor.start();
        }
        tick();
    }

    private void reportUnsetVariable(String variable, String effect) {
        String problem = "environment variable " + variable + " is not set, so " + effect;
        health.cannotConnect(problem);
        if (index == 0) {
            log.error("{}: {}; messages are kept on disk", settings.name(), problem);
        }
    }

    /**
     * Resumes the topics that waited for a former partition, one that is left from an earlier partition count. Call it
     * when such a partition holds back fewer topics, or is gone.
     */
    void formerPartitionsChanged() {
        feeds.formerPartitionsChanged();
        pump();
    }

    void reconfigure(BridgeSettings settings) {
        this.settings = settings;
        sender.reconfigure(settings);

        pump();
    }

    /**
     * Pauses or resumes sending. A pause keeps the connection, but returns the messages that were read ahead to the
     * store, where an operator can delete them.
     */
    void pause(boolean paused) {
        this.paused = paused;
        context.hangUps().pause(paused, now());
        whenIdle(() -> {
            if (this.paused) {
                abandonSession("the bridge is paused");
                sender.rewind();
                snapshot = takeSnapshot();
            }
        });
        pump();
    }

    /** Stops sending, and runs a task when nothing is in flight. */
    void quiesce(Runnable idle) {
        enter(ConnectorState.STOPPED);
        whenIdle(idle);
    }

    void stop() {
        enter(ConnectorState.STOPPED);
        supervisor.stop();
        connection = null;
        sender.close();
    }

    /** Whether it uses the shared connection of {@code connect_on_demand}. */
    boolean sharesConnection() {
        return demand.isShared();
    }

    /** Reconnects once nothing is in flight. Only the latest callback runs. */
    void rotateCredentials(Runnable whenConnected) {
        afterRotation = whenConnected;
        if (state.canRotate()) {
            reconnectWhenIdle(supervisor::reconnect);
        }
    }

    private void reconnectIfPublishing(Runnable reconnect) {
        if (state.isPublishing()) {
            reconnectWhenIdle(reconnect);
        }
    }

    /**
     * Reconnects once nothing is in flight, so that the change of connection can neither duplicate nor reorder a
     * message.
     */
    private void reconnectWhenIdle(Runnable reconnect) {
        enter(ConnectorState.ROTATING);
        whenIdle(() -> {
            if (state == ConnectorState.ROTATING) {
                enter(ConnectorState.CONNECTING);
                reconnect.run();
            }
        });
    }

    private void whenIdle(Runnable task) {
        if (sender.isIdle() || connection == null) {
            task.run();
        } else {
            connection.confirmQos0();
            loop.schedule(IDLE_CHECK, () -> whenIdle(task));
        }
    }

    private void replaceConnection() {
        connection = null;
        supervisor.stop();
        supervisor.start();
    }

    @Override
    public void connected(PublishingConnection connection, Connack connack) {
        if (sender.hasExpiredInflight()) {
            abandonSession("an interrupted message has expired");
        }
        SessionResumption.Action action = resumption.connected(supervisor.server(), connack);
        boolean resuming = action == SessionResumption.Action.RESUME;
        if (!resuming) {
            abandonSession("the remote no longer has it, or has other limits");
        }
        if (action == SessionResumption.Action.RECONNECT) {
            replaceConnection();
            return;
        }
        this.connection = connection;
        sender.connected(connack, health.connected(supervisor.server().toString()));

        demand.connected();
        if (state == ConnectorState.CONNECTING) {
            enter(resuming ? ConnectorState.RESUMING : ConnectorState.GATED);
            context.sending().gate().remoteIsReachable();
        }
        if (resuming) {
            sender.resume(connection);
        }
        pump();
        if (afterRotation != null && state != ConnectorState.ROTATING) {
            afterRotation.run();
            afterRotation = null;
        }
    }

    @Override
    public void remoteResponded() {
        resumption.acknowledged();
        supervisor.progressed();
    }

    @Override
    public void linkProgressed() {
        supervisor.linkProgressed();
    }

    @Override
    public boolean canAffordHangUp() {
        return supervisor.canAffordHangUp();
    }

    @Override
    public RetryTurns retryTurns() {
        return supervisor.retryTurns();
    }

    @Override
    public void disconnected(RemoteException reason) {
        health.disconnected(reason);
        if (connection == null) {
            connectFailed(reason);
        } else {
            if (state == ConnectorState.GATED) {
                gatedNanos += sender.nanosSinceConnected();
            }
            connection = null;
            sender.disconnected(reason, supervisor.action());
            sender.sampleHangUps();
            logDiagnosis();
        }
        if (state.endsWithConnection()) {
            enter(ConnectorState.CONNECTING);
        }
        snapshot = takeSnapshot();
    }

    private void connectFailed(RemoteException reason) {
        sender.outcomes().countRetries(Reason.CONNECT_FAILED, 1);
        demand.connectFailed();
        if (!resumption.connectFailed(reason)) {
            abandonSession(String.valueOf(reason.getMessage()));
        }
        if (!reason.isOwnReconnect() && !reason.isFailedSessionCheck()) {
            context.hangUps().outage(now());
        }
        // After a hang-up, the read-ahead is still in memory. Return it to the store, so that a queue that fills up
        // during the outage can drop those messages.
        if (sender.isIdle() && sender.backlog() > 0) {
            sender.rewind();
        }
    }

    /** Returns whether the messages stay in flight. If a persistent session cannot keep them, the log says why. */
    @Override
    public boolean suspendSession() {
        if (!resumption.isEnabled() || !sender.hasQos2Inflight()) {
            return false;
        }
        String obstacle;
        if (paused) {
            obstacle = "the bridge is paused";
        } else if (sender.isRestricted()) {
            obstacle = "a suspected poison message is retried alone";
        } else {
            obstacle = resumption.suspend();
        }
        if (obstacle != null) {
            logNotResumed(obstacle);
        }
        return obstacle == null;
    }

    private void logNotResumed(String why) {
        log.warn(
                "{}: the session at the remote is not resumed ({}); {} messages may be duplicated",
                settings.name(),
                why,
                sender.inflightMessages());
    }

    private void logDiagnosis() {
        DeliveryProblem diagnosis = health.diagnosis();
        if (diagnosis != null) {
            context.refusals().warn(log, "{}: {}", settings.name(), diagnosis.text());
        }
    }

    /** Requeues the messages that were kept in flight for a resumed session. */
    private void abandonSession(String why) {
        if (!sender.isIdle()) {
            Assert.state(connection == null, "messages are requeued while their connection is open");
            logNotResumed(why);
            resumption.abandon();
            sender.requeue(new RemoteException(Reason.CONNECTION_LOST, "session lost"));
        }
    }

    private void pump() {
        feeds.forEach(PartitionFeed::recordPublished);

        if (state == ConnectorState.RESUMING && sender.isIdle()) {
            enter(ConnectorState.CONNECTING);
            replaceConnection();
        }
        if (state == ConnectorState.GATED) {
            long waited = gatedNanos + sender.nanosSinceConnected();
            if (context.sending().gate().isOpen() || waited > MAX_GATED.toNanos()) {
                gatedNanos = waited;
                enter(ConnectorState.PUBLISHING);
            } else {
                pumpTask.runWithin(IDLE_CHECK);
            }
        }
        sender.send(connection, state, paused);
        snapshot = takeSnapshot();
    }

    private void tick() {
        if (state == ConnectorState.STOPPED) {
            return;
        }
        loop.schedule(TICK, this::tick);
        if (connection == null && feeds.any(PartitionFeed::blocksOthers)) {
            abandonSession("other messages need the memory");
        }

        sender.sampleHangUps();
        RemoteException timeout = sender.checkAckTimeout(connection);
        if (timeout != null) {
            supervisor.renew(timeout);
        } else {
            sender.sampleProgress(paused, health.problem() == null);
        }
        if (gatedNanos > 0 && worksInBothDirections()) {
            gatedNanos = 0;
        }
        if (demand.sample(flowStats().bottleneck(), needsOwnConnection()) && state.isPublishing()) {
            reconnectWhenIdle(this::moveConnection);
        }
        pump();
    }

    private boolean worksInBothDirections() {
        return state.isPublishing()
                && (!sender.hasMessages() || sender.nanosSinceConnected() > MAX_GATED.toNanos())
                && context.sending().gate().isOpen();
    }

    private void moveConnection() {
        if (connection != null) {
            health.beginMove();
        }
        replaceConnection();
    }

    private ConnectorSnapshot takeSnapshot() {
        return health.snapshot(connection != null, sender.backlog(), sender.inflightMessages());
    }

    SerialLoop loop() {
        return loop;
    }

    ConnectorSnapshot snapshot() {
        return snapshot;
    }

    Optional<Duration> untilNextAttempt() {
        return supervisor.untilNextAttempt();
    }

    FlowStats flowStats() {
        return sender.flowStats();
    }

    long lastProgressNanos() {
        return sender.lastProgressNanos();
    }

    private long now() {
        return loop.nanoTime();
    }
}
