package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.Qos;
import java.time.Duration;

/**
 * Decides how long a connection pauses between reads. Brokers write packets one by one; under load, a pause turns them
 * into batches that share an fsync. Belongs to the connection's thread.
 */
final class ReadPacer {

    static final long SHORT_PAUSE = Duration.ofMillis(1).toNanos();
    static final long LONG_PAUSE = Duration.ofMillis(5).toNanos();

    /**
     * The long pause is used only if the broker's in-flight window is at least this large. A broker sends at most one
     * window per pause, so this still allows 100,000 messages/s.
     */
    static final int LARGE_WINDOW = 500;

    /** Below this many messages per read, the long pause would add latency and save little. */
    static final int BUSY_READ = 20;

    private long lastRead;
    private int messages;
    private int unacknowledged;
    private boolean largeWindow;

    void received(Qos qos) {
        messages++;
        if (qos != Qos.AT_MOST_ONCE) {
            unacknowledged++;
        }
    }

    /** Ends a read and returns the pause in nanoseconds, or 0 for none. */
    long readComplete(long now) {
        // The messages of one read were all in flight at once, so they are a lower bound of the broker's window.
        largeWindow |= unacknowledged >= LARGE_WINDOW;
        long pause = 0;
        if (largeWindow && messages >= BUSY_READ) {
            pause = LONG_PAUSE;
        } else if (now - lastRead < 2 * SHORT_PAUSE) {
            pause = SHORT_PAUSE;
        }
        lastRead = now;
        messages = 0;
        unacknowledged = 0;
        return pause;
    }
}
