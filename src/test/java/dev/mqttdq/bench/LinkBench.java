package dev.mqttdq.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Measures link utilization, alarm latency and bytes per message while a backlog drains over an emulated link, for this
 * service and for mosquitto's bridge, the latter with default and tuned settings. Arguments are links as
 * {@code KBIT:RTT_MS}, {@code release [KBIT:RTT_MS...]} to compare with the last release instead of mosquitto,
 * {@code metered} for only the {@link MeteredLinkBench}, {@code readings [MILLIS...]} or
 * {@code retained [LINES...]} for the {@link MeteredTrafficBench}, {@code flapping [SECONDS]} for the
 * {@link FlappingLinkBench}, {@code current} for the {@link CurrentFirstBench},
 * {@code storms [SECONDS]} for the {@link ReconnectStormBench}, or
 * {@code batches CAPTURE [KBIT...]} for the {@link BatchedLinkBench}.
 */
final class LinkBench {

    private static final int PAYLOAD_BYTES = 256;
    private static final int PHASE_SECONDS = Scale.of(10, 1);
    private static final String CONFIG = """
            local.server = "%s"
            remotes.far.server = "127.0.0.1:%d"
            bridges.bulk { remote = far, filter_topic = "devices/#", remote_topic = "${topic}" }
            bridges.bulk.max_publish_rate = 0
            bridges.alarms { remote = far, filter_topic = "alarm", remote_topic = "${topic}", priority = 9 }
            """;

    private final int kbit;
    private final int rttMillis;

    private LinkBench(String link) {
        kbit = Integer.parseInt(link.substring(0, link.indexOf(':')));
        rttMillis = Integer.parseInt(link.substring(link.indexOf(':') + 1));
    }

    public static void main(String[] args) throws Exception {
        if (List.of(args).equals(List.of("metered"))) {
            MeteredLinkBench.print();
            return;
        }
        List<String> rest = Stream.of(args).skip(1).toList();
        if (args.length > 0 && args[0].equals("flapping")) {
            FlappingLinkBench.print(rest.isEmpty() ? 120 : Integer.parseInt(rest.get(0)));
            return;
        }
        if (args.length > 0 && args[0].equals("current")) {
            CurrentFirstBench.print();
            return;
        }
        if (args.length > 0 && args[0].equals("storms")) {
            ReconnectStormBench.print(rest.isEmpty() ? 180 : Integer.parseInt(rest.get(0)));
            return;
        }
        if (args.length > 0 && args[0].equals("readings")) {
            List<Integer> intervals = rest.stream().map(Integer::valueOf).toList();
            MeteredTrafficBench.printReadings(intervals.isEmpty() ? List.of(200, 1_000, 5_000, 20_000) : intervals);
            return;
        }
        if (args.length > 0 && args[0].equals("retained")) {
            MeteredTrafficBench.printRetained(
                    rest.isEmpty()
                            ? List.of("topic state/# out 1", "topic state/# in 1", "topic state/# both 1")
                            : rest);
            return;
        }
        if (args.length >= 2 && args[0].equals("batches")) {
            List<Integer> rates = rest.stream().skip(1).map(Integer::valueOf).toList();
            BatchedLinkBench.print(Path.of(args[1]), rates.isEmpty() ? List.of(64, 10_000) : rates);
            return;
        }
        System.out.println(
                "| Link | Bridge | Utilization | Alarm latency | Bytes per message |\n|---|---|---:|---:|---:|");
        boolean besideRelease = args.length > 0 && args[0].equals("release");
        List<String> links = besideRelease ? rest : List.of(args);
        for (String link : links.isEmpty() ? List.of("64:600", "10000:600", "50000:20") : links) {
            LinkBench bench = new LinkBench(link);
            System.out.println(bench.service("mqtt-dq", builder -> builder));
            if (besideRelease) {
                System.out.println(bench.service("Last release", builder -> builder.release(Releases.LATEST)));
            } else {
                System.out.println(bench.mosquitto(false));
                System.out.println(bench.mosquitto(true));
            }
        }
        if (args.length == 0) {
            System.out.println();
            MeteredLinkBench.print();
        }
    }

    private EmulatedLink linkTo(Mosquitto remote) throws IOException {
        return new EmulatedLink(remote.port(), kbit * 1_000L, Duration.ofMillis(rttMillis), Duration.ofSeconds(30));
    }

