package dev.mqttdq.listener.consume;

import dev.mqttdq.loop.TaskLoop;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Lets a device finish its commands before a refused publish closes its connection. Without the delay, the device would
 * receive and run the same command after each reconnect, and be disconnected before it could acknowledge it. Confined
 * to the listener's thread.
 */
public final class DelayedClose {

    /**
     * How long commands are still delivered after the refusal. The device resends the refused message at each connect,
     * so this may be its only chance to receive commands.
     */
    private static final Duration DELIVERY_TIME = Duration.ofSeconds(1);

    private static final Duration ACK_TIME = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private DelayedClose() {}

    public static void start(TaskLoop loop, Runnable stopDelivering, BooleanSupplier hasInflight, Runnable close) {
        loop.schedule(DELIVERY_TIME, () -> {
            stopDelivering.run();
            long deadlineNanos = loop.nanoTime() + ACK_TIME.toNanos();
            loop.pollUntil(
                    () -> !hasInflight.getAsBoolean() || loop.nanoTime() - deadlineNanos >= 0, POLL_INTERVAL, close);
        });
    }
}
