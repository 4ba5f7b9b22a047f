package dev.mqttdq.queues.registry;

import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.value.SitePlaceholders;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges the queues that one configuration declares into the existing ones. Used once, by one thread.
 *
 * <p>A declared queue that is removed from the configuration stays as an API-created one, so that omitting a line
 * deletes no messages. A queue that another names in {@code renamed_from} continues under the new name, and gets its
 * old one back if the earlier configuration is restored. An API-created queue that is declared later becomes a declared
 * one. If the configuration has another filter or last-value flag than the existing queue of that name, the queue stays
 * unchanged, and {@link #conflicts} reports it.
 *
 * <p>As an exception, a filter that is declared with {@link SitePlaceholders} does change when the site is renamed or
 * copied, so that it contains the site's new name or ID.
 */
final class DeclarationMerge {

    private static final Logger log = LoggerFactory.getLogger(QueueRegistry.class);

    private final MessageQueuesSettings settings;
    private final Map<String, Object> templates;
    private final Supplier<String> ids;
    private final List<String> conflicts = new ArrayList<>();

    /** @param templates see {@link Configuration#templates} */
    DeclarationMerge(MessageQueuesSettings settings, Map<String, Object> templates, Supplier<String> ids) {
        this.settings = settings;
        this.templates = templates;
        this.ids = ids;
    }

    /** Describes each declaration that {@link #applyTo} could not apply. */
    List<String> conflicts() {
        return conflicts;
    }

    SortedMap<String, QueueDefinition> applyTo(SortedMap<String, QueueDefinition> existing) {
        SortedMap<String, QueueDefinition> queues = new TreeMap<>(existing);
        settings.declared().forEach((name, wanted) -> {
            String former = wanted.renamedFrom();
            if (former != null && queues.containsKey(former) && !queues.containsKey(name)) {
                QueueRegistry.renamed(queues, former, name);
            } else if (!queues.containsKey(name)) {
                findRenamed(queues, wanted).ifPresent(renamed -> QueueRegistry.renamed(queues, renamed, name));
            }
        });
        queues.replaceAll((name, queue) ->
                queue.declared() && !settings.declared().containsKey(name) ? undeclared(queue) : queue);
        settings.declared().forEach((name, wanted) -> {
            QueueDefinition present = queues.get(name);
            if (present == null) {
                queues.put(name, new QueueDefinition(wanted, ids.get(), true));
            } else {
                MessageQueueSettings typed =
                        settings.untyped().contains(name) ? wanted.withTypeOf(present.settings()) : wanted;
                queues.put(name, present.with(applicable(typed, present.settings()), true));
            }
        });
        return queues;
    }

    /** The queue whose rename this configuration takes back, by declaring its former name in place of its new one. */
    private Optional<String> findRenamed(SortedMap<String, QueueDefinition> queues, MessageQueueSettings wanted) {
        return queues.values().stream()
                .filter(queue -> queue.declared()
                        && wanted.name().equals(queue.settings().renamedFrom()))
                .filter(queue -> queue.settings().topicFilter().equals(wanted.topicFilter()))
                .map(QueueDefinition::name)
                .filter(name -> !settings.declared().containsKey(name))
                .filter(name ->
                        settings.declared().values().stream().noneMatch(other -> name.equals(other.renamedFrom())))
                .findFirst();
    }

    private static QueueDefinition undeclared(QueueDefinition queue) {
        log.warn(
                "Queue {}: no longer declared in the configuration; it keeps storing {} until you delete it through the API",
                queue.name(),
                queue.settings().topicFilter().value());
        return queue.with(queue.settings(), false);
    }

    /** The wanted settings, or the current ones if the existing queue cannot be changed to them. */
    private MessageQueueSettings applicable(MessageQueueSettings wanted, MessageQueueSettings current) {
        // A changed filter is allowed if the queue had or will have no source, because the filter then selects no
        // messages.
        boolean filterFits =
                current.topicFilter().equals(wanted.topicFilter()) || !current.hasSource() || !wanted.hasSource();
        if (filterFits && current.lastValue() == wanted.lastValue()) {
            return wanted;
        }
        if (current.lastValue() == wanted.lastValue()
                && templates.get(SettingsTree.item("queues.declare", wanted.name()) + ".topic_filter")
                        instanceof String template
                && isOfAnySite(current.topicFilter().value(), template)) {
            log.info(
                    "Queue {}: its topic filter follows the site from {} to {}",
                    wanted.name(),
                    current.topicFilter().value(),
                    wanted.topicFilter().value());
            return wanted;
        }
        conflicts.add(
                "Queue %s is declared with topic_filter %s and is_lastvalue %s but exists with %s and %s, which"
                                .formatted(
                                        wanted.name(),
                                        wanted.topicFilter().value(),
                                        wanted.lastValue(),
                                        current.topicFilter().value(),
                                        current.lastValue())
                        + " cannot be changed: declare it under another name, or remove the declaration, delete the queue once it is empty, and declare it again");
        return current;
    }

    /**
     * Whether the filter is what the template yields for some site. Any name or ID is accepted in place of the
     * placeholders, because a site that was copied twice no longer knows its original name.
     */
    private static boolean isOfAnySite(String filter, String template) {
        String[] literals = template.replace(SitePlaceholders.SITE_ID, SitePlaceholders.NODE)
                .split(Pattern.quote(SitePlaceholders.NODE), -1);
        return filter.matches(Stream.of(literals).map(Pattern::quote).collect(Collectors.joining("[^+#]+")));
    }
}
