package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.MqttFrameDecoder;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.TlsClient;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler.ClientHandshakeStateEvent;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Handles CONNECT, CONNACK and DISCONNECT. Later handlers see only valid packets of an accepted connection. */
final class ConnectHandler extends ChannelInboundHandlerAdapter {

    static final long DISCONNECT_TIMEOUT_SECONDS = 2;
    private static final long CONNECT_DELAY_MILLIS = 100;

    /** The outcomes of a connection. Nothing follows {@link #rejected} or {@link #failed}. */
    interface Events {
        void accepted(MqttConnAckMessage connack);

        /** @param code the CONNACK reason code, or 0 if the broker closed the connection instead of responding */
        void rejected(int code, RemoteException reason);

        void failed(RemoteException reason);
    }

    private enum State {
        TRANSPORT_HANDSHAKE,
        AWAITING_CONNACK,
        CONNECTED,
        CLOSED
    }

    private final Channel channel;
    private final BrokerSettings broker;
    private final MqttMessage connect;
    private final boolean delaysConnect;
    private final MqttFrameDecoder frames;
    private final Events events;
    private State state = State.TRANSPORT_HANDSHAKE;
    private long decoded;
    private boolean readPacket;
    private @Nullable Consumer<InboundPublish> lateMessages;
    private boolean unanswered;

    ConnectHandler(
            Channel channel,
            BrokerSettings broker,
            MqttMessage connect,
            boolean delaysConnect,
            MqttFrameDecoder frames,
            Events events) {
        this.channel = channel;
        this.broker = broker;
        this.connect = connect;
        this.delaysConnect = delaysConnect;
        this.frames = frames;
        this.events = events;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        if (!broker.ssl().enable() && !broker.access().isWebSocket()) {
            if (delaysConnect) {
                channel.eventLoop().schedule(this::sendConnect, CONNECT_DELAY_MILLIS, TimeUnit.MILLISECONDS);
            } else {
                sendConnect();
            }
        }
        ctx.fireChannelActive();
    }

    /** With TLS, credentials are sent only after the server has been verified. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws IOException, CertificateException {
        if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            ctx.pipeline().get(TlsClient.Handler.class).verifyServer();
            if (!broker.access().isWebSocket()) {
                sendConnect();
            }
        } else if (event == ClientHandshakeStateEvent.HANDSHAKE_COMPLETE) {
            sendConnect();
        }
    }

    /** Passes on the messages that arrive after DISCONNECT, which are otherwise ignored. */
    void passLateMessages(Consumer<InboundPublish> receiver) {
        lateMessages = receiver;
    }

    private void sendConnect() {
        if (state == State.TRANSPORT_HANDSHAKE) {
            state = State.AWAITING_CONNACK;
            unanswered = true;
            channel.eventLoop().execute(() -> channel.writeAndFlush(connect));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) throws IOException {
        decoded++;
        readPacket = true;
        if (state == State.CLOSED) {
            if (lateMessages != null && packet instanceof MqttPublishMessage publish) {
                lateMessages.accept(Packets.inbound(publish));
            }
            ReferenceCountUtil.release(packet);
        } else if (!(packet instanceof MqttMessage message)) {
            ctx.fireChannelRead(packet);
        } else if (message.decoderResult().isFailure()) {
            ReferenceCountUtil.release(packet);
            throw new IOException("MQTT protocol error: "
                    + Printable.of(Causes.deepest(message.decoderResult().cause())));
        } else if (message instanceof MqttConnAckMessage connack) {
            connack(connack);
        } else if (message.fixedHeader().messageType() == MqttMessageType.DISCONNECT) {
            abort();
            events.failed(RemoteException.disconnected(Packets.reasonCode(message)));
        } else {
            ctx.fireChannelRead(packet);
        }
    }

    private void connack(MqttConnAckMessage connack) {
        if (state == State.CONNECTED) {
            return;
        }
        unanswered = false;
        int code =
                Byte.toUnsignedInt(connack.variableHeader().connectReturnCode().byteValue());
        if (code == 0) {
            state = State.CONNECTED;
            events.accepted(connack);
        } else {
            abort();
            events.rejected(code, RemoteException.connectRefused(code));
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws IOException {
        if (state == State.CLOSED) {
            return;
        }
        if (frames.passed() != decoded) {
            throw new IOException("MQTT protocol error: a field exceeds the length of its packet");
        }
        if (readPacket) {
            readPacket = false;
            ctx.fireChannelReadComplete();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        exceptionCaught(ctx, new EOFException());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        State before = state;
        if (before == State.CLOSED) {
            return;
        }
        abort();
        RemoteException lost = RemoteException.connectionLost(cause);
        if (before == State.CONNECTED) {
            events.failed(lost);
        } else if (before == State.AWAITING_CONNACK && lost.isHangUp()) {
            events.rejected(0, RemoteException.connectFailed(broker, cause));
        } else if (before == State.TRANSPORT_HANDSHAKE) {
            events.failed(RemoteException.failedBeforeConnect(broker, cause));
        } else {
            events.failed(RemoteException.connectFailed(broker, cause));
        }
    }

    /** Whether CONNECT was sent and no CONNACK has arrived; stays true after the channel closes. */
    boolean isUnanswered() {
        return unanswered;
    }

    /** The last handler of the pipeline: routes the exceptions of later handlers here. */
    ChannelInboundHandlerAdapter exceptionHandler() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                ConnectHandler.this.exceptionCaught(ctx, cause);
            }
        };
    }

    /**
     * Sends DISCONNECT and waits for the broker to close the socket. Closing it here would answer a late response with
     * a TCP reset, and the broker could discard the packets that it has not processed yet.
     */
    void disconnect() {
        disconnect(MqttMessage.DISCONNECT);
    }

    void disconnect(MqttMessage packet) {
        if (state != State.CONNECTED) {
            abort();
            return;
        }
        state = State.CLOSED;
        channel.writeAndFlush(packet).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);

        channel.eventLoop().schedule(this::abort, DISCONNECT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    void abort() {
        state = State.CLOSED;
        channel.close();
    }
}
