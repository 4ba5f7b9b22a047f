package dev.mqttdq.store.kafka;

import static dev.mqttdq.store.kafka.KafkaTestEngines.append;
import static dev.mqttdq.store.kafka.KafkaTestEngines.connected;
import static dev.mqttdq.store.kafka.KafkaTestEngines.owned;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.kafka.catalog.CatalogView;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.kafka.log.LogEntry;
import dev.mqttdq.store.kafka.ownership.UnitTable;
import dev.mqttdq.testkit.KafkaCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The engine on a real Kafka node. */
@Tag("system")
@Tag("kafka")
class KafkaEngineIT {
    private final KafkaCluster kafka = cluster();
    private final String deployment = "engine-" + UUID.randomUUID();
    private final KafkaEngine engine = connected(kafka, deployment);
    private final LogId unit = owned(engine, engine.queueLog("q"));
    private final QueueCounters counters = new QueueCounters();

    @AfterEach
    void close() {
        engine.close();
    }

    KafkaCluster cluster() {
        return KafkaCluster.shared();
    }

    private PartitionQueue open() {
        return KafkaTestEngines.open(engine, unit, counters);
    }

    private TopicPartition fill(int count, int bytes) {
        try (PartitionQueue queue = open()) {
            IntStream.range(0, count).forEach(any -> append(queue, bytes).join());
        }
        return new TopicPartition(engine.units.get(unit).topics().get(0), 0);
    }

