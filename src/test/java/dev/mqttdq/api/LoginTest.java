package dev.mqttdq.api;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.cluster.view.NodeCodec;
import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.cluster.view.QueueNode;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalManagementPort;
import org.springframework.boot.test.web.server.LocalServerPort;

@ApiTest
class LoginTest {

    /** More than are looked at, and fewer than the port has threads for; who comes when all are taken gets a 503. */
    private static final int GUESSES_AT_ONCE = 25;

    @Autowired
    private FakeBridges bridges;

    @LocalServerPort
    private int port;

    @LocalManagementPort
    private int managementPort;

    @BeforeEach
    void oneBridge() {
        bridges.are(bridge("secretive").buffer(0).connected(0, 0).build());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                PluginApi.BASE + "/stats",
                PluginApi.BASE + "/stats/secretive",
                PluginApi.BASE + "/status",
                PluginApi.BASE + "/metrics",
                PluginApi.BASE + "/bridges",
                PluginApi.BASE + "/bridges/secretive/settings",
                "/",
                "/error",
                "/nothing",
                "/actuator",
                "/actuator/health",
                "/actuator/prometheus"
            })
    void requiresAuthenticationForEverythingOnTheServicePort(String path) throws Exception {
        HttpResponse<String> response = Http.anonymous(port).get(path);

        assertThat(response.statusCode()).isEqualTo(401);
        assertThat(response.headers().firstValue("WWW-Authenticate"))
                .hasValueSatisfying(challenge -> assertThat(challenge).startsWith("Basic"));
        assertThat(response.body()).doesNotContain("secretive");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/",
                "/actuator",
                "/actuator/info",
                "/actuator/refresh",
                "/actuator/bridges",
                "/actuator/queues",
                "/actuator/loggers",
                "/actuator/metrics",
                "/actuator/integrationgraph",
                "/actuator/configprops",
                "/actuator/env",
                PluginApi.BASE + "/stats"
            })
    void requiresAuthenticationForOtherManagementEndpoints(String path) throws Exception {
        assertThat(Http.anonymous(managementPort).get(path).statusCode()).isEqualTo(401);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/actuator/health/liveness", "/actuator/health/readiness", "/actuator/prometheus"})
    void allowsAnonymousAccessToHealthAndMetrics(String path) throws Exception {
        assertThat(Http.anonymous(managementPort).get(path).statusCode()).isEqualTo(200);
    }

    @Test
    void hidesHealthDetailsFromAnonymousClients() throws Exception {
        assertThat(Http.anonymous(managementPort).get("/actuator/health").body())
                .contains("\"status\":\"UP\"")
                .doesNotContain("secretive");
        assertThat(new Http(managementPort).get("/actuator/health").body())
                .contains("\"secretive\":{\"status\":\"ok\",\"buffered\":0}");
    }

    @Test
    void authenticatesTheUserOnBothPorts() throws Exception {
        assertThat(new Http(port).get(PluginApi.BASE + "/status").statusCode()).isEqualTo(200);
        assertThat(new Http(managementPort).get("/actuator/info").body()).contains("\"generation\":3");
    }

    @Test
    void refusesAWrongPassword() throws Exception {
        Http wrong = new Http(port).withLogin(ApiTest.USER + ":wrong");

        assertThat(wrong.get(PluginApi.BASE + "/status").statusCode()).isEqualTo(401);
        assertThat(wrong.withLogin("user:password")
                        .get(PluginApi.BASE + "/status")
                        .statusCode())
                .isEqualTo(401);
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void authenticatesAKnownUserDuringBruteForceAttempts() throws Exception {
        Http user = new Http(port);
        assertThat(user.get(PluginApi.BASE + "/status").statusCode()).isEqualTo(200);
        double refusedBefore = refusedLogins();

        for (int wave = 0; wave < 2; wave++) {
            List<CompletableFuture<HttpResponse<String>>> guesses = guesses("wave" + wave);
            assertThat(user.get(PluginApi.BASE + "/status").statusCode()).isEqualTo(200);
            assertThat(guesses)
                    .allSatisfy(guess -> assertThat(guess.join().statusCode()).isIn(401, 429));
        }
        assertThat(refusedLogins() - refusedBefore).isEqualTo(2 * GUESSES_AT_ONCE);
    }

    private List<CompletableFuture<HttpResponse<String>>> guesses(String start) {
        return IntStream.range(0, GUESSES_AT_ONCE)
                .mapToObj(i ->
                        new Http(port).withLogin(ApiTest.USER + ":" + start + i).getLater(PluginApi.BASE + "/status"))
                .toList();
    }

    private double refusedLogins() throws Exception {
        return Http.anonymous(managementPort)
                .get("/actuator/prometheus")
                .body()
                .lines()
                .filter(line -> line.startsWith("mqtt_dq_api_refused_logins_total "))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                .sum();
    }

    @Test
    void allowsAPeerToReadOnlyTheNodeView() throws Exception {
        String secret = "Bearer " + ApiTestApplication.PEERS_SECRET;
        Http peer = Http.anonymous(port);

        assertThat(peer.send("GET", NodeCodec.PATH, "", "Authorization", secret).body())
                .contains("secretive");
        assertThat(peer.send("GET", NodeCodec.PATH, "", "Authorization", secret + "x")
                        .statusCode())
                .isEqualTo(401);
        assertThat(peer.send("POST", NodeCodec.PATH, "", "Authorization", secret)
                        .statusCode())
                .isEqualTo(401);
        for (String path : List.of("/stats", "/config", "/bridges")) {
            assertThat(peer.send("GET", PluginApi.BASE + path, "", "Authorization", secret)
                            .statusCode())
                    .isEqualTo(401);
        }
    }

    @Test
    void authorizesForwardedQueueRequestsWithTheUsersRoles() throws Exception {
        Http peer = Http.anonymous(port);
        String[] headers = {
            "Authorization",
            "Bearer " + ApiTestApplication.PEERS_SECRET,
            PeerAccess.USER,
            "somebody",
            PeerAccess.ROLES,
            SecurityConfiguration.VIEWER
        };
        String queues = PluginApi.ROOT + "/queues";

        assertThat(peer.send("GET", queues, "", headers).statusCode()).isEqualTo(200);
        assertThat(peer.send("GET", QueueNode.PATH, "", headers).body()).contains("\"instance\"");
        assertThat(peer.send("POST", queues, "{}", headers).statusCode()).isEqualTo(403);
        assertThat(peer.send("GET", PluginApi.BASE + "/bridges", "", headers).statusCode())
                .isEqualTo(401);
        assertThat(new Http(port).get(QueueNode.PATH).statusCode()).isEqualTo(403);
        headers[1] += "x";
        assertThat(peer.send("GET", queues, "", headers).statusCode()).isEqualTo(401);
    }

    @Test
    void keepsNoSession() throws Exception {
        assertThat(new Http(port).get(PluginApi.BASE + "/status").headers().firstValue("Set-Cookie"))
                .isEmpty();
    }

    @Test
    void exposesNoOtherActuatorEndpoint() throws Exception {
        Http management = new Http(managementPort);

        for (String id : new String[] {"env", "heapdump", "beans", "shutdown"}) {
            assertThat(management.get("/actuator/" + id).statusCode()).isEqualTo(404);
        }
    }
}
