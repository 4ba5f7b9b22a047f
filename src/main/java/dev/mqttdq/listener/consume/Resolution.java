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

/** The queues that a topic filter in a SUBSCRIBE refers to, or the reason why there is none. */
public sealed interface Resolution permits Resolution.Granted, Rejection {

    record Granted(List<Resolved> queues) implements Resolution {}

    /**
     * A subscription to one queue.
     *
     * @param plain whether the client sent an ordinary filter that names no queue. It can then read only the one group
     *     that the filter selects.
     */
    record Resolved(QueueTopic topic, boolean plain) {

        /**
         * Reduces the scopes that the ACL allows to those that this subscription can use: only one group, if it is
         * plain.
         */
        public Set<Scope> scopes(Set<Scope> allowed) {
            if (!plain) {
                return allowed;
            }
            return allowed.contains(Scope.ONE_GROUP) ? Set.of(Scope.ONE_GROUP) : Set.of();
        }
    }

    /**
     * Finds the queues for a requested topic filter.
     *
     * @param formerNames returns the earlier names of a renamed queue, under which it still serves subscriptions
     * @param acl returns the scopes in which the client may read with a given subscription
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

    /**
     * Finds the device queues in which a plain filter selects a group that the client may read. A rejection reveals
     * details of a queue, such as its filter, only to a client that may read that queue.
     */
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
        // Prefer the queues in which the filter covers a whole group. In a queue that it matches only in part, the
        // commands that it does not match would be dead-lettered, although the filter was meant for another queue.
        List<Resolved> matching = covered.isEmpty() ? partly : covered;
        return matching.isEmpty() ? otherwise : new Granted(List.copyOf(matching));
    }

    /**
     * Converts a plain filter into a subscription to this queue. If the ACL rules allow it only under a former name of
     * the queue, that name is used: a renamed queue serves its former name until another queue takes it.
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
