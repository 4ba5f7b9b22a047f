package dev.mqttdq.egress.batch;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.InvalidBatchException;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.BatchSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.UserProperty;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A batching bridge whose receipts the test writes. */
class BatchSenderIT {

    private static final String TOPIC = "batches/site";

    @TempDir
    Path directory;

    private final ScriptedPeer peer = ScriptedPeer.started();

    @AfterEach
    void stop() {
        peer.close();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aReceiptConfirmsOnlyPositionsThatWereSent() throws InvalidBatchException {
        try (RemoteSide bridge = RemoteSide.started(settings(TOPIC))) {
            bridge.append("t", "first", Qos.AT_LEAST_ONCE);
            reply(new Receipt.StreamReport(stream(awaitBatch(1)), new PositionRange(0, 1_000), null));
            bridge.awaitDrained();

            bridge.append("t", "second", Qos.AT_LEAST_ONCE);

            await().until(() ->
                    peer.received(PUBLISH).size() == 2 || bridge.counters().dequeue() == 2);
            assertThat(bridge.counters().dequeue()).isOne();
            assertThat(awaitBatch(2).streams().get(0).positions()).containsExactly(new PositionRange(1, 1));
        }
    }

    @Test
    void reportsAFullReceiverAndKeepsTheMessages() throws InvalidBatchException {
        try (RemoteSide bridge = RemoteSide.started(settings(TOPIC))) {
            bridge.append("t", "kept", Qos.AT_LEAST_ONCE);
            for (int count = 1; count <= 2; count++) {
                BatchHeader batch = awaitBatch(count);
                reply(new Receipt.StreamReport(stream(batch), null, batch.number()));
            }

            bridge.awaitProblem("its queue is full");
            assertThat(bridge.counters().dequeue()).isZero();

            reply(new Receipt.StreamReport(stream(awaitBatch(2)), new PositionRange(0, 0), null));
            bridge.awaitDrained();
            await().until(() -> bridge.connector().problem() == null);
        }
    }

    @Test
    void halvesARefusedBatchAndIgnoresTheRefusalOfAnother() throws InvalidBatchException {
        try (RemoteSide bridge = RemoteSide.opened(settings(TOPIC), InstantSource.system())) {
            bridge.appendAll(Collections.nCopies(
                    2, new ApplicationMessage("t", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE)));
            bridge.start();
            BatchHeader both = awaitBatch(1);
            reply(new Receipt.StreamReport(
                    stream(both), null, null, new Receipt.Refusal(both.number(), 0, "too many")));
            BatchHeader first = awaitBatch(2);
            assertThat(first.streams().get(0).positions()).containsExactly(new PositionRange(0, 0));

            reply(new Receipt.StreamReport(
                    stream(first), null, null, new Receipt.Refusal(first.number(), 7, "outdated")));
            reply(new Receipt.StreamReport(stream(first), new PositionRange(0, 0), null));
            BatchHeader second = awaitBatch(3);
            reply(new Receipt.StreamReport(
                    stream(second), null, null, new Receipt.Refusal(second.number(), 1, "too large")));

            bridge.awaitDrained();
            assertThat(bridge.counters().publish()).isOne();
            assertThat(bridge.deadLetters().awaitSize(1)).hasSize(1);
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void deadLettersAMessageWithMoreUserPropertiesThanAReceiverAccepts() throws InvalidBatchException {
        try (RemoteSide bridge = RemoteSide.started(settings(TOPIC))) {
            List<UserProperty> properties = Collections.nCopies(10_001, new UserProperty("k", "v"));
            bridge.append("t", new byte[0], Qos.AT_LEAST_ONCE, MessageProperties.NONE.withUserProperties(properties));
            bridge.append("t", "next", Qos.AT_LEAST_ONCE);

            assertThat(awaitBatch(1).streams().get(0).positions()).containsExactly(new PositionRange(1, 1));
            assertThat(bridge.deadLetters().awaitSize(1)).hasSize(1);
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void aBatchOnALongTopicStaysWithinTheMemoryLimitOfAReceiver() throws InvalidBatchException {
        try (RemoteSide bridge = RemoteSide.opened(settings("b".repeat(30_000)), InstantSource.system())) {
            bridge.appendAll(Collections.nCopies(
                    200,
                    new ApplicationMessage("t", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE)));
            bridge.start();

            assertThat(awaitBatch(1).streams().get(0).size()).isBetween(2L, 20L);
        }
    }

    private BridgeSettings settings(String topic) {
        BridgeSettings plain = BridgeSettingsBuilder.to(peer.port()).build(directory);
        return TestSettings.of(
                BridgeSettings.class,
                Map.of(
                        "name", plain.name(),
                        "remote", plain.remote(),
                        "clientidPrefix", plain.clientidPrefix(),
                        "filterTopic", plain.filterTopic(),
                        "remoteTopic", plain.remoteTopic(),
                        "poolSize", 1,
                        "bufferPoolSize", 1,
                        "queue", plain.queue(),
                        "batch", new BatchSettings(topic, Duration.ZERO, 64 << 10, true, false)));
    }

    private BatchHeader awaitBatch(int count) throws InvalidBatchException {
        byte[] payload = peer.awaitReceived(PUBLISH, count).get(count - 1).payload();
        return BatchCodec.decode(payload, "", 0, BatchCodec.MIN_UNPACKED_BYTES).header();
    }

    private static String stream(BatchHeader batch) {
        return batch.streams().get(0).id();
    }

    private void reply(Receipt.StreamReport entry) {
        peer.publish(
                Receipt.topic(TOPIC), new Receipt(List.of(entry)).encode(), 0, false, 0, MqttProperties.NO_PROPERTIES);
    }
}
