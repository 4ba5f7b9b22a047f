package dev.mqttdq.api.messages;

import dev.mqttdq.api.messages.MessageQuery.Period;
import dev.mqttdq.api.messages.MessageSearch.Filter;
import dev.mqttdq.api.messages.MessageSearch.Match;
import dev.mqttdq.api.messages.MessageSearch.Source;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.replay.ReplayRange;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.catalog.MessageClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** A query, applied to the partitions of one running bridge or queue. An instance serves one request. */
final class Selection {

    private static final int BATCH_MESSAGES = 1_000;

    /** @param cursor null at the end */
    record Progress(long count, @Nullable String cursor) {}

    private final MessageQuery query;
    private final List<Source> sources = new ArrayList<>();
    private final Filter filter;
    private @Nullable Snapshot snapshot;

    /** @param kept null if no delivered messages are kept */
    Selection(MessageQuery query, QueueContents contents, @Nullable DeliveredMessages kept, MessageClock clock) {
        this.query = query;
        Period period = Period.parse(query.from(), query.to(), clock);
        if (query.states().contains(MessageState.WAITING)) {
            add(MessageState.WAITING, contents.waiting(), 0);
        }
        if (query.states().contains(MessageState.DEAD)) {
            add(MessageState.DEAD, contents.deadLetters().messages(), 0);
        }
        if (query.states().contains(MessageState.DELIVERED) && kept != null) {
            ReplayRange range = new ReplayRange(period.fromMillis(), period.toMillis(), query.filter());
            add(
                    MessageState.DELIVERED,
                    kept.stored(),
                    StoredMessages.answer(kept.span(range)).first());
        }
        if (query.snapshot() != null) {
            snapshot = Snapshot.parse(query.snapshot(), query, partitions());
            period = snapshot.period();
        }
        filter = new Filter(query.filter(), period, Objects.toString(query.contains(), ""));
    }

    private void add(MessageState state, StoredMessages messages, long first) {
        List<PartitionQueue> partitions = messages.partitions();
        for (int index = 0; index < partitions.size(); index++) {
            sources.add(new Source(state, index, partitions.get(index), first, Long.MAX_VALUE));
        }
    }

    private List<PartitionQueue> partitions() {
        return sources.stream().map(Source::partition).toList();
    }

    Period period() {
        return filter.period();
    }

    /** The snapshot of the query, or else one of this moment. It limits all further searches. */
    Snapshot snapshot() {
        if (snapshot == null) {
            snapshot = Snapshot.take(query, filter.period(), partitions());
        }
        return snapshot;
    }

    MessageSearch search() {
        List<Source> bounded = new ArrayList<>();
        for (Source source : sources) {
            long end = snapshot == null ? Long.MAX_VALUE : snapshot.ends().get(bounded.size());
            bounded.add(new Source(source.state(), source.index(), source.partition(), source.first(), end));
        }
        return new MessageSearch(bounded, filter, query.cursor());
    }

    /**
     * Finds a filter to suggest to the user: the first of {@link MessageQuery#similarFilters} that matches a message
     * within the scan limit of one page.
     */
    Optional<TopicFilter> similarFilter() {
        return query.similarFilters().stream()
                .filter(topic -> {
                    Filter similar = new Filter(topic, filter.period(), filter.text());
                    return !new MessageSearch(sources, similar, null)
                            .next(1, MessagePages.MAX_SCANNED)
                            .isEmpty();
                })
                .findFirst();
    }

    /**
     * Counts the selected messages. The result can include messages that arrive during the count, but is never below
     * the number in the {@link #snapshot}.
     */
    Progress count(long maxScanned) {
        boolean continues = query.snapshot() != null || query.cursor() != null;
        if (continues || !filter.selectsAll()) {
            return forEach(List::size, maxScanned);
        }
        snapshot();
        return new Progress(
                partitions().stream()
                        .mapToLong(partition -> partition.snapshot().messages())
                        .sum(),
                null);
    }

    /**
     * Applies an action to the selected messages, in batches. It covers only those in the {@link #snapshot}, so it
     * never meets messages that the action itself has stored.
     *
     * @param action returns the number of messages that it has affected
     */
    Progress forEach(ToIntFunction<List<Found>> action, long maxScanned) {
        snapshot();
        MessageSearch search = search();
        long count = 0;
        List<Match> batch;
        do {
            batch = search.next(BATCH_MESSAGES, maxScanned);
            count += action.applyAsInt(batch.stream().map(Match::found).toList());
        } while (!batch.isEmpty());
        return new Progress(count, search.cursor());
    }
}
