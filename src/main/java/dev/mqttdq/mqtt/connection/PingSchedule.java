package dev.mqttdq.mqtt.connection;

import java.time.Duration;

/**
 * Decides when a connection needs a PINGREQ and when it is dead. It counts ticks, not time, because this process may be
 * suspended. Belongs to the connection's I/O thread.
 */
final class PingSchedule {

    static final int TICKS_PER_KEEP_ALIVE = 10;

    /**
     * The ping comes one tick early, because proxies often close an idle connection after the same time as the
     * keep-alive. nginx does so after 60 s.
     */
    private static final int TICKS_PER_PING = TICKS_PER_KEEP_ALIVE - 1;

    /**
     * The connection counts as dead after this many ticks without incoming data. That leaves more than one keep-alive
     * period for the response to the first ping.
     */
    private static final int MAX_SILENT_TICKS = 2 * TICKS_PER_KEEP_ALIVE;

    /**
     * With a shorter keep-alive, the ping comes after half the period. A broker that counts whole seconds would leave
     * too little margin for a later one.
     */
    private static final Duration SHORT_KEEP_ALIVE = Duration.ofSeconds(4);

    enum Action {
        NONE,
        PING,
        CLOSE
    }

    private final int ticksPerPing;
    private int withoutWrite;
    private int withoutRead;
    private int silent;

    PingSchedule(Duration keepAlive) {
        ticksPerPing = keepAlive.compareTo(SHORT_KEEP_ALIVE) < 0 ? TICKS_PER_KEEP_ALIVE / 2 : TICKS_PER_PING;
    }

    /**
     * Activity counts from the start of its tick, so that a ping is never late.
     *
     * @param excused whether silence proves nothing, because reading is paused or a response is queued behind data in
     *     transit
     */
    Action tick(boolean wrote, boolean read, boolean excused) {
        withoutWrite = wrote ? 1 : withoutWrite + 1;
        withoutRead = read ? 1 : withoutRead + 1;
        silent = read || excused ? 1 : silent + 1;
        if (silent >= MAX_SILENT_TICKS) {
            return Action.CLOSE;
        }
        // Writing satisfies the broker, but only reading shows that the link works.
        if (withoutWrite < ticksPerPing && withoutRead < ticksPerPing) {
            return Action.NONE;
        }
        withoutWrite = 0;
        withoutRead = 0;
        return Action.PING;
    }
}
