package dev.mqttdq.ingress.session.retained;

import dev.mqttdq.message.TopicFilter;

/**
 * Derives MQTT 5 subscription identifiers from filters. Broker sessions store them, so the formulas must not change.
 */
public final class SubscriptionIdentifiers {

    private static final int LARGEST = 268_435_455;

    private SubscriptionIdentifiers() {}

    /**
     * The usual identifier of a filter. It does not depend on the other filters, because the broker may still hold
     * messages from before those changed.
     */
    public static int of(TopicFilter filter) {
        return 1 + Math.floorMod(filter.value().hashCode(), LARGEST);
    }

    /** The identifier that marks the retained messages which a {@link RetainedReplay} has requested. */
    public static int ofReplay(TopicFilter filter) {
        return 1 + (of(filter) + LARGEST / 2) % LARGEST;
    }
}
