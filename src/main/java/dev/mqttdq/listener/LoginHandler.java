package dev.mqttdq.listener;

import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.transport.PacketCheck;
import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.login.PasswordAuthenticator.Attempt;
import dev.mqttdq.login.PasswordAuthenticator.Outcome;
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
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.handler.codec.mqtt.MqttUnacceptableProtocolVersionException;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles a connection until it is authenticated: waits for CONNECT with a timeout, and is then replaced by a {@link ClientHandler}. A
 * client may keep sending without waiting for CONNACK (MQTT 5.0 section 3.1.4). The framer holds those packets back.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failure closes the connection, which is handled there.
final class LoginHandler extends ChannelInboundHandlerAdapter {

    private final ListenerContext context;
    private final Channel channel;
    private final PacketFramer framer;
    private final InetSocketAddress address;
    private @Nullable Future<?> deadline;
    private @Nullable CompletableFuture<Outcome> check;

    private boolean over;

    LoginHandler(ListenerContext context, Channel channel, PacketFramer framer) {
        this.framer = framer;
        this.context = context;
        this.channel = channel;
        address = (InetSocketAddress) channel.remoteAddress();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        long limit = context.limits().connectDeadline().toMillis();
        deadline = channel.eventLoop().schedule(() -> breakOff("authentication timeout"), limit, TimeUnit.MILLISECONDS);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        if (deadline != null) {
            deadline.cancel(false);
        }
        if (check != null) {
            // The result is no longer needed.
            check.cancel(false);
        }

        context.admission().isNoStranger(channel);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) {

        try {
            if (over) {
                return;
            }
            if (!(packet instanceof MqttMessage message)) {
                breakOff("not MQTT");
            } else if (message.decoderResult().isFailure()) {
                refuseUnreadable(message);
            } else if (message instanceof MqttConnectMessage connect) {
                login(new ConnectRequest(connect));
            } else {
                breakOff(message.fixedHeader().messageType() + " before CONNECT");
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
            Refusal refusal =
                    refused.reason() == Disconnect.PROTOCOL_ERROR ? Refusal.PROTOCOL_ERROR : Refusal.MALFORMED;
            refuse(refusal, null, refused.mqtt5());
        } else if (message.variableHeader() instanceof MqttConnectVariableHeader header) {
            Refusal refusal = cause instanceof MqttIdentifierRejectedException
                    ? Refusal.INVALID_CLIENT_ID
                    : tooLong ? Refusal.PACKET_TOO_LARGE : Refusal.MALFORMED;
            refuse(refusal, null, header.version() == MqttVersion.MQTT_5.protocolLevel());
        } else {
            breakOff(tooLong ? "packet too large" : "malformed packet");
        }
    }

    private void login(ConnectRequest request) {
        Optional<Refusal> problem =
                request.problem(context.limits(), context.access().get().takesPublishes());
        if (problem.isPresent()) {
            refuse(problem.get(), request);
        } else if (request.username() != null) {
            check(request, request.username());
        } else if (!context.access().get().admitsAnonymous()) {
            refuse(Refusal.ANONYMOUS, request);
        } else if (context.admission().admitAnonymous(channel)) {
            letIn(request, null);
        } else {
            refuse(Refusal.BUSY, request);
        }
    }

    private void check(ConnectRequest request, String username) {
        framer.hold();
        Secret hash = context.access().get().password(username);
        Attempt attempt =
                new Attempt(username, request.password(), address.getAddress().getHostAddress());
        check = context.logins().check(attempt, hash == null ? null : hash.value());
        check.thenAccept(outcome -> {
            // The password check may complete after the listener has stopped.
            if (!channel.eventLoop().isShuttingDown()) {
                channel.eventLoop().execute(() -> answered(request, hash, outcome));
            }
        });
    }

    private void answered(ConnectRequest request, @Nullable Secret hash, Outcome outcome) {
        if (over || !channel.isActive()) {
            return;
        }
        switch (outcome) {
            case ADMITTED -> letIn(request, hash);
            case WRONG -> refuse(Refusal.BAD_CREDENTIALS, request);
            case TOO_MANY_FAILURES -> refuse(Refusal.TOO_MANY_FAILURES, request);
            case BUSY -> refuse(Refusal.BUSY, request);
        }
    }

    private void letIn(ConnectRequest request, @Nullable Secret hash) {
        over = true;
        String clientId = request.clientId().isEmpty() ? UUID.randomUUID().toString() : request.clientId();
        ClientName name = new ClientName(request.username(), clientId);
        Session session = context.sessions().takeOver(name, request.clientId().isEmpty(), context);
        channel.writeAndFlush(accepted(request, clientId, session.begin(request)));
        // Detect a client that sends nothing for 1.5 times its keep-alive (3.1.2.10), or reads nothing. The handler
        // follows the decoder, so that single bytes do not count as a packet.
        Limits limits = context.limits();
        IdleStateHandler silence = new IdleStateHandler(
                true, request.keepAlive(limits) * 1500L, limits.stalled().toMillis(), 0, TimeUnit.MILLISECONDS);
        ClientHandler client = new ClientHandler(channel, session, hash, request, framer, context);
        ChannelPipeline pipeline = channel.pipeline();
        pipeline.replace(this, null, silence).addLast(client);
        // From here on, the framer enforces the size limits.
        pipeline.replace(MqttDecoder.class, null, new MqttDecoder(Integer.MAX_VALUE));
        framer.open(client.publishes());
    }

    /**
     * Builds the CONNACK (MQTT 5.0 section 3.2) with the properties that differ from their defaults. The other defaults are correct:
     * wildcards and subscription identifiers are available, topic aliases are not.
     */
    private MqttMessage accepted(ConnectRequest request, String clientId, boolean goesOn) {
        Access access = context.access().get();
        int keepAlive = request.keepAlive(context.limits());
        return MqttMessageBuilders.connAck()
                .returnCode(MqttConnectReturnCode.CONNECTION_ACCEPTED)
                .sessionPresent(goesOn)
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
        over = true;
        framer.discard();
        context.reports().refusedLogin(username, address, refusal);
        MqttConnectReturnCode code = refusal.code(mqtt5);
        if (code == null) {
            channel.close();
        } else {
            context.end(channel, MqttMessageBuilders.connAck().returnCode(code).build());
        }
    }

    private void breakOff(String why) {
        if (!over) {
            over = true;
            context.reports().violation(address, why);
            channel.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        over = true;
        context.reports().failed(address, cause);
        channel.close();
    }
}
