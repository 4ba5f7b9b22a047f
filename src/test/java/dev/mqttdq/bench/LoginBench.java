package dev.mqttdq.bench;

import dev.mqttdq.mqtt.transport.NativeCrypto;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.WireClient;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageBuilders.ConnectBuilder;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.util.FileSystemUtils;

/**
 * Logs devices in to a fresh service, first two at a time and then all at once, while a connected device publishes.
 * Each has its own account and loopback address, and retries a second after a failure.
 *
 * <p>Arguments: devices (2000), {@code tls} or {@code plain}, a device's connect timeout in seconds (30), and
 * optionally {@code shared}: all devices then use one account, and the launcher runs as on a small machine.
 */
public final class LoginBench {

    private static final String PASSWORD = "secret";

    private final int devices;
    private final int timeoutSeconds;
    private final boolean shared;
    private final int port = Ports.free();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger attempts = new AtomicInteger();
    private final AtomicInteger connected = new AtomicInteger();
    private final @Nullable SSLContext tls;

    private LoginBench(int devices, int timeoutSeconds, boolean shared, @Nullable SSLContext tls) {
        this.shared = shared;
        this.devices = devices;
        this.timeoutSeconds = timeoutSeconds;
        this.tls = tls;
    }

    public static void main(String[] args) throws Exception {
        int devices = args.length > 0 ? Integer.parseInt(args[0]) : 2_000;
        boolean plain = args.length > 1 && args[1].equals("plain");
        int timeout = args.length > 2 ? Integer.parseInt(args[2]) : 30;
        boolean shared = args.length > 3 && args[3].equals("shared");
        // The devices share the processors with the service, so their handshakes should cost little.
        NativeCrypto.OF_PROCESS.enable();
        NativeCrypto.OF_PROCESS.install();
        Path directory = Files.createTempDirectory("login-bench");
        try (Mosquitto remote = BridgeBench.broker()) {
            CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
            KeyPairFiles gateway = authority.issue(CertificateAuthority.KeyFormat.PKCS8, "localhost");
            PemSslStoreDetails trusted = PemSslStoreDetails.forCertificate(Files.readString(authority.certificate()));
            SSLContext tls = plain
                    ? null
                    : SslBundle.of(new PemSslStoreBundle(null, trusted)).createSslContext();
            String config = config(remote, shared ? 0 : devices)
                    + (plain
                            ? ""
                            : "listener.ssl { certfile = \"%s\", keyfile = \"%s\" }\n"
                                    .formatted(gateway.certificate(), gateway.key()));
            System.out.println(
                    "| Logins at once | Connected | Attempts | Seconds | Processor seconds | PUBACK p99, ms | Maximum, ms |");
            System.out.println("|---:|---:|---:|---:|---:|---:|---:|");
            double needed = new LoginBench(devices, timeout, shared, tls).run(directory.resolve("calm"), config, 2);
            double used =
                    new LoginBench(devices, timeout, shared, tls).run(directory.resolve("storm"), config, devices);
            System.out.printf("%nProcessor time, relative to one login each: %.2f%n", used / needed);
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private static String config(Mosquitto remote, int devices) {
        // The service caches by user, so a common hash saves it nothing.
        String hash = new BCryptPasswordEncoder().encode(PASSWORD);
        return """
                defaults = v2
                remotes.far.server = "%s"
                bridges.up { source = listener, remote = far, filter_topic = "devices/#", remote_topic = "${topic}" }
                listener { address = "127.0.0.1", rules = [{ allow = true, publish = true, topics = ["devices/#"] }] }
                listener.users { %s }
                """.formatted(
                        remote.address(),
                        IntStream.rangeClosed(0, devices)
                                .mapToObj(device -> "d" + device + " = \"{bcrypt}" + hash + "\"")
                                .collect(Collectors.joining(",")));
    }

    /** Returns the service's processor time, in seconds. */
    private double run(Path data, String config, int atOnce) throws Exception {
        ServiceProcess.Builder builder = ServiceProcess.builder("login-bench", data);
        try (ServiceProcess service = (shared
                        ? Launch.LOW_MEMORY.applyTo(builder)
                        : builder.program(Launch.java(List.of("-Xmx256m"))))
                .config(config + "listener.port = " + port)
                .start()
                .awaitReady()) {
            service.status().awaitOk("up");
            try (WireClient bystander = tls == null
                    ? WireClient.open(port)
                    : new WireClient(tls.getSocketFactory().createSocket("127.0.0.1", port))) {
                bystander.connect(connect -> login(connect, 0));
                IntStream.range(0, 500).forEach(warmUp -> pubackMillis(bystander));
                return measure(service, bystander, atOnce);
            }
        } finally {
            loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
        }
    }

    private double measure(ServiceProcess service, WireClient bystander, int atOnce) throws InterruptedException {
        double before = processorSeconds(service);
        long start = System.nanoTime();
        IntStream.range(0, atOnce).forEach(any -> startNext());
        List<Double> latencies = new ArrayList<>();
        do {
            latencies.add(pubackMillis(bystander));
            Thread.sleep(100);
        } while (connected.get() < devices && System.nanoTime() - start < TimeUnit.MINUTES.toNanos(15));
        double used = processorSeconds(service) - before;
        Collections.sort(latencies);
        System.out.printf(
                "| %,d | %,d | %,d | %.0f | %.1f | %.0f | %.0f |%n",
                atOnce,
                connected.get(),
                attempts.get(),
                (System.nanoTime() - start) / 1e9,
                used,
                latencies.get(latencies.size() * 99 / 100),
                Collections.max(latencies));
        return used;
    }

    private static double processorSeconds(ServiceProcess service) {
        return ProcessHandle.of(service.pid())
                        .orElseThrow()
                        .info()
                        .totalCpuDuration()
                        .orElseThrow()
                        .toMillis()
                / 1e3;
    }

    private static double pubackMillis(WireClient client) {
        long start = System.nanoTime();
        client.publish("devices/0", "1", 1, 1);
        client.next(MqttMessageType.PUBACK);
        return (System.nanoTime() - start) / 1e6;
    }

    private ConnectBuilder login(ConnectBuilder connect, int device) {
        return connect.clientId("d" + device)
                .keepAlive(0)
                .username("d" + (shared ? 0 : device))
                .password(PASSWORD.getBytes(StandardCharsets.UTF_8));
    }

    private void startNext() {
        int device = started.incrementAndGet();
        if (device <= devices) {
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
            if (tls != null) {
                // Without a peer name, no session is resumed.
                SslHandler handler = new SslHandler(tls.createSSLEngine());
                handler.engine().setUseClientMode(true);
                handler.setHandshakeTimeoutMillis(0);
                ctx.pipeline().addFirst(handler);
            }
            loop.schedule(() -> accepted ? null : ctx.close(), timeoutSeconds, TimeUnit.SECONDS);
            ctx.channel().closeFuture().addListener(closed -> {
                if (!accepted && !loop.isShuttingDown()) {
                    loop.schedule(() -> connect(device), 1, TimeUnit.SECONDS);
                }
            });
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            ctx.writeAndFlush(login(MqttMessageBuilders.connect(), device).build());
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
}
