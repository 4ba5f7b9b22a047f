package dev.mqttdq.api;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.context.TestPropertySource;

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

    @BeforeEach
    void oneBridge() {
        bridges.are(healthy("a").build());
        operations.startAnew();
        operations.waitingQueue().append("devices/1", "of nobody else".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void seesAllButWhatIsInMessages() throws Exception {
        assertThat(viewer("GET", "/bridges").body()).contains("\"name\":\"a\"", "\"viewer\":true");
        assertThat(viewer("GET", "/config").body()).contains("This account is read-only");
        assertThat(viewer("GET", "/bridges/a/messages?payload=full").body())
                .contains("devices/1")
                .doesNotContain("of nobody else");
        assertThat(new Http(port).get(PluginApi.BASE + "/bridges/a/messages").body())
                .contains("of nobody else");
    }

    @Test
    void changesNothing() throws Exception {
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
    void isNamedWithWhatItDidWhoChangesSomething() throws Exception {
        new Http(port).send("POST", PluginApi.BASE + "/bridges/a/pause", "");

        assertThat(viewer("GET", "/audit").body())
                .contains("\"user\":\"" + ApiTest.USER + "\"", "\"action\":\"POST /bridges/a/pause\"");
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
