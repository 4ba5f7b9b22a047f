package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.monitor.BrokerDropWatch;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.SessionMember;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * A bridge's part in a source session, which other bridges share if they subscribe with the same exact client ID.
 * Thread-safe.
 */
final class StoredSessionMember implements SessionMember {

    private final String key;
    private final Supplier<Map<String, String>> members;
    private final TopicFilters wanted;
    private final TopicFilters stored;
    private volatile boolean leaving;

    /** @param wanted the configured filters; none for a bridge that only has to be removed from the session */
    StoredSessionMember(String key, String server, SessionStore store, TopicFilters wanted) {
        this(key, () -> store.members(key, server), wanted, store.filters(key));
    }

    /** @param subscribed the filters that the session may have, as they appear in SUBSCRIBE */
    StoredSessionMember(
            String key, Supplier<Map<String, String>> members, TopicFilters wanted, List<String> subscribed) {
        this.key = key;
        this.members = members;
        this.wanted = wanted;
        stored = LocalSubscription.withoutShareGroup(subscribed);
    }

    void setLeaving(boolean leaving) {
        this.leaving = leaving;
    }

    @Override
    public String id() {
        return key;
    }

    @Override
    public Map<String, String> members() {
        return members.get();
    }

    @Override
    public Claim claim(String topic) {
        if (wanted.matches(topic) || BrokerDropWatch.watches(topic)) {
            return leaving ? Claim.FORMER : Claim.CURRENT;
        }
        return stored.matches(topic) || wanted.mayDeliverRewritten(topic) ? Claim.FORMER : Claim.NONE;
    }

    @Override
    public Collection<String> filters() {
        return leaving
                ? List.of()
                : wanted.widest().stream().map(TopicFilter::value).toList();
    }
}
