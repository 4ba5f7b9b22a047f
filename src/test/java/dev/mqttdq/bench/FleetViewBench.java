package dev.mqttdq.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.fleet.StoredMonth;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.springframework.util.FileSystemUtils;

/**
 * Measures the fleet view and the daily check at a headquarters with a {@link StoredMonth}. The argument is the number
 * of sites (default 20,000).
 */
final class FleetViewBench {

    private static final int RUNS = Scale.of(5, 1);

    private final int sites;
    private final Path directory;
    private final List<String> launcher;

    private FleetViewBench(int sites, Path directory) throws IOException {
        launcher = Launch.LAUNCHER.command();
        this.sites = sites;
        this.directory = directory;
    }

    public static void main(String[] arguments) throws Exception {
        int sites = arguments.length == 0 ? 20_000 : Integer.parseInt(arguments[0]);
        Path directory = Files.createTempDirectory("fleet-bench");
        try {
            FleetViewBench bench = new FleetViewBench(sites, directory);
            long without = bench.run(false);
            long with = bench.run(true);
            System.out.printf(
                    Locale.ROOT,
                    "%n| Live heap without claims, MB | With claims and their history, MB | Difference, MB | Stored history, MB |%n"
                            + "|---:|---:|---:|---:|%n| %.1f | %.1f | %.1f | %.1f |%n",
                    without / 1e6,
                    with / 1e6,
                    (with - without) / 1e6,
                    bench.storedBytes() / 1e6);
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    /** Returns the live heap after each site has reported once more. */
    private long run(boolean claims) throws Exception {
        Path data = Files.createDirectory(directory.resolve(claims ? "claims" : "plain"));
        StoredMonth month = new StoredMonth(claims);
        month.store(data, "cloud mqtt-dq/+", sites);
        try (Mosquitto broker =
                Mosquitto.builder().lines("max_queued_messages 100000").build()) {
            broker.start();
            try (ServiceProcess service = ServiceProcess.builder("fleet-bench", data)
                    .program(Launch.java(List.of("-Xmx1g")))
                    .config(
                            "remotes.cloud.server = \"%s\"\nfleet { source = cloud, max_sites = 20000, stale_after_s = 1800 }"
                                    .formatted(broker.address()))
                    .start()
                    .awaitReady()) {
                await().atMost(Processes.PATIENCE)
                        .until(() ->
                                service.json("/fleet?limit=1").path("problem").isNull());
                try (Publisher publisher = Publisher.to(broker)) {
                    for (int site = 0; site < sites; site++) {
                        byte[] message = month.message(site).getBytes(StandardCharsets.UTF_8);
                        publisher.publish("mqtt-dq/" + StoredMonth.name(site), message, 1, false, new MqttProperties());
                    }
                    assertThat(publisher.awaitAcknowledged()).isZero();
                }
                await().atMost(Processes.PATIENCE)
                        .until(() ->
                                service.json("/fleet?limit=1").at("/counts/ok").asInt() == sites);
                long heap = DirectBench.liveHeapBytes(service);
                if (claims) {
                    timeRequests(service);
                }
                return heap;
            }
        }
    }

    private void timeRequests(ServiceProcess service) throws Exception {
        int complete = service.json("/fleet/complete?limit=1").path("complete").asInt();
        assertThat(complete).isPositive();
        System.out.printf(
                Locale.ROOT,
                "%,d sites, %,d of them complete yesterday. Medians of %d runs, at a load average of %s.%n%n",
                sites,
                complete,
                RUNS,
                Files.readString(Path.of("/proc/loadavg")).split(" ", -1)[0]);
        System.out.println("| Request | Elapsed, s | Processor time of the service, s | Of the command, s |");
        System.out.println("|---|---:|---:|---:|");
        for (String path : List.of("/fleet/complete?limit=100", "/fleet/complete", "/fleet?limit=100", "/fleet")) {
            row("GET " + path, service, () -> {
                assertThat(service.get(path).statusCode()).isEqualTo(200);
                return 0.0;
            });
        }
        for (String command : List.of("fleet --complete=yesterday", "fleet --limit=1", "fleet")) {
            row("mqtt-dq " + command, service, () -> command(service, command));
        }
    }

    /** @param request returns the processor time of its own process */
    private static void row(String name, ServiceProcess service, Callable<Double> request) throws Exception {
        double[][] seconds = new double[3][RUNS];
        for (int run = 0; run < RUNS; run++) {
            long cpu = Processes.processorTime(service.pid()).toNanos();
            long start = System.nanoTime();
            seconds[2][run] = request.call();
            seconds[0][run] = (System.nanoTime() - start) / 1e9;
            seconds[1][run] = (Processes.processorTime(service.pid()).toNanos() - cpu) / 1e9;
        }
        System.out.printf(
                Locale.ROOT,
                "| `%s` | %.2f | %.2f | %.2f |%n",
                name,
                median(seconds[0]),
                median(seconds[1]),
                median(seconds[2]));
    }

    /** Runs the command through the launcher of the packages, and returns its processor time. */
    private double command(ServiceProcess service, String arguments) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        List<String> line = new ArrayList<>(List.of("bash", "-c", "TIMEFORMAT='%U %S'; time \"$@\"", "bash"));
        line.addAll(launcher);
        line.addAll(List.of(arguments.split(" ", -1)));
        ProcessBuilder builder = new ProcessBuilder(line).redirectOutput(output.toFile());
        builder.environment().put("LC_NUMERIC", "C");
        builder.environment().put("SERVER_PORT", Integer.toString(service.port()));
        builder.environment().put("SPRING_SECURITY_USER_NAME", StatusApi.USERNAME);
        builder.environment().put("SPRING_SECURITY_USER_PASSWORD", StatusApi.PASSWORD);
        Process process = builder.start();
        List<String> errors =
                process.errorReader(StandardCharsets.UTF_8).lines().toList();
        process.waitFor();
        assertThat(Files.readString(output)).as("%s", errors).contains("shop-");
        return Stream.of(errors.get(errors.size() - 1).split(" ", -1))
                .mapToDouble(Double::parseDouble)
                .sum();
    }

    private long storedBytes() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("claims/fleet"))) {
            return files.filter(file -> file.getFileName().toString().startsWith("history-"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
