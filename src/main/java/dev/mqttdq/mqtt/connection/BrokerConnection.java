package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.LargePacketMemory;
import dev.mqttdq.mqtt.LinkMeters;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.Platform;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.TargetResolver;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a broker in MQTT 3.1, 3.1.1 or 5.0, for one publisher or subscriber (a <em>user</em>) or, through a
 * {@code SharedConnection}, several. It publishes through a {@link PublishWindow}, subscribes, and reports why the
 * connection ended. Any thread may call, except where a method says otherwise: calls move to the I/O thread, which owns
 * all state.
 *
 * <p>It is <em>connecting</em> while its {@link ConnectAttempt} opens sockets, <em>accepted</em> after the final
 * CONNACK, and <em>ready</em> once the session is checked and the listener is notified. It can be <em>closed</em> in
 * any state, and never reconnects.
 */
public final class BrokerConnection implements PublishingConnection, SubscribingConnection {

    private static final int SEND_NO_RETAINED = 2;

    /**
     * The services that all connections of the process share.
     *
     * @param largePackets lends the memory for large incoming packets
     */
    public record Services(
            Platform platform,
            TargetResolver resolver,
            ServerVersions versions,
            LargePacketMemory largePackets,
            LinkMeters meters) {}

    private final ConnectionSettings settings;
    private final BrokerSettings broker;
    private final Platform platform;
    private final ConnectionObserver observer;
    private final EventLoop thread;
    private final ReceiveBudget budget;
    private final ConnectionListener<? super BrokerConnection> listener;
    private final MessageListener messages;
    private final ConnectAttempt attempt;
    private final PublishWindow.Sender soleSender = new PublishWindow.Sender();
    private final ReplyListeners replyListeners = new ReplyListeners();

    /** The filters whose SUBACK is outstanding, oldest first. */
    private final List<String> subscribing = new ArrayList<>();

    /** The QoS 1 and 2 messages that the listener has received and not acknowledged. */
    private int unacknowledged;

    /** All QoS 1 and 2 messages that the listener has received. */
    private long received;

    // Each of these is set once, when the connection is started, accepted, ready, finishing or closed.
    private boolean accepted;
    private long startedAtNanos;
    private long acceptedAtNanos;
    private volatile @Nullable PublishWindow window;
    private volatile @Nullable PlannedClose plannedClose;
    private boolean closed;

    public BrokerConnection(
            ConnectionSettings settings,
            Services services,
            EventLoop thread,
            ReceiveBudget budget,
            ConnectionListener<? super BrokerConnection> listener,
            MessageListener messages) {
        this.settings = settings;
        broker = settings.broker().withServer(settings.server());
        platform = services.platform;
        observer = settings.options().observer();
        this.thread = thread;
        this.budget = budget;
        this.listener = listener;
        this.messages = messages;
        BrokerPipeline.Context context = new BrokerPipeline.Context(
                settings,
                broker,
                platform,
                budget,
                services.largePackets.shareOf(broker),
                this::arrived,
                messages::released,
                ignores -> observer.ignoresPings(this, ignores),
                this::isTransferring);
        attempt = new ConnectAttempt(this, context, services, thread);
    }

    @Override
    public void execute(Runnable task) {
        if (!thread.inEventLoop()) {
            thread.execute(() -> execute(task));
        } else if (!closed) {
            task.run();
        }
    }

    @Override
    public void connect() {
        execute(() -> {
            startedAtNanos = thread.ticker().nanoTime();
            attempt.start();
        });
    }

    void accepted(Connack connack) {
        accepted = true;
        acceptedAtNanos = thread.ticker().nanoTime();
        observer.accepted(this, attempt.clientId());
        if (!connack.sessionPresent()) {
            messages.sessionCreated();
        }
    }

    void ready(Connack connack) {
        Profile.Limits profile = broker.limits();
        Connack limits = observer.limit(this, profile == null ? connack : connack.within(profile));
        window = new PublishWindow(
                pipeline().outbound, thread, limits, profile == null ? 0 : profile.rate(), broker.profile());
        window.holdWhile(this::holdsPublishing);
        listener.connected(this, limits);
    }

    private boolean holdsPublishing() {
        return plannedClose != null || observer.holdsPublishing();
    }

    boolean isClosed() {
        return closed;
    }

    private BrokerPipeline pipeline() {
        return Objects.requireNonNull(attempt.pipeline(), "not connected");
    }

    private void arrived(List<InboundPublish> batch) {
        MarkerCheck sessionCheck = attempt.sessionCheck();
        if (sessionCheck != null) {
            sessionCheck.received(batch);
            return;
        }
        List<InboundPublish> rest = replyListeners.extract(batch);
        for (InboundPublish publish : rest) {
            if (publish.qos() != Qos.AT_MOST_ONCE) {
                unacknowledged++;
                received++;
            }
        }
        if (!rest.isEmpty()) {
            messages.arrived(this, rest);
        }
    }

