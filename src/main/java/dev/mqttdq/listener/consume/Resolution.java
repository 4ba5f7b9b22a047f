package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.dispatch.QueueTopic.Scope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** The queue that a topic of a SUBSCRIBE means, or why there is none. */
public sealed interface Resolution permits Resolution.Resolved, Rejection {

    /** @param plain whether the client has named no queue, and so can read only one group */
    record Resolved(QueueTopic topic, boolean plain) implements Resolution {

        /** Narrows what the ACL allows for the topic. */
        public Set<Scope> scopes(Set<Scope> allowed) {
            if (!plain) {
                return allowed;
            }
            return allowed.contains(Scope.ONE_GROUP) ? Set.of(Scope.ONE_GROUP) : Set.of();
        }
    }

    /** @param acl what the client may read with a topic */
    static Resolution of(
            String requested, Supplier<List<MessageQueueSettings>> queues, Function<QueueTopic, Set<Scope>> acl) {
        Optional<QueueTopic> named = QueueTopic.parse(requested);
        if (named.isPresent()) {
            return new Resolved(named.get(), false);
        }
        if (requested.matches("(?s)\\$(queue|q|share)/.*")) {
            return Rejection.INVALID;
        }
        return ofPlain(requested, queues.get(), acl);
    }

    /** A reason names a queue or its filter only to a client that may read it. */
    private static Resolution ofPlain(
            String filter, List<MessageQueueSettings> queues, Function<QueueTopic, Set<Scope>> acl) {
        List<QueueTopic> matching = new ArrayList<>();
        Rejection otherwise = Rejection.NO_QUEUE;
        for (MessageQueueSettings queue : queues) {
            QueueTopic topic = QueueTopic.ofPlain(queue.name(), filter).orElse(null);
            if (!queue.servesDevices() || topic == null || !topic.overlaps(queue)) {
                continue;
            }
            boolean allowed = acl.apply(topic).contains(Scope.ONE_GROUP);
            boolean selectsGroup = topic.targetIn(queue).isPresent();
            if (allowed && selectsGroup) {
                matching.add(topic);
            } else if (allowed) {
                otherwise = Rejection.noGroup(topic, queue);
            } else if (selectsGroup) {
                otherwise = Rejection.NOT_ALLOWED;
            }
        }
        return switch (matching.size()) {
            case 0 -> otherwise;
            case 1 -> new Resolved(matching.get(0), true);
            default ->
                Rejection.ambiguous(matching.get(0).name(), matching.get(1).name());
        };
    }
}
