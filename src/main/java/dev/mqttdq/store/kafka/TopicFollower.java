package dev.mqttdq.store.kafka;

import dev.mqttdq.store.kafka.catalog.CatalogView;
import dev.mqttdq.store.kafka.client.KafkaClients;
import dev.mqttdq.store.kafka.client.Topics;
import dev.mqttdq.store.kafka.ownership.Members;
import dev.mqttdq.store.kafka.ownership.UnitTableStore;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Consumes the catalog topic and the heartbeat topic, and keeps the in-memory views of them up to date. Confined to one
 * thread, except for {@link #isLoaded}.
 */
final class TopicFollower {
    private static final Logger log = LoggerFactory.getLogger(TopicFollower.class);
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final KafkaClients clients;
    private final Topics topics;
    private final CatalogView view;
    private final UnitTableStore units;
    private final Members members;
    private final Runnable changed;
    private @Nullable KafkaConsumer<byte[], byte[]> consumer;
    private long endAtStart;
    private boolean unreported;
    private volatile boolean loaded;

    TopicFollower(
            KafkaClients clients,
            Topics topics,
            CatalogView view,
            UnitTableStore units,
            Members members,
            Runnable changed) {
        this.clients = clients;
        this.topics = topics;
        this.view = view;
        this.units = units;
        this.members = members;
        this.changed = changed;
    }

    /** Whether the catalog has been read up to where it ended at startup. */
    boolean isLoaded() {
        return loaded;
    }

    void poll() {
        if (consumer == null) {
            topics.prepareDeployment();
            endAtStart = topics.offset(topics.catalog, OffsetSpec.latest());
            long heartbeats = topics.offset(topics.members, OffsetSpec.latest());
            consumer = clients.follower(POLL);
            consumer.assign(List.of(topics.catalog, topics.members));
            consumer.seek(topics.catalog, 0);
            consumer.seek(topics.members, heartbeats);
        }
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
        records.records(topics.catalog).forEach(record -> unreported |= view.apply(record));
        units.refresh();
        long position = consumer.position(topics.catalog, TIMEOUT);
        view.reached(position);
        records.records(topics.members).forEach(this::heartbeat);
        loaded = position >= endAtStart;
        if (loaded && unreported) {
            unreported = false;
            changed.run();
        }
    }

    private void heartbeat(ConsumerRecord<byte[], byte[]> record) {
        try {
            members.received(JsonMapper.shared().readValue(record.value(), Members.Heartbeat.class));
        } catch (JacksonException e) {
            log.warn(
                    "Skipping an unreadable heartbeat at offset {} of Kafka topic {}", record.offset(), record.topic());
        }
    }

    void close() {
        if (consumer != null) {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }
}
