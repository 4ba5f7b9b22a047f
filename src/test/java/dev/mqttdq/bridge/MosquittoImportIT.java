package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What was imported from a mosquitto.conf does what mosquitto's own bridge does, message by message. */
@Tag("slow")
@Tag("ci")
class MosquittoImportIT {

    private static final String[] TOPICS = {
        "topic sensors/# out 2 \"\" site1/",
        "topic alarms/+ out 2 \"\" site1/",
        "topic status out 2 \"\" site1/",
        "topic cmd/# in 2 \"\" site1/",
        "topic config/+/set in 2 \"\" site1/",
        "topic shared/# both 2 plant/ common/",
        "topic fw/# in 1 local/ \"\"",
    };

    private static final List<String> AT_THE_SITE = List.of(
            "sensors/1/temp",
            "alarms/fire",
            "alarms/a/b",
            "status",
            "other",
            "plant/shared/x",
            "shared/x",
            "cmd/1",
            "fw/1");
    private static final List<String> IN_THE_CLOUD = List.of(
            "site1/cmd/1",
            "site1/config/1/set",
            "site1/config/1/get",
            "common/shared/y",
            "fw/2",
            "site1/sensors/9",
            "cmd/9");

    @TempDir
    Path directory;

    @Test
    void forwardsWhatMosquittoForwards() throws Exception {
        try (Mosquitto cloud = Mosquitto.started();
                Mosquitto site = Mosquitto.builder()
                        .lines(Stream.concat(
                                        Stream.of(
                                                "connection cloud",
                                                "address " + cloud.address(),
                                                "notifications false"),
                                        Stream.of(TOPICS))
                                .toArray(String[]::new))
                        .build();
                Mosquitto ourCloud = Mosquitto.started();
                Mosquitto ourSite = Mosquitto.started()) {
            site.start();
            await("mosquitto's bridge")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> count(cloud, "Sending SUBACK to ") >= 4);
            List<List<String>> expected = traffic(site, cloud, List.of());

            // The wait for subscribers sends some QoS 0 messages with QoS 1, which is a listed difference.
            String withoutWait = imported(ourSite, ourCloud)
                    + "\nbridges { cloud-out.subscriber_wait_s = 0, cloud-out-2.subscriber_wait_s = 0 }";
            try (InProcessService service = InProcessService.start(directory, withoutWait)) {
                List<String> bridges = List.of("cloud-out", "cloud-out-2", "cloud-in", "cloud-in-2", "cloud-in-3");
                bridges.forEach(service.status()::awaitOk);
                assertThat(count(ourCloud, "New client connected ")).isLessThanOrEqualTo(5);

                assertThat(traffic(ourSite, ourCloud, expected)).isEqualTo(expected);
                assertThat(expected.get(1)).contains("site1/sensors/1/temp 2 q2 retained", "common/shared/x 1 q1");
            }
        }
    }

    /** The manual's procedure for bidirectional topics: mosquitto's bridge is gone before the service starts. */
    @Test
    void switchingOverCausesNoLoop() throws Exception {
        try (Mosquitto cloud = Mosquitto.started()) {
            try (Mosquitto before = Mosquitto.builder()
                    .lines(
                            "connection cloud",
                            "address " + cloud.address(),
                            "notifications false",
                            "topic shared/# both 2 plant/ common/")
                    .build()) {
                before.start();
                await().until(() -> count(cloud, "Sending SUBACK to ") > 0);
            }
            try (Mosquitto site = Mosquitto.started();
                    InProcessService service = InProcessService.start(directory, imported(site, cloud))) {
                List.of("cloud-out-2", "cloud-in-2").forEach(service.status()::awaitOk);

                assertThat(traffic(site, cloud, List.of()))
                        .allSatisfy(seen -> assertThat(seen)
                                .filteredOn(line -> line.matches("\\w+/shared/[xy] .*"))
                                .hasSize(6)
                                .doesNotHaveDuplicates());
            }
        }
    }

    private static long count(Mosquitto broker, String part) {
        return broker.log().lines().filter(line -> line.contains(part)).count();
    }

    private String imported(Mosquitto site, Mosquitto cloud) throws Exception {
        Path file = Files.writeString(
                directory.resolve("mosquitto.conf"),
                "listener %d%nconnection cloud%naddress %s%n%s%n"
                        .formatted(site.port(), cloud.address(), String.join("\n", TOPICS)));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(out, true, StandardCharsets.UTF_8);
        assertThat(new CommandLine(InputStream.nullInputStream(), print, print, name -> null)
                        .run("import", file.toString()))
                .isZero();
        return out.toString(StandardCharsets.UTF_8).replace("localhost", "127.0.0.1");
    }

    /**
     * Publishes the same at both, waits until the last messages have gone both ways, and says what both have seen by
     * then.
     */
    private static List<List<String>> traffic(Mosquitto site, Mosquitto cloud, List<List<String>> expected) {
        try (Subscriber atSite = Subscriber.to(site, "#");
                Subscriber inCloud = Subscriber.to(cloud, "#");
                Publisher fromSite = Publisher.to(site);
                Publisher fromCloud = Publisher.to(cloud)) {
            for (int qos = 0; qos <= 2; qos++) {
                for (String topic : AT_THE_SITE) {
                    fromSite.publish(topic, qos, qos == 2, new MqttProperties());
                }
                for (String topic : IN_THE_CLOUD) {
                    fromCloud.publish(topic, qos, qos == 2, new MqttProperties());
                }
            }
            fromSite.awaitAcknowledged();
            fromCloud.awaitAcknowledged();
            // An echo of what came before would have come before these.
            for (int round = 1; round <= 3; round++) {
                fromSite.publish("plant/shared/end", 2);
                fromCloud.publish("common/shared/end", 2);
                int seen = 2 * round;
                await("the last messages")
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> atSite.log().arrivals("plant/shared/end").size() >= seen
                                && inCloud.log().arrivals("common/shared/end").size() >= seen);
            }
            if (!expected.isEmpty()) {
                await().untilAsserted(() -> assertThat(told(atSite)).isEqualTo(expected.get(0)));
                await().untilAsserted(() -> assertThat(told(inCloud)).isEqualTo(expected.get(1)));
            }
            return List.of(told(atSite), told(inCloud));
        }
    }

    private static List<String> told(Subscriber side) {
        return side.log().arrivals().stream()
                .map(MosquittoImportIT::told)
                .sorted()
                .toList();
    }

    private static String told(Arrival arrival) {
        return arrival.topic() + " " + arrival.seq() + " q" + arrival.qos() + (arrival.retain() ? " retained" : "");
    }
}
