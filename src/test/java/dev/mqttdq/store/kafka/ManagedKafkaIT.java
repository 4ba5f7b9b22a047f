package dev.mqttdq.store.kafka;

import static dev.mqttdq.store.kafka.KafkaTestEngines.append;
import static dev.mqttdq.store.kafka.KafkaTestEngines.owned;
import static dev.mqttdq.testkit.KafkaCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.kafka.client.KafkaErrors;
import dev.mqttdq.store.kafka.client.Throttling;
import dev.mqttdq.testkit.KafkaCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The engine on a node that others operate: with topic policies, quotas, automatic topic creation and a bill for
 * traffic.
 */
@Tag("system")
@Tag("kafka")
class ManagedKafkaIT {
    private final KafkaCluster kafka = KafkaCluster.shared();
    private final List<KafkaEngine> engines = new ArrayList<>();

    @AfterEach
    void close() {
        engines.forEach(KafkaEngine::close);
    }

    private KafkaEngine connected(String deployment, String... properties) {
        KafkaEngine engine = KafkaTestEngines.connected(kafka, deployment, properties);
        engines.add(engine);
        return engine;
    }

    private static PartitionQueue open(KafkaEngine engine, String queue) {
        return KafkaTestEngines.open(engine, owned(engine, engine.queueLog(queue)), new QueueCounters());
    }

    private static String fill(KafkaEngine engine, String name, int count, int bytes) {
        try (PartitionQueue queue = open(engine, name)) {
            IntStream.range(0, count).forEach(any -> append(queue, bytes).join());
        }
        return engine.units.get(engine.queueLog(name)).topics().get(0);
    }

    @ParameterizedTest
    @CsvSource({"confluent, 67108864, false", "express, 1073741824, true", "serverless, 1073741824, false"})
    void refusedSettingsAreOmittedAndAMissingFsyncIsReported(String service, String segmentBytes, boolean fsync) {
        KafkaEngine engine = connected(service);
        String topic = fill(engine, "q", 3, 10);

        try (PartitionQueue queue = open(engine, "q")) {
            assertThat(queue.browse(0, 10, 1_000).join()).hasSize(3);
        }
        assertThat(kafka.setting(topic, "segment.bytes")).isEqualTo(segmentBytes);
        assertThat(kafka.setting(topic, "retention.ms")).isEqualTo("-1");
        assertThat(engine.warnings())
                .hasSize(fsync ? 0 : 1)
                .allMatch(warning -> warning.contains(".catalog and 1 more: flush.messages is not 1"));
    }

    @Test
    void overridesApplyAndAcceptTheMissingFsync() {
        KafkaEngine engine = connected(
                "confluent-tuned",
                "kafka.topic_settings.segment.bytes=52428800",
                "kafka.topic_settings.flush.messages=default");

        assertThat(kafka.setting(fill(engine, "q", 1, 10), "segment.bytes")).isEqualTo("52428800");
        assertThat(engine.warnings()).isEmpty();
    }

    @Test
    void aLimitedRetentionIsNeverAccepted() {
        KafkaEngine engine = connected("limited");
        LogId unit = owned(engine, engine.queueLog("q"));

        assertThatThrownBy(() -> engine.logs().open(unit, PartitionSettings.UNLIMITED, Runnable::run))
                .hasMessageContaining("retention is limited to 7 days");
        assertThat(kafka.topics("limited.queue")).isEmpty();
    }

    @Test
    void onlyItsOwnRecreatedTopicsAreDeleted() {
        KafkaEngine first = connected("auto", "kafka.properties.metadata.max.age.ms=500");
        String deleted = fill(first, "q", 1, 10);
        String inUse = fill(first, "kept", 1, 10);
        String unlisted = "auto.queue-new-0123abcd.1";
        first.topics.createLog(unlisted, 1);
        String filled = "auto.queue-filled-0123abcd.1";
        List<String> foreign = List.of("auto.orders", "auto-2.queue-q-0123abcd.1", filled);
        get(kafka.admin()
                .createTopics(foreign.stream()
                        .map(name -> new NewTopic(name, 1, (short) 1))
                        .toList())
                .all());
        try (var producer = KafkaTestEngines.clients(kafka, "other").bestEffortProducer()) {
            KafkaErrors.await(producer.send(new ProducerRecord<>(filled, new byte[1])));
        }

        List<String> ofBridge =
                List.of("auto.bridge-b-0123abcd.dead-0123abcd", "auto.bridge-b-0123abcd.delivered-0123abcd");
        get(kafka.admin()
                .createTopics(ofBridge.stream()
                        .map(name -> new NewTopic(name, 1, (short) 1))
                        .toList())
                .all());

        first.logs().delete(first.queueLog("q"));
        await("the slot's producer recreates the topic")
                .ignoreExceptions()
                .until(() -> !kafka.setting(deleted, "retention.ms").equals("-1"));
        first.close();
        connected("auto");

        await().until(() -> kafka.topics(deleted).isEmpty());
        await().untilAsserted(() -> assertThat(kafka.topics("auto")).doesNotContainAnyElementsOf(ofBridge));
        assertThat(kafka.topics("auto")).containsAll(foreign).contains(inUse, unlisted);
    }

