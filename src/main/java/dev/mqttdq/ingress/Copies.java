package dev.mqttdq.ingress;

import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.InboundPublish;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tells the copies of a message from other messages, where the filters of a session overlap: a broker may send one for each that
 * matches, and then says in each for which (MQTT 5.0 section 3.3.4). Who sends one for all names them all.
 *
 * <p>A message is one more copy when it comes for another filter, with the topic and payload of one that was taken, and that one's
 * copy for this filter has not come yet. So nothing is ever missed: of equal messages as many are taken as were published. A copy
 * that comes more than {@value #AWAITED} messages later is taken for another message. Belongs to the thread of the connection.
 */
final class Copies {

    private static final int AWAITED = 1_000;
    private static final int LARGEST_IDENTIFIER = 268_435_455;

    private final Map<Integer, TopicFilter> filters = new LinkedHashMap<>();
    /** The usual identifier of a filter, by the one that it has during a {@link RetainedReplay}. */
    private final Map<Integer, Integer> usualIdentifiers = new HashMap<>();

    private final Deque<Taken> incomplete = new ArrayDeque<>();

    /** @param missing the filters for which no copy has come yet */
    private record Taken(String topic, byte[] digest, Set<Integer> missing) {}

    /** @param subscription what is subscribed to; without filters that overlap no message has copies */
    Copies(LocalSubscription subscription) {
        if (subscription.areCopiesNumbered()) {
            for (TopicFilter filter : subscription.filters()) {
                filters.put(identifier(filter), filter);
                usualIdentifiers.put(replayIdentifier(filter), identifier(filter));
            }
        }
    }

    /** The same whatever other filters there are, since the broker may hold messages from before a change of them. */
    static int identifier(TopicFilter filter) {
        return 1 + Math.floorMod(filter.value().hashCode(), LARGEST_IDENTIFIER);
    }

    static int replayIdentifier(TopicFilter filter) {
        return 1 + (identifier(filter) + LARGEST_IDENTIFIER / 2) % LARGEST_IDENTIFIER;
    }

    /** Whether this is one more copy of a message that was taken. */
    boolean isOneMore(InboundPublish publish) {
        if (filters.isEmpty() || publish.subscriptions().isEmpty()) {
            return false;
        }
        List<Integer> identifiers = publish.subscriptions().stream()
                .map(identifier -> usualIdentifiers.getOrDefault(identifier, identifier))
                .toList();
        Set<Integer> missing = new HashSet<>();
        filters.forEach((identifier, filter) -> {
            if (filter.matches(publish.topic())) {
                missing.add(identifier);
            }
        });
        if (!missing.removeAll(identifiers) || missing.isEmpty()) {
            return false;
        }
        byte[] digest = digest(publish.payload());
        for (Iterator<Taken> all = incomplete.descendingIterator(); all.hasNext(); ) {
            Taken one = all.next();
            if (one.topic.equals(publish.topic())
                    && Arrays.equals(one.digest, digest)
                    && one.missing.removeAll(identifiers)) {
                if (one.missing.isEmpty()) {
                    all.remove();
                }
                return true;
            }
        }
        incomplete.add(new Taken(publish.topic(), digest, missing));
        if (incomplete.size() > AWAITED) {
            incomplete.remove();
        }
        return false;
    }

    private static byte[] digest(byte[] payload) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(payload);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has it", e);
        }
    }
}
