package dev.mqttdq.store.kafka.client;

import static dev.mqttdq.store.kafka.client.KafkaErrors.await;
import static dev.mqttdq.store.kafka.client.TopicSettings.FLUSH;

import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.kafka.client.TopicSettings.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, verifies, trims and deletes the deployment's topics. Methods block and throw {@link StorageException}.
 * Thread-safe.
 */
public final class Topics implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Topics.class);
    private static final Duration METADATA_DELAY = Duration.ofMillis(100);
    private static final int METADATA_ATTEMPTS = 20;

    public final TopicPartition catalog;
    public final TopicPartition members;
    public final String slots;

    private final KafkaClients clients;
    private final int replicas;
    private final TopicSettings wanted;
    /** The log topics that this instance has opened with {@code queue.sync = always}. */
    private final Set<String> fsynced = ConcurrentHashMap.newKeySet();

    private final Map<String, List<String>> warnings = new ConcurrentHashMap<>();
    private final Set<String> logged = ConcurrentHashMap.newKeySet();
    private @Nullable Admin admin;

    public Topics(EngineSettings settings, KafkaClients clients) {
        this.clients = clients;
        replicas = settings.kafka().replicationFactor();
        wanted = new TopicSettings(settings.kafka());
        catalog = new TopicPartition(settings.deployment() + ".catalog", 0);
        members = new TopicPartition(settings.deployment() + ".members", 0);
        slots = settings.deployment() + ".slots";
    }

    /**
     * The admin client. It is created on first use, because creating it fails while no bootstrap server's name
     * resolves.
     */
    public synchronized Admin admin() {
        if (admin == null) {
            admin = clients.admin();
        }
        return admin;
    }

    /** All topics that the ACLs let this instance see. */
    public Set<String> names() {
        return call("cannot connect to Kafka", () -> await(admin().listTopics().names()));
    }

    /** Creates the topics of a new deployment, and verifies those of an existing one. */
    public void prepareDeployment() {
        Set<String> existing = names();
        if (!existing.contains(catalog.topic())) {
            if (existing.contains(slots)) {
                throw new StorageException(
                        StorageException.Kind.CORRUPT,
                        "Kafka topic " + catalog.topic()
                                + " is missing or hidden by ACLs; restore it, or delete all topics of this deployment to start empty");
            }
            create(catalog.topic(), 1, Kind.CATALOG);
        }
        Stream.of(members.topic(), slots)
                .filter(topic -> !existing.contains(topic))
                .forEach(topic -> create(topic, 1, Kind.HEARTBEATS));
        verify(catalog.topic());
    }

    /** Creates a log's topic, or completes an interrupted creation. */
    public void createLog(String topic, int partitions) {
        create(topic, partitions, Kind.LOG);
    }

    private void create(String topic, int partitions, Kind kind) {
        Function<Map<String, String>, NewTopic> with =
                settings -> new NewTopic(topic, partitions, (short) replicas).configs(settings);
        try {
            Map<String, String> preferred = wanted.preferred(kind);
            if (!tryCreate(with.apply(preferred), false)) {
                Map<String, String> accepted = wanted.accepted(kind, settings -> tryCreate(with.apply(settings), true));
                await(admin().createTopics(List.of(with.apply(accepted))).all());
                preferred.entrySet().removeAll(accepted.entrySet());
                logOnce("Kafka refuses the topic settings " + new TreeMap<>(preferred) + "; creating topics with "
                        + new TreeMap<>(accepted));
            }
        } catch (TopicExistsException e) {
            grow(topic, partitions);
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot create topic " + topic, e);
        }
    }

    private boolean tryCreate(NewTopic topic, boolean validateOnly) {
        return isAccepted(admin().createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(validateOnly))
                .all());
    }

    private static boolean isAccepted(Future<Void> result) {
        try {
            await(result);
            return true;
        } catch (KafkaException e) {
            if (!KafkaErrors.isRefusedSetting(e)) {
                throw e;
            }
            log.debug("Kafka refused a topic setting", e);
            return false;
        }
    }

    private void logOnce(String warning) {
        if (logged.add(warning)) {
            log.warn("Kafka engine: {}", warning);
        }
    }

    /** Raises a topic's number of partitions. Returns false if the topic has enough already. */
    public boolean grow(String topic, int partitions) {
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

    /** Refuses a missing topic or unsafe settings, and applies {@code queue.sync} if the cluster allows it. */
    public void prepareLog(String topic, boolean fsync) {
        if (fsync) {
            fsynced.add(topic);
        } else {
            fsynced.remove(topic);
        }
        Map<String, String> reported = reported(topic);
        String interval = TopicSettings.flushInterval(fsync);
        if (!interval.equals(reported.getOrDefault(FLUSH, interval)) && !wanted.isLeftToCluster(FLUSH)) {
            AlterConfigOp change = new AlterConfigOp(new ConfigEntry(FLUSH, interval), AlterConfigOp.OpType.SET);
            if (call(
                    "cannot configure topic " + topic,
                    () -> isAccepted(admin().incrementalAlterConfigs(Map.of(resource(topic), List.of(change)))
                            .all()))) {
                reported.put(FLUSH, interval);
            }
        }
        verify(topic, reported);
    }

    /** Refuses the catalog or a log topic if it is missing or unsafe. */
    public void verify(String topic) {
        verify(topic, reported(topic));
    }

    private void verify(String topic, Map<String, String> reported) {
        TopicSettings.Verdict verdict = topic.equals(catalog.topic())
                ? wanted.assess(Kind.CATALOG, reported, true)
                : wanted.assess(Kind.LOG, reported, fsynced.contains(topic));
        warnings.compute(topic, (key, old) -> verdict.warnings().isEmpty() ? null : verdict.warnings());
        verdict.warnings().forEach(this::logOnce);
        List<String> unsafe = new ArrayList<>(verdict.unsafe());
        int found = call("cannot open topic " + topic, () -> partitions(topic))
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
    }

    /**
     * Warns if one of Kafka's internal topics has too few replicas. Empty if it has enough, does not exist yet, or is
     * hidden by ACLs.
     */
    public Optional<String> internalTopicWarning(String topic) {
        try {
            int found = partitions(topic)
                    .mapToInt(partition -> partition.replicas().size())
                    .min()
                    .orElse(replicas);
            // Kafka's default of three is enough, however many replicas the messages have.
            int needed = Math.min(replicas, 3);
            if (found >= needed) {
                return Optional.empty();
            }
            return Optional.of("Kafka's topic " + topic + " has a replication factor of " + found
                    + ", so the failure of one node can stop all bridges and queues; raise it to " + needed
                    + " with kafka-reassign-partitions");
        } catch (TopicAuthorizationException | UnknownTopicOrPartitionException e) {
            log.debug("Cannot check the replicas of topic {}", topic, e);
            return Optional.empty();
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot inspect topic " + topic, e);
        }
    }

    /** One warning for each topic setting that is unverified or weaker than wanted. Does not block. */
    public List<String> warnings() {
        Map<String, String> firstTopics = new TreeMap<>();
        Map<String, Integer> counts = new HashMap<>();
        new TreeMap<>(warnings)
                .forEach((topic, ofTopic) -> ofTopic.forEach(warning -> {
                    firstTopics.putIfAbsent(warning, topic);
                    counts.merge(warning, 1, Integer::sum);
                }));
        return firstTopics.entrySet().stream()
                .map(first -> {
                    int more = counts.getOrDefault(first.getKey(), 1) - 1;
                    return "topic " + first.getValue() + (more == 0 ? "" : " and " + more + " more") + ": "
                            + first.getKey();
                })
                .toList();
    }

    /**
     * Forgets what is known about topics that are no longer in use, and returns the topics that still have warnings.
     * Does not block.
     */
    public Set<String> retainWarningsOf(Set<String> inUse) {
        warnings.keySet().retainAll(inUse);
        fsynced.retainAll(inUse);
        return Set.copyOf(warnings.keySet());
    }

    /**
     * Whether a topic is empty and was created automatically by Kafka. Such a topic has no {@code retention.ms} of its
     * own, whereas every log topic that this service creates has one.
     */
    public boolean isAutoCreatedAndEmpty(String topic) {
        try {
            ConfigEntry retention = describe(topic).get(TopicSettings.RETENTION);
            if (retention == null || retention.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
                return false;
            }
            Map<TopicPartition, OffsetSpec> ends = partitions(topic)
                    .collect(Collectors.toMap(
                            info -> new TopicPartition(topic, info.partition()), any -> OffsetSpec.latest()));
            return await(admin().listOffsets(ends).all()).values().stream().allMatch(end -> end.offset() == 0);
        } catch (UnknownTopicOrPartitionException e) {
            return false;
        } catch (KafkaException e) {
            throw KafkaErrors.of("cannot inspect topic " + topic, e);
        }
    }

    private Stream<TopicPartitionInfo> partitions(String topic) {
        return await(admin().describeTopics(List.of(topic)).allTopicNames()).values().stream()
                .flatMap(description -> description.partitions().stream());
    }

    private Config describe(String topic) {
        return await(admin().describeConfigs(List.of(resource(topic))).all())
                .values()
                .iterator()
                .next();
    }

    private Map<String, String> reported(String topic) {
        return call("cannot open topic " + topic, () -> describe(topic)).entries().stream()
                .filter(entry -> entry.value() != null)
                .collect(Collectors.toMap(
                        ConfigEntry::name, ConfigEntry::value, (first, second) -> first, HashMap::new));
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    /** Looks up the earliest or the latest offset of a partition. The latest offset includes open transactions. */
    public long offset(TopicPartition partition, OffsetSpec which) {
        return call(
                "cannot read " + partition,
                () -> await(admin().listOffsets(Map.of(partition, which)).partitionResult(partition))
                        .offset());
    }

    /** Deletes the records before an offset. Does not block. */
    public CompletionStage<Void> trim(TopicPartition partition, long before) {
        return admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(before)))
                .all()
                .toCompletionStage();
    }

    /** Deletes a topic. Returns false if it did not exist. */
    public boolean delete(String topic) {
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
