package dev.mqttdq.message;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** A message that tests a bridge end to end, identified by its unique payload. Thread-safe. */
public final class TestMessage {

    /** Starts the payload of every test message. */
    public static final String PREFIX = "test of mqtt-dq ";

    /** The maximum duration of a test. Nobody waits for a test message that is older. */
    public static final Duration LIFETIME = Duration.ofMinutes(1);

    private static final byte[] PREFIX_BYTES = PREFIX.getBytes(StandardCharsets.UTF_8);
    private static final int UUID_LENGTH = 36;
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private final byte[] payload = (PREFIX + UUID.randomUUID()).getBytes(StandardCharsets.UTF_8);
    private final CompletableFuture<Duration> stored = new CompletableFuture<>();
    private final CompletableFuture<Duration> taken = new CompletableFuture<>();

    /**
     * Whether the payload is that of any test, including one of another instance. The UUID is checked too, because a
     * person may publish a message that merely starts with the prefix.
     */
    public static boolean isAny(byte[] payload) {
        int length = PREFIX_BYTES.length;
        return payload.length >= length + UUID_LENGTH
                && Arrays.equals(payload, 0, length, PREFIX_BYTES, 0, length)
                && UUID_TEXT
                        .matcher(new String(payload, length, UUID_LENGTH, StandardCharsets.US_ASCII))
                        .matches();
    }

    public boolean is(ApplicationMessage message) {
        return Arrays.equals(message.payload(), payload);
    }

    public byte[] payload() {
        return payload.clone();
    }

    /** Completes with the time from its arrival until it was stored. */
    public CompletableFuture<Duration> stored() {
        return stored;
    }

    /** Completes with the time from sending until the remote acknowledged it. */
    public CompletableFuture<Duration> taken() {
        return taken;
    }
}
