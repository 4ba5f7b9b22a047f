package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.Platform;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMarker;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.connection.TargetResolver.Target;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.MqttFrameDecoder;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import dev.mqttdq.mqtt.transport.TlsClient;
import dev.mqttdq.mqtt.transport.Tunnels;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a broker in MQTT 3.1, 3.1.1 or 5.0. Opens the channel and moves calls to its I/O thread, which owns
 * all state. It owns the connect deadline and the {@link PublishWindow}, whether it has one user or, through a
 * {@code SharedConnection}, several.
 *
 * <pre>
 * socket - KeepAliveHandler - [proxy] - [TLS] - [WebSocket] - MqttFrameDecoder - Netty codec
 *        - ConnectHandler - [TokenRenewal] - OutboundHandler - InboundHandler
 * </pre>
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failure closes the connection, which is reported.
public final class BrokerConnection implements PublishingConnection, SubscribingConnection {

    private static final int MAX_CLIENT_ID_BYTES = 65_535;
    private static final int SEND_NO_RETAINED = 2;
    private static final Pattern RESERVED_BY_NATS = Pattern.compile("[.*>\\s]");

    /** What all connections of the process share. */
    public record Services(Platform platform, TargetResolver resolver, ServerVersions versions) {}

    private final ConnectionSettings settings;
    private final BrokerSettings broker;
    private final Services services;
    private final VersionNegotiation negotiation;
    private final ConnectionObserver observer;
    private final EventLoop thread;
    private final ReceiveBudget budget;
    private final ConnectionListener<? super BrokerConnection> listener;
    private final MessageListener messages;
    private volatile @Nullable Pipeline pipeline;
    private final PublishWindow.Sender soleSender = new PublishWindow.Sender();
    private final ReplyListeners replyListeners = new ReplyListeners();
    private @Nullable Future<?> deadline;
    private @Nullable MarkerCheck sessionCheck;
    private long startedAt;
    private long acceptedAtNanos;
    /** How long a retry of MQTT 5 waits for its CONNACK. */
    private Duration retryTimeout = Duration.ZERO;

