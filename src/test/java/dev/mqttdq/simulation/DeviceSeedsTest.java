package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.log.SimulatedDisk;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Random queue settings with random firmware, through power failures and a full disk. A device may sleep without
 * DISCONNECT, ignore packets, restart on a command, use narrow filters, or disconnect without reading its command. Each
 * command must leave with an outcome or a counted skip, and {@code acknowledged} must be true.
 * {@code -Dsimulation.seeds} and {@code -Dsimulation.first-seed} select the seeds.
 */
@Tag("slow")
@Tag("ci")
class DeviceSeedsTest extends DeviceQueueScenario {

    private static final int COMMANDS = 40;

    private final List<ModelFirmware> devices = new ArrayList<>();
    private RandomGenerator random;
    private String settings;
    private boolean powerFailed;
    private boolean diskWasFull;
    private long skipped;

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("dev.mqttdq.simulation.WorkerSeedsTest#seeds")
    void eachCommandLeavesWithATrueOutcomeOrACountedSkip(long seed) {
        SimulatedDisk.assumeSupported();
        random = new SplittableRandom(seed);
        String limit = pick(
                "is_lastvalue = false",
                "is_lastvalue = false",
                "is_lastvalue = true",
                "data_retention_period = 20s",
                "limits.max_group_message_count = 2",
                "limits.max_message_count = 5, dead_letter_limits = true");
        settings = "%s, outcome_queue = results, ack_timeout = 5s, consumer_max_inflight = %s, %s"
                .formatted(DEVICES, pick("1", "10"), limit);
        // Without their queue, outcomes are buffered.
        more = pick("", RESULTS, RESULTS);
        start(settings);
        String bad = Integer.toString(random.nextInt(COMMANDS));
        int fleet = 1 + random.nextInt(4);
        int firstReboot = random.nextInt(COMMANDS - fleet);
        // Two in a row for one device, so that no acknowledgement separates them.
        Set<String> reboots = Set.of(Integer.toString(firstReboot), Integer.toString(firstReboot + fleet));
        IntStream.range(0, fleet).forEach(number -> devices.add(firmware(number, bad, reboots)));

        List<String> commands =
                IntStream.range(0, COMMANDS).mapToObj(Integer::toString).toList();
        commands.forEach(this::publishAmongFaults);
        site.disk.beforeSync(0, () -> {});
        site.disk.setFull(false);
        more = RESULTS;
        site.reload(queue(settings));
        devices.forEach(ModelFirmware::sleep);
        devices.forEach(device -> device.leavesOn = any -> false);
        devices.forEach(ModelFirmware::wake);
        site.run(ofMinutes(15));

        assertThat(stats().messages()).as("the commands that have not ended").isZero();
        skipped += stats().skippedOutcomes();
        Set<String> withoutOutcome = new TreeSet<>(commands);
        List<String> acknowledged =
                devices.stream().flatMap(device -> device.acknowledged.stream()).toList();
        for (JsonNode outcome : outcomes()) {
            String command = outcome.path("payload").asString();
            withoutOutcome.remove(command);
            if (outcome.path("outcome").asString().equals("acknowledged")) {
                assertThat(acknowledged).contains(command);
                assertThat(outcome.path("client_id").asString())
                        .startsWith("pump-" + Integer.parseInt(command) % devices.size());
            }
        }
        assertThat(withoutOutcome).hasSizeLessThanOrEqualTo((int) skipped);
        assertThat(skipped == 0 || diskWasFull)
                .as("only a full disk skips outcomes")
                .isTrue();
        if (limit.equals("is_lastvalue = false")) {
            assertThat(commands)
                    .filteredOn(command -> !command.equals(bad) && !reboots.contains(command))
                    .isSubsetOf(acknowledged);
            devices.forEach(
                    device -> assertThat(device.acknowledged.stream().distinct().map(Integer::valueOf))
                            .isSorted());
        }
    }

    private ModelFirmware firmware(int number, String bad, Set<String> reboots) {
        ModelFirmware device =
                new ModelFirmware(site, "pump-" + number, pick("", "$queue/q/") + "d/" + number + "/cmd/#");
        if (random.nextInt(3) == 0) {
            device.topics = List.of("d/" + number + "/cmd/+", "d/" + number + pick("/cmd", "/+"));
        }
        // A normal DISCONNECT must cost no command, however often it happens.
        int[] visits = {random.nextInt(15)};
        device.leavesOn = any -> visits[0]-- > 0;
        device.randomClientId = random.nextBoolean();
        device.cleanSession = random.nextBoolean();
        device.keepAliveSeconds = 15 * random.nextInt(2);
        device.restartsOn = reboots::contains;
        switch (random.nextInt(3)) {
            case 0 -> device.ignores = bad::equals;
            case 1 -> device.restartsOn = device.restartsOn.or(bad::equals);
            default -> {
                device.version = MqttVersion.MQTT_5;
                device.rejects = bad::equals;
            }
        }
        return device;
    }

    private void publishAmongFaults(String command) {
        ModelFirmware device = devices.get(random.nextInt(devices.size()));
        switch (random.nextInt(30)) {
            case 0, 1 -> site.disk.beforeSync(random.nextInt(1, 12), this::failPower);
            case 2 -> {
                site.disk.setFull(true);
                diskWasFull = true;
            }
            case 3, 4, 5, 6 -> site.disk.setFull(false);
            default -> {
                device.sleep();
                if (random.nextBoolean()) {
                    device.wake();
                }
            }
        }
        site.local.publish("d/" + Integer.parseInt(command) % devices.size() + "/cmd", command);
        if (site.scheduler.runUntil(() -> powerFailed, ofMillis(random.nextInt(4_000)))) {
            powerFailed = false;
            site.reboot();
            site.disk.setFull(false);
            start(settings);
        }
    }

    private void failPower() {
        site.disk.failPower();
        site.loopback.setState(Link.State.SILENT);
        devices.forEach(ModelFirmware::sleep);
        skipped += stats().skippedOutcomes();
        powerFailed = true;
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
