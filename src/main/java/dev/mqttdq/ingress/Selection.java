package dev.mqttdq.ingress;

import dev.mqttdq.message.Hops;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.InboundPublish;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which of the messages of a broker are taken.
 *
 * @param filter what is subscribed to
 * @param excluded what is not wanted even so
 * @param maxHops times a message may have been forwarded before it is taken for a loop; 0: not counted
 * @param site whose messages are not wanted back; null for none
 */
public record Selection(
        TopicFilters filter,
        TopicFilters excluded,
        int maxHops,
        @Nullable String site) {

    /** All that matches. */
    public static Selection of(TopicFilter filter) {
        return new Selection(new TopicFilters(List.of(filter)), TopicFilters.NONE, 0, null);
    }

    /**
     * Whether a message is skipped without being counted.
     *
     * @param includeOwn whether to accept a message that this site has forwarded before, unless it has used up its hops
     */
    boolean leavesOut(InboundPublish publish, boolean includeOwn) {
        if (excluded.matches(publish.topic())) {
            return true;
        }
        return site != null
                && Hops.ledThrough(site, publish.properties())
                && (!includeOwn || (maxHops > 0 && Hops.of(publish.properties()) >= maxHops));
    }
}
