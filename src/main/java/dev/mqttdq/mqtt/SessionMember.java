package dev.mqttdq.mqtt;

import java.util.Collection;
import java.util.Map;

/**
 * One subscriber's part in a broker session that several bridges may share. Called on an I/O thread; no method may
 * block.
 */
public interface SessionMember {

    /** How a member relates to a topic. A message goes to the members with the strongest claim. */
    enum Claim {
        NONE,
        /** The topic matches a filter that the member used before and is unsubscribing from. */
        FORMER,
        CURRENT
    }

    /** Unique within the session. */
    String id();

    /**
     * The bridge names, by ID, of all members that have subscriptions in the session, whether they are running or not.
     */
    Map<String, String> members();

    Claim claim(String topic);

    /** The filters that no other member may unsubscribe. */
    Collection<String> filters();
}
