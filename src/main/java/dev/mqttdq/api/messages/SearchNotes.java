package dev.mqttdq.api.messages;

import dev.mqttdq.api.messages.MessageSearch.Match;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.FilterLevels;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.replay.CopyKey;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds explanations to search results from the settings and status of a bridge or queue: why a message is not
 * delivered, or why it cannot be found.
 */
final class SearchNotes {

    private final MessageQuery query;
    private final @Nullable BridgeSettings bridge;
    private final List<TopicFilter> stored;
    private final Map<String, Long> removed;
    private final List<String> problems;
    private final @Nullable String deadLetterQueue;

    /** @param removed the number of messages that have left without a delivery or a dead letter, by reason */
    private SearchNotes(
            MessageQuery query,
            @Nullable BridgeSettings bridge,
            List<TopicFilter> stored,
            Map<String, Long> removed,
            List<String> problems,
            @Nullable String deadLetterQueue) {
        this.query = query;
        this.bridge = bridge;
        this.stored = stored;
        this.removed = new TreeMap<>(removed);
        this.removed.values().removeIf(count -> count == 0);
        this.problems = problems;
        this.deadLetterQueue = deadLetterQueue;
    }

    static SearchNotes none(MessageQuery query) {
        return new SearchNotes(query, null, List.of(), Map.of(), List.of(), null);
    }

    static SearchNotes ofBridge(MessageQuery query, BridgeSettings settings, BridgeSnapshot state) {
        Map<String, Long> removed = new HashMap<>(state.counts().dropByReason());
        if (settings.queue().deadLetterBytes() > 0) {
            Stream.of(DropReason.values())
                    .filter(DropReason::makesDeadLetter)
                    .map(DropReason::label)
                    .forEach(removed::remove);
        }
        List<String> problems = state.connectors().stream()
                .flatMap(connector -> Stream.ofNullable(connector.problem()))
                .toList();
        // A bridge that unpacks batches can store any topic: its filter matches the batch's topic, not the topics
        // inside.
        List<TopicFilter> stored = settings.unbatch()
                ? List.of()
                : settings.filterTopic().all().stream()
                        .map(TopicFilter::delivered)
                        .toList();
        return new SearchNotes(query, settings, stored, removed, problems, null);
    }

    static SearchNotes ofQueue(MessageQuery query, QueueView queue) {
        QueueStats stats = queue.stats();
        MessageQueueSettings settings = queue.definition().settings();
        Map<String, Long> removed = Map.of(
                "exported",
                stats.exported(),
                "resent",
                stats.resent(),
                "deleted",
                stats.deleted(),
                "expired",
                stats.expired(),
                "replaced",
                stats.replaced());
        List<TopicFilter> stored =
                settings.hasSource() ? List.of(settings.topicFilter().delivered()) : List.of();
        return new SearchNotes(query, null, stored, removed, List.of(), settings.deadLetterQueue());
    }

    /**
     * Why the remote refuses a queued message, or why a delivered one may not have arrived; null if there is nothing to
     * add.
     */
    @Nullable
    String detail(Match match) {
        StoredMessage found = match.found().stored();
        if (match.source().state() == MessageState.DELIVERED) {
            return CopyKey.parse(Objects.requireNonNull(found.key())).doubt();
        }
        if (bridge == null || match.source().state() == MessageState.DEAD) {
            return null;
        }
        String topic = problems.isEmpty()
                ? null
                : ExportOrigin.remoteTopic(bridge, found.message().topic());
        if (topic == null) {
            return null;
        }
        // A connector's problem names the topic that the remote refuses.
        String named = " for " + Printable.of(topic) + " ";
        return problems.stream()
                .filter(problem -> problem.contains(named))
                .findFirst()
                .orElse(null);
    }

    /**
     * Makes the search look for a message whose remote topic matches the filter. The search compares source topics, so
     * this allows a hint if the user has entered a remote topic by mistake.
     */
    void prepare(MessageSearch search) {
        if (bridge != null && searchesEverywhere()) {
            TopicFilter filter = query.filter();
            search.watchFor(topic -> {
                String remote = ExportOrigin.remoteTopic(bridge, topic);
                return remote != null && filter.matches(remote);
            });
        }
    }

    private boolean searchesEverywhere() {
        return query.states().size() > 1;
    }

    /** The possible causes of an empty result. */
    List<String> hints(MessageSearch search) {
        List<String> hints = new ArrayList<>(causes(search));
        if (deadLetterQueue != null && query.states().contains(MessageState.DEAD)) {
            hints.add("Its dead letters are moved to the dead-letter queue " + deadLetterQueue + ".");
        }
        return hints;
    }

    private List<String> causes(MessageSearch search) {
        if (!searchesEverywhere()) {
            return List.of();
        }
        String missed = search.missedTopic();
        if (missed != null) {
            return List.of("The filter matches a remote topic, but the search uses source topics. Search for "
                    + Printable.of(missed) + ", for example.");
        }
        if (search.cursor() != null) {
            return List.of();
        }
        List<String> hints = new ArrayList<>();
        if (!mayStoreTopic()) {
            hints.add("It receives no such topic, only "
                    + Printable.of(stored.stream().map(TopicFilter::value).collect(Collectors.joining(", ")))
                    + (bridge == null ? "." : ". The search uses source topics, not remote topics."));
        } else if (!removed.isEmpty()) {
            hints.add("Messages that were removed since its start cannot be found: "
                    + removed.entrySet().stream()
                            .map(entry -> entry.getValue() + " " + entry.getKey())
                            .collect(Collectors.joining(", "))
                    + ".");
        }
        return hints;
    }

    private boolean mayStoreTopic() {
        String asked = query.filter().value();
        if (stored.isEmpty() || asked.equals("#")) {
            return true;
        }
        return stored.stream().anyMatch(filter -> new FilterLevels(filter.value()).overlaps(new FilterLevels(asked)));
    }
}
