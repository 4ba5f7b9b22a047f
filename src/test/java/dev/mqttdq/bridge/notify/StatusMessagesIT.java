package dev.mqttdq.bridge.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.bridge.InProcessService;
import dev.mqttdq.cli.mosquitto.MosquittoImport;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a site says of itself at a broker that others can reach. */
class StatusMessagesIT {

    private static final String TOPIC = "sites/a/status";

    @Test
    @Tag("slow")
    void theRetainedStatusIsCorrectInEveryLinkState(@TempDir Path directory) {
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber reports = Subscriber.to(remote, TOPIC + "/report");
                Subscriber states = Subscriber.to(remote, "sites/a/state");
                Subscriber watching = Subscriber.to(remote, TOPIC)) {
            try (InProcessService service =
                    InProcessService.start(directory, config(local, link, "cloud"), "--mqtt-dq.node-name=a")) {
                awaitLast(watching, "\"state\":\"online\"", "\"name\":\"b\",\"status\":\"ok\"");

                awaitLast(states, "online");
                for (int i = 0; i < 5; i++) {
                    int before = watching.log().size();
                    link.cut();
                    await().atMost(Duration.ofMinutes(1))
                            .until(() -> watching.log().size() > before + 1);
                }
                awaitLast(watching, "\"state\":\"online\"", "\"status\":\"ok\"");
                assertThat(watching.log().arrivals())
                        .extracting(Arrival::text)
                        .contains("{\"node\":\"a\",\"state\":\"offline\"}");

                awaitLast(states, "online");
                assertThat(states.log().arrivals()).extracting(Arrival::text).contains("offline");
                assertThat(reports.log().arrivals())
                        .isNotEmpty()
                        .allMatch(report -> report.text().contains("waiting"));

                service.reconfigure(config(local, link, ""));
                for (Subscriber cleared : List.of(reports, states)) {
                    await().until(() -> cleared.log().arrivals().stream()
                            .anyMatch(arrival -> arrival.text().isEmpty()));
                }
                await("nobody tells of it any more")
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> watching.log().arrivals().stream()
                                .anyMatch(arrival -> arrival.text().isEmpty()));
                service.reconfigure(config(local, link, "local, cloud"));
                awaitLast(watching, "\"state\":\"online\"");
                // Each broker has a connection of its own.
                try (Subscriber atLocal = Subscriber.to(local, TOPIC)) {
                    awaitLast(atLocal, "\"state\":\"online\"");
                }
            }
            awaitLast(watching, "\"state\":\"offline\"");
            try (Subscriber late = Subscriber.to(local, TOPIC)) {
                awaitLast(late, "\"state\":\"offline\"");
                assertThat(late.log().arrivals()).singleElement().matches(Arrival::retain);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"out", "in"})
    @Tag("slow")
    void anImportedNotificationTopicFollowsTheUplinkThroughAnOutage(String direction, @TempDir Path directory)
            throws IOException {
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber states = Subscriber.to(local, "uplink")) {
            Path original = Files.writeString(
                    directory.resolve("mosquitto.conf"), """
                    listener %d
                    connection hq
                    address %s
                    remote_clientid depot-3
                    notification_topic uplink
                    topic t/# %s 1
                    """.formatted(local.port(), link.address(), direction));
            try (ServiceProcess service = ServiceProcess.builder("uplink-" + direction, directory.resolve("data"))
                    .config(MosquittoImport.convert(original))
                    .start()) {
                awaitLast(states, "1");
                link.refuse();
                link.cut();
                awaitLast(states, "0");
                link.accept();
                awaitLast(states, "1");
                service.kill();
                awaitLast(states, "0");
            }
        }
    }

    @Test
    @Tag("slow")
    void theUplinkStateShowsEveryShortCut(@TempDir Path directory) {
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber states = Subscriber.to(local, "sites/a/state");
                InProcessService service = InProcessService.start(
                        directory,
                        config(local, link, "local") + "notify.state_remote = cloud, bridges.b.pool_size = 1",
                        "--mqtt-dq.node-name=a")) {
            awaitLast(states, "online");
            for (int cut = 0; cut < 5; cut++) {
                int before = states.log().size();
                link.cut();
                await().atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThat(states.log().arrivals().stream()
                                        .skip(before)
                                        .map(Arrival::text))
                                .containsExactly("offline", "online"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"retain_available false", "max_qos 0"})
    @Tag("slow")
    @RequiresPrograms("mosquitto")
    void aRemoteWithFewerFeaturesGetsTheStateAndTheWill(String restriction, @TempDir Path directory) {
        int restrictedPort = Ports.free();
        try (TestBroker local = TestBroker.started();
                Mosquitto remote = Mosquitto.builder()
                        .lines("listener " + restrictedPort + " 127.0.0.1", restriction)
                        .build()) {
            remote.start();
            try (TcpProxy link = TcpProxy.to(restrictedPort);
                    Subscriber states = Subscriber.to(remote, "sites/a/state");
                    InProcessService service =
                            InProcessService.start(directory, config(local, link, "cloud"), "--mqtt-dq.node-name=a")) {
                awaitLast(states, "online");
                link.refuse();
                link.cut();
                awaitLast(states, "offline");
            }
        }
    }

    private static void awaitLast(Subscriber watching, String... parts) {
        await(String.join(" ", parts)).atMost(Duration.ofMinutes(1)).until(() -> {
            List<Arrival> all = watching.log().arrivals();
            return !all.isEmpty()
                    && List.of(parts).stream().allMatch(all.get(all.size() - 1).text()::contains);
        });
    }

    private static String config(TestBroker local, TcpProxy link, String at) {
        return """
                local { server = "%s" }
                remotes { cloud { server = "%s" } }
                bridges { b { remote = cloud, filter_topic = "t/#", remote_topic = "${topic}" } }
                notify { topic = "sites/${node}/status", at = [%s] }
                notify { keep_report = true, state_topic = "sites/${node}/state", state_payload = words }
                """.formatted(local.address(), link.address(), at);
    }
}
