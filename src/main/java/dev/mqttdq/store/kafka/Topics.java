package dev.mqttdq.store.kafka;

import static dev.mqttdq.store.kafka.KafkaErrors.await;

import dev.mqttdq.config.EngineSettings;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/** Creates, verifies, trims and deletes the deployment's topics. Methods block and throw {@link StorageException}. Thread-safe. */
final class Topics implements AutoCloseable {
    /** Any other value lets Kafka delete a backlog, or store it in a form that this service cannot read. */
    private static final Map<String, String> LOG = Map.of(
            "cleanup.policy",
            "delete",
            "retention.ms",
            "-1",
            "retention.bytes",
            "-1",
            "unclean.leader.election.enable",
            "false",
            "compression.type",
            "producer");

    private static final Map<String, String> CATALOG = Map.of(
            "cleanup.policy", "compact", "unclean.leader.election.enable", "false", "compression.type", "producer");
    private static final Map<String, String> HEARTBEATS =
            Map.of("cleanup.policy", "delete", "retention.ms", "3600000", "compression.type", "producer");
    private static final int MESSAGE_BYTES = 1 << 20;
    private static final String FLUSH = "flush.messages";
    private static final Duration METADATA_DELAY = Duration.ofMillis(100);
    private static final int METADATA_ATTEMPTS = 20;

    final TopicPartition catalog;
    final TopicPartition members;
    final String slots;

    private final KafkaClients clients;
    private final int replicas;
    private @Nullable Admin admin;

    Topics(EngineSettings settings, KafkaClients clients) {
        this.clients = clients;
        replicas = settings.kafka().replicationFactor();
        catalog = new TopicPartition(settings.deployment() + ".catalog", 0);
        members = new TopicPartition(settings.deployment() + ".members", 0);
        slots = settings.deployment() + ".slots";
    }

    /** Created on demand, because that fails while no bootstrap server resolves. */
    private synchronized Admin admin() {
        if (admin == null) {
            admin = clients.admin();
        }
        return admin;
    }

