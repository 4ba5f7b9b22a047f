package dev.mqttdq.login;

import dev.mqttdq.cache.BoundedMap;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Tracks failed login attempts for a minute, by source: a user name and its network. A repeated wrong password counts
 * once, so a client that keeps retrying an old password does not use up the limit. Bounded: the least recently active
 * sources are evicted. Thread-safe.
 */
final class LoginThrottle {

    static final int ALLOWED = 20;
    static final Duration MEMORY = Duration.ofMinutes(1);

    private static final int SOURCES = 2000;

    private final LongSupplier nanoTime;
    private final BoundedMap<String, Past> sources = new BoundedMap<>(SOURCES);

    LoginThrottle(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    private static final class Past {

        private final Map<String, Long> wrong = new HashMap<>();
        private boolean welcome;
    }

    private Past past(String source) {
        Past past = sources.computeIfAbsent(source, unknown -> new Past());
        sources.putLast(source, past);
        long now = nanoTime.getAsLong();
        past.wrong.values().removeIf(since -> now - since >= MEMORY.toNanos());
        return past;
    }

    synchronized boolean contain(String source, String proof) {
        return past(source).wrong.containsKey(proof);
    }

    synchronized boolean areTooMany(String source) {
        return past(source).wrong.size() >= ALLOWED;
    }

    synchronized void add(String source, String proof) {
        Past past = past(source);
        if (past.wrong.size() < ALLOWED) {
            past.wrong.put(proof, nanoTime.getAsLong());
        }
    }

    /** Records a successful login from this source. */
    synchronized void welcome(String source) {
        past(source).welcome = true;
    }

    synchronized boolean isWelcome(String source) {
        return past(source).welcome;
    }
}