    @Test
    void aQuotaIsBackpressureAndNotAnOutage() {
        get(kafka.admin()
                .alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "quota")),
                        List.of(
                                new ClientQuotaAlteration.Op("producer_byte_rate", 1048576.0),
                                new ClientQuotaAlteration.Op("consumer_byte_rate", 1048576.0)))))
                .all());
        KafkaEngine engine = connected("quota", "kafka.properties.client.id=quota");
        Set<String> problems = ConcurrentHashMap.newKeySet();
        List<PartitionQueue> queues = IntStream.range(0, 3)
                .mapToObj(index -> open(engine, "q" + index))
                .toList();
        Object lease = engine.ownership().lease(engine.queueLog("q0"));

        // Kafka lets about 10 MB pass before it throttles.
        awaitRecording(
                engine,
                problems,
                CompletableFuture.allOf(IntStream.range(0, 240)
                        .mapToObj(index -> append(queues.get(index % 3), 100_000))
                        .toArray(CompletableFuture[]::new)));
        assertThat(engine.warnings()).contains(Throttling.WARNING);
        queues.forEach(PartitionQueue::close);
        awaitRecording(engine, problems, CompletableFuture.runAsync(() -> {
            try (PartitionQueue queue = open(engine, "q0")) {
                assertThat(queue.browse(0, 100, Long.MAX_VALUE).join()).hasSize(80);
                assertThat(queue.snapshot().problem()).isNull();
            }
        }));

        assertThat(problems).containsExactly("null");
        assertThat(engine.ownership().lease(engine.queueLog("q0"))).isSameAs(lease);
    }

    private static void awaitRecording(KafkaEngine engine, Set<String> problems, CompletableFuture<?> work) {
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    problems.add(String.valueOf(engine.problem()));
                    return work.isDone();
                });
        work.join();
    }

    @ParameterizedTest
    @CsvSource({"20000, 500", "150000, 64", "600000, 16"})
    void aBacklogIsReadAboutOnce(int entryBytes, int count) {
        KafkaEngine engine =
                connected("cost-" + entryBytes, "kafka.properties.metric.reporters=" + ReceivedBytes.class.getName());
        fill(engine, "q", count, entryBytes);

        try (PartitionQueue queue = open(engine, "q")) {
            assertThat(queue.browse(0, 1, 1).join()).hasSize(1);
            double before = ReceivedBytes.total();
            assertThat(queue.browse(0, count, Long.MAX_VALUE).join()).hasSize(count);
            double ratio = (ReceivedBytes.total() - before) / ((double) entryBytes * count);
            System.out.printf("Entries of %d bytes: read %.2f times the backlog%n", entryBytes, ratio);
            assertThat(ratio).isBetween(0.9, 1.3);
        }
    }

    /** Adds up the traffic of all consumers that have it as a reporter. */
    public static final class ReceivedBytes implements MetricsReporter {
        private static final Set<KafkaMetric> METRICS = ConcurrentHashMap.newKeySet();

        static double total() {
            return METRICS.stream()
                    .mapToDouble(metric -> (Double) metric.metricValue())
                    .sum();
        }

        @Override
        public void metricChange(KafkaMetric metric) {
            if (metric.metricName().name().equals("incoming-byte-total")
                    && metric.metricName().group().equals("consumer-metrics")) {
                METRICS.add(metric);
            }
        }

        @Override
        public void init(List<KafkaMetric> metrics) {}

        @Override
        public void metricRemoval(KafkaMetric metric) {}

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }

    @Test
    void anEmptySlotWritesNothingAndShowsNoLag() {
        KafkaEngine engine = connected("idle", "max_slots=2");
        owned(engine, engine.queueLog("kept"));
        LogId removed = owned(engine, engine.queueLog("removed"));
        engine.logs().delete(removed);
        engine.close();
        // A new owner commits its offsets at once.
        KafkaEngine next = connected("idle", "max_slots=2");
        TopicPartition used = new TopicPartition(next.topics.slots, 0);
        TopicPartition empty = new TopicPartition(next.topics.slots, 1);
        long left = end(next, used);
        await().until(() -> end(next, used) >= left + 4);
        await().untilAsserted(() -> assertThat(committed("idle", empty)).isEqualTo(end(next, empty)));
        long quiet = end(next, empty);

        long start = end(next, used);
        // Five heartbeats, which outlast a lease.
        await().until(() -> end(next, used) >= start + 10);

        assertThat(end(next, empty)).isEqualTo(quiet);
        assertThat(committed("idle", used)).isPositive();
        assertThat(next.problem()).isNull();
        fill(next, "new", 1, 10);
        assertThat(next.units.get(next.queueLog("new")).slot()).isOne();
        await().until(() -> end(next, empty) > quiet);
    }

    private static long end(KafkaEngine engine, TopicPartition partition) {
        return engine.topics.offset(partition, OffsetSpec.latest());
    }

    private long committed(String group, TopicPartition partition) {
        var offset = get(kafka.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                .get(partition);
        return offset == null ? -1 : offset.offset();
    }
}
