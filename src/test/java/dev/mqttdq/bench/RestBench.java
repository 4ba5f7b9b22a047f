package dev.mqttdq.bench;

import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Measures the resident memory of a service with one bridge, for each {@link Launch} at the same time: after an idle
 * minute, and after a minute with 200 messages/s that arrive one by one. Prints a table in Markdown.
 *
 * <p>Arguments: the launches (those of this build), and JVM options for one more row.
 */
final class RestBench {

    private static final int PHASE_SECONDS = Scale.of(60, 1);
    private static final int PER_SECOND = 200;
    private static final int PAYLOAD_BYTES = 200;
    private static final long SECOND = 1_000_000_000L;

    private RestBench() {}

    public static void main(String[] args) throws Exception {
        String[] options = Stream.of(args).filter(word -> word.startsWith("-")).toArray(String[]::new);
        String[] launches =
                Stream.of(args).filter(word -> !word.startsWith("-")).toArray(String[]::new);
        Path directory = Files.createTempDirectory("rest-bench");
        Map<String, ServiceProcess> services = new LinkedHashMap<>();
        try (Mosquitto local = BridgeBench.broker();
                Mosquitto remote = BridgeBench.broker()) {
            for (Launch launch : Launch.parse(launches, 0, Launch.CURRENT)) {
                services.put(launch.title, start(launch.applyTo(builder(directory, launch.name(), local, remote))));
            }
            if (options.length > 0) {
                services.put(
                        "With the options",
                        start(builder(directory, "options", local, remote).program(Launch.java(List.of(options)))));
            }
            waitUntil(System.nanoTime() + PHASE_SECONDS * SECOND);
            Map<String, Long> idle = residentMegabytes(services);
            publishForAMinute(local);
            System.out.println("| Started with | Idle, MB | At 200 messages/s, MB |\n|---|---:|---:|");
            residentMegabytes(services)
                    .forEach(
                            (title, loaded) -> System.out.printf("| %s | %d | %d |%n", title, idle.get(title), loaded));
        } finally {
            services.values().forEach(ServiceProcess::close);
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private static ServiceProcess.Builder builder(Path directory, String name, Mosquitto local, Mosquitto remote) {
        return ServiceProcess.builder("rest-" + name, directory.resolve(name))
                .config(BridgeBench.CONFIG.formatted(local.address(), remote.address(), "v5")
                        + "local.clientid_prefix = " + name + "-");
    }

    private static ServiceProcess start(ServiceProcess.Builder builder) {
        ServiceProcess service = builder.start().awaitReady();
        service.status().awaitOk("bench");
        return service;
    }

    private static void publishForAMinute(Mosquitto local) throws Exception {
        try (LoadClient publisher = new LoadClient(local.port(), "publisher")) {
            long begun = System.nanoTime();
            for (int i = 0; i < PHASE_SECONDS * PER_SECOND; i++) {
                publisher.publishOne(i, 1, PAYLOAD_BYTES);
                waitUntil(begun + (i + 1) * SECOND / PER_SECOND);
            }
        }
    }

    private static void waitUntil(long nanoTime) {
        for (long rest; (rest = nanoTime - System.nanoTime()) > 0; ) {
            LockSupport.parkNanos(rest);
        }
    }

    private static Map<String, Long> residentMegabytes(Map<String, ServiceProcess> services) throws IOException {
        Map<String, Long> megabytes = new LinkedHashMap<>();
        for (Map.Entry<String, ServiceProcess> service : services.entrySet()) {
            megabytes.put(service.getKey(), residentMegabytes(service.getValue()));
        }
        return megabytes;
    }

    static long residentMegabytes(ServiceProcess service) throws IOException {
        String line = Files.readAllLines(Path.of("/proc/" + service.pid() + "/status")).stream()
                .filter(field -> field.startsWith("VmRSS"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(line.replaceAll("\\D", "")) / 1024;
    }
}
