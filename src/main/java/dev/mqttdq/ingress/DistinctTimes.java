package dev.mqttdq.ingress;

import dev.mqttdq.message.ApplicationMessage;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Gives each message of a topic its own millisecond of arrival, because a time series database keeps only one point per
 * topic and time. The time is stored with the message, so a duplicate repeats it. Thread-safe.
 */
final class DistinctTimes {

    /**
     * How far a time may be moved ahead. That is enough for the 1,000 messages that mosquitto holds by default. In a
     * larger burst on one topic, some messages share a time.
     */
    private static final long MAX_LEAD_MILLIS = 1_000;

    /** The last time of each topic, until it has passed. The least recently used topic is first. */
    private final Map<String, Long> lastTimes = new LinkedHashMap<>(16, 0.75f, true);

    synchronized ApplicationMessage stamp(ApplicationMessage message) {
        long now = message.arrivedAtMillis();
        forgetPassedTimes(now);
        long next = Math.max(now, lastTimes.getOrDefault(message.topic(), now - 1) + 1);
        long time = Math.min(next, now + MAX_LEAD_MILLIS);
        lastTimes.put(message.topic(), time);
        return time == now ? message : message.withArrival(time);
    }

    private void forgetPassedTimes(long now) {
        for (Iterator<Long> times = lastTimes.values().iterator(); times.hasNext(); ) {
            long time = times.next();
            // Also remove a time that is far ahead, which happens when the clock steps back with Kafka. It would
            // otherwise keep all later entries from being removed.
            if (time >= now && time <= now + 2 * MAX_LEAD_MILLIS) {
                return;
            }
            times.remove();
        }
    }
}
