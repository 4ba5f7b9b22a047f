package dev.mqttdq.queues.registry;

import dev.mqttdq.config.settings.MessageQueueSettings;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The settings and identity of a queue.
 *
 * @param id unique across queues of the same name, so that a recreated queue inherits neither messages nor a broker
 *     session
 * @param declared whether the configuration declares it, so that REST cannot delete or change it
 * @param formerNames the names whose subscriptions it has taken over, the latest first
 */
public record QueueDefinition(MessageQueueSettings settings, String id, boolean declared, List<String> formerNames) {

    private static final int MAX_FORMER_NAMES = 100;

    /** A queue whose only former name, if any, is its {@code renamed_from}. */
    public QueueDefinition(MessageQueueSettings settings, String id, boolean declared) {
        this(settings, id, declared, Stream.ofNullable(settings.renamedFrom()).toList());
    }

    /**
     * A copy with other settings. If their {@code renamed_from} differs from the present one, it replaces all former
     * names.
     */
    QueueDefinition with(MessageQueueSettings next, boolean nowDeclared) {
        if (Objects.equals(next.renamedFrom(), settings.renamedFrom())) {
            return new QueueDefinition(next, id, nowDeclared, formerNames);
        }
        return new QueueDefinition(next, id, nowDeclared);
    }

    QueueDefinition renamed(String to) {
        List<String> names = Stream.concat(Stream.of(name()), formerNames.stream())
                .filter(former -> !former.equals(to))
                .limit(MAX_FORMER_NAMES)
                .toList();
        return new QueueDefinition(settings.renamed(to), id, declared, names);
    }

    QueueDefinition withoutFormerName(String name) {
        List<String> others =
                formerNames.stream().filter(former -> !former.equals(name)).toList();
        return new QueueDefinition(settings, id, declared, others);
    }

    /**
     * Whether the former names differ from what {@code renamed_from} implies, so that they must be stored separately.
     */
    boolean hasNameHistory() {
        return !equals(new QueueDefinition(settings, id, declared));
    }

    public String name() {
        return settings.name();
    }
}
