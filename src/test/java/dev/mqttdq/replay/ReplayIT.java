package dev.mqttdq.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.Browser;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.UserShell;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** One service with the manual's bridge, and others that each show one rule. */
@RequiresPrograms({"bash", "mosquitto"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReplayIT {

    private static final String EVER = "?from=2020-01-01T00:00:00Z";

    private final ManualPage page = ManualPage.read(Path.of("docs/operations/replay.md"));
    private Mosquitto local;
    private Mosquitto cloud;
    private String config;
    private ServiceProcess.Builder builder;
    private ServiceProcess service;

    private static String bridge(String name, String settings) {
        return "bridges.%s { remote = cloud, filter_topic = \"%s/#\", remote_topic = \"${topic}\", queue.keep_delivered = 1h, %s }\n"
                .formatted(name, name, settings);
    }

    @BeforeAll
    void start(@TempDir Path directory) {
        local = Mosquitto.started();
        cloud = Mosquitto.started();
        config = page.blocks("hocon").get(0).replace("broker.example.com:1883", cloud.address())
                + "local.server = \"" + local.address() + "\"\n"
                + bridge("state", "remote_retain = true, queue.keep = latest, arrival_property = true")
                + bridge("slow", "max_publish_rate = 100")
                + bridge(
                        "small",
                        "buffer_pool_size = 1, pool_size = 1, queue { max_total_bytes = 1MB, compress = false }")
                + bridge("private", "priority = 0")
                + bridge("shown", "priority = 0");
        builder = ServiceProcess.builder("replay", directory.resolve("data"));
        service = builder.config(config).inside().start().awaitReady();
        List.of("to-cloud", "state", "slow", "small", "private", "shown").forEach(service.status()::awaitOk);
    }

    @AfterAll
    void stop() {
        service.close();
        cloud.close();
        local.close();
    }

    private JsonNode status(String bridge) {
        return service.json("/bridges/" + bridge + "/replay");
    }

    private void awaitKept(String bridge, int messages) {
        await().until(() -> status(bridge).path("kept_messages").asInt() == messages);
    }

    private void awaitState(String bridge, String state) {
        await().until(() -> status(bridge).at("/replay/state").asString("").equals(state));
    }

    private HttpResponse<String> send(String method, String path) {
        return service.exchange(
                service.authorized(service.restRequest(path)).method(method, HttpRequest.BodyPublishers.noBody()));
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void theDocumentedCommandsReplayAndExportAPeriodInOrder(@TempDir Path directory) throws Exception {
        Publisher.publishAll(local, 150, 1, "devices/1/temp", "devices/2/temp", "devices/1/other");
        awaitKept("to-cloud", 450);
        try (Subscriber subscriber = Subscriber.to(cloud, "devices/#");
                UserShell shell = shell(directory)) {
            assertThat(shell.run(page.blocks("sh").get(0) + page.blocks("sh").get(1)))
                    .contains(
                            "A replay would send 300 messages",
                            "450 messages are kept since",
                            "Replay done: sent 300 of 300 messages.",
                            "Exported 300 messages.");

            MessageLog log = subscriber.awaitDistinct(300);
            assertThat(log.outOfOrder()).isEmpty();
            assertThat(log.arrivals("devices/1/other")).isEmpty();
        }
        assertThat(Files.readAllLines(directory.resolve("delivered.ndjson")))
                .hasSize(300)
                .allMatch(line -> line.contains("\"delivered_at\""));
        service.status().awaitClosed("to-cloud");
        assertThat(status("to-cloud").path("kept_messages").asInt())
                .as("a replay is not kept again")
                .isEqualTo(450);
        assertThat(service.json("/bridges/to-cloud/replay/preview" + EVER + "&to=2021-01-01T00:00:00Z")
                        .path("messages")
                        .asInt())
                .isZero();
        assertThat(service.json("/bridges/to-cloud/replay/preview?from=2200-01-01T00:00:00Z")
                        .path("messages")
                        .asInt())
                .isZero();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void failsForAPeriodBeforeKeepingWasTurnedOn() {
        configure("bridges.late.queue.keep_delivered = 0");
        service.status().awaitOk("late");
        Publisher.publishAll(local, 10, 1, "late/a");
        service.status().await("late", stats -> stats.publish() == 10);

        configure("");
        await().until(() -> send("POST", "/bridges/late/replay?from=1h").statusCode() / 100 == 2);

        awaitState("late", "failed");
        assertThat(status("late").at("/replay/reason").asString())
                .contains("older messages of this period are not kept");
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void remembersAcrossRestartsWhenKeepingWasTurnedOn(@TempDir Path directory) {
        ServiceProcess.Builder own = ServiceProcess.builder("replay-restart", directory.resolve("data"))
                .inside();
        String keeping =
                "local.server = \"%s\"\nremotes.cloud.server = \"%s\"\n".formatted(local.address(), cloud.address())
                        + bridge("again", "priority = 0");
        for (String text : List.of(keeping + "bridges.again.queue.keep_delivered = 0", keeping)) {
            try (ServiceProcess earlier = own.config(text).start().awaitReady()) {
                earlier.status().awaitOk("again");
                Publisher.publishAll(local, 10, 1, "again/a");
                earlier.status().await("again", stats -> stats.publish() == 10);
                if (text.equals(keeping)) {
                    await().until(() -> Files.exists(directory.resolve("data/bridge.gaps/again.properties")));
                }
                earlier.terminate();
            }
        }

        try (ServiceProcess restarted = own.start().awaitReady()) {
            restarted.status().awaitOk("again");
            restarted.status().post("/bridges/again/replay?from=1h", "");

            await().untilAsserted(() -> assertThat(restarted
                            .json("/bridges/again/replay")
                            .at("/replay/reason")
                            .asString(""))
                    .contains("older messages of this period are not kept"));
        }
    }

    private void configure(String overrides) {
        builder.config(config + bridge("late", "priority = 0") + overrides);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void deletesCopiesByTopicAndTime(@TempDir Path directory) throws Exception {
        Publisher.publishAll(local, 600, 1, "private/a", "private/b");
        awaitKept("private", 1_200);
        assertThat(send("DELETE", "/bridges/private/replay/messages").statusCode())
                .isEqualTo(400);
        service.status().operate("private", "pause");
        service.status().post("/bridges/private/replay" + EVER, "");
        assertThat(send("DELETE", "/bridges/private/replay/messages?topic=%23").statusCode())
                .isEqualTo(409);
        send("DELETE", "/bridges/private/replay");

        try (UserShell shell = shell(directory)) {
            assertThat(send("DELETE", "/bridges/private/replay/messages?to=2021-01-01T00:00:00Z")
                            .body())
                    .isEqualTo("{\"deleted\":0}");
            assertThat(shell.run(page.blocks("sh")
                            .get(2)
                            .replace("to-cloud", "private")
                            .replace("devices/7/#", "private/a")))
                    .contains("Deleted 600 kept messages.");
        }

        awaitKept("private", 600);
        assertThat(service.json("/bridges/private/replay/preview?topic=private/b")
                        .path("messages")
                        .asInt())
                .isEqualTo(600);
        send("DELETE", "/bridges/private/replay/messages?topic=%23");
        assertThat(service.json("/bridges/private/replay/preview" + EVER).hasNonNull("incomplete_before"))
                .isTrue();
    }

    private UserShell shell(Path directory) throws Exception {
        return new UserShell(
                directory,
                Map.of(
                        "SERVER_PORT",
                        "" + service.port(),
                        "SPRING_SECURITY_USER_NAME",
                        StatusApi.USERNAME,
                        "SPRING_SECURITY_USER_PASSWORD",
                        StatusApi.PASSWORD));
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void onlyDeliveredMessagesReturnAndNoneOverwritesTheRetainedValue() {
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publish("state/a", 1);
            awaitKept("state", 1);
            service.status().operate("state", "pause");
            await().until(() -> service.bridge("state").path("paused").asBoolean());
            publisher.publishEach(2, 1, "state/a", "state/deleted");
            service.status().await("state", stats -> stats.enqueue() == 5);
            await().until(() -> ServiceProcess.parse(send("DELETE", "/bridges/state/messages?topic=state/deleted"))
                            .path("deleted")
                            .asInt()
                    > 0);
            service.status().operate("state", "resume");
            awaitKept("state", 2);
        }
        JsonNode kept = service.json("/bridges/state/replay/messages").path("messages");
        try (Subscriber subscriber = Subscriber.to(cloud, "state/#")) {
            subscriber.awaitDistinct(1);
            service.status().post("/bridges/state/replay" + EVER, "");
            await().until(() -> subscriber.log().size() == 3);

            List<Arrival> replayed = subscriber.log().arrivals().subList(1, 3);
            assertThat(replayed)
                    .extracting(Arrival::topic, Arrival::seq, Arrival::retain)
                    .containsExactly(tuple("state/a", 0L, false), tuple("state/a", 2L, false));
            Instant arrivedAt = Instant.parse(
                    replayed.get(0).properties().getUserProperties().get(0).getValue());
            assertThat(arrivedAt)
                    .isEqualTo(Instant.parse(kept.get(0).path("time").asString()));
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void liveMessagesOvertakeAReplayAndCancellingEndsIt() {
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publishEach(300, 1, "slow/old");
            awaitKept("slow", 300);
            service.status().operate("slow", "pause");
            publisher.publishEach(20, 1, "slow/live");
            service.status().await("slow", stats -> stats.enqueue() == 320);
        }
        try (Subscriber subscriber = Subscriber.to(cloud, "slow/#")) {
            service.status().post("/bridges/slow/replay" + EVER, "");
            await().until(() -> status("slow").at("/replay/reason").asString("").contains("paused"));
            assertThat(send("POST", "/bridges/slow/replay" + EVER).statusCode()).isEqualTo(409);
            service.status().operate("slow", "resume");
            subscriber.awaitDistinct(21);
            service.status().operate("slow", "pause");

            JsonNode cancelled =
                    ServiceProcess.parse(send("DELETE", "/bridges/slow/replay")).path("replay");
            service.status().operate("slow", "resume");

            // A stalled test thread may have let it finish.
            assertThat(cancelled.path("state").asString()).isIn("cancelled", "done");
            assertThat(service.status().awaitClosed("slow").enqueue())
                    .isLessThanOrEqualTo(320 + cancelled.path("sent").asLong() + 150);
            assertThat(subscriber.log().arrivals().subList(0, 10))
                    .extracting(Arrival::topic)
                    .containsOnly("slow/live");
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void theBacklogEvictsKeptMessagesAndLosesNothing() {
        try (Publisher publisher = Publisher.to(local).payloadBytes(10_000)) {
            publisher.publishEach(60, 1, "small/a");
            awaitKept("small", 60);
            service.status().operate("small", "pause");
            publisher.publishEach(70, 1, "small/a");

            await().until(() -> status("small").path("kept_messages").asInt() < 30);

            assertThat(service.status()
                            .await("small", stats -> stats.enqueue() == 130)
                            .drop())
                    .isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', from is required",
        "?from=yesterday, must be a time such as",
        "?from=2026-01-15, must be a time with a zone",
        "?from=2021-01-01T00:00:00Z&to=2020-01-01T00:00:00Z, from must be before to",
        "?from=2020-01-01T00:00:00Z&topic=a%23, topic may contain"
    })
    void refusesBadInput(String query, String cause) {
        HttpResponse<String> response = send("POST", "/bridges/state/replay" + query);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains(cause);
    }

    @Test
    @Tag("slow")
    void theWebUiPreviewsCancelsAndReplays() throws Exception {
        Browser.assumeThere();
        Publisher.publishAll(local, 40, 1, "shown/<img src=x>");
        awaitKept("shown", 40);

        Browser.run("replay.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, action -> {
            service.status().operate("shown", action);
            return "";
        });

        awaitState("shown", "done");
        assertThat(service.status().awaitClosed("shown").publish()).isEqualTo(80);
    }
}
