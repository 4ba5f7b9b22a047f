package dev.mqttdq.store;

import dev.mqttdq.message.ApplicationMessage;
import org.jspecify.annotations.Nullable;

/**
 * A message on disk.
 *
 * @param offset its position in the partition, growing by one with each message, never reused
 * @param key the key that it was appended with
 */
public record StoredMessage(
        long offset, ApplicationMessage message, @Nullable String key) {}
