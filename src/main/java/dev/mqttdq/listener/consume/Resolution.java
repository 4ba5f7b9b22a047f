package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.dispatch.QueueTopic.Scope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The queues that a topic of a SUBSCRIBE means, or why there is none. */
public sealed interface Resolution permits Resolution.Granted, Rejection {

    record Granted(List<Resolved> queues) implements Resolution {}

    /** @param plain whether the client has named no queue, and so can read only one group, which the topic selects */
    record Resolved(QueueTopic topic, boolean plain) {

        /** Narrows what the ACL allows for the topic. */
        public Set<Scope> scopes(Set<Scope> allowed) {
            if (!plain) {
                return allowed;
            }
            return allowed.contains(Scope.ONE_GROUP) ? Set.of(Scope.ONE_GROUP) : Set.of();
        }
    }

    /**
     * @param formerNames those of a queue's name that it still serves
     * @param acl what the client may read with a topic
     */
    static Resolution of(
            String requested,
            Supplier<List<MessageQueueSettings>> queues,
            Function<String, List<String>> formerNames,
            Function<QueueTopic, Set<Scope>> acl) {
        Optional<QueueTopic> named = QueueTopic.parse(requested);
        if (named.isPresent()) {
            return new Granted(List.of(new Resolved(named.get(), false)));
        }
        if (!isPlain(requested)) {
            return Rejection.INVALID;
        }
        return ofPlain(requested, queues.get(), formerNames, acl);
    }

    /** Whether the topic is an ordinary filter, which names no queue. */
    static boolean isPlain(String topic) {
        return !MessageQueueSettings.isOfListener(topic) && !topic.startsWith("$share/");
    }

    /** A reason names a queue or its filter only to a client that may read it. */
    private static Resolution ofPlain(
            String filter,
            List<MessageQueueSettings> queues,
            Function<String, List<String>> formerNames,
            Function<QueueTopic, Set<Scope>> acl) {
        List<Resolved> covered = new ArrayList<>();
        List<Resolved> partly = new ArrayList<>();
        Rejection otherwise = Rejection.NO_QUEUE;
        for (MessageQueueSettings queue : queues) {
            QueueTopic topic =
                    topicIn(queue, filter, formerNames.apply(queue.name()), acl).orElse(null);
            if (!queue.servesDevices() || topic == null || !topic.overlaps(queue)) {
                continue;
            }
            QueueTopic group = topic.wholeGroupIn(queue).orElse(null);
            boolean allowed = acl.apply(group == null ? topic : group).contains(Scope.ONE_GROUP);
            if (allowed && group != null) {
                (topic.targetIn(queue).isPresent() ? covered : partly).add(new Resolved(group, true));
            } else if (allowed) {
                otherwise = Rejection.noGroup(topic, queue);
            } else if (group != null) {
                otherwise = Rejection.NOT_ALLOWED;
            }
        }
        // A filter that is meant for one queue must not dead-letter the commands of another that it merely overlaps.
        List<Resolved> matching = covered.isEmpty() ? partly : covered;
        return matching.isEmpty() ? otherwise : new Granted(List.copyOf(matching));
    }

    /**
     * The filter as a subscription to this queue. The rules may still have a former name of the queue, which serves its
     * subscriptions until another queue takes it.
     */
    private static Optional<QueueTopic> topicIn(
            MessageQueueSettings queue, String filter, List<String> formerNames, Function<QueueTopic, Set<Scope>> acl) {
        Optional<QueueTopic> current = QueueTopic.ofPlain(queue.name(), filter);
        if (formerNames.isEmpty()) {
            return current;
        }
        Predicate<QueueTopic> isAllowed =
                topic -> acl.apply(topic.wholeGroupIn(queue).orElse(topic)).contains(Scope.ONE_GROUP);
        return current.filter(isAllowed)
                .or(() -> formerNames.stream()
                        .flatMap(former -> QueueTopic.ofPlain(former, filter).stream())
                        .filter(isAllowed)
                        .findFirst())
                .or(() -> current);
    }
}
