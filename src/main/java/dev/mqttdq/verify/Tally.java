package dev.mqttdq.verify;

import dev.mqttdq.config.Route;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.response.Verification;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Matches arrivals with the probe's messages by payload, and ignores all other messages. Thread-safe. */
final class Tally {

    /** With {@code arrival_wrap}, the probe's text is the last value of a JSON object. */
    private static final Pattern WRAPPED = Pattern.compile(":\"(" + TestMessage.PREFIX + "[^\"]*)\"}$");

    private final LongSupplier nanoTime;
    private final Map<String, Long> publishedAt = new HashMap<>();
    private final Map<String, Long> latencyMillis = new HashMap<>();
    private int duplicates;

    Tally(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    synchronized void publishing(String payload) {
        publishedAt.put(payload, nanoTime.getAsLong());
    }

    synchronized void arrived(String received) {
        Matcher wrapped = WRAPPED.matcher(received);
        String payload = wrapped.find() ? wrapped.group(1) : received;
        Long start = publishedAt.get(payload);
        if (start != null
                && latencyMillis.putIfAbsent(payload, TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - start))
                        != null) {
            duplicates++;
        }
    }

    synchronized int delivered() {
        return latencyMillis.size();
    }

    synchronized Verification result(
            Route route, String topic, int sent, Verification.Outcome outcome, @Nullable String reason) {
        List<Long> sorted = latencyMillis.values().stream().sorted().toList();
        int delivered = sorted.size();
        return new Verification(
                route.bridge(),
                topic,
                route.remoteTopic(),
                outcome,
                reason,
                sent,
                delivered,
                Math.max(0, sent - delivered),
                duplicates,
                sorted.isEmpty() ? null : sorted.get(delivered / 2),
                sorted.isEmpty() ? null : sorted.get(delivered - 1),
                null);
    }
}
