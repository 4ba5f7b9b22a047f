package dev.mqttdq.config;

import jakarta.validation.constraints.Min;
import java.nio.file.Path;
import java.time.Duration;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Where and how a bridge keeps its messages.
 *
 * @param baseDir Directory of the queues; a partition lies in {@code <base_dir>/<bridge>/<index>}. Relative to the data
 *     directory.
 * @param segBytes Largest segment file of a partition. {@code queue_seg_bytes} beside {@code queue} means the same.
 * @param maxTotalBytes Most bytes of a partition on disk; beyond, its oldest messages are dropped.
 * @param deadLetterBytes Most bytes of messages that the remote does not take and that are kept, to be sent again or deleted; the
 *     oldest go beyond. 0 keeps none.
 * @param keep {@code all}, or {@code latest}: of each topic only the newest message that is not under way waits, and those that it
 *     replaces are lost ({@code replaced}).
 * @param maxAge Messages that have waited longer are lost, and not sent any more ({@code too_old}). 0 for no limit.
 * @param storeQos0 {@code false}: messages of QoS 0 that come while no connection to the remote is up are lost ({@code offline}).
 * @param sync {@code always} forces each group of messages to the device before acknowledging it; {@code os} leaves that to the
 *     system.
 */
public record StorageSettings(
        @DefaultValue("emqx_bridge_mqtt_dq") Path baseDir,
        @DefaultValue("100MB") long segBytes,
        @Live @DefaultValue("1GB") long maxTotalBytes,
        @Live @DefaultValue("64MB") @Min(0) long deadLetterBytes,
        @Live @DefaultValue("all") Keep keep,
        @Live @DefaultValue("0") @Min(0) Duration maxAge,
        @Live @DefaultValue("true") boolean storeQos0,
        @DefaultValue("always") Sync sync) {

    /** Which messages wait. */
    public enum Keep {
        ALL,
        LATEST
    }

    /** When a message counts as stored. */
    public enum Sync {
        /** When it was forced to the device (group commit). */
        ALWAYS,
        /** When it was handed to the operating system; a power failure may lose the last seconds. */
        OS
    }
}
