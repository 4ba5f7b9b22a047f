package dev.mqttdq.bench;

import dev.mqttdq.mqtt.transport.NativeCrypto;
import dev.mqttdq.testkit.CertificateAuthority;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageBuilders.ConnectBuilder;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

/** Devices that log in and stay connected. Each has its own loopback address, and retries a second after a failure. */
final class LoginSwarm implements AutoCloseable {

    static final String PASSWORD = "secret";

    final AtomicInteger attempts = new AtomicInteger();
    final AtomicInteger connected = new AtomicInteger();
    private final AtomicInteger started = new AtomicInteger();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final int port;
    private final Devices devices;

    /**
     * @param shared whether all use the account of device 0
     * @param pause how long a device computes before it answers the server's first bytes
     */
    record Devices(
            int count,
            int timeoutSeconds,
            boolean shared,
            Duration pause,
            @Nullable SSLContext tls) {

        ConnectBuilder login(ConnectBuilder connect, int device) {
            return connect.clientId("d" + device)
                    .keepAlive(600)
                    .username("d" + (shared ? 0 : device))
                    .password(PASSWORD.getBytes(StandardCharsets.UTF_8));
        }
    }

    LoginSwarm(int port, Devices devices) {
        this.port = port;
        this.devices = devices;
    }

    static SSLContext trusting(CertificateAuthority authority) throws IOException {
        // The devices share the processors with the server, so their handshakes should cost little.
        NativeCrypto.OF_PROCESS.enable();
        NativeCrypto.OF_PROCESS.install();
        PemSslStoreDetails trusted = PemSslStoreDetails.forCertificate(Files.readString(authority.certificate()));
        return SslBundle.of(new PemSslStoreBundle(null, trusted)).createSslContext();
    }

    void start(int atOnce) {
        IntStream.range(0, atOnce).forEach(any -> startNext());
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private void startNext() {
        int device = started.incrementAndGet();
        if (device <= devices.count) {
            connect(device);
        }
    }

    private void connect(int device) {
        attempts.incrementAndGet();
        new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .handler(new Attempt(device))
                .connect(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                        new InetSocketAddress("127.1." + device / 250 + "." + (device % 250 + 1), 0));
    }

    private final class Attempt extends SimpleChannelInboundHandler<MqttConnAckMessage> {
        private final int device;
        private boolean accepted;

        Attempt(int device) {
            this.device = device;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            ctx.pipeline().addFirst(new MqttDecoder(), MqttEncoder.INSTANCE);
            if (devices.tls != null) {
                // Without a peer name, no session is resumed.
                SslHandler handler = new SslHandler(devices.tls.createSSLEngine());
                handler.engine().setUseClientMode(true);
                handler.setHandshakeTimeoutMillis(0);
                ctx.pipeline().addFirst(new Pause(), handler);
            }
            loop.schedule(() -> accepted ? null : ctx.close(), devices.timeoutSeconds, TimeUnit.SECONDS);
            ctx.channel().closeFuture().addListener(closed -> {
                if (!accepted && !loop.isShuttingDown()) {
                    loop.schedule(() -> connect(device), 1, TimeUnit.SECONDS);
                }
            });
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            ctx.writeAndFlush(
                    devices.login(MqttMessageBuilders.connect(), device).build());
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, MqttConnAckMessage connack) {
            accepted = connack.variableHeader().connectReturnCode() == MqttConnectReturnCode.CONNECTION_ACCEPTED;
            if (accepted) {
                connected.incrementAndGet();
                startNext();
            } else {
                ctx.close();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            // The retry counts the failure.
            ctx.close();
        }
    }

    private final class Pause extends ByteToMessageDecoder {
        private boolean begun;

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
            if (!begun) {
                begun = true;
                // The removal passes the held bytes on.
                loop.schedule(
                        () -> ctx.isRemoved() ? null : ctx.pipeline().remove(this),
                        devices.pause.toMillis(),
                        TimeUnit.MILLISECONDS);
            }
        }
    }
}
