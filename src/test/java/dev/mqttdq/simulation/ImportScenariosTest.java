package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.cli.mosquitto.MosquittoImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The first start of an imported mosquitto bridge, in virtual time. */
class ImportScenariosTest {

    @ParameterizedTest
    @CsvSource({"true, 12500", "false, 100"})
    void eachRetainedMessageCrossesTheLinkOnce(boolean atRemote, int topics, @TempDir Path directory)
            throws IOException {
        Path file = Files.writeString(directory.resolve("mosquitto.conf"), """
                listener 1883
                connection cloud
                address 127.0.0.1:1884
                topic state/# both 1
                """);
        try (ScriptedSite site = new ScriptedSite(directory)) {
            IntStream.range(0, topics).forEach(i -> (atRemote ? site.cloud : site.local).retain(1, "state/" + i, "on"));

            site.start(MosquittoImport.convert(file).replace("localhost", "127.0.0.1"));

            assertThat(site.bridge("cloud-in").counts().publish()).isEqualTo(atRemote ? topics : 0);
            assertThat(site.bridge("cloud-out").counts().publish()).isEqualTo(atRemote ? 0 : topics);
            assertThat(site.bridge("cloud-in").sourceReport().echoes()).isZero();
        }
    }
}
