package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The settings for compression reach dead letters and message queues. */
@Tag("slow")
@Tag("ci")
class CompressionScenariosTest {

    private static final String TEXT = "text ".repeat(20_000);
    private static final int MESSAGES = 300;
    private static final long PAYLOAD_BYTES = (long) MESSAGES * TEXT.length();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deadLettersFollowTheBridgesSetting(boolean compress) throws IOException {
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.start("""
                    bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic.9}", queue.compress = %s }
                    """.formatted(compress));

            publish(site);

            assertThat(site.bridge("up").losses().deadLetters()).isEqualTo(MESSAGES);
            assertThat(segmentBytesBelow("dead") < PAYLOAD_BYTES).isEqualTo(compress);
        }
    }

    @Test
    void aReloadCompressesTheBacklogOfAMessageQueue() throws IOException {
        String queue = "queues.declare.q { topic_filter = \"a/#\", is_lastvalue = false }\n";
        try (ScriptedSite site = new ScriptedSite(directory)) {
            site.start(queue + "queues.compress = false");
            publish(site);
            assertThat(segmentBytesBelow("message_queues")).isGreaterThan(PAYLOAD_BYTES);

            site.reload(queue);
            site.run();

            assertThat(segmentBytesBelow("message_queues")).isLessThan(PAYLOAD_BYTES);
            assertThat(site.queues.operations().find("q").orElseThrow().stats().messages())
                    .isEqualTo(MESSAGES);
        }
    }

    private static void publish(ScriptedSite site) {
        for (int i = 0; i < MESSAGES; i++) {
            site.local.publish("a/1", TEXT);
            site.run(ofMillis(100));
        }
        site.run();
    }

    private long segmentBytesBelow(String name) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("data-0"))) {
            return files.filter(file -> file.toString().matches(".*/" + name + "/.*\\.seg"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }
}
