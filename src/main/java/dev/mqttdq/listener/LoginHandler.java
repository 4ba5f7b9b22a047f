package dev.mqttdq.listener;

import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.access.Refusal;
import dev.mqttdq.listener.transport.ClientCertificates;
import dev.mqttdq.listener.transport.ClientErrors;
import dev.mqttdq.listener.transport.PacketCheck;
import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.listener.transport.RefusedCertificateException;
import dev.mqttdq.listener.transport.WriteTimeout;
import dev.mqttdq.login.PasswordAuthenticator.Attempt;
import dev.mqttdq.login.PasswordAuthenticator.Outcome;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttConnectVariableHeader;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttIdentifierRejectedException;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttUnacceptableProtocolVersionException;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Handles a connection until it is authenticated: waits for CONNECT with a timeout, and is then replaced by a
 * {@link ClientHandler}. A client may keep sending without waiting for CONNACK (MQTT 5.0 section 3.1.4). The framer
 * holds those packets back.
 */
final class LoginHandler extends ChannelInboundHandlerAdapter {

    /**
     * A connection with a larger CONNECT skips the wait for a permit from {@link Admission}. Many more connections may
     * wait than may be logging in, and that many large packets would take too much memory.
     */
    private static final int MAX_WAITING_CONNECT_BYTES = 512;

    private final ListenerContext context;
    private final Channel channel;
    private final PacketFramer framer;
    private final InetSocketAddress address;
    private final Duration timeout;
    private @Nullable Future<?> deadline;
    private @Nullable CompletableFuture<Outcome> check;

    /** Null until the CONNECT is read. */
    private @Nullable String requestedClientId;

    private boolean over;

    /** @param timeout for the TLS handshake and the CONNECT */
    LoginHandler(ListenerContext context, Channel channel, PacketFramer framer, Duration timeout) {
        this.timeout = timeout;
        this.framer = framer;
        this.context = context;
        this.channel = channel;
        address = (InetSocketAddress) channel.remoteAddress();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        startDeadline();
    }