    /** Whether all received messages are acknowledged, and there is room for more. */
    boolean isReadyForLateMessages() {
        return unacknowledged == 0 && !budget.isFull();
    }

    /** Passes on a message that has arrived after DISCONNECT, unless the broker redelivers it. */
    void arrivedLate(InboundPublish publish) {
        if (publish.qos() != Qos.AT_MOST_ONCE && !settings.sessionExpiry().isZero()) {
            return;
        }
        if (budget.isFull()) {
            messages.lost(publish.topic());
        } else {
            arrived(List.of(publish));
        }
    }

    /**
     * Gives the broker more time for its CONNACK, because a user that has joined this shared connection has a stored
     * session. Call it on the I/O thread.
     */
    public void expectSession() {
        attempt.expectSession();
    }

    @Override
    public boolean awaitsSession() {
        return attempt.awaitsSession();
    }

    @Override
    public boolean hasReachedServer() {
        return attempt.hasReachedServer();
    }

    @Override
    public ServerAddress server() {
        return settings.server();
    }

    @Override
    public void publish(
            OutboundPublish publish,
            PublishExchange exchange,
            boolean alone,
            Consumer<@Nullable RemoteException> result) {
        execute(() -> window().publish(soleSender, publish, exchange, alone, result));
    }

    @Override
    public void listen(String topic, Consumer<byte[]> replies, Consumer<Suback> result) {
        listen(soleSender, topic, replies, result);
    }

    public void listen(PublishWindow.Sender sender, String topic, Consumer<byte[]> replies, Consumer<Suback> result) {
        execute(() -> replyListeners.put(sender, topic, replies));
        subscribe(topic, 0, Qos.AT_MOST_ONCE, SEND_NO_RETAINED, result);
    }

    /** A publisher leaves the shared connection. Call it on the I/O thread. */
    public void withdraw(PublishWindow.Sender sender) {
        replyListeners.remove(sender);
        window().withdraw(sender);
    }

    /** The window exists once the connection is ready. */
    public PublishWindow window() {
        return Objects.requireNonNull(window, "not connected");
    }

    /** Whether any user waits for a packet from the broker. Call it on the I/O thread. */
    public boolean awaitsResponse() {
        return pipeline().outbound.awaitsResponse();
    }

    @Override
    public void confirmQos0() {
        execute(() -> pipeline().outbound.confirmQos0());
    }

    @Override
    public boolean canConfirmQos0() {
        return pipeline().outbound.confirmer.method() != Qos0Confirmer.Method.QOS_1;
    }

    @Override
    public boolean isRateLimited() {
        return window().isRateLimited();
    }

    @Override
    public long bytesSent() {
        return pipeline().outbound.bytesWritten();
    }

    @Override
    public boolean isTransferring() {
        return pipeline().outbound.isTransferring() || budget.isFull() || holdsPublishing();
    }

    @Override
    public void subscribe(String filter, int identifier, Qos qos, int retainHandling, Consumer<Suback> result) {
        execute(() -> window().request(() -> {
            BrokerPipeline current = pipeline();
            subscribing.add(filter);
            current.outbound.request(
                    id -> Packets.subscribe(
                            id, filter, identifier, qos, retainHandling, current.version == ProtocolVersion.V5),
                    code -> {
                        subscribing.remove(filter);
                        result.accept(new Suback(code));
                    });
        }));
    }

    @Override
    public void unsubscribe(List<String> filters, Consumer<@Nullable RemoteException> result) {
        execute(() -> window().request(() -> pipeline()
                .outbound
                .request(
                        id -> Packets.unsubscribe(id, filters),
                        code -> result.accept(RemoteException.ofReasonCode(code)))));
    }

    @Override
    public void acknowledge(int packetId, Qos qos) {
        execute(() -> {
            unacknowledged--;
            pipeline().inbound.acknowledge(packetId, qos);
        });
    }

    @Override
    public void respond(int packetId, int reasonCode) {
        execute(() -> {
            unacknowledged--;
            pipeline().outbound.send(Packets.puback(packetId, reasonCode));
        });
    }

    /**
     * False during a planned close: reading stops then, which must not be mistaken for the end of the broker's backlog.
     */
    @Override
    public boolean isCaughtUp() {
        return plannedClose == null && pipeline().inbound.isCaughtUp();
    }

    @Override
    public void ping(Runnable answered) {
        execute(() -> pipeline().outbound.ping(answered));
    }