    private void set(TopicPartition partition, String key, String value) {
        KafkaCluster.get(kafka.admin()
                .incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.TOPIC, partition.topic()),
                        List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
                .all());
    }

    private KafkaProducer<byte[], byte[]> rival(String name) {
        KafkaProducer<byte[], byte[]> producer =
                KafkaTestEngines.clients(kafka, deployment).transactionalProducer(name);
        producer.initTransactions();
        return producer;
    }

    @Test
    void concurrentCatalogUpdatesAreAtomic() {
        try (KafkaEngine second = connected(kafka, deployment);
                KafkaEngine third = connected(kafka, deployment)) {
            Stream.of(engine, second, third)
                    .map(one -> CompletableFuture.runAsync(
                            () -> IntStream.range(0, 15)
                                    .forEach(any -> one.catalog()
                                            .update("count", stored -> new byte[stored.orElse(new byte[0]).length + 1])
                                            .join()),
                            task -> new Thread(task).start()))
                    .toList()
                    .forEach(CompletableFuture::join);
            await().untilAsserted(() ->
                    assertThat(second.catalog().read("count").orElseThrow()).hasSize(45));
            engine.catalog().append("days/1", new byte[] {1});
            second.catalog().append("days/1", new byte[] {2});
            await().untilAsserted(() ->
                    assertThat(third.catalog().read("days/1").orElse(null)).containsExactlyInAnyOrder(1, 2));
            third.catalog().delete("days/1");
            assertThat(third.catalog().list("days")).isEmpty();
        }
    }

    @Test
    void aFencedOwnerStoresAndDeletesNothing() {
        fill(1, 10);
        Lease lease = Objects.requireNonNull(engine.ownership().lease(unit));
        CompletableFuture<Void> refused;
        try (PartitionQueue queue = open()) {
            rival("slot-0").close();
            assertThatThrownBy(() -> engine.units
                            .update(lease, table -> table.units().clear())
                            .join())
                    .hasMessageContaining("fenced");
            refused = append(queue, 10);
            assertThat(lease.confirm()).isCompletedExceptionally();
        }
        assertThat(refused).isCompletedExceptionally();
        assertThat(engine.ownership().lease(owned(engine, unit))).isNotSameAs(lease);
        try (PartitionQueue queue = open()) {
            assertThat(queue.snapshot().messages()).isOne();
        }
    }

    @Test
    void aCommitDoesNotOvertakeItsRecords() {
        Lease lease = Objects.requireNonNull(engine.ownership().lease(unit));
        StaleBatches batches = StaleBatches.installIn(lease);

        await().until(() -> {
            lease.confirm().join();
            lease.confirm().join();
            return batches.staleChecks() >= 3;
        });

        assertThat(lease.problem()).isNull();
    }

    @Test
    void transactionsThatADeadOwnerLeftOpenAreDiscarded() {
        TopicPartition partition = fill(2, 10);
        Lease lease = Objects.requireNonNull(engine.ownership().lease(unit));
        for (String name : List.of("catalog", "slot-0")) {
            KafkaProducer<byte[], byte[]> dead = rival(name);
            dead.beginTransaction();
            KafkaErrors.await(dead.send(
                    name.equals("catalog")
                            ? new CatalogView(engine.topics.catalog).record(UnitTable.KEY, null, true)
                            : LogEntry.split(partition, LogEntry.Type.GROUP, new byte[9])
                                    .get(0)));
            dead.close(Duration.ZERO);
        }
        await().until(() -> lease.problem() != null);
        owned(engine, unit);
        try (PartitionQueue queue = open()) {
            assertThat(queue.browse(0, 10, 1_000).join()).hasSize(2);
        }
    }

    @Test
    void unsafeTopicSettingsAreNamedAndWorkResumesAfterTheRepair() {
        TopicPartition partition = fill(1, 10);
        set(partition, "retention.ms", "604800000");
        await().untilAsserted(
                        () -> assertThat(engine.warnings()).anyMatch(warning -> warning.contains(partition.topic())));
        try (PartitionQueue queue = open()) {
            assertThat(queue.snapshot().problem()).contains("retention.ms is 604800000 and must be -1");
            CompletableFuture<Void> stored = append(queue, 10);
            set(partition, "retention.ms", "-1");
            stored.join();
            assertThat(queue.snapshot().messages()).isEqualTo(2);
        }
        await().until(() -> engine.warnings().isEmpty());
    }

    @Test
    void aCatalogThatRetentionWouldDeleteIsReported() {
        set(engine.topics.catalog, "cleanup.policy", "delete");
        await().untilAsserted(() -> assertThat(engine.warnings().toString())
                .contains(engine.topics.catalog.topic(), "cleanup.policy is delete and must be compact"));
        set(engine.topics.catalog, "cleanup.policy", "compact");
        await().until(() -> engine.warnings().isEmpty());
    }

    @Test
    void theProbeFindsTheNodeAndTheGroup() {
        assertThat(engine.probe.unreachableNodes()).isEmpty();
        assertThat(engine.probe.groupSize()).isOne();
    }

    @Test
    void aBacklogIsRecoveredOnlyOnceEveryInstanceReadsTheMark() throws Exception {
        BridgeLogs bridges = engine.bridgeLogs();
        LogId former = owned(engine, KafkaBridgeLogs.root("former"));
        LogId current = owned(engine, KafkaBridgeLogs.root("current"));
        LogId renamed = owned(engine, KafkaBridgeLogs.root("renamed"));
        bridges.prepare(former, 1);
        bridges.prepare(current, 1);
        sendHeartbeatOfRelease015(false);
        await().until(() -> engine.ownership().peers().size() == 1);

        bridges.adopt(renamed, former);
        assertThatThrownBy(() -> bridges.adopt(current, renamed)).hasMessageContaining("all instances are upgraded");
        assertThat(engine.units.table().version()).isOne();

        sendHeartbeatOfRelease015(true);
        await().until(() -> engine.ownership().peers().isEmpty());
        bridges.adopt(current, renamed);
        assertThat(bridges.recoveredGenerations(current)).isOne();
        assertThat(engine.units.table().version()).isEqualTo(2);
    }

    private void sendHeartbeatOfRelease015(boolean left) throws Exception {
        String heartbeat = """
                {"instance":"old","node":"old","host":"unused.invalid","port":1,"slots":[],"settings":{},"left":%s}
                """.formatted(left);
        try (KafkaProducer<byte[], byte[]> producer =
                KafkaTestEngines.clients(kafka, deployment).bestEffortProducer()) {
            producer.send(new ProducerRecord<>(deployment + ".members", heartbeat.getBytes(UTF_8)))
                    .get();
        }
    }

    @Test
    void aMissingTopicIsAnErrorAndNotAnEmptyQueue() {
        TopicPartition partition = fill(1, 10);
        engine.close();
        KafkaCluster.get(kafka.admin().deleteTopics(List.of(partition.topic())).all());
        try (KafkaEngine next = connected(kafka, deployment)) {
            assertThatThrownBy(() -> next.logs().open(owned(next, unit), PartitionSettings.UNLIMITED, Runnable::run))
                    .hasMessageContainingAll(partition.topic(), "missing");
        }
    }

    @Test
    void externallyDeletedRecordsAreCountedAndTheRestIsDelivered() {
        TopicPartition partition = fill(20, 300_000);
        engine.topics.trim(partition, 8).toCompletableFuture().join();
        try (PartitionQueue queue = open()) {
            assertThat(queue.browse(0, 100, Long.MAX_VALUE).join()).hasSize(17);
            await().until(() -> counters.drop(DropReason.CORRUPT) == 3);
            assertThat(queue.snapshot().problem()).contains("3 messages are lost");
        }
    }

    @Test
    void aLargeMessageIsStoredAndItsSpaceIsFreed() {
        TopicPartition partition = fill(1, 15 << 20);
        try (PartitionQueue queue = open()) {
            assertThat(queue.browse(0, 1, 1).join().get(0).message().payload().length)
                    .isEqualTo(15 << 20);
            queue.delete(List.of(0L)).join();
            await().until(() -> engine.topics.offset(partition, OffsetSpec.earliest()) > 30);
        }
    }

    @Test
    void aSlotWithoutAnOwnerIsReported() {
        engine.units
                .update(
                        Lease.PERMANENT,
                        table -> table.units()
                                .put("queue/other", new UnitTable.Unit("other", 1, 0, List.of(), null, null)))
                .join();
        owned(engine, engine.queueLog("other"));
        assertThat(engine.warnings()).isEmpty();
        try (var stranger = KafkaTestEngines.clients(kafka, deployment).groupMember()) {
            stranger.subscribe(List.of(engine.topics.slots));
            await().pollInSameThread().until(() -> {
                stranger.poll(Duration.ofMillis(100));
                return !stranger.assignment().isEmpty();
            });
            assertThat(engine.warnings()).anyMatch(warning -> warning.contains("a slot has no owner"));
        }
        await().until(() -> engine.warnings().isEmpty());
    }
}
