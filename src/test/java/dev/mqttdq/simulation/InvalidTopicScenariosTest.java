package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.ModelBroker.Publication;
import java.nio.file.Path;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Topics that {@code remote_topic} does not fit, beyond a partition's limit of 50,000 parked messages. The limit on
 * gaps depends on the heap, so {@code StrayTopicIT} covers it.
 */
class InvalidTopicScenariosTest {

    private static final String RIGHT = """
            bridges.up {
              remote = cloud, filter_topic = "p/#", remote_topic = "${topic}"
              pool_size = 1, buffer_pool_size = 1, queue.dead_letter_bytes = 64KB
            }
            """;
    private static final String NEEDS_LEVEL_3 = RIGHT + "bridges.up.remote_topic = \"p/${topic.2}/${topic.3}\"\n";
    private static final int MESSAGES = 60_000;

    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    @Tag("slow")
    @Tag("simulation")
    void healthyTopicsContinueBeyondTheLimitOnParkedMessages() {
        site.start(NEEDS_LEVEL_3);

        publish(MESSAGES, index -> index % 20 == 0 ? "p/fits/well" : "p/" + index);

        assertThat(site.cloud.values("p/fits/well")).hasSize(MESSAGES / 20).isSorted();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, MESSAGES})
    @Tag("slow")
    @Tag("simulation")
    void aTemplateThatFitsOnlyEarlierMessagesLosesNothing(int topics) {
        site.start(NEEDS_LEVEL_3);
        publish(10, index -> "p/fits/well");
        publish(MESSAGES, index -> "p/" + index % topics);

        site.reload(RIGHT);
        site.run();

        assertThat(site.cloud.values("p/+").size() + site.deadLetters("up").size())
                .isEqualTo(MESSAGES);
    }

    @Test
    void invalidTopicsHideNoDenialByTheRemote() {
        site.start(NEEDS_LEVEL_3);
        publish(1_000, index -> "p/" + index);
        assertThat(site.bridge("up").statusReason()).contains("no level 3");
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
                return Verdict.reject(135);
            }
        });

        publish(1, index -> "p/fits/well");

        assertThat(site.bridge("up").statusReason()).contains("135");
    }

    private void publish(int count, IntFunction<String> topic) {
        for (int index = 0; index < count; index++) {
            site.local.publish(topic.apply(index), "%06d".formatted(index));
            if (index % 500 == 0) {
                site.run(ofMillis(100));
            }
        }
        site.run();
    }
}
