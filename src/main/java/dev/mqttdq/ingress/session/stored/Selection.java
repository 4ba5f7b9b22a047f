package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.batch.Receipt;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.Hops;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the messages that a bridge or queue accepts from its source.
 *
 * @param filter the topics to subscribe to
 * @param excluded the topics to skip although they match
 * @param maxHops the number of earlier forwardings at which a message counts as looping; 0 for no limit
 * @param site the site whose own messages are skipped; null for none
 * @param unbatch whether the matching messages are batches, to whose contents the other rules apply as well
 */
public record Selection(
        TopicFilters filter,
        TopicFilters excluded,
        int maxHops,
        @Nullable String site,
        boolean unbatch) {

    public static final String LOOP_CAUSE = "it was already forwarded max_hops times, which indicates a bridge loop";

    /**
     * The suffix of the topic on which {@code verify} tests a source broker. Nothing forwards or stores such messages.
     */
    public static final String PROBE_SUFFIX = "/mqtt-dq-first-hop";

    /** Accepts every matching message. */
    public static Selection of(TopicFilter filter) {
        return new Selection(new TopicFilters(List.of(filter)), TopicFilters.NONE, 0, null, false);
    }

    public static Selection of(BridgeSettings bridge) {
        return new Selection(
                bridge.filterTopic(), bridge.excluded(), bridge.maxHops(), bridge.site(), bridge.unbatch());
    }

    public boolean takes(String topic) {
        return filter.matches(topic) && !excludes(topic);
    }

    /** Whether the topic is skipped although it may match. */
    public boolean excludes(String topic) {
        return excluded.matches(topic) || isInternal(topic);
    }

    /**
     * Whether the topic is one that no bridge forwards: that of a test, or of the receipts that concern only the two
     * ends of one batched link.
     */
    public static boolean isInternal(String topic) {
        return Receipt.isTopic(topic) || topic.endsWith(PROBE_SUFFIX);
    }

    /**
     * Whether to skip a message because this site has forwarded it before.
     *
     * @param includeOwn whether to accept such a message nevertheless, unless it has reached {@code max_hops}
     */
    public boolean isEcho(MessageProperties properties, byte[] payload, boolean includeOwn) {
        return site != null && Hops.ledThrough(site, properties, payload) && (!includeOwn || isLooping(properties));
    }

    /** Whether a message has already been forwarded {@code max_hops} times. */
    public boolean isLooping(MessageProperties properties) {
        return maxHops > 0 && Hops.of(properties) >= maxHops;
    }
}
