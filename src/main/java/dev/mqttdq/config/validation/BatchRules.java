package dev.mqttdq.config.validation;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ByteSize;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BatchSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.TopicFilter;
import java.time.Duration;

/** Refuses the combinations of settings with which a batched link could not keep its guarantees. */
final class BatchRules {

    private static final long MIN_BYTES = 1 << 10;
    private static final long MAX_BYTES = 1 << 20;
    private static final Duration MAX_DELAY = Duration.ofHours(1);

    private BatchRules() {}

    static void check(Configuration configuration, BridgeSettings bridge, String path, ValidationReport findings) {
        BatchSettings batch = bridge.batch();
        if (batch.maxBytes() < MIN_BYTES || batch.maxBytes() > MAX_BYTES) {
            findings.refuse(path + ".batch.max_bytes", ByteSize.format(batch.maxBytes()), "must be from 1KB to 1MB");
        }
        if (batch.maxDelay().compareTo(MAX_DELAY) > 0) {
            findings.refuse(path + ".batch.max_delay", "must be at most 1h");
        }
        if (batch.topic() != null) {
            checkTopic(bridge, batch.topic(), path + ".batch.topic", findings);
            checkSender(bridge, path, findings);
        } else if (batch.receipts()) {
            findings.refuse(path + ".batch.topic", "is required with batch.receipts");
        }
        if (bridge.unbatch()) {
            checkReceiver(configuration, bridge, path, findings);
        } else if (batch.listenOnly()) {
            findings.refuse(path + ".batch.listen_only", true, "must be false without unbatch");
        }
    }

    private static void checkTopic(BridgeSettings bridge, String topic, String key, ValidationReport findings) {
        if (topic.contains("+")
                || topic.contains("#")
                || topic.contains("${")
                || Receipt.isTopic(topic)
                || TopicFilter.problemOf(Receipt.topic(topic)).isPresent()) {
            findings.refuse(key, "must be a fixed topic without + or #, and must not end with " + Receipt.topic(""));
            return;
        }
        Profile profile = bridge.remote().profile();
        if (profile != null) {
            profile.refuses(
                            bridge.batch().receipts() ? Receipt.topic(topic) : topic,
                            bridge.remote().profileLimits().limitsOf(profile))
                    .ifPresent(why -> findings.refuse(
                            key,
                            "is not allowed" + (bridge.batch().receipts() ? " with its topic for receipts: " : ": ")
                                    + why));
        }
    }

    private static void checkSender(BridgeSettings bridge, String path, ValidationReport findings) {
        if (!bridge.batch().receipts() && (bridge.protoVer() != ProtocolVersion.V5 || bridge.allowsVersionFallback())) {
            findings.warn(path
                    + ".batch.receipts is false: without MQTT 5, a broker may acknowledge a batch above its size limit"
                    + " and drop it; set batch.receipts = true, or use proto_ver = v5 without proto_fallback");
        }
        if (!bridge.topicInterval().isZero()) {
            findings.refuse(
                    path + ".topic_interval_ms",
                    "must be 0 with batch.topic, because a batch carries messages in the order of arrival");
        }
        if (bridge.bufferPoolSize() > BatchHeader.MAX_STREAMS) {
            findings.refuse(
                    path + ".buffer_pool_size",
                    bridge.bufferPoolSize(),
                    "must be at most " + BatchHeader.MAX_STREAMS + " with batch.topic");
        }
        if (bridge.batch().receipts() && bridge.remote().profile() == Profile.AZURE_IOT_HUB) {
            findings.refuse(
                    path + ".batch.receipts",
                    true,
                    "must be false with azure-iot-hub, which has no topic for receipts");
        }
    }

    private static void checkReceiver(
            Configuration configuration, BridgeSettings bridge, String path, ValidationReport findings) {
        if (bridge.batch().isEnabled()) {
            findings.refuse(
                    path + ".unbatch",
                    true,
                    "must be false with batch.topic; unpack to the local broker, and batch from there with a second bridge");
        }
        if (configuration.cluster().enabled() && !configuration.engine().isKafka()) {
            findings.refuse(
                    path + ".unbatch",
                    true,
                    "must be false in a disk cluster, whose instances would each receive a part of a stream; use one instance or the Kafka engine");
        }
        if (bridge.queue().sync() != StorageSettings.Sync.ALWAYS) {
            findings.refuse(
                    path + ".queue.sync", "os", "must be always with unbatch, because a receipt confirms an fsync");
        }
        if (bridge.restoreRetained()) {
            findings.refuse(
                    path + ".restore_retained",
                    true,
                    "must be false with unbatch, because batches are never retained; set it on the sending bridge");
        }
    }
}
