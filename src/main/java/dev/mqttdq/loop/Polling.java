package dev.mqttdq.loop;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The pause between two checks of a thread that may block, such as that of a command. */
public final class Polling {

    private Polling() {}

    public static void pause(Duration duration) {
        new CompletableFuture<Boolean>()
                .completeOnTimeout(true, duration.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
