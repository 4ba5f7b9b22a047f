package dev.mqttdq.listener;

import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import io.netty.buffer.ByteBufUtil;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * The part of a persistent session that survives a restart.
 *
 * @param expiry how long it lasts without a connection
 * @param subscriptions by topic filter, in their order; nobody changes this map
 */
record StoredSession(ClientName name, Duration expiry, Map<String, Options> subscriptions) {

    private static final int SESSION_BYTES = 70;
    private static final int SUBSCRIPTION_BYTES = 30;

    /** The record that replaces a session when it ends. */
    static StoredSession ended(ClientName name) {
        return new StoredSession(name, Duration.ZERO, Map.of());
    }

    /** Whether a client could gain anything by resuming it. */
    boolean isResumable() {
        return !expiry.isZero() && !subscriptions.isEmpty();
    }

    /** The approximate size of its line in the {@link SessionFile}. */
    int bytes() {
        int bytes = SESSION_BYTES
                + ByteBufUtil.utf8Bytes(Objects.requireNonNullElse(name.username(), ""))
                + ByteBufUtil.utf8Bytes(name.clientId());
        for (String topic : subscriptions.keySet()) {
            bytes += SUBSCRIPTION_BYTES + ByteBufUtil.utf8Bytes(topic);
        }
        return bytes;
    }
}