    @Override
    public void countInflight(IntConsumer answered) {
        execute(() -> {
            InboundHandler inbound = pipeline().inbound;
            // Acknowledgements that follow the ping reach the broker after it has responded.
            long completed = received - unacknowledged - inbound.unreleased();
            pipeline().outbound.ping(() -> {
                // The messages that precede the response in this read are still in the batch.
                inbound.deliverBatch();
                answered.accept((int) (received - completed));
            });
        });
    }

    @Override
    public long pingResponses() {
        return pipeline().outbound.confirmer.pingResponses();
    }

    @Override
    public boolean isReceiving() {
        return pipeline().keepAlive.isReceiving();
    }

    @Override
    public CompletableFuture<?> finishExchanges(String why) {
        if (window == null) {
            return CompletableFuture.completedFuture(null);
        }
        if (!thread.inEventLoop()) {
            return CompletableFuture.supplyAsync(this::planClose, thread).thenCompose(PlannedClose::finished);
        }
        return planClose().finished();
    }

    private PlannedClose planClose() {
        PlannedClose close = plannedClose;
        if (close == null) {
            close = new PlannedClose(this, settings.withWill(attempt.will()), pipeline(), thread);
            plannedClose = close;
            close.start(observer.isLeaving(settings));
        }
        return close;
    }

    @Override
    public void disconnect() {
        execute(() -> close(ConnectHandler::disconnect));
    }

    @Override
    public void disconnect(int reasonCode) {
        MqttMessage packet =
                MqttMessageBuilders.disconnect().reasonCode((byte) reasonCode).build();
        execute(() -> close(handler -> handler.disconnect(packet)));
    }

    @Override
    public CompletableFuture<?> receiveUntilClosed(Consumer<InboundPublish> late) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        execute(() -> {
            pipeline().connect.passLateMessages(late);
            disconnect();
        });
        pipeline().channel.closeFuture().addListener(any -> done.complete(null));
        return done;
    }

    @Override
    public void abort() {
        execute(() -> {
            if (accepted) {
                observe(new RemoteException(RemoteException.Reason.OTHER, "aborted"));
            }
            abort(true);
        });
    }

    /** Completes the messages in flight, disconnects, and makes the users connect again. */
    public void replace(String why) {
        execute(() -> {
            var unused = finishExchanges(why).thenRun(() -> {
                disconnect();
                listener.disconnected(RemoteException.ownReconnect(why));
            });
        });
    }

    private void abort(boolean timedOut) {
        BrokerPipeline pipeline = attempt.pipeline();
        if (pipeline != null) {
            pipeline.outbound.closing(timedOut);
        }
        close(ConnectHandler::abort);
    }

    private void close(Consumer<ConnectHandler> how) {
        closed = true;
        observer.closed(this);
        attempt.cancelDeadline();
        BrokerPipeline pipeline = attempt.pipeline();
        if (pipeline != null) {
            how.accept(pipeline.connect);
            pipeline.inbound.readUntilClosed();
            platform.closing(pipeline.channel);
        }
    }

    /**
     * Whether this attempt has not succeeded, but may have left a new session at the broker. Call it on the I/O thread.
     */
    public boolean mayHaveStartedSession() {
        return attempt.mayHaveStartedSession();
    }

    /** Closes the connection and notifies the listener. */
    void fail(RemoteException cause) {
        if (!closed) {
            attempt.recordFailure();
            RemoteException reason = observe(cause);
            BrokerPipeline pipeline = attempt.pipeline();
            if (pipeline != null) {
                pipeline.inbound.deliverBatch();
            }
            abort(cause.isTimeout());
            listener.disconnected(attempt.withSessionOutcome(reason));
        }
    }

    /** Reports a failure to the observer, and returns it with the facts of the disconnect, if any. */
    private RemoteException observe(RemoteException failure) {
        if (!accepted) {
            observer.attemptFailed(this, failure, attempt.sockets());
            return failure;
        }
        Disconnect facts = new Disconnect(
                attempt.clientId(),
                failure.closer(),
                failure.code(),
                Duration.ofNanos(acceptedAtNanos - startedAtNanos),
                Duration.ofNanos(thread.ticker().nanoTime() - acceptedAtNanos),
                isTransferring() ? Duration.ZERO : pipeline().outbound.idle(),
                soleSender.inflight(),
                window == null ? 0 : window.inflight() - soleSender.inflight(),
                subscribing.isEmpty() ? null : subscribing.get(0));
        if (failure.code() == ReasonCodes.RECEIVE_MAXIMUM_EXCEEDED && window != null) {
            observer.inflightExceeded(this, window.unacknowledged(), window.openQos2());
        }
        observer.lost(this, facts);
        return failure.with(facts);
    }
}
