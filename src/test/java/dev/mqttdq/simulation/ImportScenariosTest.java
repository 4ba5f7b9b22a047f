package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.cli.mosquitto.MosquittoImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The first start of an imported mosquitto bridge, in virtual time. */
@Tag("slow")
@Tag("ci")
class ImportScenariosTest {

    @ParameterizedTest
    @CsvSource({"true, 12500", "false, 100"})
    void eachRetainedMessageCrossesTheLinkOnce(boolean atRemote, int topics, @TempDir Path directory)
            throws IOException {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            IntStream.range(0, topics).forEach(i -> (atRemote ? site.cloud : site.local).retain(1, "state/" + i, "on"));

            site.start(imported(directory, "topic state/# both 1"));

            assertThat(site.bridge("cloud-in").counts().publish()).isEqualTo(atRemote ? topics : 0);
            assertThat(site.bridge("cloud-out").counts().publish()).isEqualTo(atRemote ? 0 : topics);
            assertThat(site.bridge("cloud-in").sourceReport().echoes()).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "true, ''",
        "false, ''",
        "false, bridge_protocol_version mqttv311",
        "false, bridge_protocol_version mqttv311;try_private false",
        "true, remote_clientid site",
        "false, remote_clientid site"
    })
    void anIncomingMessageDoesNotGoOutAgain(boolean remoteHasV5, String options, @TempDir Path directory)
            throws IOException {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.cloud.supportsV5 = remoteHasV5;
            site.start(imported(directory, "topic # in 1 \"\" to_site/;topic # out 0 \"\" from_site/;" + options));

            site.cloud.publish("to_site/lamp/set", "command");
            site.local.publish("lamp/state", "reading");
            site.run();

            assertThat(site.local.values("lamp/set")).containsExactly("command");
            assertThat(site.cloud.values("from_site/#")).containsExactly("reading");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "false, ''", "false, topic b out 1", "false, remote_clientid site"})
    void anOutgoingMessageComesBackOnlyWithoutMqtt5(boolean remoteHasV5, String options, @TempDir Path directory)
            throws IOException {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.cloud.supportsV5 = remoteHasV5;
            site.start(imported(directory, "topic # out 1 up/ \"\";topic # in 1 down/ \"\";" + options));

            site.local.publish("up/a", "reading");
            site.run();

            assertThat(site.cloud.values("#")).containsExactly("reading");
            assertThat(site.local.values("down/#")).hasSize(remoteHasV5 ? 0 : 1);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic # both 1",
                "topic # both 2",
                "topic # both 1;bridge_protocol_version mqttv311",
                "topic # both 1;bridge_protocol_version mqttv311;try_private false",
                "topic # out 1;topic cmd/# in 1",
                "topic # out 1;topic cmd/# in 1;remote_clientid site",
                "topic # both 2;topic # out 1 x/ y/"
            })
    void bidirectionalLinesWorkWithoutMqtt5(String lines, @TempDir Path directory) throws IOException {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.cloud.supportsV5 = false;
            site.start(imported(directory, lines));

            site.cloud.publish("cmd/lamp", "command");
            site.local.publish("state/lamp", "reading");
            site.run();

            assertThat(site.local.values("cmd/#")).containsExactly("command");
            assertThat(site.cloud.values("#")).containsExactly("command", "reading");
        }
    }

    @ParameterizedTest
    @CsvSource({"1, true", "1, false", "2, true", "2, false"})
    void aRetainedChangeDuringAnOutageSurvivesWithoutMqtt5(int qos, boolean atRemote, @TempDir Path directory)
            throws IOException {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.cloud.supportsV5 = false;
            site.start(imported(directory, "topic state/# both " + qos));
            site.local.retain(1, "state/a", "old");
            site.run();

            site.duringOutage(() -> (atRemote ? site.cloud : site.local).retain(1, "state/a", "new"));

            assertThat(List.of(site.local, site.cloud))
                    .extracting(broker -> broker.model.retained.get("state/a").text())
                    .containsExactly("new", "new");
        }
    }

    private static String imported(Path directory, String lines) throws IOException {
        String text = "listener 1883;connection cloud;address 127.0.0.1:1884;" + lines;
        Path file = Files.writeString(directory.resolve("mosquitto.conf"), text.replace(';', '\n'));
        return MosquittoImport.convert(file).replace("localhost", "127.0.0.1");
    }
}
