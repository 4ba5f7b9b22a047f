package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.retained.RetainedReplay;
import dev.mqttdq.ingress.session.retained.SubscriptionIdentifiers;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.packet.InboundPublish;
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
 * Removes the duplicates that overlapping filters cause. A broker may send one copy of a message for each matching
 * filter, each with that filter's subscription identifier, or a single copy with all identifiers (MQTT 5.0 section
 * 3.3.4).
 *
 * <p>A message is a duplicate if an accepted message had the same topic and payload, and its copy for this filter is
 * still missing. Identical messages are therefore accepted as often as they were published. A copy that arrives more
 * than {@value #WINDOW} messages later counts as a new message. Belongs to the connection's thread.
 */
final class OverlapDeduplicator {

    private static final int WINDOW = 1_000;

    private final Map<Integer, TopicFilter> filters = new LinkedHashMap<>();
    /** The usual identifier of a filter, by the one that it has during a {@link RetainedReplay}. */
    private final Map<Integer, Integer> usualIdentifiers = new HashMap<>();

    private final Deque<Accepted> incomplete = new ArrayDeque<>();

    /** @param missing the filters for which no copy has arrived yet */
    private record Accepted(String topic, byte[] digest, Set<Integer> missing) {}

    OverlapDeduplicator(LocalSubscription subscription) {
        if (subscription.needsIdentifiers()) {
            for (TopicFilter filter : subscription.filters()) {
                filters.put(SubscriptionIdentifiers.of(filter), filter);
                usualIdentifiers.put(SubscriptionIdentifiers.ofReplay(filter), SubscriptionIdentifiers.of(filter));
            }
        }
    }

    boolean isDuplicate(InboundPublish publish) {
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
        for (Iterator<Accepted> all = incomplete.descendingIterator(); all.hasNext(); ) {
            Accepted one = all.next();
            if (one.topic.equals(publish.topic())
                    && Arrays.equals(one.digest, digest)
                    && one.missing.removeAll(identifiers)) {
                if (one.missing.isEmpty()) {
                    all.remove();
                }
                return true;
            }
        }
        incomplete.add(new Accepted(publish.topic(), digest, missing));
        if (incomplete.size() > WINDOW) {
            incomplete.remove();
        }
        return false;
    }

    private static byte[] digest(byte[] payload) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(payload);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform provides SHA-256", e);
        }
    }
}
