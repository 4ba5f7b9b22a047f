package dev.mqttdq.store.kafka.client;

import dev.mqttdq.config.settings.EngineSettings;
import java.util.Map;

/**
 * The timeouts of the Kafka clients, in milliseconds. Those that the operator has not configured are derived from the
 * configured ones, because the client requires certain relations between them.
 */
record ClientTimeouts(
        int request, int delivery, int transaction, int admin, int maxConnectionSetup, int maxRetryBackoff) {
    /** The request timeout is short, so that a dead node delays work only by seconds. */
    private static final int REQUEST = 3_000;
    /** The delivery timeout is longer than a leader election takes with Kafka's default settings. */
    private static final int DELIVERY = 20_000;

    private static final int ADMIN = 10_000;
    private static final int COMMIT = 10_000;
    /** The default of {@code transaction.max.timeout.ms} at the nodes. */
    private static final int MAX_TRANSACTION = 900_000;

    static ClientTimeouts of(Map<String, String> configured) {
        long linger = millis(configured, "linger.ms", EngineSettings.Kafka.LINGER_MS);
        long longestRequest = Math.min(
                millis(configured, "delivery.timeout.ms", Integer.MAX_VALUE) - linger,
                millis(configured, "default.api.timeout.ms", Integer.MAX_VALUE));
        int request = millis(configured, "request.timeout.ms", Math.min(REQUEST, longestRequest));
        int delivery = millis(configured, "delivery.timeout.ms", Math.max(DELIVERY, linger + 2L * request));
        return new ClientTimeouts(
                request,
                delivery,
                millis(configured, "transaction.timeout.ms", Math.min(MAX_TRANSACTION, (long) delivery + COMMIT)),
                millis(configured, "default.api.timeout.ms", Math.max(ADMIN, 2L * request)),
                Math.max(4_000, millis(configured, "socket.connection.setup.timeout.ms", 0)),
                Math.max(250, millis(configured, "retry.backoff.ms", 0)));
    }

    private static int millis(Map<String, String> configured, String key, long otherwise) {
        String value = configured.get(key);
        return (int) Math.min(Integer.MAX_VALUE, value == null ? otherwise : Long.parseLong(value.strip()));
    }

    /**
     * The value for {@code max.block.ms}, which limits each call of a transactional producer. It is chosen so that two
     * attempts to commit last at least as long as the delivery timeout.
     */
    int block() {
        return Math.max(COMMIT, delivery / 2);
    }
}
