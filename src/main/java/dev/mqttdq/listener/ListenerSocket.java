package dev.mqttdq.listener;

import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.transport.DeferredTls;
import dev.mqttdq.listener.transport.FrameSplitter;
import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.listener.transport.ProxyHeaderCheck;
import dev.mqttdq.listener.transport.TlsEngines;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.WebSocketFrames;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A listening port and all its connections. The pipeline of each connection:
 *
 * <pre>
 * socket ─ [TLS] ─ [WebSocket] ─ flush consolidation ─ framer ─ MQTT codec ─ [keep-alive] ─ login, then client
 * </pre>
 */
final class ListenerSocket {

    private static final int BACKLOG = 1024;
    private static final int READ_BYTES = 4096;
    private static final int FLUSHES_TOGETHER = 64;

    private final InetSocketAddress address;
    private final ListenerContext context;
    private final EventLoopGroup loops;
    private volatile Channel server;
    private volatile @Nullable Protocol protocol;

    /**
     * How the port serves connections, and the connections that were accepted in this way.
     *
     * @param connections a group that stays closed, so that closing it also closes a connection that is being accepted
     *     at that moment
     */
    private record Protocol(@Nullable TlsEngines tls, boolean webSocket, ChannelGroup connections) {

        /**
         * Whether the existing connections may stay open under the other settings. They may if WebSocket, the use of
         * TLS and the CA file for clients are unchanged. The server's own certificate does not matter.
         */
        boolean isCompatible(@Nullable TlsEngines otherTls, boolean otherWebSocket) {
            if (webSocket != otherWebSocket) {
                return false;
            }
            return tls == null || otherTls == null
                    ? tls == null && otherTls == null
                    : Objects.equals(
                            tls.settings().cacertfile(), otherTls.settings().cacertfile());
        }
    }

    /** Binds the port, but accepts no connection until {@link #serve}. */
    ListenerSocket(InetSocketAddress address, ListenerContext context, EventLoopGroup loops) throws IOException {
        this.address = address;
        this.loops = loops;
        this.context = context;
        server = bind();
    }

    /** Accepts connections with this protocol from now on, and closes those that were accepted with another. */
    void serve(@Nullable TlsEngines tls, boolean webSocket) throws IOException {
        Protocol before = protocol;
        if (before != null && before.isCompatible(tls, webSocket)) {
            protocol = new Protocol(tls, webSocket, before.connections);
        } else {
            protocol = new Protocol(tls, webSocket, new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true));
            disconnect(before, Disconnect.ADMINISTRATIVE_ACTION);
        }
        if (!server.isOpen()) {
            server = bind();
        }
        server.config().setAutoRead(true);
    }

    /**
     * Whether this socket prevents binding that address. A port cannot be bound on one interface and on all at once.
     */
    boolean overlaps(InetSocketAddress other) {
        return !other.isUnresolved()
                && other.getPort() != 0
                && other.getPort() == address.getPort()
                && (other.equals(address)
                        || other.getAddress().isAnyLocalAddress()
                        || address.getAddress().isAnyLocalAddress());
    }

    private Channel bind() throws IOException {
        if (address.isUnresolved()) {
            throw new IOException("unknown host");
        }
        ChannelFuture bound = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                // TCP keep-alive is the only way to detect a dead client that has no MQTT keep-alive.
                .childOption(ChannelOption.SO_KEEPALIVE, true)

                // Keep reads small, because a paused connection or an incomplete packet retains its whole read buffer.
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(64, 1024, READ_BYTES))
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        Protocol current = Objects.requireNonNull(protocol);
                        current.connections.add(channel);
                        accept(channel, current.tls, current.webSocket, context);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(Causes.deepest(bound.cause()), bound.cause());
        }
        return bound.channel();
    }

    static void accept(Channel channel, @Nullable TlsEngines tls, boolean webSocket, ListenerContext context) {
        if (channel.remoteAddress() == null || !channel.isOpen()) {
            // The client disconnected before the channel was initialized.
            channel.close();
            return;
        }
        if (!context.admission().admit(channel)) {

            channel.close();
            return;
        }
        int maxUnsent = context.limits().unsentBytes();
        channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(maxUnsent / 2, maxUnsent));
        PacketFramer framer = new PacketFramer(context.limits().packetBytes(), context.incomplete());
        ChannelPipeline pipeline = channel.pipeline().addLast(framer.readBlocker(), ProxyHeaderCheck.INSTANCE);
        Duration timeout = tls == null
                ? context.limits().connectDeadline()
                : tls.settings().handshakeTimeout();
        LoginHandler login = new LoginHandler(context, channel, framer, timeout);
        if (tls != null) {
            pipeline.addLast(
                    new DeferredTls(tls, login::awaitPermit, context.admission().handshakesOf(channel)));
        }
        if (webSocket) {
            int packetBytes = context.limits().packetBytes();
            pipeline.addLast(
                    new HttpServerCodec(),
                    new HttpObjectAggregator(packetBytes),
                    new WebSocketServerProtocolHandler(WebSocketServerProtocolConfig.newBuilder()
                            .websocketPath("/")
                            .checkStartsWith(true)
                            .subprotocols("mqtt,mqttv3.1")
                            .maxFramePayloadLength(2 * packetBytes)
                            .build()),
                    new WebSocketFrames(),
                    FrameSplitter.installer());
        }
        pipeline.addLast(new FlushConsolidationHandler(FLUSHES_TOGETHER, true));
        pipeline.addLast(MqttEncoder.INSTANCE);
        pipeline.addLast(framer);
        pipeline.addLast(
                new MqttDecoder(context.limits().packetBytes(), context.limits().clientIdLength()));

        pipeline.addLast(login);
    }

    int port() {
        return address.getPort() == 0 ? ((InetSocketAddress) server.localAddress()).getPort() : address.getPort();
    }

    /** Frees the port until the next {@link #serve}. The connections stay open. */
    void unbind() {
        server.close().awaitUninterruptibly();
        // Wait for one more iteration of the event loop. The JDK closes a registered socket only at the selector's next
        // iteration, and until then the port cannot be bound again.
        server.eventLoop().schedule(() -> {}, 1, TimeUnit.MILLISECONDS).awaitUninterruptibly();
    }

    /** Closes all connections, with a reason code for MQTT 5 clients. Waits at most {@link Limits#closeTimeout}. */
    void close(Disconnect reason) {
        unbind();
        disconnect(protocol, reason);
    }

    private void disconnect(@Nullable Protocol ended, Disconnect reason) {
        if (ended == null) {
            return;
        }
        ChannelGroup connections = ended.connections;
        context.loop()
                .execute(() -> connections.stream()
                        .map(channel -> channel.pipeline().get(ClientHandler.class))
                        .filter(Objects::nonNull)
                        .forEach(client -> client.disconnect(reason)));
        connections
                .newCloseFuture()
                .awaitUninterruptibly(context.limits().closeTimeout().toMillis());
        connections.close().awaitUninterruptibly();
    }
}
