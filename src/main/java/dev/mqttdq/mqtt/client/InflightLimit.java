package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.util.Optional;

/**
 * The limits on a connection's messages in flight that a broker has enforced without announcing them.
 *
 * @param broker the settings for which they hold
 */
record InflightLimit(BrokerSettings broker, int messages, int qos2) {

    private static final int NONE = Integer.MAX_VALUE;

    static InflightLimit none(BrokerSettings broker) {
        return new InflightLimit(broker, NONE, NONE);
    }

    /**
     * Returns lower limits after the broker has closed a connection with this many messages in flight. If the QoS 2
     * messages exceeded EMQX's default limit, that limit is tried first; otherwise one of the numbers is halved.
     */
    InflightLimit below(int sentMessages, int sentQos2) {
        int ofEmqx = Profile.EMQX.limits().inflightQos2();
        if (sentQos2 > ofEmqx) {
            return new InflightLimit(broker, messages, Math.min(qos2, ofEmqx));
        }
        if (sentMessages < 2) {
            return this;
        }
        if (sentQos2 * 2 > sentMessages) {
            return new InflightLimit(broker, messages, Math.min(qos2, sentQos2 / 2));
        }
        return new InflightLimit(broker, Math.min(messages, sentMessages / 2), qos2);
    }

    /** Empty unless a limit was lowered. */
    Optional<Warning> warning() {
        if (messages == NONE && qos2 == NONE) {
            return Optional.empty();
        }
        boolean ofQos2 = qos2 < messages;
        String advice = "To avoid such closes and their duplicates, lower max_inflight in the bridges";
        if (ofQos2 && broker.profile() == null) {
            advice += ", or for EMQX set " + broker.key() + ".profile = emqx";
        } else if (ofQos2) {
            advice += ", or set " + broker.key() + ".profile_limits.max_inflight_qos2 = " + qos2;
        }
        return Optional.of(WarningKind.INFLIGHT_LIMITED.with(
                broker.displayName() + " has closed a connection with 147 (receive maximum exceeded), so at most "
                        + (ofQos2 ? qos2 + " QoS 2" : messages) + " messages are in flight per connection",
                advice));
    }
}
