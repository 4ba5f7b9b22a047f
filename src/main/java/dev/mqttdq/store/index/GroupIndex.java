package dev.mqttdq.store.index;

import dev.mqttdq.store.GroupQuery;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The messages of each group, in the order of delivery. A <em>group</em> is the messages whose topics share their first
 * levels. It is <em>ready</em> if it has a message that is due, and none that is dispatched. Ready groups take turns.
 * Not thread-safe; owned by the partition's thread.
 */
public final class GroupIndex {

    /** Stands for no offset. It is past the end of every log. */
    public static final long NONE = (1L << 48) - 1;

    private static final int MESSAGE_BYTES = 24;
    private static final int DELAY_BYTES = 140;
    private static final int GROUP_BYTES = 160;

    private final IndexBudget.Account budget;
    private final Set<String> requested;

    private final TreeMap<String, Group> byName = new TreeMap<>();
    private final OffsetMap<Group> byOffset = new OffsetMap<>();
    private final Map<Long, Group> dispatched = new HashMap<>();

    private final Map<Long, Delay> delayed = new HashMap<>();
    private final TreeSet<Delay> delays =
            new TreeSet<>(Comparator.comparingLong(Delay::dueMillis).thenComparingLong(Delay::offset));

    // These three collections are cleaned lazily: a group that no longer belongs in one is removed only when it reaches
    // the front.
    private final Deque<Group> ready = new ArrayDeque<>();
    private final Set<Group> readyAndRequested = new LinkedHashSet<>();
    private final Set<Group> overLimit = new LinkedHashSet<>();

    private long messageCount;
    private long maxMessages = Long.MAX_VALUE;

    private record Delay(long dueMillis, long offset) {}

    /**
     * The backlog of one group.
     *
     * @param firstOffset the offset of the group's next message; {@link #NONE} if all its messages are delayed
     */
    public record Summary(String name, int messages, long firstOffset) {}

    private static final class Group {
        final String name;

        /** The offsets in the order of delivery. They may still include those of removed messages. */
        final OffsetQueue offsets = new OffsetQueue();

        /** The number of messages, including dispatched ones but not delayed ones. */
        int messages;

        int delayed;
        int dispatched;
        boolean inReadyQueue;

        Group(String name) {
            this.name = name;
        }

        boolean isReady() {
            return messages > 0 && dispatched == 0;
        }

        long heapBytes() {
            return GROUP_BYTES + 2L * name.length();
        }
    }

    /** @param requested a live view of the groups whose own consumers have room; see {@link #requested} */
    public GroupIndex(IndexBudget shared, Set<String> requested) {
        budget = shared.new Account();
        this.requested = requested;
    }

    public long messages() {
        return messageCount;
    }

    /**
     * Whether the budget has room for another message. An empty index always has room, so that delivery never stops for
     * lack of memory.
     */
    public boolean hasRoom() {
        return byName.isEmpty() || budget.hasRoom(GROUP_BYTES + MESSAGE_BYTES);
    }

    /**
     * Whether this index uses more than the small reserve that each index is granted, and so takes memory from the
     * others.
     */
    public boolean exceedsReserve() {
        return budget.exceedsReserve();
    }

    /** Whether this index exceeds its reserve while the shared budget is running low. */
    public boolean crowdsOthers() {
        return budget.exceedsReserve() && budget.isScarce();
    }

    /** Adds a message, whose offset must be the highest so far. It joins the end of its group when it is due. */
    public void add(long offset, String name, long arrivedAtMillis, long dueMillis) {
        // First release the delayed messages that were due when this one arrived. The order is then the same when the
        // index is rebuilt from the log.
        endDelays(arrivedAtMillis);
        Group group = byName.get(name);
        if (group == null) {
            group = new Group(name);
            byName.put(name, group);
            budget.acquire(group.heapBytes());
        }
        byOffset.add(offset, group);
        messageCount++;
        budget.acquire(MESSAGE_BYTES);
        if (dueMillis > arrivedAtMillis) {
            Delay delay = new Delay(dueMillis, offset);
            delayed.put(offset, delay);
            delays.add(delay);
            group.delayed++;
            budget.acquire(DELAY_BYTES);
        } else {
            join(group, offset);
        }
    }

