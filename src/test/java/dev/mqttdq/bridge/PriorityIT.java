package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A boat sends engine readings and camera pictures over one satellite link. */
@Tag("slow")
@RequiresPrograms("mosquitto")
class PriorityIT {

    private static final int READINGS = 100;

    /** The picture takes about 40 round trips, so one reading per round trip would not be enough. */
    @Test
    void readingsWithPriorityPassALargePicture(@TempDir Path directory) throws IOException {
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                EmulatedLink satellite =
                        new EmulatedLink(remote.port(), 1_000_000, Duration.ofMillis(600), Duration.ofMillis(500));
                Subscriber shore = Subscriber.to(remote, "#");
                Publisher engine = Publisher.to(local);
                Publisher camera = Publisher.to(local).payloadBytes(3_000_000);
                ServiceProcess service = ServiceProcess.builder("boat", directory)
                        .config("""
                                local.server = "%s"
                                remotes.shore.server = "127.0.0.1:%d"
                                bridges.engine { remote = shore, filter_topic = "engine/#", priority = 9 }
                                bridges.camera { remote = shore, filter_topic = "camera/#" }
                                """.formatted(local.address(), satellite.port()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("engine");
            service.status().awaitOk("camera");
            camera.publish("camera/bow", 1);
            await().until(() -> satellite.bytesDelivered() > 100_000);

            engine.publishEach(READINGS, 1, "engine/rpm");

            assertThat(shore.awaitDistinct(READINGS).arrivals("camera/bow")).isEmpty();
            assertThat(shore.awaitDistinct(READINGS + 1).arrivals("camera/bow")).hasSize(1);
        }
    }
}
