package dev.mqttdq.loop;

import java.time.Duration;

/** The pause between two checks of a condition, for threads that may block, such as that of a command-line command. */
public final class Polling {

    private Polling() {}

    /**
     * Sleeps for this duration. If the thread is interrupted, the flag stays set for the caller. A flag that is already
     * set does not shorten the pause, because the caller's loop would then spin.
     */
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
