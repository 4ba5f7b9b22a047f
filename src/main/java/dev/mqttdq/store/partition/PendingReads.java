package dev.mqttdq.store.partition;

import dev.mqttdq.store.Departure;
import dev.mqttdq.store.StoredMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The open poll and the fetches of a partition's reader. A request stays until it is served. Owned by the partition's
 * thread.
 */
final class PendingReads {

    /** Which messages a poll asks for. */
    enum Kind {
        NEXT,
        REQUESTED_GROUPS,
        NEWEST
    }

    record Poll(int maxMessages, long maxBytes, Kind kind, Consumer<List<StoredMessage>> listener) {}

    private record Fetch(long offset, Consumer<List<StoredMessage>> listener) {}

    private final PartitionContext context;
    /** The pending fetches; at most one for each dispatched message. */
    private final Deque<Fetch> fetches = new ArrayDeque<>();

    private @Nullable Poll poll;
    private @Nullable Poll groupPoll;
    private @Nullable Poll newestPoll;
    private @Nullable Consumer<List<Departure>> departurePoll;
    private long heldFrom = Long.MAX_VALUE;
    private Predicate<StoredMessage> outdated = message -> false;

    PendingReads(PartitionContext context) {
        this.context = context;
    }

    /** Replaces any open poll. */
    void poll(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        poll = new Poll(maxMessages, maxBytes, Kind.NEXT, listener);
    }

    void pollGroups(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        groupPoll = new Poll(maxMessages, maxBytes, Kind.REQUESTED_GROUPS, listener);
    }

    void pollNewest(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        newestPoll = new Poll(maxMessages, maxBytes, Kind.NEWEST, listener);
    }

    void pollDepartures(Consumer<List<Departure>> listener) {
        departurePoll = listener;
    }

    void fetch(long offset, Consumer<List<StoredMessage>> listener) {
        fetches.add(new Fetch(offset, listener));
    }

    void dropOutdated(Predicate<StoredMessage> test) {
        outdated = test;
    }

    void holdFrom(long offset) {
        heldFrom = offset;
    }

    boolean hasPoll() {
        return poll != null;
    }

    void withdrawPoll() {
        poll = null;
        newestPoll = null;
    }

    void withdrawAll() {
        groupPoll = null;
        withdrawPoll();
        fetches.clear();
    }

    /** Serves all fetches, and the poll if a message is due. */
    void serve(PartitionContent content) {
        while (!fetches.isEmpty()) {
            Fetch fetch = fetches.getFirst();
            StoredMessage message = content.fetch(fetch.offset());
            context.callListener(() -> fetch.listener().accept(message == null ? List.of() : List.of(message)));
            fetches.removeFirst();
        }
        if (groupPoll != null) {
            dispatch(content, groupPoll);
        }
        if (newestPoll != null) {
            dispatch(content, newestPoll);
        }
        if (poll != null) {
            dispatch(content, poll);
        }
        while (departurePoll != null && content.settlements().hasWaiting()) {
            Consumer<List<Departure>> listener = departurePoll;
            List<Departure> batch = content.settlements().nextBatch(content::readDeparted);
            if (!batch.isEmpty()) {
                departurePoll = null;
                context.callListener(() -> listener.accept(batch));
            }
        }
    }

    private void dispatch(PartitionContent content, Poll request) {
        List<StoredMessage> batch = new ArrayList<>();
        try {
            content.dispatch(request, heldFrom, outdated, batch);
        } finally {
            // Dispatched messages must reach the listener even if a later read has failed.
            if (!batch.isEmpty()) {
                switch (request.kind()) {
                    case NEXT -> poll = null;
                    case REQUESTED_GROUPS -> groupPoll = null;
                    case NEWEST -> newestPoll = null;
                }
                context.callListener(() -> request.listener().accept(batch));
            }
        }
    }
}