    private void startDeadline() {
        deadline = channel.eventLoop().schedule(this::timedOut, timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void timedOut() {
        abort(
                channel.pipeline().get(SslHandler.class) == null
                        ? "authentication timeout"
                        : "authentication timeout; if the device is slow, raise ssl.handshake_timeout");
    }

    private void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    /**
     * Runs an expensive step of the login once {@link Admission} permits it. The wait does not count towards the login
     * timeout, because a client that timed out would reconnect and only add to the load.
     */
    void awaitPermit(Runnable step) {
        cancelDeadline();
        context.admission().awaitPermit(channel, () -> {
            startDeadline();
            try {
                step.run();
            } catch (RuntimeException e) {
                channel.pipeline().fireExceptionCaught(e);
            }
        });
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        cancelDeadline();
        if (check != null) {
            // The result is no longer needed.
            check.cancel(false);
        }

        context.admission().loginEnded(channel);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) {

        try {
            if (over) {
                return;
            }
            if (!(packet instanceof MqttMessage message)) {
                abort("not MQTT");
            } else if (message.decoderResult().isFailure()) {
                refuseUnreadable(message);
            } else if (message instanceof MqttConnectMessage connect) {
                login(new ConnectRequest(connect), connect.fixedHeader().remainingLength());
            } else {
                abort(message.fixedHeader().messageType() + " before CONNECT");
            }
        } finally {
            ReferenceCountUtil.release(packet);
        }
    }

    private void refuseUnreadable(MqttMessage message) {
        Throwable cause = message.decoderResult().cause();
        boolean tooLong = cause instanceof TooLongFrameException;
        if (cause instanceof MqttUnacceptableProtocolVersionException) {
            refuse(Refusal.UNKNOWN_VERSION, null, false);
        } else if (cause instanceof PacketCheck.Refused refused) {
            Refusal refusal = switch (refused.reason()) {
                case PROTOCOL_ERROR -> Refusal.PROTOCOL_ERROR;
                case PACKET_TOO_LARGE -> Refusal.PACKET_TOO_LARGE;
                default -> Refusal.MALFORMED;
            };
            refuse(refusal, null, refused.mqtt5());
        } else if (message.variableHeader() instanceof MqttConnectVariableHeader header) {
            Refusal refusal = tooLong ? Refusal.PACKET_TOO_LARGE : Refusal.MALFORMED;
            if (cause instanceof MqttIdentifierRejectedException) {
                refusal = Refusal.INVALID_CLIENT_ID;
            }
            refuse(refusal, null, header.version() == MqttVersion.MQTT_5.protocolLevel());
        } else {
            abort(tooLong ? "packet too large" : "malformed packet");
        }
    }

    private void login(ConnectRequest request, int bytes) {
        requestedClientId = request.clientId();
        Optional<Refusal> problem =
                request.problem(context.limits(), context.access().get().takesPublishes());
        String username = request.username();
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (problem.isPresent()) {
            refuse(problem.get(), request);
        } else if (tls != null && tls.engine().getWantClientAuth() && !ClientName.isInstance(username)) {
            checkCertificate(request, tls.engine().getSession());
        } else if (username != null && !context.access().get().ignoresCredentials(username)) {
            framer.hold();
            // A TLS connection already waited for a permit before its handshake, and does not wait again.
            if (tls == null
                    && bytes <= MAX_WAITING_CONNECT_BYTES
                    && context.logins()
                            .isSlow(username, valueOf(context.access().get().password(username)))) {
                awaitPermit(() -> check(request, username));
            } else {
                check(request, username);
            }
        } else if (!context.access().get().admitsAnonymous()) {
            refuse(Refusal.ANONYMOUS, request);
        } else if (context.admission().admitAnonymous(channel)) {
            admit(request, null, null);
        } else {
            refuse(Refusal.BUSY, request);
        }
    }

    /** Authenticates the client by its TLS certificate. The credentials in the CONNECT are ignored. */
    private void checkCertificate(ConnectRequest request, SSLSession session) {
        try {
            X509Certificate certificate = context.certificates().verify(session);
            String username = ClientCertificates.nameOf(certificate);
            if (ClientName.isInstance(username)) {
                refuse(Refusal.ANONYMOUS, username, request.mqtt5(), "the certificate's common name is reserved");
            } else {
                Runnable closed = context.expiring().connected(username, certificate);
                channel.closeFuture().addListener(any -> closed.run());
                admit(request, username, null);
            }
        } catch (RefusedCertificateException e) {
            refuse(Refusal.ANONYMOUS, e.name(), request.mqtt5(), String.valueOf(e.getMessage()));
        } catch (CertificateException e) {
            refuse(Refusal.ANONYMOUS, request.username(), request.mqtt5(), String.valueOf(e.getMessage()));
        }
    }

    private static @Nullable String valueOf(@Nullable Secret hash) {
        return hash == null ? null : hash.value();
    }

    private void check(ConnectRequest request, String username) {
        // No timeout is needed any more: the client has sent its CONNECT, and the password check always completes.
        cancelDeadline();
        Secret hash = context.access().get().password(username);
        Attempt attempt =
                new Attempt(username, request.password(), address.getAddress().getHostAddress());
        check = context.logins().check(attempt, valueOf(hash));
        check.thenAccept(outcome -> {
            // The password check may complete after the listener has stopped.
            if (!channel.eventLoop().isShuttingDown()) {
                channel.eventLoop().execute(() -> answered(request, hash, outcome));
            }
        });
    }

    private void answered(ConnectRequest request, @Nullable Secret hash, Outcome outcome) {
        context.admission().startWaiting();
        if (over || !channel.isActive()) {
            return;
        }
        switch (outcome) {
            case ADMITTED -> admit(request, request.username(), hash);
            case WRONG -> refuse(Refusal.BAD_CREDENTIALS, request);
            case TOO_MANY_FAILURES -> refuse(Refusal.TOO_MANY_FAILURES, request);
            case BUSY -> refuse(Refusal.BUSY, request);
        }
    }

    private void admit(ConnectRequest request, @Nullable String username, @Nullable Secret hash) {
        over = true;
        String clientId = request.clientId().isEmpty() ? UUID.randomUUID().toString() : request.clientId();
        ClientName name = new ClientName(username, clientId);
        Refusal refusal = context.publishers().refusal(name, request);
        if (refusal != null) {
            refuse(refusal, username, request.mqtt5());
            return;
        }
        if (!name.isInstance()) {
            Runnable closed = context.reports().history().loggedIn(username, request.clientId());
            channel.closeFuture().addListener(any -> closed.run());
        }
        Session session = context.sessions().takeOver(name, request.clientId().isEmpty(), context);
        channel.writeAndFlush(accepted(request, clientId, session.begin(request)));
        // Detect a client that sends nothing for 1.5 times its keep-alive (3.1.2.10), or reads nothing. The handler
        // follows the decoder, so that single bytes do not count as a packet.
        Limits limits = context.limits();
        IdleStateHandler silence = new IdleStateHandler(
                request.keepAlive(limits) * 1500L,
                WriteTimeout.checkInterval(limits.stalled()).toMillis(),
                0,
                TimeUnit.MILLISECONDS);
        ClientHandler client = new ClientHandler(channel, session, hash, request, framer, context);
        ChannelPipeline pipeline = channel.pipeline();
        pipeline.replace(this, null, silence).addLast(client);
        // From here on, the framer enforces the size limits.
        pipeline.replace(MqttDecoder.class, null, new MqttDecoder(Integer.MAX_VALUE));
        framer.open(client.publishes());
    }

    /**
     * Builds the CONNACK (MQTT 5.0 section 3.2) with the properties that differ from their defaults. The other defaults
     * are correct: wildcards and subscription identifiers are available, topic aliases are not.
     */
    private MqttMessage accepted(ConnectRequest request, String clientId, boolean sessionPresent) {
        AccessControl access = context.access().get();
        int keepAlive = request.keepAlive(context.limits());
        return MqttMessageBuilders.connAck()
                .returnCode(MqttConnectReturnCode.CONNECTION_ACCEPTED)
                .sessionPresent(sessionPresent)
                .properties(properties -> {
                    properties
                            .sessionExpiryInterval(request.sessionExpiry(access.maxSessionExpiry())
                                    .toSeconds())
                            .receiveMaximum(context.limits().window())
                            .retainAvailable(access.takesPublishes())
                            .maximumPacketSize(context.maxPacketBytes());
                    if (request.clientId().isEmpty()) {
                        properties.assignedClientId(clientId);
                    }
                    if (keepAlive != request.keepAlive()) {
                        properties.serverKeepAlive(keepAlive);
                    }
                })
                .build();
    }

    private void refuse(Refusal refusal, ConnectRequest request) {
        refuse(refusal, request.username(), request.mqtt5());
    }

    private void refuse(Refusal refusal, @Nullable String username, boolean mqtt5) {
        refuse(refusal, username, mqtt5, refusal.toString());
    }

    private void refuse(Refusal refusal, @Nullable String username, boolean mqtt5, String reason) {
        over = true;
        framer.discard();
        context.reports().refusedLogin(username, requestedClientId, address, refusal, reason);
        MqttConnectReturnCode code = refusal.code(mqtt5);
        if (code == null) {
            channel.close();
        } else if (mqtt5) {
            // Write the CONNACK by hand. Netty's encoder learns the protocol version from its decoder, and a malformed
            // CONNECT never reaches the decoder.
            context.end(channel, Unpooled.wrappedBuffer(new byte[] {0x20, 3, 0, code.byteValue(), 0}));
        } else {
            context.end(channel, MqttMessageBuilders.connAck().returnCode(code).build());
        }
    }

    private void abort(String why) {
        if (!over) {
            over = true;
            context.reports().violation(address, why);
            context.reports().listRefusedLogin(null, null, address, why);
            channel.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!over) {
            ClientErrors.describe(cause)
                    .ifPresent(reason -> context.reports()
                            .listRefusedLogin(ClientErrors.certificateName(cause), null, address, reason));
        }
        over = true;
        context.reports().failed(address, cause);
        channel.close();
    }
}
