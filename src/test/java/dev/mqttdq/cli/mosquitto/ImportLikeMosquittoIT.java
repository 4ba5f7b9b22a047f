package dev.mqttdq.cli.mosquitto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A real mosquitto runs the same lines, and must forward what the imported configuration would. */
@RequiresPrograms("mosquitto")
@Tag("slow")
@Tag("ci")
class ImportLikeMosquittoIT {

    /**
     * A message's topic, and the line that forwards it. The prefixes differ, so that each line gets a bridge of its
     * own.
     */
    private static final Map<String, String> LINES = Map.of(
            "a/1", "topic a/# out \"\" \"\"",
            "y/b/1", "topic b/# out x/ y/",
            "c/1", "topic c/# out 1x \"\" r/",
            "l/d", "topic d OUT 2 l/ s/ surplus",
            "e/f", "topic \"\" out 1 e/f g/h",
            "old-i/1", "topic i/+ out 1 old- new-",
            "k/j", "topic j out 1 k/ #comment");

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"0", "10m"})
    void forwardsTheSameTopicsWithTheSameQosAndKeepAlive(String keepalive) throws IOException {
        try (Mosquitto remote = Mosquitto.started();
                Subscriber subscriber = Subscriber.to(remote, "#")) {
            List<String> lines = new ArrayList<>(List.of(
                    "connection hub",
                    "address " + remote.address(),
                    "notifications false",
                    "keepalive_interval " + keepalive));
            lines.addAll(LINES.values());
            Configuration imported = ConfigurationLoader.ofFile(
                    Files.writeString(
                            directory.resolve("out.conf"),
                            MosquittoImport.convert(Files.write(directory.resolve("m.conf"), lines))),
                    null,
                    name -> null);

            try (Mosquitto site =
                    Mosquitto.builder().lines(lines.toArray(String[]::new)).build()) {
                site.start();
                await().until(() -> site.log().contains("Received CONNACK on connection"));
                Publisher.publishAll(site, 1, 2, LINES.keySet().toArray(String[]::new));

                assertThat(subscriber.awaitSize(LINES.size()).arrivals())
                        .map(arrival -> arrival.topic() + " " + arrival.qos())
                        .containsExactlyInAnyOrderElementsOf(LINES.keySet().stream()
                                .map(topic -> forwarded(imported, topic))
                                .toList());
            }
            assertThat(remote.log())
                    .containsPattern("\\.hub \\(p\\d, c0, k"
                            + imported.bridges().get("hub-out").keepalive().toSeconds() + "\\)");
        }
    }

    private static String forwarded(Configuration configuration, String topic) {
        Route route = Route.of(configuration, topic, "local").get(0);
        BridgeSettings bridge = configuration.bridges().get(route.bridge());
        return route.remoteTopic() + " "
                + bridge.remoteQos().apply(Qos.EXACTLY_ONCE).value();
    }
}