    private String clientId;
    private int sockets = 1;
    private boolean expectsSession;
    private volatile boolean awaitsSession;
    private boolean established;
    private boolean probeCreatedSession;
    private boolean earlierConnectUnanswered;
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
        this.services = services;
        negotiation = new VersionNegotiation(settings, services.versions);
        observer = settings.options().observer();
        clientId = settings.clientId();
        expectsSession = settings.options().has(ConnectionOptions.Feature.EXPECTS_SESSION);
        this.thread = thread;
        this.budget = budget;
        this.listener = listener;
        this.messages = messages;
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
            observer.connecting(this, settings);
            whenAllowed(observer.untilAllowed(this, false), this::resolve);
        });
    }

    /** The wait for the hard limit on connects does not count toward the connect timeout. */
    private void whenAllowed(Duration wait, Runnable openSocket) {
        if (!wait.isZero()) {
            cancelDeadline();
            deadline = null;
            thread.schedule(
                    () -> execute(() -> whenAllowed(observer.untilAllowed(this, false), openSocket)),
                    wait.toNanos(),
                    TimeUnit.NANOSECONDS);
            return;
        }
        if (deadline == null) {
            startedAt = thread.ticker().nanoTime();
            Duration limit = broker.connectTimeout();
            deadline = thread.schedule(() -> timedOut(limit), limit.toNanos(), TimeUnit.NANOSECONDS);
        }
        openSocket.run();
    }

    private void resolve() {
        services.resolver
                .find(broker)
                .whenComplete((target, failure) -> execute(() -> {
                    if (failure != null) {
                        fail(RemoteException.connectFailed(broker, failure));
                    } else {
                        open(target, 0);
                    }
                }));
    }

    private void timedOut(Duration waited) {
        Pipeline last = pipeline;
        if (last == null || !last.connect.isUnanswered()) {
            fail(noResponse(waited));
            return;
        }
        // EMQX loads part of a session before its CONNACK, and destroys that session if the client connects again.
        Duration loading = settings.keepalive().multipliedBy(2);
        if (expectsSession && waited.compareTo(loading) < 0 && last.channel.isActive() && !negotiation.mayBeIgnored()) {
            awaitsSession = true;
            deadline = thread.schedule(
                    () -> timedOut(loading), loading.minus(waited).toNanos(), TimeUnit.NANOSECONDS);
        } else {
            negotiation.unanswered();
            fail(withVersionHint(noResponse(waited)));
        }
    }

    /** A later user of a shared connection has a stored session. Call it on the I/O thread. */
    public void expectSession() {
        expectsSession = true;
    }

    @Override
    public boolean awaitsSession() {
        return awaitsSession;
    }

    private RemoteException withVersionHint(RemoteException reason) {
        return new RemoteException(
                reason.reason(),
                reason.getMessage() + negotiation.whyNoFallback(thread.ticker().nanoTime()));
    }

    private RemoteException noResponse(Duration limit) {
        return new RemoteException(
                RemoteException.Reason.CONNECT_FAILED,
                "connection failed: no %s from %s within %d s"
                        .formatted(
                                sessionCheck == null ? "CONNACK" : "response", settings.server(), limit.toSeconds()));
    }

    private void open(Target target, int addressIndex) {
        // The addresses share the connect timeout.
        long timeout = broker.connectTimeout().toMillis() / target.addresses().size();
        ProxyAddress proxy = broker.access().proxy();
        InetAddress address = settings.rotated(target.addresses()).get(addressIndex);
        services.platform
                .bootstrap()
                .group(thread)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) Math.min(timeout, Integer.MAX_VALUE))
                .disableResolver()
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (proxy != null) {
                            channel.pipeline()
                                    .addLast(Tunnels.through(
                                            proxy,
                                            address,
                                            broker.connectTimeout().toMillis()));
                        }
                        pipeline = new Pipeline(channel, target, addressIndex);
                    }
                })
                .connect(
                        proxy == null
                                ? new InetSocketAddress(address, broker.broker().port())
                                : Tunnels.destination(broker.broker()))
                .addListener(attempt -> {
                    if (attempt.isSuccess() || closed) {
                        return;
                    }
                    if (addressIndex + 1 < target.addresses().size()) {
                        open(target, addressIndex + 1);
                    } else {
                        fail(RemoteException.connectFailed(broker, attempt.cause()));
                    }
                });
    }

    @Override
    public ServerAddress server() {
        return settings.server();
    }

    private Pipeline pipeline() {
        return Objects.requireNonNull(pipeline, "not connected");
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

    /** Available once the listener knows of the connection. */
    public PublishWindow window() {
        return Objects.requireNonNull(pipeline().window, "not connected");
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
        return pipeline().outbound.isTransferring() || budget.isFull() || observer.holdsPublishing();
    }

    @Override
    public void subscribe(String filter, int identifier, Qos qos, int retainHandling, Consumer<Suback> result) {
        execute(() -> window().request(() -> {
            Pipeline current = pipeline();
            current.subscribing.add(filter);
            current.outbound.request(
                    id -> Packets.subscribe(
                            id, filter, identifier, qos, retainHandling, current.version == ProtocolVersion.V5),
                    code -> {
                        current.subscribing.remove(filter);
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
        execute(() -> pipeline().inbound.acknowledge(packetId, qos));
    }

    @Override
    public void refuse(int packetId) {
        execute(() -> pipeline().outbound.send(Packets.refusal(packetId)));
    }

    @Override
    public boolean isCaughtUp() {
        return pipeline().inbound.isCaughtUp();
    }

    @Override
    public boolean hasAnsweredPing() {
        return pipeline().outbound.confirmer.hasAnsweredPing();
    }

    @Override
    public boolean isReceiving() {
        return pipeline().keepAlive.isReceiving();
    }

    @Override
    public void disconnect() {
        execute(() -> close(ConnectHandler::disconnect));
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
            if (established) {
                observe(new RemoteException(RemoteException.Reason.OTHER, "aborted"));
            }
            abort(true);
        });
    }

    /** Disconnects, and has its users connect again. */
    public void replace(String why) {
        execute(() -> {
            disconnect();
            listener.disconnected(RemoteException.ownReconnect(why));
        });
    }

    private void abort(boolean timedOut) {
        if (pipeline != null) {
            pipeline.outbound.closing(timedOut);
        }
        close(ConnectHandler::abort);
    }

    private void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    private void close(Consumer<ConnectHandler> how) {
        closed = true;
        observer.closed(this);
        cancelDeadline();
        if (pipeline != null) {
            how.accept(pipeline.connect);
            pipeline.inbound.readUntilClosed();
            services.platform.closing(pipeline.channel);
        }
    }

    /**
     * Whether this attempt has not succeeded, but may have left a new session at the broker. Call it on the I/O thread.
     */
    public boolean mayHaveStartedSession() {
        Pipeline last = pipeline;
        return last != null
                && last.window == null
                && (earlierConnectUnanswered || probeCreatedSession || last.connect.isUnanswered());
    }

    /** Closes the connection and notifies the listener. */
    private void fail(RemoteException cause) {
        if (!closed) {
            negotiation.failed();
            RemoteException reason = observe(cause);
            if (pipeline != null) {
                pipeline.inbound.deliverBatch();
            }
            abort(cause.isTimeout());
            if (sessionCheck != null) {
                listener.disconnected(RemoteException.sessionCheckFailed(
                        String.valueOf(reason.getMessage()), !sessionCheck.isFinished()));
            } else {
                listener.disconnected(mayHaveStartedSession() ? reason.afterUnansweredConnect() : reason);
            }
        }
    }

    private RemoteException observe(RemoteException failure) {
        if (!established) {
            observer.attemptFailed(this, failure, sockets);
            return failure;
        }
        Pipeline last = pipeline();
        PublishWindow window = last.window;
        Disconnect facts = new Disconnect(
                clientId,
                failure.closer(),
                failure.code(),
                Duration.ofNanos(thread.ticker().nanoTime() - acceptedAtNanos),
                isTransferring() ? Duration.ZERO : last.outbound.idle(),
                soleSender.inflight(),
                window == null ? 0 : window.inflight() - soleSender.inflight(),
                last.subscribing.isEmpty() ? null : last.subscribing.get(0));
        observer.lost(this, facts);
        return failure.with(facts);
    }

    /**
     * NATS refuses a dot in a client ID. The configured ID is always tried first, so a session under it is kept while
     * the broker accepts it. The hash keeps IDs apart that differ only in their separators. Returns whether there is
     * another ID to try.
     */
    private boolean substituteClientId() {
        // MQTT 3.1 has no room for the hash.
        if (!RESERVED_BY_NATS.matcher(clientId).find()
                || clientId.equals(broker.link().clientid())
                || settings.version() == ProtocolVersion.V3) {
            return false;
        }
        clientId = RESERVED_BY_NATS.matcher(clientId).replaceAll("_") + "-" + ClientIdHash.of(clientId);
        return true;
    }

    /** The handlers of one channel. Each address and each protocol version is tried on a new channel. */
    private final class Pipeline implements ConnectHandler.Events {

        private final Channel channel;
        private final Target target;
        private final int addressIndex;
        private final ProtocolVersion version;
        private final ConnectHandler connect;
        private final OutboundHandler outbound;
        private final InboundHandler inbound;
        private final KeepAliveHandler keepAlive;
        private final TlsClient.@Nullable Handler tls;
        private final @Nullable TokenRenewal renewal;
        private volatile @Nullable PublishWindow window;

        /** The filters whose SUBACK is outstanding, oldest first. */
        private final List<String> subscribing = new ArrayList<>();

        Pipeline(Channel channel, Target target, int addressIndex) {
            this.channel = channel;
            this.target = target;
            this.addressIndex = addressIndex;
            version = negotiation.version();

            boolean v5 = version == ProtocolVersion.V5;
            MqttFrameDecoder frames = new MqttFrameDecoder(settings.maxPacketSize(), v5);
            connect = new ConnectHandler(
                    channel,
                    broker,
                    Packets.connect(settings.withClientId(clientId), version, target.login()),
                    frames,
                    this);
            outbound = new OutboundHandler(channel, settings.options().minBytesPerSecond());
            inbound = new InboundHandler(channel, outbound, budget, this::arrived, messages::released);
            keepAlive = new KeepAliveHandler(
                    outbound,
                    inbound::appliesBackpressure,
                    this::failed,
                    ignores -> observer.ignoresPings(BrokerConnection.this, ignores));

            ChannelPipeline handlers = channel.pipeline().addFirst(keepAlive);
            tls = target.tls() == null ? null : target.tls().handler(broker, settings.clientId());
            if (tls != null) {
                handlers.addLast(tls);
            }
            if (broker.access().isWebSocket()) {
                Tunnels.addWebSocket(handlers, broker, version, settings.maxPacketSize());
            }
            // Lenient: closing the connection on invalid UTF-8 would make the broker redeliver the message for ever.
            handlers.addLast(frames, new MqttDecoder(Integer.MAX_VALUE, MAX_CLIENT_ID_BYTES, false));
            handlers.addLast(outbound.byteCounter(), MqttEncoder.INSTANCE);
            handlers.addLast(connect);
            renewal = broker.access().authDataFile() == null
                    ? null
                    : new TokenRenewal(
                            channel,
                            broker,
                            target.login().token(),
                            services.platform.blockingTasks(),
                            BrokerConnection.this::isTransferring,
                            this::failed);
            if (renewal != null) {
                handlers.addLast(renewal);
            }
            handlers.addLast(outbound, inbound, connect.exceptionHandler());
            if (negotiation.isRetrying()) {
                thread.schedule(this::endIgnoredRetry, retryTimeout.toNanos(), TimeUnit.NANOSECONDS);
            }
        }

        private void endIgnoredRetry() {
            if (!closed && channel.isActive() && connect.isUnanswered()) {
                connect.abort();
                rejected(0, noResponse(retryTimeout));
            }
        }

        /** Leaves a share of the connect timeout for each step, but a slow link must not look like a silent broker. */
        private Duration retryTimeoutAfterProbe() {
            Duration share = broker.connectTimeout().dividedBy(VersionNegotiation.V5_RETRIES + 2);
            Duration slowLink =
                    Duration.ofNanos(thread.ticker().nanoTime() - startedAt).multipliedBy(2);
            return share.compareTo(slowLink) > 0 ? share : slowLink;
        }

        private void arrived(List<InboundPublish> batch) {
            if (sessionCheck != null) {
                sessionCheck.received(batch);
                return;
            }
            List<InboundPublish> rest = replyListeners.extract(batch);
            if (!rest.isEmpty()) {
                messages.arrived(BrokerConnection.this, rest);
            }
        }

        @Override
        public void accepted(MqttConnAckMessage message) {
            Connack connack = Packets.connack(message, version);
            if (tls != null) {
                tls.keepSession();
            }
            if (!negotiation.accepted()) {
                probeCreatedSession = !connack.sessionPresent();
                connect.disconnect();
                retryTimeout = retryTimeoutAfterProbe();
                reopen();
            } else {
                established = true;
                acceptedAtNanos = thread.ticker().nanoTime();
                observer.accepted(BrokerConnection.this, clientId);
                if (settings.options().has(ConnectionOptions.Feature.TOPIC_ALIASES)) {
                    outbound.useAliases(
                            new TopicAliases(Packets.topicAliasMaximum(message), connack.maximumPacketSize()));
                }
                if (!settings.receiving() && !settings.sessionExpiry().isZero()) {
                    outbound.randomizePacketIds(services.platform.random());
                }
                if (probeCreatedSession || !connack.sessionPresent()) {
                    messages.sessionCreated();
                }
                if (outbound.confirmer.start(observer)) {
                    outbound.ping();
                }
                keepAlive.start(channel, Packets.keepAlive(message, settings));
                if (renewal != null) {
                    renewal.schedulePoll();
                }
                checkSession(probeCreatedSession ? connack.withoutSession() : connack);
            }
        }

        private void reopen() {
            sockets++;
            whenAllowed(observer.untilAllowed(BrokerConnection.this, true), () -> open(target, addressIndex));
        }

        private void checkSession(Connack connack) {
            SessionMarker marker = settings.options().marker();
            if (marker == null) {
                ready(connack);
                return;
            }
            sessionCheck = new MarkerCheck(marker, outbound, thread, version == ProtocolVersion.V5, problem -> {
                if (problem != null) {
                    fail(new RemoteException(RemoteException.Reason.OTHER, problem));
                } else if (!closed) {
                    sessionCheck = null;
                    ready(connack);
                }
            });
            sessionCheck.start(connack.sessionPresent());
        }

        private void ready(Connack connack) {
            cancelDeadline();
            Profile.Limits profile = broker.limits();
            Connack limits = profile == null ? connack : connack.within(profile);
            window =
                    new PublishWindow(outbound, thread, limits, profile == null ? 0 : profile.rate(), broker.profile());
            window.holdWhile(observer::holdsPublishing);
            listener.connected(BrokerConnection.this, limits);
        }

        @Override
        public void rejected(int code, RemoteException reason) {
            earlierConnectUnanswered |= connect.isUnanswered();
            if ((ReasonCodes.isInvalidClientId(code) && substituteClientId())
                    || negotiation.rejected(code, thread.ticker().nanoTime())) {
                reopen();
            } else if (code == 0) {
                fail(withVersionHint(reason));
            } else if (version == ProtocolVersion.V5 && ReasonCodes.isUnsupportedVersion(code)) {
                fail(new RemoteException(
                        reason.reason(),
                        reason.getMessage() + "; the broker does not support MQTT 5, "
                                + (target.login().authMethod() == null
                                        ? "set proto_ver = v4"
                                        : "which auth_method needs")));
            } else {
                fail(reason);
            }
        }

        @Override
        public void failed(RemoteException cause) {
            fail(renewal == null ? cause : renewal.explain(cause));
        }
    }
}