    /** Creates the topics of a new deployment, and verifies those of an existing one. */
    void prepareDeployment() {
        Set<String> existing =
                call("cannot connect to Kafka", () -> await(admin().listTopics().names()));
        if (!existing.contains(catalog.topic())) {
            if (existing.contains(slots)) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "Kafka topic " + catalog.topic()
                                + " is missing or hidden by ACLs; restore it, or delete all topics of this deployment to start empty");
            }
            create(catalog.topic(), 1, CATALOG, true);
        }
        Stream.of(members.topic(), slots)
                .filter(topic -> !existing.contains(topic))
                .forEach(topic -> create(topic, 1, HEARTBEATS, false));
        verify(catalog.topic(), CATALOG);
    }

    /** Also completes an interrupted creation. */
    void createLog(String topic, int partitions) {
        create(topic, partitions, LOG, true);
    }

    private void create(String topic, int partitions, Map<String, String> required, boolean fsync) {
        Map<String, String> all = new HashMap<>(required);
        all.putAll(Map.of(
                "min.insync.replicas",
                Integer.toString(minInSync()),
                "segment.bytes",
                Integer.toString(16 << 20),
                "max.message.bytes",
                Integer.toString(MESSAGE_BYTES),
                FLUSH,
                flushInterval(fsync)));
        try {
            await(admin().createTopics(List.of(new NewTopic(topic, partitions, (short) replicas).configs(all)))
                    .all());
        } catch (TopicExistsException e) {
            grow(topic, partitions);
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot create topic " + topic, e);
        }
    }

    private int minInSync() {
        return Math.min(2, replicas);
    }

    private static String flushInterval(boolean fsync) {
        return Long.toString(fsync ? 1 : Long.MAX_VALUE);
    }

    /** Returns false if the topic has enough partitions already. */
    boolean grow(String topic, int partitions) {
        try {
            await(admin().createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions)))
                    .all());
            return true;
        } catch (InvalidPartitionsException e) {
            return false;
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot add partitions to topic " + topic, e);
        }
    }

    /** Refuses a missing topic or unsafe settings, and applies {@code queue.sync}. */
    void prepareLog(String topic, boolean fsync) {
        if (!flushInterval(fsync).equals(value(verifyLog(topic), FLUSH))) {
            AlterConfigOp change =
                    new AlterConfigOp(new ConfigEntry(FLUSH, flushInterval(fsync)), AlterConfigOp.OpType.SET);
            call(
                    "cannot configure topic " + topic,
                    () -> await(admin().incrementalAlterConfigs(Map.of(resource(topic), List.of(change)))
                            .all()));
        }
    }

    Config verifyLog(String topic) {
        return verify(topic, LOG);
    }

    private Config verify(String topic, Map<String, String> required) {
        Config config = call(
                "cannot open topic " + topic,
                () -> await(admin().describeConfigs(List.of(resource(topic))).all())
                        .values()
                        .iterator()
                        .next());
        List<String> unsafe = new ArrayList<>();
        required.forEach((key, wanted) -> {
            if (!wanted.equals(value(config, key))) {
                unsafe.add(key + " is " + value(config, key) + " and must be " + wanted);
            }
        });
        Map.of("min.insync.replicas", minInSync(), "max.message.bytes", MESSAGE_BYTES)
                .forEach((key, least) -> {
                    String value = value(config, key);
                    if (value == null || Long.parseLong(value) < least) {
                        unsafe.add(key + " is " + value + " and must be at least " + least);
                    }
                });
        int found = call(
                        "cannot open topic " + topic,
                        () -> await(admin().describeTopics(List.of(topic)).allTopicNames()))
                .values()
                .stream()
                .flatMap(description -> description.partitions().stream())
                .mapToInt(partition -> partition.replicas().size())
                .min()
                .orElse(0);
        if (found < replicas) {
            unsafe.add("its replication factor is " + found + " and must be at least " + replicas);
        }
        if (!unsafe.isEmpty()) {
            throw new StorageException(
                    StorageException.Kind.IO,
                    "Kafka topic " + topic + " has unsafe settings: "
                            + unsafe.stream().sorted().collect(Collectors.joining("; ")));
        }
        return config;
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    private static @Nullable String value(Config config, String key) {
        ConfigEntry entry = config.get(key);
        return entry == null ? null : entry.value();
    }

    /** The latest offset includes open transactions. */
    long offset(TopicPartition partition, OffsetSpec which) {
        return call(
                "cannot read " + partition,
                () -> await(admin().listOffsets(Map.of(partition, which)).partitionResult(partition))
                        .offset());
    }

    boolean hasMembers(String group) {
        try {
            return await(admin().describeConsumerGroups(List.of(group)).all()).values().stream()
                    .anyMatch(found -> !found.members().isEmpty());
        } catch (GroupIdNotFoundException e) {
            return false;
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot read consumer group " + group, e);
        }
    }

    /** Does not block. */
    CompletionStage<Void> trim(TopicPartition partition, long before) {
        return admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(before)))
                .all()
                .toCompletionStage();
    }

    /** Returns false if the topic was missing. */
    boolean delete(String topic) {
        try {
            await(admin().deleteTopics(List.of(topic)).all());
            return true;
        } catch (UnknownTopicOrPartitionException e) {
            return false;
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot delete topic " + topic, e);
        }
    }

    /** Retries briefly, because a new topic takes a moment to become known to every node. */
    private static <T> T call(String action, Supplier<T> request) {
        for (int attempt = 1; ; attempt++) {
            try {
                return request.get();
            } catch (KafkaException e) {
                if (!(e instanceof UnknownTopicOrPartitionException) || attempt == METADATA_ATTEMPTS) {
                    throw KafkaErrors.of(action, e);
                }
                LockSupport.parkNanos(METADATA_DELAY.toNanos());
            }
        }
    }

    @Override
    public synchronized void close() {
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
    }
}
