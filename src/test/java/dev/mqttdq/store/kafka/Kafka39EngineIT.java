package dev.mqttdq.store.kafka;

import static dev.mqttdq.store.kafka.KafkaTestEngines.connected;
import static dev.mqttdq.store.kafka.KafkaTestEngines.owned;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.testkit.KafkaCluster;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The engine on the oldest supported Kafka, whose transaction protocol differs from that of Kafka 4. */
class Kafka39EngineIT extends KafkaEngineIT {
    @Override
    KafkaCluster cluster() {
        return KafkaCluster.sharedOldest();
    }

    /** With this version, the client does not time out a record while it cannot reach the transaction coordinator. */
    @Test
    void aWriteFailsDuringAnOutageThatNeverEnds() {
        try (KafkaCluster node = KafkaCluster.oldest();
                KafkaEngine engine = connected(node, "outage")) {
            Lease lease = Objects.requireNonNull(engine.ownership().lease(owned(engine, engine.queueLog("q"))));
            engine.catalog().update("key", any -> new byte[] {1}).join();
            node.killAll();

            CompletableFuture<?> write = lease.confirm();
            CompletableFuture<?> update = engine.catalog().update("key", any -> new byte[] {2});

            await().atMost(Duration.ofSeconds(90)).until(write::isDone);
            assertThatThrownBy(write::join).hasMessageContaining("timeout: Kafka is unreachable");
            await().atMost(Duration.ofSeconds(90)).until(update::isDone);
            assertThatThrownBy(update::join)
                    .hasMessageContaining("cannot write the catalog: timeout: Kafka is unreachable");
        }
    }
}
