package dev.mqttdq.api;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalManagementPort;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.context.TestPropertySource;
import tools.jackson.databind.json.JsonMapper;

/** The login that may only look. */
@ApiTest
@TestPropertySource(properties = {"mqtt-dq.viewer.username=guest", "mqtt-dq.viewer.password=only looking"})
class ViewerTest {

    @Autowired
    private FakeBridges bridges;

    @Autowired
    private FakeOperations operations;

    @LocalServerPort
    private int port;

    @LocalManagementPort
    private int managementPort;

    @BeforeEach
    void oneBridge() {
        bridges.are(healthy("a").build());
        operations.startAnew();
        operations.waitingQueue().append("devices/1", "of nobody else".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void canReadEverythingButPayloads() throws Exception {
        assertThat(viewer("GET", "/bridges").body()).contains("\"name\":\"a\"", "\"viewer\":true");
        assertThat(viewer("GET", "/config").body()).contains("This account is read-only");
        assertThat(viewer("GET", "/bridges/a/messages?payload=full").body())
                .contains("devices/1")
                .doesNotContain("of nobody else");
        assertThat(new Http(port).get(PluginApi.BASE + "/bridges/a/messages").body())
                .contains("of nobody else");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/bridges/a/messages", "/bridges/a/messages/export"})
    void redactsApplicationProperties(String path) throws Exception {
        MessageProperties properties = new MessageProperties(
                null, null, "text/plain", null, new byte[] {1}, List.of(new UserProperty("patient", "4711-x")));
        operations
                .waitingQueue()
                .append(new ApplicationMessage("devices/2", new byte[0], Qos.AT_LEAST_ONCE, false, 0, properties));

        assertThat(viewer("GET", path).body())
                .contains("devices/2", "text/plain", "\"redacted\":true")
                .doesNotContain("patient", "4711-x", "correlation_data");
        assertThat(new Http(port).get(PluginApi.BASE + path).body())
                .contains("4711-x", "correlation_data")
                .doesNotContain("redacted");
    }

    @ParameterizedTest
    @ValueSource(strings = {"messages export a", "messages list a --json"})
    void commandsWarnOfMissingPayloads(String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Map<String, String> variables = Map.of(
                "SERVER_PORT",
                "" + port,
                "SPRING_SECURITY_USER_NAME",
                "guest",
                "SPRING_SECURITY_USER_PASSWORD",
                "only looking");

        int exitCode = new CommandLine(
                        InputStream.nullInputStream(), new PrintStream(out), new PrintStream(err), variables::get)
                .run(command.split(" "));

        assertThat(exitCode).isEqualTo(ExitCode.OK);
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("devices/1").doesNotContain("warning");
        assertThat(err.toString(StandardCharsets.UTF_8)).startsWith("warning: this account may not read payloads");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/count", "/export"})
    void cannotSearchInPayloads(String path) throws Exception {
        assertThat(viewer("GET", "/bridges/a/messages" + path + "?contains=nobody")
                        .statusCode())
                .isEqualTo(403);
    }

    @Test
    void cannotImport() throws Exception {
        assertThat(viewer("POST", "/bridges/a/messages/import?dry_run=true").statusCode())
                .isEqualTo(403);
    }

    @Test
    void tailsWithoutPayloads() throws Exception {
        String path = "/bridges/a/tail?cursor="
                + JsonMapper.shared()
                        .readTree(viewer("GET", "/bridges/a/tail").body())
                        .path("cursor")
                        .asString();
        MessageProperties properties =
                MessageProperties.NONE.withUserProperties(List.of(new UserProperty("patient", "4711-x")));
        operations
                .tap("a")
                .delivered(new ApplicationMessage(
                        "devices/2",
                        "private".getBytes(StandardCharsets.UTF_8),
                        Qos.AT_LEAST_ONCE,
                        false,
                        0,
                        properties));

        assertThat(viewer("GET", path + "&payloads=true").body())
                .contains("devices/2", "\"size\":7", "\"redacted\":true")
                .doesNotContain("private", "4711-x");
        assertThat(new Http(port).get(PluginApi.BASE + path).body()).contains("private", "4711-x");
    }

    @Test
    void cannotDownloadTheLog() throws Exception {
        assertThat(viewer("GET", "/diagnostics").statusCode()).isEqualTo(403);
    }

    @Test
    void cannotChangeAnything() throws Exception {
        for (String change :
                new String[] {"POST /bridges/a/pause", "DELETE /bridges/a/messages?topic=a", "PUT /config"}) {
            String[] words = change.split(" ");

            HttpResponse<String> response = viewer(words[0], words[1]);

            assertThat(response.statusCode()).as(change).isEqualTo(403);
            assertThat(response.body()).contains("FORBIDDEN");
        }
        assertThat(operations.calls()).isEmpty();
    }

    @Test
    void auditLogShowsTheUserAndActionOfAChange() throws Exception {
        new Http(port).send("POST", PluginApi.BASE + "/bridges/a/pause", "");

        assertThat(viewer("GET", "/audit").body())
                .contains("\"user\":\"" + ApiTest.USER + "\"", "\"action\":\"POST /bridges/a/pause\"");
    }

    @Test
    void auditLogShowsExportsOfPayloads() throws Exception {
        new Http(port).get(PluginApi.BASE + "/bridges/a/messages/export?topic=devices/1");
        new Http(port).get(PluginApi.BASE + "/bridges/a/messages/export?state=refused");
        viewer("GET", "/bridges/a/messages/export?topic=redacted");

        assertThat(viewer("GET", "/audit").body())
                .contains("GET /bridges/a/messages/export?topic=devices/1")
                .doesNotContain("state=refused", "topic=redacted");
    }

    @Test
    void readsButCannotSetLogLevels() throws Exception {
        Http guest = new Http(managementPort).withLogin("guest:only looking");

        assertThat(guest.get("/actuator/loggers/dev.mqttdq").statusCode()).isEqualTo(200);
        assertThat(guest.send("POST", "/actuator/loggers/dev.mqttdq", "{}", "Content-Type", "application/json")
                        .statusCode())
                .isEqualTo(403);
    }

    private HttpResponse<String> viewer(String method, String path) throws Exception {
        String login = Base64.getEncoder().encodeToString("guest:only looking".getBytes(StandardCharsets.UTF_8));
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://localhost:" + port + PluginApi.BASE + path))
                                .header("Authorization", "Basic " + login)
                                .method(method, HttpRequest.BodyPublishers.noBody())
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }
}
