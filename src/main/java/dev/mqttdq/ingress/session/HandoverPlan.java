package dev.mqttdq.ingress.session;

import dev.mqttdq.config.NameChange.Answer;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionOwners;
import dev.mqttdq.ingress.session.stored.SessionStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Plans which broker session a bridge or queue uses, and which of its other stored sessions must be drained and ended.
 * A session of a former node name may be another site's, so it is drained only if the operator has said that this site
 * was renamed.
 *
 * @param drained the sessions to drain and end, in order
 */
record HandoverPlan(LocalSubscription target, List<LocalSubscription> drained, RenamedTopics topics) {

    /**
     * Plans the handover. If the operator has said that this site is a copy, it also removes the original site's
     * sessions from the store.
     */
    static HandoverPlan prepare(LocalSubscription subscription, SessionStore store) {
        SessionOwners owners = store.owners();
        LocalSubscription configured = subscription.withClientId(subscription.targetClientId());
        LocalSubscription target = mustAvoid(configured, store)
                ? configured.withClientId(owners.besides(configured.clientId()))
                : configured;
        List<String> used = new ArrayList<>(List.of(target.clientId()));
        List<LocalSubscription> drained = new ArrayList<>();
        for (String key : store.clientIds(target.bridge(), target.source().server())) {
            if (key.equals(target.clientId())) {
                continue;
            }
            if (owners.isOurs(key)) {
                used.add(key);
                drained.add(new LocalSubscription(
                        target.bridge(),
                        owners.formerLogin(key, target.source()),
                        target.wanted(),
                        key,
                        target.shareGroup()));
            } else if (owners.answer(key) == Answer.COPIED) {
                owners.disown(key);
                store.ended(key);
            }
        }
        return new HandoverPlan(target, drained, RenamedTopics.of(used, target, store));
    }

    /**
     * Whether the configured client ID must be replaced by another, because its session was created under the former
     * node name and may belong to another site. It is never replaced at the local broker, because a cloned site has its
     * own local broker; with a fixed {@code clientid}, which allows no other; or in a share group, where an idle member
     * would hold back a part of the messages.
     */
    private static boolean mustAvoid(LocalSubscription configured, SessionStore store) {
        SessionOwners owners = store.owners();
        BrokerSettings source = configured.source();
        String key = configured.clientId();
        Answer answer = owners.answer(key);
        if (answer == null || source.isLocal() || source.link().clientid() != null || configured.shareGroup() != null) {
            return false;
        }
        return switch (answer) {
            case COPIED -> true;
            case RENAMED -> !owners.formerLogin(key, source).equals(source);
            // Release 0.5.0 did not record changes of the node name, so the change may be old. An upgrade must not
            // change the client ID then, unless stored filters still contain the former name, which shows that the
            // change is recent.
            case PENDING ->
                !Objects.requireNonNull(owners.change()).mayPredateUpgrade()
                        || !RenamedTopics.of(List.of(key), configured, store)
                                .successors()
                                .isEmpty();
        };
    }
}
