package dev.mqttdq.api;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;

/** Follows the web UI's advice in a real browser, against the whole service. */
@Tag("slow")
@RequiresPrograms({"mosquitto", "mosquitto_sub", "mosquitto_pub"})
class NewcomerIT {

    @TempDir
    Path directory;

    @Test
    void explainsAWrongPasswordAndLeadsToAWorkingConsumer() throws Exception {
        Browser.assumeThere();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.builder().user("site-7", "right").build()) {
            remote.start();
            Path file =
                    Files.writeString(directory.resolve("site.conf"), """
                    local.server = "%s"
                    remotes.cloud { server = "%s", username = site-7, password = mistyped }
                    bridges.up { remote = cloud, filter_topic = "devices/pump*", remote_topic = "${topic}" }
                    bridges.down { source = cloud, remote = local, filter_topic = "down/#", remote_topic = "${topic}" }
                    queues.listener { address = "127.0.0.1", port = 0 }
                    """.formatted(local.address(), remote.address()));
            try (ServiceProcess service = ServiceProcess.builder("newcomer", directory.resolve("data"))
                            .property("mqtt-dq.config-file", file.toString())
                            .property("mqtt-dq.node-name", "plant-7")
                            .start()
                            .awaitReady();
                    Publisher publisher = Publisher.to(local)) {
                Browser.run(
                        "newcomer.mjs",
                        service.port(),
                        StatusApi.USERNAME,
                        StatusApi.PASSWORD,
                        stage -> switch (stage) {
                            case "hash" -> "{bcrypt}" + new BCryptPasswordEncoder().encode("PASSWORD");
                            case "publish" -> {
                                publisher.publishEach(1, 1, "orders/1");
                                yield "";
                            }
                            default -> file.toString();
                        });
            }
        }
    }
}