    private void join(Group group, long offset) {
        group.offsets.add(offset);
        group.messages++;
        update(group);
    }

    public void endDelays(long nowMillis) {
        while (!delays.isEmpty() && delays.first().dueMillis() <= nowMillis) {
            long offset = delays.first().offset();
            Group group = Objects.requireNonNull(byOffset.get(offset));
            removeDelay(group, offset);
            join(group, offset);
        }
    }

    /** When to call {@link #endDelays} next; {@link Long#MAX_VALUE} if no message is delayed. */
    public long nextDelayEndMillis() {
        return delays.isEmpty() ? Long.MAX_VALUE : delays.first().dueMillis();
    }

    private boolean removeDelay(Group group, long offset) {
        Delay delay = delayed.remove(offset);
        if (delay == null) {
            return false;
        }
        delays.remove(delay);
        group.delayed--;
        budget.release(DELAY_BYTES);
        return true;
    }

    /**
     * Removes a message. If the message is dispatched, its group does not become ready until {@link #returned} is
     * called.
     */
    public void remove(long offset) {
        Group group = byOffset.remove(offset);
        if (group == null) {
            return;
        }
        messageCount--;
        budget.release(MESSAGE_BYTES);
        if (!removeDelay(group, offset)) {
            group.messages--;
            group.offsets.shrinkTo(group.messages, other -> byOffset.get(other) != null);
        }
        update(group);
    }

    public void dispatched(long offset) {
        Group group = Objects.requireNonNull(byOffset.get(offset));
        dispatched.put(offset, group);
        group.dispatched++;
        // The group has had its turn, so take it out of the queues of ready groups.
        readyAndRequested.remove(group);
        if (group.equals(ready.peek())) {
            ready.remove().inReadyQueue = false;
        }
    }

    /**
     * Records that a dispatched message is no longer with the reader. Unless it was removed, it stays the first of its
     * group.
     */
    public void returned(long offset) {
        Group group = dispatched.remove(offset);
        if (group != null) {
            group.dispatched--;
            update(group);
        }
    }

    /** Call it after a group was added to the requested ones. */
    public void requested(String name) {
        Group group = byName.get(name);
        if (group != null) {
            update(group);
        }
    }

    private void update(Group group) {
        if (group.messages + group.delayed + group.dispatched == 0) {
            discard(group);
            return;
        }
        if (group.isReady() && !group.inReadyQueue) {
            group.inReadyQueue = true;
            ready.add(group);
        }
        if (group.isReady() && requested.contains(group.name)) {
            readyAndRequested.add(group);
        }
        if (isOverLimit(group)) {
            overLimit.add(group);
        }
    }

    private void discard(Group group) {
        byName.remove(group.name);
        readyAndRequested.remove(group);
        overLimit.remove(group);
        budget.release(group.heapBytes());
        // Clean up the queue of ready groups if it has many stale entries. Only consumers of the whole queue take
        // groups from it, and there may be none.
        if (ready.size() > byName.size() + byName.size() / 4 + 16) {
            ready.forEach(other -> other.inReadyQueue = other.isReady());
            ready.removeIf(other -> !other.inReadyQueue);
        }
    }

    /** The first message of the ready group whose turn it is, or {@link #NONE}. */
    public long next() {
        while (!ready.isEmpty() && !ready.element().isReady()) {
            ready.remove().inReadyQueue = false;
        }
        return ready.isEmpty() ? NONE : first(ready.element(), true);
    }

    /** Like {@link #next}, among the requested groups. */
    public long nextRequested() {
        Group group = firstMatching(readyAndRequested, one -> one.isReady() && requested.contains(one.name));
        return group == null ? NONE : first(group, true);
    }

