package dev.mqttdq.cli.support;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The pause between two requests of a command that polls. */
public final class Polling {

    private Polling() {}

    public static void pause(Duration duration) {
        new CompletableFuture<Boolean>()
                .completeOnTimeout(true, duration.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
