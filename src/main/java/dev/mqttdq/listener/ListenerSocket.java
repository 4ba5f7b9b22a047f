package dev.mqttdq.listener;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.listener.transport.FrameSplitter;
import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.listener.transport.TlsEngines;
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
import io.netty.channel.group.ChannelMatchers;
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
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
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

    private final Listener settings;
    private final ListenerContext context;
    private final @Nullable TlsEngines tls;
    private final EventLoopGroup loops;
    private final Channel server;

    /** Includes the server sockets. Once closed, it also closes connections that were being accepted at that moment. */
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

    /** Binds the ports before it returns. Uses no TLS if {@code tls} is null. */
    ListenerSocket(Listener settings, @Nullable TlsEngines tls, ListenerContext context, EventLoopGroup loops)
            throws IOException {
        this.loops = loops;
        this.settings = settings;
        this.context = context;
        this.tls = tls;
        server = bind(settings.port(), false);
        if (settings.wsPort() != 0) {
            bind(settings.wsPort(), true);
        }
    }

    private Channel bind(int port, boolean webSocket) throws IOException {

        String address = settings.address();
        ChannelFuture bound = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .childOption(ChannelOption.TCP_NODELAY, true)
                // The only way to detect a dead client that has no MQTT keep-alive.
                .childOption(ChannelOption.SO_KEEPALIVE, true)

                // A paused connection or an incomplete packet retains its whole read buffer.
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(64, 1024, READ_BYTES))
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        connections.add(channel);
                        accept(channel, tls, webSocket, context);
                    }
                })
                .bind(address == null ? new InetSocketAddress(port) : new InetSocketAddress(address, port))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            // Closes the other port.
            connections.close().awaitUninterruptibly();
            throw new IOException(bound.cause());
        }
        connections.add(bound.channel());
        return bound.channel();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failure closes the connection, which is handled there.
    static void accept(Channel channel, @Nullable TlsEngines tls, boolean webSocket, ListenerContext context) {
        if (channel.remoteAddress() == null) {
            // The client disconnected before the channel was initialized.
            channel.close();
            return;
        }
        if (!context.admission().admit(channel)) {
            context.reports().refusedConnection(channel.remoteAddress());
            channel.close();
            return;
        }
        int maxUnsent = context.limits().unsentBytes();
        channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(maxUnsent / 2, maxUnsent));
        PacketFramer framer = new PacketFramer(context.limits().packetBytes());
        ChannelPipeline pipeline = channel.pipeline().addLast(framer.readBlocker());
        if (tls != null) {
            pipeline.addLast(new SslHandler(tls.get()));
        }
        if (webSocket) {
            int packetBytes = context.limits().packetBytes();
            pipeline.addLast(
                    new HttpServerCodec(),
                    new HttpObjectAggregator(packetBytes),
                    new WebSocketServerProtocolHandler(WebSocketServerProtocolConfig.newBuilder()
                            .websocketPath("/mqtt")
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

        pipeline.addLast(new LoginHandler(context, channel, framer));
    }

    /** Whether other settings describe the same socket, so that it can stay open. */
    boolean isFor(Listener wanted) {
        return settings.port() == wanted.port()
                && Objects.equals(settings.address(), wanted.address())
                && settings.wsPort() == wanted.wsPort()
                && Objects.equals(settings.sslBundle(), wanted.sslBundle());
    }

    int port() {
        return ((InetSocketAddress) server.localAddress()).getPort();
    }

    /** The fingerprints from {@link TlsEngines#certificates}; empty without TLS. */
    List<String> certificates() {
        return tls == null ? List.of() : tls.certificates();
    }

    /** Closes all connections, with a reason code for MQTT 5 clients. Waits no longer than {@link Limits#farewell}. */
    void close(Disconnect reason) {
        connections.close(ChannelMatchers.isServerChannel()).awaitUninterruptibly();
        context.loop().execute(() -> context.sessions().forEachConnection(client -> client.disconnect(reason)));
        connections
                .newCloseFuture()
                .awaitUninterruptibly(context.limits().farewell().toMillis());
        connections.close().awaitUninterruptibly();
    }
}
