package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/** The status API of a local service that uses the test credentials. */
public final class StatusApi {

    /** The user name of the services under test. */
    public static final String USERNAME = "tester";

    /** Its password. */
    public static final String PASSWORD = "tester-secret";

    private static final String REST = "/api/v5/plugin_api/emqx_bridge_mqtt_dq";
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final int port;
    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(60)).build();

    public StatusApi(int port) {
        this.port = port;
    }

    /** The current statistics of one bridge. */
    public BridgeStats bridge(String name) {
        return BridgeStats.of(ServiceProcess.parse(get("/stats/" + name)));
    }

    /** Waits up to a minute until a bridge exists and matches the condition, and returns its statistics. */
    public BridgeStats await(String bridge, Predicate<BridgeStats> description) {
        Awaitility.await(bridge + " is there")
                .atMost(PATIENCE)
                .until(() -> get("/stats/" + bridge).statusCode() != 404);
        return Awaitility.await(bridge).atMost(PATIENCE).until(() -> bridge(bridge), description);
    }

    /** Waits up to a minute until a bridge has its connections and its subscription. */
    public BridgeStats awaitOk(String bridge) {
        return await(bridge, stats -> stats.status().equals("ok"));
    }

    /** Waits up to a minute until a bridge has no backlog and its counters agree, and returns its statistics. */
    public BridgeStats awaitClosed(String bridge) {
        return await(bridge, BridgeStats::isClosed);
    }

    /**
     * Publishes other messages until a poison message is dead-lettered. That requires an acknowledgement after its
     * first failure, and messages published earlier may all overtake it from other partitions.
     *
     * @return how often {@code publishControl} ran
     */
    public int awaitPoisonIsolated(String bridge, Runnable publishControl) {
        AtomicInteger controls = new AtomicInteger();
        await(bridge, stats -> {
            if (stats.drop() == 0) {
                publishControl.run();
                controls.incrementAndGet();
            }
            return stats.drop() > 0;
        });
        return controls.get();
    }

    /** @param action {@code pause} or {@code resume} */
    public void operate(String bridge, String action) {
        assertThat(send("POST", "/bridges/" + bridge + "/" + action, HttpRequest.BodyPublishers.noBody())
                        .statusCode())
                .isEqualTo(204);
    }

    /** Sends a POST below the plugin API's base path, and returns the parsed response. */
    public JsonNode post(String path, String body) {
        return ServiceProcess.parse(send("POST", path, HttpRequest.BodyPublishers.ofString(body)));
    }

    private HttpResponse<String> get(String path) {
        return send("GET", path, HttpRequest.BodyPublishers.noBody());
    }

    private HttpResponse<String> send(String method, String path, HttpRequest.BodyPublisher body) {
        String login = Base64.getEncoder().encodeToString((USERNAME + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8));
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + REST + path))
                .header("Authorization", "Basic " + login)
                .header("Content-Type", "application/json")
                .method(method, body)
                .timeout(Duration.ofSeconds(60))
                .build();
        try {
            return http.send(request, HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for an answer", e);
        }
    }
}
