package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Secret;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * The storage engine. Read at startup only.
 *
 * @param type {@code disk} stores messages in the data directory. {@code kafka} stores all state in Apache Kafka, so
 *     that any instance can take over a bridge or queue.
 * @param deployment Prefix of the Kafka topics and transactional IDs, and name of the consumer group. Unique per
 *     deployment.
 * @param address Address ({@code host:port}) at which other instances reach this one's REST API. Defaults to the host
 *     name and {@code server.port}.
 * @param takeoverAfter Time without a heartbeat after which other instances take over. Kafka allows no less than its
 *     {@code group.min.session.timeout.ms}.
 * @param maxSlots Maximum number of slots, and so of instances that get work. A slot holds bridges and queues that move
 *     together.
 */
public record EngineSettings(
        @DefaultValue("disk") Type type,

        @Name("name")
        @DefaultValue("mqtt-dq")
        @Pattern(regexp = "[A-Za-z0-9_-]{1,100}", message = "must be 1 to 100 letters, digits, '_' and '-'")
        String deployment,

        @Pattern(regexp = "([A-Za-z0-9.-]+|\\[?[0-9A-Fa-f:]+\\]?):[0-9]{1,5}", message = "must be host:port") @Nullable
        String address,

        @DefaultValue("6s") @Min(2000) Duration takeoverAfter,
        @DefaultValue("32") @Min(1) @Max(256) int maxSlots,
        Kafka kafka) {

    public enum Type {
        DISK,
        KAFKA
    }

    /** Whether all instances work on the same stored state. */
    public boolean isKafka() {
        return type == Type.KAFKA;
    }

    /**
     * The Kafka cluster.
     *
     * @param bootstrapServers Kafka nodes ({@code host:port}) for the first connection.
     * @param replicationFactor Replicas of each topic. A message is acknowledged once at least two have it, or the only
     *     one.
     * @param sslBundle Name of a Spring SSL bundle ({@code spring.ssl.bundle.*}). Enables TLS.
     * @param pluginDir Directory of jar files with classes for the Kafka client, such as a login module.
     * @param topicSettings Settings of new topics, such as {@code segment.bytes}. The value {@code default} leaves a
     *     setting to the cluster. Values that could lose messages are refused.
     * @param properties Kafka client properties, such as {@code sasl.mechanism}. Treated as secrets. Those that
     *     delivery guarantees depend on are refused.
     */
    public record Kafka(
            @DefaultValue List<ServerAddress> bootstrapServers,
            @DefaultValue("3") @Min(1) @Max(9) int replicationFactor,
            @Name("ssl.bundle") @Nullable String sslBundle,
            @Nullable String pluginDir,
            Map<@Pattern(regexp = "[a-z0-9._]+", message = "names must be Kafka topic settings") String, String>
                    topicSettings,
            Map<@Pattern(regexp = "[a-z0-9._]+", message = "names must be Kafka client properties") String, Secret>
                    properties) {

        /**
         * The value that leaves a topic setting to the Kafka cluster. The setting is then not sent when a topic is
         * created, and is assumed to be safe if the cluster does not report it.
         */
        public static final String CLUSTER_DEFAULT = "default";

        /** The least {@code max.message.bytes} that holds every record of the engine. */
        public static final int MIN_MESSAGE_BYTES = 1 << 20;

        /**
         * The default {@code linger.ms}. Committing a transaction flushes the producer, so lingering adds no delay, and
         * only merges the transaction's requests.
         */
        public static final int LINGER_MS = 5;

        /** The least {@code min.insync.replicas}. */
        public int minInSync() {
            return Math.min(2, replicationFactor);
        }

        /** The topic settings under Kafka's names. */
        public Map<String, String> topicOverrides() {
            Map<String, String> named = new TreeMap<>();
            topicSettings.forEach((key, value) -> named.put(key.replace('_', '.'), value.strip()));
            return named;
        }

        /** The unmasked properties. Environment variables spell the dots as underscores. */
        public Map<String, String> clientProperties() {
            Map<String, String> plain = new TreeMap<>();
            properties.forEach((key, value) -> plain.put(key.replace('_', '.'), value.value()));
            return plain;
        }
    }
}
