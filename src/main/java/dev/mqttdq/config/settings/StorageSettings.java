package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.InDataDirectory;
import dev.mqttdq.config.value.Live;
import dev.mqttdq.config.value.Quiet;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.nio.file.Path;
import java.time.Duration;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * Where and how a bridge keeps its messages.
 *
 * @param baseDir Queue directory, relative to the data directory. A partition is stored in
 *     {@code <base_dir>/<bridge>/<index>}.
 * @param segBytes Maximum size of a segment file. Alias: {@code queue_seg_bytes}.
 * @param writtenTotalBytes Maximum size of each partition. At the limit, {@code when_full} applies. {@code auto}
 *     follows the free space, and keeps at least 1 GB unless the volume is too small. On Kafka it is 1 GB.
 * @param whenFull {@code drop_oldest} drops the oldest messages of a full partition ({@code overflow}). {@code wait}
 *     keeps them, and withholds acknowledgements until there is room. It needs {@code source = listener}.
 * @param compress Whether the disk engine compresses a long backlog, kept copies and dead letters. Files that are
 *     already compressed stay so.
 * @param writtenDeadLetterBytes Maximum total size of dead letters. At the limit, the oldest are dropped. 0 keeps none.
 *     {@code auto} follows the free space, and keeps at least 64 MB. On Kafka it is 64 MB.
 * @param keep {@code latest} keeps only the newest queued message per topic, and counts the others as {@code replaced}.
 * @param maxAge Messages are dropped ({@code too_old}) this long after the bridge has received them; time at the source
 *     broker does not count. 0 means no limit.
 * @param storeQos0 If {@code false}, QoS 0 messages that arrive while the remote is disconnected are dropped
 *     ({@code offline}).
 * @param sync {@code always} fsyncs each batch before acknowledging it. {@code os} leaves flushing to the operating
 *     system.
 * @param commitInterval Collects received messages for up to this long and stores them with one fsync, which reduces
 *     flash wear. Their acknowledgement and delivery wait as well. At most 10 s; 0 stores each message at once.
 * @param keepDelivered Keeps delivered messages this long for a replay, in the space that the backlog does not need. 0
 *     keeps none, and deletes those that are kept.
 */
public record StorageSettings(
        @DefaultValue("emqx_bridge_mqtt_dq") @InDataDirectory
        Path baseDir,

        @DefaultValue("100MB") long segBytes,
        @Live @Name("max_total_bytes") @DefaultValue("auto") long writtenTotalBytes,
        @Quiet @DefaultValue("drop_oldest") WhenFull whenFull,
        @Live @Quiet @DefaultValue("true") boolean compress,

        @Live @Name("dead_letter_bytes") @DefaultValue("auto") @Min(0)
        long writtenDeadLetterBytes,

        @Live @DefaultValue("all") Keep keep,
        @Live @DefaultValue("0") @Min(0) Duration maxAge,
        @Live @DefaultValue("true") boolean storeQos0,
        @DefaultValue("always") Sync sync,
        @Quiet @DefaultValue("0") @Min(0) @Max(10_000) Duration commitInterval,
        @Quiet @DefaultValue("0") @Min(0) Duration keepDelivered) {

    /**
     * The size up to which the limit {@code auto} keeps a partition's messages even when free space is low, provided
     * that the volume is large enough.
     */
    public static final long GUARANTEED_TOTAL_BYTES = 1L << 30;

    /** The size up to which the limit {@code auto} always keeps the dead letters of a bridge or queue. */
    public static final long GUARANTEED_DEAD_LETTER_BYTES = 64L << 20;

    public boolean hasAutomaticLimit() {
        return writtenTotalBytes == 0;
    }

    /** The configured size limit of a partition or, with {@code auto}, the size that is always kept. */
    public long maxTotalBytes() {
        return hasAutomaticLimit() ? GUARANTEED_TOTAL_BYTES : writtenTotalBytes;
    }

    public boolean hasAutomaticDeadLetterLimit() {
        return writtenDeadLetterBytes < 0;
    }

    /** The configured size limit of the dead letters or, with {@code auto}, the size that is always kept. */
    public long deadLetterBytes() {
        return deadLetterBytes(writtenDeadLetterBytes);
    }

    /** @param written negative for {@code auto} */
    public static long deadLetterBytes(long written) {
        return written < 0 ? GUARANTEED_DEAD_LETTER_BYTES : written;
    }

    /** What happens at {@link #maxTotalBytes}. */
    public enum WhenFull {
        DROP_OLDEST,
        WAIT
    }

    /** Which messages stay in the backlog. */
    public enum Keep {
        ALL,
        LATEST
    }

    /** When a message counts as stored. */
    public enum Sync {
        /** After the fsync (group commit). */
        ALWAYS,
        /** After the write to the operating system; a power failure may lose the last seconds. */
        OS
    }
}
