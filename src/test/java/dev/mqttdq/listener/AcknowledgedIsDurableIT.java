package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.testkit.LoopDevice;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Five real clients publish in bursts while the service fails. Loss is counted from their own acknowledgements. */
@Tag("system")
@Tag("ci")
@RequiresPrograms({"mosquitto", "mosquitto_pub", "node", "python3", "stdbuf"})
class AcknowledgedIsDurableIT {

    private static final int BEFORE_THE_FAULT = 200;
    private static final Pattern ACKNOWLEDGED = Pattern.compile("(?:acknowledged |received PUBACK \\(Mid: )(\\d+)[.,]");

    private final Map<String, Set<Long>> acknowledged = new TreeMap<>();

    @TempDir
    Path directory;

    private interface Fault {
        void inject(ServiceProcess service) throws Exception;
    }

    @Test
    void kill() throws Exception {
        survives("kill", directory, ServiceProcess::kill);
    }

    @Test
    void powerCut() throws Exception {
        try (LoopDevice card = LoopDevice.create(directory, "card")) {
            survives("power", card.root(), card::cutPower);
        }
    }

    @Test
    void fullDiskAndThenAKill() throws Exception {
        Path volume = Files.createDirectory(directory.resolve("volume"));
        assumeTrue(
                Programs.succeeds("mount", "-t", "tmpfs", "-o", "size=128m", "tmpfs", volume.toString()),
                "cannot mount a tmpfs here");
        try {
            survives("full", volume, service -> {
                Path filler = volume.resolve("filler");
                assertThat(Programs.succeeds("dd", "if=/dev/zero", "bs=64k", "count=4096", "of=" + filler))
                        .isFalse();
                service.status().await("up", stats -> stats.status().equals("error"));
                service.kill();
                Files.delete(filler);
            });
        } finally {
            Programs.succeeds("umount", volume.toString());
        }
    }

    private void survives(String name, Path volume, Fault fault) throws Exception {
        try (DirectSite site = new DirectSite(name, directory, "");
                Mosquitto edge = Mosquitto.builder()
                        .lines(
                                "connection push",
                                "address 127.0.0.1:" + site.port,
                                "topic devices/# out 1",
                                "cleansession false",
                                "restart_timeout 1 1")
                        .build()) {
            edge.start();
            site.builder.property("mqtt-dq.data-dir", volume.resolve("data").toString());
            // Only the disk can then have the messages.
            site.link.refuse();
            for (int round = 0; round < 2; round++) {
                try (ServiceProcess service = site.builder.start().awaitReady()) {
                    await("the bridge of mosquitto is connected")
                            .until(() -> service.json("/listener")
                                            .path("connection_count")
                                            .asInt()
                                    == 1);
                    publishUntil(fault, service, site, edge, "devices/" + round + "/");
                }
            }
            site.link.accept();
            try (ServiceProcess service = site.builder.start().awaitReady()) {
                site.awaitDelivered(acknowledged);
                assertThat(acknowledged).hasSize(2 * 5);
                assertThat(service.status().awaitClosed("up").drop()).isZero();
                System.out.println(name + ": "
                        + acknowledged.values().stream().mapToInt(Set::size).sum() + " acknowledged, none lost");
            }
        }
    }

    private void publishUntil(Fault fault, ServiceProcess service, DirectSite site, Mosquitto edge, String prefix)
            throws Exception {
        String port = Integer.toString(site.port);
        Map<String, Process> programs = Map.of(
                "python",
                        start(
                                "python",
                                Programs.pythonWithPaho().toString(),
                                "src/test/resources/clients/publisher.py",
                                port,
                                prefix + "python"),
                "js",
                        start(
                                "js",
                                "node",
                                Programs.mqttJsModules()
                                        .resolveSibling("publisher.mjs")
                                        .toString(),
                                port,
                                prefix + "js"),
                "c",
                        start(
                                "c",
                                "stdbuf",
                                "-oL",
                                "mosquitto_pub",
                                "-d",
                                "-l",
                                "-q",
                                "1",
                                "-p",
                                port,
                                "-t",
                                prefix + "c"));
        ScheduledExecutorService bursts = Executors.newScheduledThreadPool(3);
        try (Publisher java = site.publisher();
                Publisher bridged = Publisher.to(edge)) {
            // Each payload is the packet ID that mosquitto_pub prints.
            AtomicInteger line = new AtomicInteger();
            PrintStream lines = new PrintStream(programs.get("c").getOutputStream(), true, StandardCharsets.UTF_8);
            Stream.<Runnable>of(
                            () -> java.publishEach(10, 1, prefix + "java"),
                            () -> bridged.publishEach(10, 1, prefix + "bridge"),
                            () -> IntStream.range(0, 10).forEach(any -> lines.println(line.incrementAndGet() + " ")))
                    .forEach(burst -> bursts.scheduleWithFixedDelay(burst, 0, 20, TimeUnit.MILLISECONDS));
            for (String program : programs.keySet()) {
                await(program).until(() -> printed(program).size() >= BEFORE_THE_FAULT);
            }
            await().until(() -> java.acknowledgedCount() >= BEFORE_THE_FAULT);

            fault.inject(service);

            bursts.shutdown();
            acknowledged.putAll(java.acknowledged());
            acknowledged.putAll(bridged.acknowledged());
        } finally {
            bursts.shutdownNow();
            programs.values()
                    .forEach(program -> program.destroyForcibly().onExit().join());
        }
        for (String program : programs.keySet()) {
            acknowledged.put(prefix + program, printed(program));
        }
    }

    private Process start(String name, String... command) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name).toFile())
                .start();
    }

    private Set<Long> printed(String program) throws IOException {
        return ACKNOWLEDGED
                .matcher(Files.readString(directory.resolve(program)))
                .results()
                .map(match -> Long.valueOf(match.group(1)))
                .collect(Collectors.toSet());
    }
}
