package dev.mqttdq.mqtt;

import java.util.HexFormat;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a persistent session at the broker by a subscription to a random topic, the <i>marker</i>. After a
 * reconnect, the subscription exists only if the session is still the same. The Session Present flag does not prove
 * that: an unanswered attempt of our own, or another client with the same ID, may have replaced the session with an
 * empty one.
 *
 * @param expected the topic of the session that is to be resumed; null if a new session is wanted
 * @param fresh the topic to subscribe to if the broker starts a new session
 * @param checks how often the expected session has been checked before
 */
public record SessionMarker(@Nullable String expected, String fresh, int checks) {

    /**
     * With MQTT 5, a check unsubscribes to learn whether the subscription existed, and the response may be lost. So a
     * new session gets this many subscriptions, one for each later check.
     */
    public static final int MAX_CHECKS = 10;

    /** Wildcard subscribers do not receive topics that start with $. */
    private static final String PREFIX = "$mqtt-dq/session/";

    private static final String UNRESERVED_PREFIX = unreserved(PREFIX);
    private static final Pattern ID = Pattern.compile("[0-9a-f]{16}");

    /** Returns the topic of the subscription that the check with this number removes. */
    public static String ofCheck(String topic, int check) {
        return topic + check;
    }

    /** The same topic without the $, for brokers that reserve such topics. */
    public static String unreserved(String topic) {
        return topic.substring(1);
    }

    /**
     * Whether this is the empty message to the {@link #unreserved} topic of any marker, which wildcard subscribers
     * receive.
     */
    public static boolean isMarkerMessage(String topic, byte[] payload) {
        return payload.length == 0
                && topic.startsWith(UNRESERVED_PREFIX)
                && ID.matcher(topic.substring(UNRESERVED_PREFIX.length())).matches();
    }

    /** Creates a marker with a new random topic. */
    public static SessionMarker expecting(@Nullable String topic, int checks, RandomGenerator random) {
        return new SessionMarker(topic, PREFIX + HexFormat.of().toHexDigits(random.nextLong()), checks);
    }
}