    public void limitTo(long messages) {
        if (messages != maxMessages) {
            maxMessages = messages;
            byName.values().stream().filter(this::isOverLimit).forEach(overLimit::add);
        }
    }

    /** The oldest undispatched message of a group that exceeds the limit, or {@link #NONE}. */
    public long nextExcess() {
        Group group = firstMatching(overLimit, this::isOverLimit);
        return group == null ? NONE : first(group, false);
    }

    /**
     * Whether the group must drop a message. It never drops its last undispatched one, so a message in flight cannot
     * push out the newest message.
     */
    private boolean isOverLimit(Group group) {
        return group.messages > maxMessages && group.messages - group.dispatched > 1;
    }

    /** Returns the first group that passes the test, and removes the groups before it from the set. */
    private static @Nullable Group firstMatching(Set<Group> groups, Predicate<Group> test) {
        for (Iterator<Group> candidates = groups.iterator(); candidates.hasNext(); ) {
            Group group = candidates.next();
            if (test.test(group)) {
                return group;
            }
            candidates.remove();
        }
        return null;
    }

    private long first(Group group, boolean evenIfDispatched) {
        int index = 0;
        while (index < group.offsets.size()) {
            long offset = group.offsets.get(index);
            if (byOffset.get(offset) == null) {
                group.offsets.remove(index);
            } else if (evenIfDispatched || !dispatched.containsKey(offset)) {
                return offset;
            } else {
                index++;
            }
        }
        return NONE;
    }

    /** Lists the groups that match a query. Sorting by anything but the name takes one pass over all groups. */
    public List<Summary> list(GroupQuery query) {
        Comparator<Summary> byRank = switch (query.order()) {
            case NAME -> Comparator.comparing(Summary::name);
            case BACKLOG -> Comparator.comparingInt(Summary::messages).reversed();
            case AGE -> Comparator.comparingLong(Summary::firstOffset);
        };
        TreeSet<Summary> found = new TreeSet<>(byRank.thenComparing(Summary::name));
        for (Group group : byName.tailMap(query.from()).values()) {
            if (query.order() == GroupQuery.Order.NAME && found.size() == query.limit()) {
                break;
            }
            if (group.name.contains(query.containing())) {
                keepLowest(
                        found,
                        new Summary(group.name, group.messages + group.delayed, first(group, true)),
                        query.limit());
            }
        }
        return List.copyOf(found);
    }

    /**
     * The lowest offsets of a group that are at least {@code from}, in ascending order. They include delayed and
     * dispatched messages.
     */
    public List<Long> offsetsOf(String name, long from, int limit) {
        Group group = byName.get(name);
        if (group == null) {
            return List.of();
        }
        // Sort the offsets, because a message whose delay has ended is queued behind messages with higher offsets.
        LongStream candidates = IntStream.range(0, group.offsets.size()).mapToLong(group.offsets::get);
        if (group.delayed > 0) {
            candidates = LongStream.concat(candidates, delayed.keySet().stream().mapToLong(Long::longValue));
        }
        TreeSet<Long> found = new TreeSet<>();
        candidates.forEach(offset -> {
            boolean inRange = offset >= from && (found.size() < limit || offset < found.last());
            if (inRange && group.equals(byOffset.get(offset))) {
                keepLowest(found, offset, limit);
            }
        });
        return List.copyOf(found);
    }

    private static <T> void keepLowest(NavigableSet<T> lowest, T candidate, int limit) {
        lowest.add(candidate);
        if (lowest.size() > limit) {
            lowest.pollLast();
        }
    }

    /** The name of a message's group; null if the message is not in the index. */
    public @Nullable String groupOf(long offset) {
        Group group = byOffset.get(offset);
        return group == null ? null : group.name;
    }

    /** Returns its memory to the budget. It must not be used afterwards. */
    public void close() {
        budget.releaseAll();
    }
}
