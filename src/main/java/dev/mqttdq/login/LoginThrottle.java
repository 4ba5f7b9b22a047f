package dev.mqttdq.login;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Remembers for a minute what was tried in vain, by source: a name and where it comes from. The same wrong password again is no
 * guess, so that a client that tries its old one for ever uses up nothing. Bounded: of many sources, those are forgotten that
 * were quiet for longest. Thread-safe.
 */
final class LoginThrottle {

    static final int ALLOWED = 20;
    static final Duration MEMORY = Duration.ofMinutes(1);

    private static final int SOURCES = 2000;

    private final LongSupplier nanoTime;
    private final Map<String, Past> sources = new LinkedHashMap<>(16, 0.75f, true) {

        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Past> eldest) {
            return size() > SOURCES;
        }
    };

    LoginThrottle(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    private static final class Past {

        private final Map<String, Long> wrong = new HashMap<>();
        private boolean welcome;
    }

    private Past past(String source) {
        Past past = sources.computeIfAbsent(source, unknown -> new Past());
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

    /** The right password came from there. */
    synchronized void welcome(String source) {
        past(source).welcome = true;
    }

    synchronized boolean isWelcome(String source) {
        return past(source).welcome;
    }
}
