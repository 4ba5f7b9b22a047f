package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restart without the variable of an exclusion forwards no private topic, and loses no other. */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class UnsetExclusionIT {

    @Test
    void theBridgeStoresAndSendsNothingUntilTheVariableReturns(@TempDir Path directory) throws IOException {
        Path secrets = Files.createDirectory(directory.resolve("secrets"));
        Path variable = Files.writeString(secrets.resolve("EMQXDQ_PRIVATE"), "home/camera");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                Subscriber cloud = Subscriber.to(remote, "#")) {
            ServiceProcess.Builder site = ServiceProcess.builder("unset-exclusion", directory.resolve("data"))
                    .env("MQTT_DQ_SECRETS_DIR", secrets.toString())
                    .config("""
                            local.server = "%s"
                            remotes.cloud.server = "%s"
                            bridges.up {
                              remote = cloud, filter_topic = "home/#", exclude_topic = "${EMQXDQ_PRIVATE}"
                              pool_size = 1, buffer_pool_size = 1
                            }
                            """.formatted(local.address(), remote.address()));
            try (ServiceProcess first = site.start().awaitReady()) {
                first.status().awaitOk("up");
                first.terminate();
            }
            Files.delete(variable);

            try (ServiceProcess service = site.start().awaitReady()) {
                Publisher.publishAll(local, 1, 1, "home/camera", "home/temp");
                BridgeStats held = service.status().await("up", stats -> stats.enqueue() == 2);
                assertThat(held.reason()).contains("EMQXDQ_PRIVATE");

                Files.writeString(variable, "home/camera");
                assertThat(cloud.awaitDistinct(1).arrivals("home/temp")).hasSize(1);
                assertThat(cloud.log().arrivals("home/camera")).isEmpty();
            }
        }
    }
}
