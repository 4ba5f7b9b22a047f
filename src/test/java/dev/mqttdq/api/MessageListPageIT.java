package dev.mqttdq.api;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches, deletes, downloads and imports a backlog in a browser. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class MessageListPageIT {

    @Test
    void actsOnExactlyWhatItShows(@TempDir Path directory) throws Exception {
        Browser.assumeThere();
        AtomicInteger published = new AtomicInteger();
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                TcpProxy link = TcpProxy.to(cloud);
                Publisher device = Publisher.to(local);
                ServiceProcess service = ServiceProcess.builder("message-list", directory)
                        .config("""
                                local.server = "%s"
                                remotes.cloud.server = "%s"
                                listener.port = %d
                                bridges.to-cloud { remote = cloud, filter_topic = "devices/#", queue.keep_delivered = 1h }
                                """.formatted(local.address(), link.address(), Ports.free()))
                        .inside()
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("to-cloud");
            service.status().operate("to-cloud", "pause");

            Browser.run("messages.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> {
                if (stage.equals("deliver")) {
                    service.status().operate("to-cloud", "resume");
                    return "";
                }
                for (int count = Integer.parseInt(stage); count > 0; count--) {
                    int number = published.getAndIncrement();
                    byte[] payload = ("{\"n\":" + number + "}").getBytes(StandardCharsets.UTF_8);
                    device.publish("devices/" + number % 8 + "/temp", payload, 1, false, new MqttProperties());
                }
                service.status().await("to-cloud", bridge -> bridge.enqueue() == published.get());
                return "";
            });
        }
    }
}
