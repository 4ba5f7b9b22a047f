package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.actuator.ActuatorConfiguration;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.listener.MqttListener;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;

class QueueListenerHealthTest {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private @Nullable MqttListener listener;

    @AfterEach
    void stop() {
        if (listener != null) {
            listener.stop();
        }
    }

    @Test
    void reportsThePort() {
        MqttListener started = start(0);
        int port = await().atMost(PATIENCE)
                .until(started::port, OptionalInt::isPresent)
                .orElseThrow();

        assertThat(HealthTest.told(ActuatorConfiguration.queueListenerHealthIndicator(started))
                        .getDetails())
                .isEqualTo(Map.of("port", port));
        assertThat(problemGauge()).isZero();
    }

    @Test
    void staysUpWithoutAPortAndReportsTheReason() throws Exception {
        try (ServerSocket taken = new ServerSocket(0)) {
            MqttListener started = start(taken.getLocalPort());
            await().atMost(PATIENCE).until(() -> started.problem().isPresent());

            HealthIndicator health = ActuatorConfiguration.queueListenerHealthIndicator(started);
            assertThat(HealthTest.told(health).getStatus()).isEqualTo(Status.UP);
            assertThat(HealthTest.told(health).getDetails())
                    .containsOnlyKeys("problem")
                    .extractingByKey("problem")
                    .asString()
                    .startsWith("cannot listen on port " + taken.getLocalPort());
            assertThat(problemGauge()).isOne();
            assertThat(started.degradesStatus()).isTrue();
            assertThat(started.warnings()).singleElement().asString().startsWith("listener: cannot listen on port");
        }
    }

    private double problemGauge() {
        return meters.get("mqtt_dq_listener_problem").gauge().value();
    }

    private MqttListener start(int port) {
        MqttListener started = Listeners.listener(Switch.ON, port, meters);
        listener = started;
        started.start();
        return started;
    }
}
