package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whoever can reach the ports, without a login, stops neither the probes of the kubelet nor the messages. Each attack
 * lasts for some rounds, or as long as said: {@code ./mvnw test -Dtest=AttackIT -Dattack.duration=PT10M}.
 */
@Tag("slow")
class AttackIT {

    private static final int ROUNDS = 10;

    /** After so many probes in a row without an answer in time, the kubelet restarts the pod. */
    private static final int FAILURE_THRESHOLD = 6;

    private static final Logger log = LoggerFactory.getLogger(AttackIT.class);
    private static final Duration DURATION = Duration.parse(System.getProperty("attack.duration", "PT0S"));
    private static final String CONFIG = """
            local { server = "%s" }
            remotes { far { server = "%s" } }
            bridges { attacked { remote = far, filter_topic = "attacked/#", remote_topic = "${topic}" } }
            """;

    @TempDir
    static Path directory;

    private static TestBroker local;
    private static TestBroker remote;
    private static Publisher publisher;
    private static Subscriber subscriber;
    private static ServiceProcess service;

    private final HttpClient kubelet = HttpClient.newHttpClient();

    @BeforeAll
    static void start() {
        local = TestBroker.started();
        remote = TestBroker.started();
        publisher = Publisher.to(local);
        subscriber = Subscriber.to(remote, "attacked/#");
        service = ServiceProcess.builder("attack", directory.resolve("data"))
                .config(CONFIG.formatted(local.address(), remote.address()))
                // So that a test can reach it.
                .property("server.tomcat.max-connections", "400")
                .start()
                .awaitReady();
        service.status().awaitOk("attacked");
    }

    @AfterAll
    static void stop() {
        service.close();
        subscriber.close();
        publisher.close();
        remote.close();
        local.close();
    }

    @ParameterizedTest
    @CsvSource({
        "SLOW_BODIES, true", "SLOW_BODIES, false",
        "SLOW_CHUNKS, true", "SLOW_CHUNKS, false",
        "SLOW_FORMS, true", "SLOW_FORMS, false",
        "SLOW_HEADERS, true", "SLOW_HEADERS, false",
        "SILENCE, true", "SILENCE, false",
        "LARGE_FORMS, true", "LARGE_FORMS, false",
        "UNREAD_ANSWERS, true", "UNREAD_ANSWERS, false"
    })
    void attacksBlockNeitherProbesNorMessages(Attack.Kind kind, boolean managementPort) throws Exception {
        try (Attack attack = Attack.on(managementPort ? service.managementPort() : service.port(), kind)) {
            await().until(attack::isOn);
            int logged = service.log().length();
            Instant end = Instant.now().plus(DURATION);
            for (int round = 0; round < ROUNDS || Instant.now().isBefore(end); round++) {
                probe();
                int before = subscriber.log().distinct();
                publisher.publishEach(10, 1, "attacked/" + kind);
                subscriber.awaitDistinct(before + 10);
            }
            assertThat(service.log().substring(logged)).doesNotContain(" WARN ", " ERROR ");
        }
    }

    /** As the kubelet does it, with two seconds of patience. */
    private void probe() throws Exception {
        URI liveness = URI.create("http://127.0.0.1:" + service.managementPort() + "/actuator/health/liveness");
        HttpRequest request =
                HttpRequest.newBuilder(liveness).timeout(Duration.ofSeconds(2)).build();
        for (int failures = 0; failures < FAILURE_THRESHOLD; failures++) {
            try {
                assertThat(kubelet.send(request, HttpResponse.BodyHandlers.discarding())
                                .statusCode())
                        .isEqualTo(200);
                return;
            } catch (IOException e) {
                log.info("a probe failed: {}", e.toString());
            }
        }
        throw new AssertionError("the kubelet restarts the pod");
    }
}