    static Mosquitto broker(int maxInflight, String... lines) {
        Mosquitto broker = Mosquitto.builder()
                .maxInflight(maxInflight)
                .lines("log_type none", "max_queued_messages 10000000")
                .lines(lines)
                .build();
        broker.start();
        return broker;
    }

    private String service(String title, UnaryOperator<ServiceProcess.Builder> version) throws Exception {
        Path data = Files.createTempDirectory("link-bench");
        try (Mosquitto remote = broker(65_535);
                Mosquitto local = broker(1_000);
                EmulatedLink link = linkTo(remote);
                ServiceProcess service = version.apply(ServiceProcess.builder("link-bench", data))
                        // The default; tests turn the optimizing compiler off.
                        .jvmOption("-XX:TieredStopAtLevel=4")
                        .config(CONFIG.formatted(local.address(), link.port()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("bulk");
            service.status().awaitOk("alarms");
            // Stored first, so that the machine does not have to store and drain at once.
            operate(service, "pause");
            return measure(title, local, remote, link, () -> {
                service.status().await("bulk", stats -> stats.enqueue() >= backlog());
                operate(service, "resume");
            });
        } finally {
            FileSystemUtils.deleteRecursively(data);
        }
    }

    /**
     * Alarms get a connection of their own, as in the service. The tuned window is twice the bandwidth-delay product.
     */
    private String mosquitto(boolean tuned) throws Exception {
        // The alarm's Paho client reads the broker's Receive Maximum as a signed number.
        int window = tuned ? (int) Math.max(2, Math.min(32_767, 2L * kbit * rttMillis / 8 / PAYLOAD_BYTES)) : 20;
        try (Mosquitto remote = broker(65_535);
                EmulatedLink link = linkTo(remote);
                Mosquitto local = broker(
                        window,
                        "connection bulk",
                        "address 127.0.0.1:" + link.port(),
                        "topic devices/# out 1",
                        "connection alarms",
                        "address 127.0.0.1:" + link.port(),
                        "topic alarm out 1")) {
            return measure(
                    mosquittoVersion() + (tuned ? ", window " + window : ", default"), local, remote, link, () -> {});
        }
    }

    static String mosquittoVersion() throws IOException {
        Process help = new ProcessBuilder(Programs.require("mosquitto").toString(), "-h").start();
        return new String(help.getInputStream().readAllBytes(), UTF_8)
                .lines()
                .findFirst()
                .orElseThrow();
    }

    static void operate(ServiceProcess service, String action) {
        service.managementPost("/actuator/bridges/bulk", "{\"action\": \"" + action + "\"}");
    }

    private int backlog() {
        return 5 * PHASE_SECONDS * (kbit * 1_000 / 8 / PAYLOAD_BYTES);
    }

    private String measure(String bridge, Mosquitto local, Mosquitto remote, EmulatedLink link, Runnable whenPublished)
            throws Exception {
        try (LoadClient publisher = new LoadClient(local.port(), "publisher");
                LoadClient counter = new LoadClient(remote.port(), "counter").subscribe("devices/#", 0);
                Publisher alarm = Publisher.to(local);
                Subscriber alarms = Subscriber.to(remote, "alarm")) {
            long bytesPerSecond = kbit * 1_000L / 8;
            publisher.publish(backlog(), 1, PAYLOAD_BYTES);
            whenPublished.run();
            TimeUnit.SECONDS.sleep(PHASE_SECONDS);

            long bytesBefore = link.bytesDelivered();
            int messagesBefore = counter.arrived();
            TimeUnit.SECONDS.sleep(PHASE_SECONDS);
            double bytes = (double) (link.bytesDelivered() - bytesBefore);
            int messages = counter.arrived() - messagesBefore;

            long raised = System.nanoTime();
            alarm.publish("alarm", 1);
            await().atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> alarms.log().distinct() > 0);
            return "| %,d kbit/s, %d ms | %s | %.0f %% | %.2f s | %.0f |"
                    .formatted(
                            kbit,
                            rttMillis,
                            bridge,
                            100 * bytes / PHASE_SECONDS / bytesPerSecond,
                            (System.nanoTime() - raised) / 1e9,
                            bytes / messages);
        }
    }
}
