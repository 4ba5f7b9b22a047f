package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.mqttdq.config.reload.ConfigurationSources;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchConfigurationTest {

    private static final String SENDER =
            "remote = cloud, filter_topic = \"devices/#\", remote_topic = \"${topic}\", batch.topic = \"batches/site-1\"";
    private static final String RECEIVER =
            "source = cloud, remote = local, unbatch = true, filter_topic = \"batches/+\", remote_topic = \"${topic}\"";

    private static ConfigurationSources bridges(String text) {
        return ConfigurationSources.hocon("remotes.cloud.server = \"cloud:1883\"\n"
                + text.replace("SENDER", SENDER).replace("RECEIVER", RECEIVER));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            bridges.b { SENDER, batch.topic = "batches/+" }          | b.batch.topic: must be a fixed topic
            bridges.b { SENDER, batch.topic = "a/mqtt-dq-receipts" } | b.batch.topic: must be a fixed topic
            bridges.b { SENDER, batch.max_bytes = 2MB }              | b.batch.max_bytes: must be from 1KB to 1MB
            bridges.b { SENDER, batch.max_delay = 2h }               | b.batch.max_delay: must be at most 1h
            bridges.b { SENDER, topic_interval_ms = 100 }            | b.topic_interval_ms: must be 0 with batch.topic
            bridges.b { SENDER, buffer_pool_size = 33 }              | b.buffer_pool_size: must be at most 32
            bridges.b { SENDER, unbatch = true }                     | b.unbatch: must be false with batch.topic
            bridges.b { RECEIVER, batch.receipts = true }            | b.batch.topic: is required with batch.receipts
            bridges.b { SENDER, batch.listen_only = true }           | b.batch.listen_only: must be false without unbatch
            bridges.b { RECEIVER, queue.sync = os }                  | b.queue.sync: must be always with unbatch
            bridges.b { RECEIVER, restore_retained = true }          | b.restore_retained: must be false with unbatch
            bridges.b { SENDER }, remotes.cloud.profile = azure-iot-hub | b.batch.topic: is not allowed
            bridges.b { RECEIVER, queue.keep_delivered = 1h, topic_interval_ms = 1 } | b.queue.keep_delivered: must be 0 with topic_interval_ms
            bridges.b { RECEIVER, proto_ver = v4, arrival_property = true }          | b.arrival_property: needs proto_ver = v5
            bridges.a { SENDER }, bridges.b { RECEIVER, strip_prefix = "batches/+/" } | must not create a loop
            """)
    void rejectsInvalidBatchSettings(String text, String problem) {
        assertThatThrownBy(bridges(text)::load)
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            proto_ver = v4                        | true
            proto_ver = v5, proto_fallback = true | true
            proto_ver = v4, batch.receipts = true | false
            proto_ver = v5                        | false
            """)
    void warnsOfBatchesThatABrokerCanDropSilently(String settings, boolean warns) {
        List<String> warnings =
                bridges("bridges.b { SENDER, batch { receipts = false }, " + settings + " }").load().notices().stream()
                        .map(Notice::text)
                        .toList();

        assertThat(warnings.stream().anyMatch(text -> text.contains("b.batch.receipts is false")))
                .isEqualTo(warns);
    }

    @Test
    void aDiskClusterCannotReceive() {
        assertThatThrownBy(bridges("bridges.b { RECEIVER }")
                        .property("mqtt-dq.cluster.enabled", "true")
                        .property("mqtt-dq.cluster.secret", "shared")::load)
                .hasMessageContaining("b.unbatch: must be false in a disk cluster");
    }

    @Test
    void routesNameTheBatch() {
        Configuration configuration = bridges(
                        "bridges.a { SENDER, batch.receipts = true }, bridges.b { RECEIVER, strip_prefix = \"batches/\" }")
                .load();

        assertThat(Stream.of(
                                Route.of(configuration, "devices/7", "local"),
                                Route.of(configuration, "batches/site-1/devices/7", "cloud"),
                                Route.of(configuration, "batches/site-1", "cloud"))
                        .map(routes -> routes.get(0)))
                .extracting(Route::bridge, Route::remoteTopic, Route::batchTopic)
                .containsExactly(
                        tuple("a", "devices/7", "batches/site-1"),
                        tuple("b", "site-1/devices/7", "batches/site-1"),
                        tuple("b", "site-1/#", "batches/site-1"));
    }
}
