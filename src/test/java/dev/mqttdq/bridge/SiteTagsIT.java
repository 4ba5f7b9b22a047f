package dev.mqttdq.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sites that bridge the same topics in both directions. */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class SiteTagsIT {

    private static final String CONFIG = """
            remotes.cloud { server = "%s", clientid_prefix = "%s-" }
            bridges.up { remote = cloud, proto_ver = v5, filter_topic = "shared/#", remote_topic = "${topic}"
              site = plant, clientid_prefix = "%<s-up-", pool_size = 1, buffer_pool_size = 1 }
            bridges.down { source = cloud, remote = local, proto_ver = v5, filter_topic = "shared/#", remote_topic = "${topic}"
              site = plant, pool_size = 1, buffer_pool_size = 1 }
            """;

    @TempDir
    Path directory;

    @Test
    void forwardsAReplyWithThePayloadOfItsRequestAndReportsASecondInstanceWithTheSameSite() throws IOException {
        try (Mosquitto cloud = Mosquitto.started();
                Mosquitto first = Mosquitto.started();
                InProcessService service = start("first", first, cloud);
                Publisher inTheCloud = Publisher.to(cloud);
                Subscriber replies = Subscriber.to(cloud, "shared/state");
                Publisher device = Publisher.to(first);
                Subscriber requests = Subscriber.to(first, "shared/set")) {
            inTheCloud.publish("shared/set", "on".getBytes(UTF_8), 1, false, new MqttProperties());
            MqttProperties copied = new MqttProperties();
            copied.setUserProperties(
                    requests.awaitSize(1).arrivals().get(0).properties().getUserProperties());
            device.publish("shared/state", "on".getBytes(UTF_8), 1, false, copied);

            replies.awaitSize(1);
            service.status().await("up", stats -> stats.publish() == 1);
            assertThat(service.status().awaitOk("down").enqueue()).isOne();

            try (Mosquitto second = Mosquitto.started();
                    InProcessService twin = start("second", second, cloud);
                    Publisher atTheTwin = Publisher.to(second)) {
                await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                    atTheTwin.publish("shared/reading", 1);
                    assertThat(service.status().bridge("down").reason())
                            .contains("another instance uses the same site 'plant'", "shared/reading");
                });
                twin.status().awaitOk("down");
            }
        }
    }

    private InProcessService start(String name, Mosquitto local, Mosquitto cloud) throws IOException {
        InProcessService service = InProcessService.start(
                Files.createDirectory(directory.resolve(name)),
                CONFIG.formatted(cloud.address(), name),
                "--mqtt-dq.local.server=" + local.address());
        service.status().awaitOk("up");
        service.status().awaitOk("down");
        return service;
    }
}
