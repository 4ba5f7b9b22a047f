package dev.mqttdq.ingress.session;

import dev.mqttdq.message.Hops;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.InboundPublish;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the messages that a bridge or queue accepts from its source.
 *
 * @param filter the topics to subscribe to
 * @param excluded the topics to skip although they match
 * @param maxHops the number of earlier forwardings at which a message counts as looping; 0 for no limit
 * @param site the site whose own messages are skipped; null for none
 */
public record Selection(
        TopicFilters filter,
        TopicFilters excluded,
        int maxHops,
        @Nullable String site) {

    /** Accepts every matching message. */
    public static Selection of(TopicFilter filter) {
        return new Selection(new TopicFilters(List.of(filter)), TopicFilters.NONE, 0, null);
    }

    /**
     * Whether a message is skipped without being counted.
     *
     * @param includeOwn whether to accept a message that this site has forwarded before, unless it has used up its hops
     */
    public boolean skips(InboundPublish publish, boolean includeOwn) {
        if (excluded.matches(publish.topic())) {
            return true;
        }
        return site != null
                && Hops.ledThrough(site, publish.properties())
                && (!includeOwn || (maxHops > 0 && Hops.of(publish.properties()) >= maxHops));
    }
}
