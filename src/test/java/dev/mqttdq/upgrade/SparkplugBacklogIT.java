package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Sparkplug backlog that is spread over the partitions by topic meets newer messages of the same topics. */
@Tag("system")
@RequiresPrograms({"mosquitto", "git"})
class SparkplugBacklogIT {

    private static final String LAST_RELEASE_BY_TOPIC = "6bb7d018";

    private static final String[] TOPICS = IntStream.range(0, 8)
            .mapToObj(device -> "spBv1.0/plant/DDATA/edge/" + device)
            .toArray(String[]::new);

    @Test
    void itDrainsFirst(@TempDir Path directory) {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                TcpProxy link = TcpProxy.to(remote);
                Publisher edge = Publisher.to(local);
                Subscriber host = Subscriber.to(remote, "#")) {
            ServiceProcess.Builder site = ServiceProcess.builder("sparkplug-upgrade", directory.resolve("data"))
                    .config("""
                            defaults = v2
                            local.server = "%s"
                            remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                            bridges.up { remote = cloud, filter_topic = "#", remote_topic = "${topic}" }
                            """.formatted(local.address(), link.address()));
            try (ServiceProcess old =
                    site.release(LAST_RELEASE_BY_TOPIC).start().awaitReady()) {
                old.status().awaitOk("up");
                link.refuse();
                link.cut();
                edge.publishEach(100, 1, TOPICS);
                old.status().await("up", stats -> stats.enqueue() == 800);
                // After a kill, the broker would redeliver the messages whose acknowledgements it had not read.
                old.terminate();
            }

            try (ServiceProcess upgraded = site.packaged().start().awaitReady()) {
                edge.publishEach(10, 1, TOPICS);
                upgraded.status().await("up", stats -> stats.enqueue() == 880);
                assertThat(directory.resolve("data/emqx_bridge_mqtt_dq/up/surplus-1000-0"))
                        .exists();
                link.accept();

                assertThat(host.awaitDistinct(880).outOfOrder()).isEmpty();
            }
        }
    }
}
