package dev.mqttdq.api;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

@ApiTest
class MessagesApiTest {

    private static final String MESSAGES = PluginApi.BASE + "/bridges/to-cloud/messages";

    @Autowired
    private FakeBridges bridges;

    @Autowired
    private FakeOperations operations;

    @LocalServerPort
    private int port;

    @BeforeEach
    void threeMessages() {
        bridges.are(healthy("to-cloud").build());
        operations.startAnew();
        operations.waitingQueue().append("a/1", "first".getBytes(StandardCharsets.UTF_8));
        operations.waitingQueue().append("a/2", new byte[] {(byte) 0xff, 0, 1});
        operations.waitingQueue().append("b", "ü".repeat(3_000).getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void listsQueuedMessages() throws Exception {
        String body = new Http(port).get(MESSAGES).body();

        assertThat(body)
                .contains("\"id\":\"0-0\",\"topic\":\"a/1\"")
                .contains("\"payload\":\"first\",\"encoding\":\"text\",\"truncated\":false")
                .contains("\"payload\":\"/wAB\",\"encoding\":\"base64\"")
                .contains("\"size\":6000", "\"truncated\":true")
                .endsWith("\"cursor\":null}");
    }

    @Test
    void returnsOnePageAndACursor() throws Exception {
        assertThat(new Http(port).get(MESSAGES + "?limit=1").body())
                .contains("a/1")
                .doesNotContain("a/2")
                .endsWith("\"cursor\":\"0-1\"}");
        assertThat(new Http(port)
                        .get(MESSAGES + "?cursor=0-1&topic=a/%2B&payload=full")
                        .body())
                .contains("a/2")
                .doesNotContain("a/1", "\"b\"");
    }

    @Test
    void deletesTheSelectedMessages() throws Exception {
        assertThat(new Http(port)
                        .send("DELETE", MESSAGES + "?id=0-0&id=0-2", "")
                        .body())
                .isEqualTo("{\"deleted\":2,\"topics\":{\"0-0\":\"a/1\",\"0-2\":\"b\"}}");
        assertThat(new Http(port).send("DELETE", MESSAGES + "?topic=%23", "").body())
                .isEqualTo("{\"deleted\":1}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "?id=x", "?topic=a/%23/b", "?id=0-0&topic=a", "?state=lost&id=0-0"})
    void deletesNothingIfTheSelectionIsAmbiguous(String query) throws Exception {
        assertThat(new Http(port).send("DELETE", MESSAGES + query, "").statusCode())
                .isEqualTo(400);
        assertThat(operations.waitingQueue().due()).hasSize(3);
    }

    @Test
    void aDeletionWithASnapshotKeepsLaterMessages() throws Exception {
        String snapshot = snapshot("topic=%23");
        IntStream.range(0, 500).forEach(number -> operations.waitingQueue().append("later", new byte[1]));

        assertThat(new Http(port)
                        .send("DELETE", MESSAGES + "?topic=%23&snapshot=" + snapshot, "")
                        .body())
                .isEqualTo("{\"deleted\":3}");
        assertThat(operations.waitingQueue().due()).hasSize(500);
    }

    @Test
    void aSnapshotOfAnotherSelectionOrStoreDeletesNothing() throws Exception {
        String delete = MESSAGES + "?topic=%23&snapshot=";
        assertThat(new Http(port)
                        .send("DELETE", delete + snapshot("topic=b"), "")
                        .statusCode())
                .isEqualTo(409);

        String beforeRestart = snapshot("topic=%23");
        threeMessages();

        assertThat(new Http(port).send("DELETE", delete + beforeRestart, "").statusCode())
                .isEqualTo(409);
        assertThat(operations.waitingQueue().due()).hasSize(3);
    }

    @Test
    void aResendDoesNotChaseItsOwnDeadLetters() throws Exception {
        ApplicationMessage message =
                new ApplicationMessage("a", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
        IntStream.range(0, 2_500).forEach(number -> operations.refused(message, "hung_up 3 0 x"));
        operations.refuseAgain(5_000);

        assertThat(new Http(port)
                        .send("POST", MESSAGES + "/resend?topic=%23", "")
                        .body())
                .isEqualTo("{\"resent\":2500}");
    }

    @Test
    void aRemovalAfterAnExportIsCountedAsExported() throws Exception {
        String selection = "?topic=a/%2B&snapshot=" + snapshot("topic=a/%2B");
        operations.waitingQueue().append("a/3", new byte[1]);

        assertThat(new Http(port).get(MESSAGES + "/export" + selection).body())
                .contains("a/1", "a/2")
                .doesNotContain("a/3")
                .endsWith("}\n\n");
        new Http(port).send("DELETE", MESSAGES + selection + "&exported=true", "");

        Settlement exported = Settlement.dropped(DropReason.EXPORTED);
        assertThat(operations.waitingQueue().settled()).isEqualTo(Map.of(0L, exported, 1L, exported));
    }

    @Test
    void findsATextInEveryState() throws Exception {
        operations.refused(
                new ApplicationMessage(
                        "c",
                        "the first".getBytes(StandardCharsets.UTF_8),
                        Qos.AT_LEAST_ONCE,
                        false,
                        0,
                        MessageProperties.NONE),
                "hung_up 3 0 x");

        JsonNode page = JsonMapper.shared()
                .readTree(new Http(port)
                        .get(MESSAGES + "?state=all&contains=first")
                        .body());

        assertThat(page.findValuesAsString("state")).containsExactlyInAnyOrder("waiting", "dead");
        assertThat(page.path("notice").asString()).contains("keep_delivered");
    }

    @Test
    void theAuditLogHasAnImportOnceAndNoSearchText() throws Exception {
        bridges.are(healthy("audited").build());
        String messages = PluginApi.BASE + "/bridges/audited/messages";
        String export = new Http(port).get(messages + "/export?contains=first").body();
        for (String query : List.of("?dry_run=true", "?first_line=1", "?first_line=2")) {
            assertThat(new Http(port)
                            .send("POST", messages + "/import" + query, export)
                            .body())
                    .contains("\"imported\":1");
        }

        JsonNode audit = JsonMapper.shared()
                .readTree(new Http(port).get(PluginApi.BASE + "/audit").body());

        assertThat(audit.findValuesAsString("action"))
                .startsWith(
                        "POST /bridges/audited/messages/import?first_line=1",
                        "GET /bridges/audited/messages/export?contains=******");
    }

    @Test
    void anImportKeepsTheArrivalTime() throws Exception {
        Instant arrived = Instant.now().minus(Duration.ofHours(3)).truncatedTo(ChronoUnit.SECONDS);
        String line = """
                {"topic":"carried","time":"%s","qos":1,"payload":"late","encoding":"text"}
                """.formatted(arrived);

        assertThat(new Http(port).send("POST", MESSAGES + "/import", line).body())
                .contains("\"imported\":1");

        assertThat(new Http(port).get(MESSAGES + "/export?topic=carried").body())
                .contains("\"time\":\"" + arrived);
    }

    private String snapshot(String query) throws Exception {
        return JsonMapper.shared()
                .readTree(new Http(port).get(MESSAGES + "/count?" + query).body())
                .path("snapshot")
                .asString();
    }

    @Test
    void reportsAnUnknownOrStoppedBridge() throws Exception {
        HttpResponse<String> unknown = new Http(port).get(PluginApi.BASE + "/bridges/other/messages");
        assertThat(unknown.statusCode()).isEqualTo(404);
        assertThat(new Http(port).get(MESSAGES + "?state=dead").statusCode()).isEqualTo(503);
    }

    @Test
    void exportsEveryMessageWithItsFullPayload() throws Exception {
        IntStream.range(0, 12_000).forEach(number -> operations.waitingQueue().append("$SYS/" + number, new byte[1]));

        HttpResponse<String> export = new Http(port).get(MESSAGES + "/export");

        assertThat(export.headers().firstValue("Content-Disposition"))
                .hasValue("attachment; filename=\"to-cloud-waiting.ndjson\"");
        assertThat(export.body().lines())
                .hasSize(12_003)
                .doesNotHaveDuplicates()
                .allMatch(line -> line.contains("\"truncated\":false,\"site\":\"node-a\"") && line.endsWith("}"));
        assertThat(new Http(port).get(MESSAGES + "/export?topic=a/%2B").body().lines())
                .hasSize(2);
        assertThat(new Http(port).get(MESSAGES + "/export?state=lost").statusCode())
                .isEqualTo(400);
    }

    @Test
    void aFailedExportDoesNotLookComplete() {
        ApplicationMessage message =
                new ApplicationMessage("a", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
        IntStream.range(0, 1_500).forEach(number -> operations.refused(message, "hung_up 3 0 x"));
        operations.refused(message, "unreadable");

        assertThatThrownBy(() -> new Http(port).get(MESSAGES + "/export?state=dead"))
                .isInstanceOf(IOException.class);
    }
}
