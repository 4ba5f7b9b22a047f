package dev.mqttdq.bridge;

import dev.mqttdq.message.ApplicationMessage;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** A message that tests a bridge end to end, identified by its unique payload. Thread-safe. */
public final class TestMessage {

    private final byte[] payload = ("test of mqtt-dq " + UUID.randomUUID()).getBytes(StandardCharsets.UTF_8);
    private final CompletableFuture<Duration> stored = new CompletableFuture<>();
    private final CompletableFuture<Duration> taken = new CompletableFuture<>();

    boolean is(ApplicationMessage message) {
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
