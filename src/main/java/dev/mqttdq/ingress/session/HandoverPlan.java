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
 * The session that a bridge or queue uses, and its others. A session of a former node name may be another site's, so it
 * is drained only if the operator has said that this site was renamed.
 *
 * @param drained the sessions to drain and end, in order
 */
record HandoverPlan(LocalSubscription target, List<LocalSubscription> drained, RenamedTopics topics) {

    /** Plans the handover, and removes from the store the sessions that the operator has left to the original site. */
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
     * Whether the configured client ID is still that of the former name. A copy has a local broker of its own, an exact
     * ID allows no other, and an idle member of a share group would hold back a part of the messages.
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
            // An upgrade changes no client ID, unless the filters show that the name is new.
            case PENDING ->
                !Objects.requireNonNull(owners.change()).mayPredateUpgrade()
                        || !RenamedTopics.of(List.of(key), configured, store)
                                .successors()
                                .isEmpty();
        };
    }
}
