package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.LinkMeters;
import dev.mqttdq.mqtt.SessionMarker;
import dev.mqttdq.mqtt.TargetResolver;
import dev.mqttdq.mqtt.TargetResolver.Target;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Will;
import dev.mqttdq.mqtt.transport.Tunnels;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.proxy.ProxyHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Establishes one {@link BrokerConnection} within the connect timeout. Belongs to the connection's I/O thread.
 *
 * <ol>
 *   <li>It waits until the limit on connects allows a socket, and resolves the server's name.
 *   <li>It opens sockets until the broker <em>accepts</em> one. A new socket is needed for each address, for each step
 *       of the {@link VersionNegotiation}, for a substitute client ID, and for a will message without a refused
 *       feature.
 *   <li>It runs the {@link MarkerCheck}, if the session has a marker. Then the attempt has <em>succeeded</em>.
 * </ol>
 */
final class ConnectAttempt {

    private static final Pattern RESERVED_BY_NATS = Pattern.compile("[.*>\\s]");

    private final BrokerConnection connection;
    private final BrokerPipeline.Context context;
    private final ConnectionSettings settings;
    private final BrokerSettings broker;
    private final TargetResolver resolver;
    private final LinkMeters meters;
    private final VersionNegotiation negotiation;
    private final ConnectionObserver observer;
    private final EventLoop thread;

    // The connect timeout, which starts again after a wait for the limit on connects.
    private @Nullable Future<?> deadline;
    private long startedAt;
    private boolean expectsSession;
    private volatile boolean awaitsSession;
    private volatile boolean reachedServer;

    // The results of earlier sockets.
    private String clientId;
    private @Nullable Will will;
    private int sockets = 1;
    private boolean probeCreatedSession;
    private boolean earlierConnectUnanswered;
    /** How long a retry of MQTT 5 waits for its CONNACK. */
    private Duration retryTimeout = Duration.ZERO;

    // The latest socket.
    private volatile @Nullable BrokerPipeline pipeline;
    private @Nullable MarkerCheck sessionCheck;
    private boolean succeeded;

    ConnectAttempt(
            BrokerConnection connection,
            BrokerPipeline.Context context,
            BrokerConnection.Services services,
            EventLoop thread) {
        this.connection = connection;
        this.context = context;
        this.thread = thread;
        settings = context.settings();
        broker = context.broker();
        resolver = services.resolver();
        meters = services.meters();
        negotiation = new VersionNegotiation(settings, services.versions());
        observer = settings.options().observer();
        clientId = settings.clientId();
        will = settings.will();
        expectsSession = settings.options().has(ConnectionOptions.Feature.EXPECTS_SESSION);
    }

    void start() {
        observer.connecting(connection, settings);
        whenAllowed(observer.untilAllowed(connection, false), this::resolve);
    }

    /** The handlers of the latest socket; null before the first. Thread-safe. */
    @Nullable
    BrokerPipeline pipeline() {
        return pipeline;
    }

    /**
     * Returns the session check while it runs or after it has failed; otherwise null. It receives all incoming messages
     * then.
     */
    @Nullable
    MarkerCheck sessionCheck() {
        return sessionCheck;
    }

    String clientId() {
        return clientId;
    }

    /** The will as the broker has accepted it. */
    @Nullable
    Will will() {
        return will;
    }

    int sockets() {
        return sockets;
    }

    void expectSession() {
        expectsSession = true;
    }

    /** Whether the timeout was extended because the broker may be loading the session. Thread-safe. */
    boolean awaitsSession() {
        return awaitsSession;
    }

    /** Whether the server has accepted a socket, or the proxy has opened a tunnel to it. Thread-safe. */
    boolean hasReachedServer() {
        return reachedServer;
    }

    boolean mayHaveStartedSession() {
        BrokerPipeline last = pipeline;
        return last != null
                && !succeeded
                && (earlierConnectUnanswered || probeCreatedSession || last.connect.isUnanswered());
    }

    /** Records a failure for the version negotiation of later attempts. */
    void recordFailure() {
        negotiation.failed();
    }

