package dev.mqttdq.store;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TopicFilter;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One partition: a durable FIFO queue with an acknowledgement for each message. It holds the messages of a bridge or of
 * a message queue, according to {@link PartitionSettings#use}. A message is <i>due</i> when it may be read,
 * <i>dispatched</i> when a reader has received it, and <i>settled</i> when it has been delivered or dropped.
 *
 * <p><b>Order.</b> Messages are dispatched in the order of appending. Each is dispatched once, until {@link #rewind},
 * {@link #release} or {@link #retry} makes it due again. A message leaves the queue when it is settled. Settling out of
 * order is allowed, and never removes another message. With {@link PartitionSettings#priority}, the first due message
 * of the highest priority comes next. A message with {@link ApplicationMessage#DELAY} is not due before its time, and
 * blocks no other.
 *
 * <p><b>Durability.</b> {@link AppendListener#stored} means that the message survives a crash of the process and, with
 * {@link PartitionSettings#syncAlways}, a power failure: all waiting messages are written as one batch with one fsync.
 * Without that setting, a power failure may lose what the operating system had not written, typically some seconds, and
 * may corrupt the file being written. A settlement is on disk about 50 ms after the call, plus 50 ms for each 4,000
 * separate ranges of settled offsets; {@link QueueCounters} count it then. A message is dispatched only after it is
 * stored.
 *
 * <p><b>Keys.</b> In a {@link PartitionSettings.Use#LAST_VALUE_QUEUE}, and in a
 * {@link PartitionSettings.Use#LATEST_OF_BRIDGE} with the topic as the key, a stored message drops the previous one
 * with the same key ({@link DropReason#REPLACED}). If that one is dispatched, it stays with its reader, and is dropped
 * when it is released or rewound. So at most one message per key is due, at any time and after any crash, and it is the
 * newest. A dispatched message leaves the log no later than the one that superseded it.
 *
 * <p><b>Groups.</b> With {@link PartitionSettings#groupLevels}, one message of a group is dispatched at a time, and the
 * groups take turns. A released or retried message stays the first of its group. A delayed one joins the end of its
 * group when it is due.
 *
 * <p><b>Limits.</b> {@link QueueLimits} bound the size and the age. A message is dropped when it becomes too old by the
 * wall clock, and is never dispatched after that. Messages expire in order, so after the clock is set back, some may
 * stay on disk longer by that step. Changed limits apply at once.
 *
 * <p><b>Failure.</b> A full or failing disk fails no append: appends wait in order and are retried with back-off (100
 * ms to 5 s). Reading and settling continue as far as the disk allows, and {@link PartitionSnapshot#broken} and
 * {@link PartitionSnapshot#problem} report the cause. Storing stops while the free space is below a reserve (16 MB, at
 * most a 32nd of the disk). A file in which a write has failed is never written again. Corrupt files are kept with the
 * suffix {@code .corrupt-<time>}, and their intact records are delivered in order.
 *
 * <p><b>Loss.</b> A message is lost only if:
 *
 * <ul>
 *   <li>it is among the oldest while the partition exceeds {@link PartitionSnapshot#limitBytes}
 *       ({@link DropReason#OVERFLOW});
 *   <li>its bytes are corrupt ({@link DropReason#CORRUPT}). The count may be too low: a last file that is truncated
 *       between two batches looks complete, except for the messages that the checkpoint knows;
 *   <li>it exceeds {@code PartitionQueues.largestRecordBytes} ({@link DropReason#TOO_LARGE});
 *   <li>the power fails without {@code syncAlways};
 *   <li>a limit or a key drops it, as described above.
 * </ul>
 *
 * <p><b>Duplicates.</b> A message is dispatched again after {@link #rewind}, {@link #release} or {@link #retry}, and
 * after a crash before its settlement was on disk. If the checkpoint is lost, all messages in the remaining files are.
 * A crash between the write and {@code stored} may keep a message whose sender was not notified.
 *
 * <p><b>Threads.</b> Only {@link #close} blocks, and no method throws for a failing disk. Any thread may call, and the
 * calls of one thread take effect in order. Listeners run on the partition's thread, which does all file I/O and is
 * never interrupted; only after closing does {@link AppendListener#failed} run on the caller's. Interrupting a caller
 * is harmless.
 *
 * <p><b>Cost.</b> Memory does not grow with the backlog: about 5 MB for an active partition, plus the pending appends,
 * about 100 bytes per dispatched message, and up to four times the largest message. Opening reads the first and last
 * entry of each segment file. A last-value queue keeps about 100 bytes per message with a key. A queue with keys or
 * priorities reads all unsettled messages when it opens. A message with a priority or a delay takes one or two bits.
 * 100,000 or more delayed messages take 7 MB, and are all read again from time to time.
 */
public interface PartitionQueue extends AutoCloseable {

    /** Appends a message without a key; the listener is notified when it is on disk. */
    default void append(ApplicationMessage message, AppendListener listener) {
        append(message, null, listener);
    }

    /**
     * Appends a message; the listener is notified when it is on disk.
     *
     * @param key in a last-value queue, a later message with the same key replaces this one. It may be empty, and is
     *     null for a message that is never replaced. Other partitions only store it.
     */
    default void append(ApplicationMessage message, @Nullable String key, AppendListener listener) {
        append(List.of(new Append(message, key, listener)));
    }

    /** Appends messages in this order; cheaper than separate calls. */
    void append(List<Append> appends);

    /**
     * Stores the appends made so far, even if {@link PartitionSettings#waitsWhenFull} holds them back. It is for
     * messages that are only moved from another queue, whose caller would otherwise time out and duplicate them.
     */
    void admitPending();

    /**
     * Requests the next messages in offset order, up to both limits but at least one. The listener runs as soon as one
     * is due. At most one poll may be open: a later one replaces it, and {@link #rewind} withdraws it.
     */
    void poll(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener);

    /** Like {@link #poll}, but only for the requested groups. One of each kind may be open. */
    void pollGroups(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener);

    /**
     * Like {@link #poll}, but only for messages of the last seconds, newest first. Older messages stay due. It needs
     * {@link PartitionSettings#tracksNewMessages}. One poll of each kind may be open.
     */
    void pollNewest(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener);

    /** Sets whether {@link #pollGroups} serves a group, which need not have messages yet. */
    void requestGroup(String group, boolean requested);

    /** Lists groups with their backlogs. Fails as {@link #browse} does. */
    CompletableFuture<List<GroupBacklog>> groups(GroupQuery query);

    /**
     * Sets a test that runs on the partition's thread before each message is dispatched. If it returns true, the
     * message is dropped instead ({@link DropReason#REPLACED}).
     */
    void dropOutdated(Predicate<StoredMessage> test);

    /**
     * Reads a dispatched, unsettled message again. The result is empty if the message has been settled, or turns out to
     * be corrupt. {@link #rewind} withdraws it.
     */
    void fetch(long offset, Consumer<List<StoredMessage>> listener);

    /** Removes a dispatched message; that is on disk soon after. Settling twice does nothing. */
    default void settle(long offset, Settlement settlement) {
        settle(List.of(offset), settlement);
    }

    /** Settles several messages in the same way; cheaper than separate calls. */
    void settle(List<Long> offsets, Settlement settlement);

    /**
     * Requeues a dispatched, unsettled message, ahead of all that were appended later. It is dropped instead if a newer
     * one has its key, or it has become too old. Does nothing for any other message.
     */
    void release(long offset);

    /**
     * Like {@link #release}, but the message loses its position. Retries are dispatched in the order of these calls,
     * alternating with new messages, and after all released ones. So they block nothing, however often they fail. While
     * 10,000 of them wait, no new message is dispatched.
     */
    void retry(long offset);

    /**
     * Requeues a bridge's message as {@link #release} does, but does not dispatch it before a {@link #recall} or
     * {@link #rewind}. It takes about two bits of memory meanwhile, and limits and deletion apply to it as to any
     * queued message.
     */
    void defer(long offset);

    /** Makes the deferred messages from this offset on due again, at their original positions. */
    void recall(long from);

    /** Dispatches no message from this offset on, until the next call. {@link Long#MAX_VALUE} holds back nothing. */
    void holdFrom(long offset);

    /** The offset that follows the last stored message. Fails as {@link #browse} does. */
    CompletableFuture<Long> endOffset();

    /**
     * Estimates how many messages this {@link PartitionSettings#maxTotalBytes} would drop. Fails as {@link #browse}
     * does.
     */
    CompletableFuture<Long> countOverflow(long maxTotalBytes);

    /**
     * Withdraws the open {@link #poll} and {@link #pollNewest}. The callback runs after the listener of every poll that
     * was served before.
     */
    void withdrawPoll(Runnable withdrawn);

    /** Makes all dispatched, unsettled messages due again, in order, before all others. */
    default void rewind() {
        rewind(Set.of());
    }

    /** Like {@link #rewind()}, except that the messages with these offsets stay dispatched. */
    void rewind(Set<Long> inflight);

    /**
     * Reads unsettled messages from an offset on, up to both limits but at least one if there is any. It dispatches
     * nothing, and changes neither order nor counters.
     *
     * @return fails with a {@link StorageException} if the disk fails or the queue is closed
     */
    CompletableFuture<List<StoredMessage>> browse(long from, int maxMessages, long maxBytes);

    /**
     * Like {@link #browse}, but skips the other groups if the filter lies within one group. The result can still
     * contain messages that do not match.
     */
    default CompletableFuture<List<StoredMessage>> search(
            TopicFilter filter, long from, int maxMessages, long maxBytes) {
        return browse(from, maxMessages, maxBytes);
    }

    /** Whether the message has been delivered or dropped. Fails as {@link #browse} does. */
    CompletableFuture<Boolean> isSettled(long offset);

    /** Those of the offsets that are dispatched and unsettled. Fails as {@link #browse} does. */
    CompletableFuture<Set<Long>> dispatchedAmong(List<Long> offsets);

    /**
     * Drops messages that are not dispatched ({@link DropReason#DELETED}), and does nothing for any other.
     *
     * @return their number; fails as {@link #browse} does
     */
    default CompletableFuture<Integer> delete(List<Long> offsets) {
        return settleQueued(offsets, Settlement.dropped(DropReason.DELETED));
    }

    /** Like {@link #delete}, with any outcome. */
    CompletableFuture<Integer> settleQueued(List<Long> offsets, Settlement settlement);

    /**
     * Requests the next messages that have left a partition with {@link PartitionSettings#reportsDepartures}, for any
     * reason. Their settlement is not stored before {@link #confirmDepartures}, which must precede the next poll.
     */
    void pollDepartures(Consumer<List<Departure>> listener);

    void confirmDepartures();

    /** Completes when all departures so far are confirmed. Fails as {@link #browse} does. */
    CompletableFuture<Void> flushDepartures();

    /**
     * Returns the state as of the last completed step. It reports the partition as broken while a step hangs. Never
     * blocks.
     */
    PartitionSnapshot snapshot();

    /**
     * {@link PartitionSettings#limits} apply at once, and the other settings from the next append. Existing segments
     * keep their size. If the new use introduces keys, all unsettled messages are read, and only the last one of each
     * key is kept.
     */
    void reconfigure(PartitionSettings settings);

    /** The latest settings. */
    PartitionSettings settings();

    /** Stores the pending appends and settlements, and closes the files. Blocks until done. */
    @Override
    void close();
}
