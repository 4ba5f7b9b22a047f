package dev.mqttdq.loop;

import java.time.Duration;

/** The pause between two checks of a thread that may block, such as that of a command. */
public final class Polling {

    private Polling() {}

    /** An interrupt stays set for the caller, but does not shorten later pauses, which would make its loop spin. */
    public static void pause(Duration duration) {
        boolean interrupted = Thread.interrupted();
        try {
            Thread.sleep(duration.toMillis());
        } catch (InterruptedException e) {
            interrupted = true;
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