    /** Adds to a failure how it may have affected the session at the broker. */
    RemoteException withSessionOutcome(RemoteException reason) {
        if (sessionCheck != null) {
            return RemoteException.sessionCheckFailed(String.valueOf(reason.getMessage()), !sessionCheck.isFinished());
        }
        return mayHaveStartedSession() ? reason.afterUnansweredConnect() : reason;
    }

    void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    /** Opens the socket once the limit on connects allows it. That wait does not count toward the connect timeout. */
    private void whenAllowed(Duration wait, Runnable openSocket) {
        if (!wait.isZero()) {
            cancelDeadline();
            deadline = null;
            thread.schedule(
                    () -> connection.execute(() -> whenAllowed(observer.untilAllowed(connection, false), openSocket)),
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
        resolver.find(broker)
                .whenComplete((target, failure) -> connection.execute(() -> {
                    if (failure != null) {
                        connection.fail(RemoteException.connectFailed(broker, failure));
                    } else {
                        open(target, 0);
                    }
                }));
    }

    private void timedOut(Duration waited) {
        BrokerPipeline last = pipeline;
        if (last == null || !last.connect.isUnanswered()) {
            connection.fail(noResponse(waited));
            return;
        }
        // The timeout is extended if a stored session is expected. EMQX loads part of a session before its CONNACK, and
        // destroys that session if the client connects again.
        Duration loading = settings.keepalive().multipliedBy(2);
        if (expectsSession && waited.compareTo(loading) < 0 && last.channel.isActive() && !negotiation.mayBeIgnored()) {
            awaitsSession = true;
            deadline = thread.schedule(
                    () -> timedOut(loading), loading.minus(waited).toNanos(), TimeUnit.NANOSECONDS);
        } else {
            negotiation.unanswered();
            connection.fail(withVersionHint(noResponse(waited)));
        }
    }

    private RemoteException withVersionHint(RemoteException reason) {
        return new RemoteException(
                reason.reason(),
                reason.getMessage() + negotiation.whyNoFallback(thread.ticker().nanoTime()));
    }

    private RemoteException noResponse(Duration limit) {
        return new RemoteException(
                RemoteException.Reason.CONNECT_FAILED,
                String.format(
                        Locale.ROOT,
                        "connection failed: no %s from %s within %d s",
                        sessionCheck == null ? "CONNACK" : "response",
                        settings.server(),
                        limit.toSeconds()));
    }

    private void open(Target target, int addressIndex) {
        // The addresses share the connect timeout.
        long timeout = broker.connectTimeout().toMillis() / target.addresses().size();
        ProxyAddress proxy = broker.access().proxy();
        InetAddress address = settings.rotated(target.addresses()).get(addressIndex);
        context.platform()
                .bootstrap()
                .group(thread)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) Math.min(timeout, Integer.MAX_VALUE))
                .disableResolver()
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (proxy != null) {
                            ProxyHandler tunnel = Tunnels.through(
                                    proxy, address, broker.connectTimeout().toMillis());
                            tunnel.connectFuture().addListener(opened -> recordReached(opened.isSuccess()));
                            channel.pipeline().addLast(tunnel);
                        }
                        pipeline = new SocketAttempt(channel, target, addressIndex).handlers;
                        if (!broker.isLocal() && broker.certificates() == null) {
                            pipeline.outbound.socketBytes.addTo(meters.of(broker.name()));
                        }
                    }
                })
                .connect(
                        proxy == null
                                ? new InetSocketAddress(address, broker.broker().port())
                                : Tunnels.destination(broker.broker()))
                .addListener(attempt -> {
                    recordReached(proxy == null && attempt.isSuccess());
                    if (attempt.isSuccess() || connection.isClosed()) {
                        return;
                    }
                    if (addressIndex + 1 < target.addresses().size()) {
                        open(target, addressIndex + 1);
                    } else {
                        connection.fail(RemoteException.failedBeforeConnect(broker, attempt.cause()));
                    }
                });
    }

    private void recordReached(boolean reached) {
        if (reached) {
            reachedServer = true;
        }
    }

    /**
     * Replaces the characters that NATS refuses in a client ID, such as dots, and appends a hash that keeps apart IDs
     * that differ only in those. The configured ID is always tried first, so a session under it is kept while the
     * broker accepts it. Returns whether there is another ID to try.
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

    /** Returns whether the broker has refused the will's retain flag or QoS, which the next socket then omits. */
    private boolean adaptWill(int refusal) {
        Will refused = will;
        will = refused == null ? null : refused.adaptedTo(refusal);
        return !Objects.equals(will, refused);
    }

    private void succeed(Connack connack) {
        cancelDeadline();
        succeeded = true;
        connection.ready(connack);
    }

    /** Handles the outcome of one socket: uses it, opens another, or fails the connection. */
    private final class SocketAttempt implements ConnectHandler.Events {

        private final Target target;
        private final int addressIndex;
        private final BrokerPipeline handlers;

        SocketAttempt(Channel channel, Target target, int addressIndex) {
            this.target = target;
            this.addressIndex = addressIndex;
            handlers = new BrokerPipeline(context, channel, target, negotiation.version(), clientId, will, this);
            if (negotiation.isRetrying()) {
                thread.schedule(this::endIgnoredRetry, retryTimeout.toNanos(), TimeUnit.NANOSECONDS);
            }
        }

        @Override
        public void accepted(MqttConnAckMessage message) {
            Connack received = Packets.connack(message, handlers.version);
            handlers.keepTlsSession();
            if (negotiation.accepted()) {
                Connack connack = probeCreatedSession ? received.withoutSession() : received;
                connection.accepted(connack);
                handlers.start(message, connack);
                checkSession(connack);
            } else {
                probeCreatedSession = !received.sessionPresent();
                handlers.connect.disconnect();
                retryTimeout = retryTimeoutAfterProbe();
                reopen();
            }
        }

        private void endIgnoredRetry() {
            if (!connection.isClosed() && handlers.channel.isActive() && handlers.connect.isUnanswered()) {
                handlers.connect.abort();
                rejected(0, noResponse(retryTimeout));
            }
        }

        /**
         * Returns the timeout for each retry of MQTT 5: a share of the connect timeout, or more if the probe with MQTT
         * 3.1.1 has shown that the link is slow.
         */
        private Duration retryTimeoutAfterProbe() {
            Duration share = broker.connectTimeout().dividedBy(VersionNegotiation.V5_RETRIES + 2);
            Duration slowLink =
                    Duration.ofNanos(thread.ticker().nanoTime() - startedAt).multipliedBy(2);
            return share.compareTo(slowLink) > 0 ? share : slowLink;
        }

        private void reopen() {
            sockets++;
            whenAllowed(observer.untilAllowed(connection, true), () -> open(target, addressIndex));
        }

        private void checkSession(Connack connack) {
            SessionMarker marker = settings.options().marker();
            if (marker == null) {
                succeed(connack);
                return;
            }
            sessionCheck = new MarkerCheck(
                    marker, handlers.outbound, thread, handlers.version == ProtocolVersion.V5, problem -> {
                        if (problem != null) {
                            connection.fail(new RemoteException(RemoteException.Reason.OTHER, problem));
                        } else if (!connection.isClosed()) {
                            sessionCheck = null;
                            succeed(connack);
                        }
                    });
            sessionCheck.start(connack.sessionPresent());
        }

        @Override
        public void rejected(int code, RemoteException reason) {
            earlierConnectUnanswered |= handlers.connect.isUnanswered();
            if ((ReasonCodes.isInvalidClientId(code) && substituteClientId())
                    || adaptWill(code)
                    || negotiation.rejected(code, thread.ticker().nanoTime())) {
                reopen();
            } else if (code == 0) {
                // During a retry of MQTT 5 the broker is known to be up, so the close is not reported as a possible
                // restart or outage.
                RemoteException failure = withVersionHint(reason);
                connection.fail(negotiation.isRetrying() ? failure : failure.asClosedConnect());
            } else if (handlers.version == ProtocolVersion.V5 && ReasonCodes.isUnsupportedVersion(code)) {
                connection.fail(new RemoteException(
                        reason.reason(),
                        reason.getMessage() + "; the broker does not support MQTT 5, "
                                + (target.login().authMethod() == null
                                        ? "set proto_ver = v4"
                                        : "which auth_method needs")));
            } else {
                connection.fail(reason);
            }
        }

        @Override
        public void failed(RemoteException cause) {
            connection.fail(handlers.explain(cause));
        }
    }
}
