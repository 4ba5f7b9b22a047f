package dev.mqttdq.store;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.store.PartitionQueues.Context;
import dev.mqttdq.store.StorageException.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * The single writer of a partition. It takes requests from its inbox, serves readers, appends all waiting messages as one batch
 * and checkpoints settlements soon after. Readers are served while a write is in flight.
 *
 * <p>Each step retries with its own back-off, so that a full disk can still be drained. Private methods run on one of the
 * {@link StoreThreads} at a time.
 */
final class LogPartitionQueue implements PartitionQueue {

    private static final Logger LOG = LoggerFactory.getLogger(LogPartitionQueue.class);

    private static final int GROUP_MESSAGES = 4096;
    private static final long GROUP_BYTES = 4L * 1024 * 1024;

    /** A larger batch needs a heap permit. */
    private static final long LARGE_GROUP_BYTES = 1024 * 1024;

    private static final long IDLE = Duration.ofHours(1).toNanos();
    /** For so long a partition without anything to do keeps its thread, and what has no haste may wait. */
    private static final long LINGER = Duration.ofMillis(50).toNanos();

    private final Context context;
    private final PartitionId id;
    private final LongSupplier nanoTime;
    private final boolean countFound;
    private final long largestRecordBytes = PartitionQueues.largestRecordBytes();
    private final Inbox inbox = new Inbox();
    private volatile @Nullable Thread thread;
    private @Nullable Future<?> alarm;
    private final CompletableFuture<PartitionQueue> opened = new CompletableFuture<>();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private final Retries opening;
    private final Retries storing;
    private final Retries limiting;
    private final Retries reading;
    private final Retries recording;
    private final Retries compacting;
    private final RepeatedWarning overflow;
    private final Deque<Append> appends = new ArrayDeque<>();
    private final Deque<Consumer<PartitionContent>> fetches = new ArrayDeque<>();
    private @Nullable Consumer<PartitionContent> polled;
    private Predicate<StoredMessage> outdated = message -> false;
    private PartitionSettings settings;
    private @Nullable PartitionStore store;
    private boolean closing;
    private boolean recordDue;
    private long recordAt;
    private volatile PartitionSnapshot snapshot = PartitionSnapshot.empty(null, false);

    LogPartitionQueue(Context context, PartitionSettings settings, boolean countFound) {
        this.context = context;
        this.id = context.id();
        this.nanoTime = context.nanoTime();
        this.settings = settings;
        this.countFound = countFound;
        this.opening = new Retries(id, nanoTime);
        this.storing = new Retries(id, nanoTime);
        this.limiting = new Retries(id, nanoTime);
        this.reading = new Retries(id, nanoTime);
        this.recording = new Retries(id, nanoTime);
        this.compacting = new Retries(id, nanoTime);
        this.overflow = new RepeatedWarning(nanoTime);
    }

    /** Done when the first attempt to open the directory is over; fails only where somebody else has it. */
    CompletableFuture<PartitionQueue> start() {
        schedule();
        return opened;
    }

    /** Waiting for a thread counts as a stall too, because hung partitions can occupy all threads of the volume. */
    private void schedule() {
        context.stalls().progress();
        context.threads().execute(this::run);
    }

    @Override
    public void append(List<Append> messages) {
        if (!inbox.offer(() -> messages.forEach(this::accept))) {
            messages.forEach(message -> message.listener().failed(closed()));
        }
    }

    @Override
    public void poll(int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        Runnable request = () -> polled = content -> handOut(content, maxMessages, maxBytes, listener);
        if (snapshot.buffered() > 0) {
            inbox.offer(request);
        } else {
            // There is nothing to answer with before something else is asked for.
            inbox.offerWithoutHaste(request);
        }
    }

    @Override
    public void dropOutdated(Predicate<StoredMessage> test) {
        inbox.offerWithoutHaste(() -> outdated = test);
    }

    @Override
    public void fetch(long offset, Consumer<List<StoredMessage>> listener) {
        inbox.offer(() -> fetches.add(content -> {
            StoredMessage message = content.fetch(offset);
            tell(() -> listener.accept(message == null ? List.of() : List.of(message)));
        }));
    }

    @Override
    public void settle(List<Long> offsets, Settlement settlement) {
        inbox.offerWithoutHaste(() -> ifOpen(open -> offsets.forEach(offset -> open.settle(offset, settlement))));
    }

    @Override
    public void release(long offset) {
        inbox.offer(() -> ifOpen(open -> open.release(offset, false)));
    }

    @Override
    public void retry(long offset) {
        inbox.offer(() -> ifOpen(open -> open.release(offset, true)));
    }

    @Override
    public void defer(long offset) {
        inbox.offerWithoutHaste(() -> ifOpen(open -> open.defer(offset)));
    }

    @Override
    public void recall(long from) {
        inbox.offer(() -> ifOpen(open -> open.recall(from)));
    }

    @Override
    public void withdrawPoll(Runnable withdrawn) {
        inbox.offer(() -> {
            polled = null;
            tell(withdrawn);
        });
    }

    @Override
    public void rewind(Set<Long> kept) {
        inbox.offer(() -> {
            polled = null;
            fetches.clear();
            ifOpen(open -> open.rewind(kept));
        });
    }

    @Override
    public CompletableFuture<List<StoredMessage>> browse(long from, int maxMessages, long maxBytes) {
        return ask(content -> content.browse(from, maxMessages, maxBytes));
    }

    @Override
    public CompletableFuture<Integer> delete(List<Long> offsets) {
        return ask(content -> content.delete(offsets));
    }

    private <T> CompletableFuture<T> ask(Function<PartitionContent, T> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        boolean asked = inbox.offer(() -> withHeap(() -> {
            try {
                if (store == null) {
                    throw new StorageException(Kind.IO, String.valueOf(snapshot.problem()));
                }
                T found = question.apply(store.content());
                tell(() -> answer.complete(found));
            } catch (StorageException e) {
                answer.completeExceptionally(e);
            }
        }));
        if (!asked) {
            answer.completeExceptionally(closed());
        }
        return answer;
    }

    @Override
    public PartitionSnapshot snapshot() {
        PartitionSnapshot last = snapshot;
        return !last.broken() && context.stalls().isStalled() ? last.brokenBy(StallWatch.PROBLEM) : last;
    }

    @Override
    public void reconfigure(PartitionSettings newSettings) {
        inbox.offer(() -> {
            settings = newSettings;
            if (store != null) {
                store.reconfigure(newSettings);
            }
        });
    }

    @Override
    public void close() {
        if (Thread.currentThread().equals(thread)) {
            throw new IllegalStateException("a partition cannot be closed by one of its listeners");
        }
        inbox.close(this::beginClosing);
        context.threads().join(finished);
    }

    /** Before the store is open, nothing is handed out, so nothing can be settled or given back. */
    private void ifOpen(Consumer<PartitionContent> request) {
        if (store != null) {
            request.accept(store.content());
        }
    }

    private void run() {
        takeThread();
        try {
            while (!closing || !finish()) {
                context.stalls().progress();
                long wait = waitNanos();
                long linger = context.threads().hasSpareThreads() ? LINGER : 0;
                if (!hear(Math.min(wait, linger)) && wait > linger && rests(wait - linger)) {
                    return;
                }
                work();
                if (context.threads().isSaturated()) {
                    // A busy partition must not starve those that wait for a thread.
                    leaveThread(false);
                    schedule();
                    return;
                }
            }
        } catch (RuntimeException | Error e) {
            inbox.close(this::beginClosing);
            finished.complete(null);
            throw e;
        }
        thread = null;
        context.stalls().idle();
        finished.complete(null);
    }

    /** Does what others ask, if anybody does so soon. By itself, so that no message of theirs is kept while waiting for more. */
    private boolean hear(long nanos) {
        List<Runnable> requests = inbox.take(nanos);
        requests.forEach(Runnable::run);
        return !requests.isEmpty();
    }

    private void leaveThread(boolean idle) {
        if (store != null) {
            store.log().suspend(idle);
        }
        thread = null;
    }

    private void takeThread() {
        Thread taken = Thread.currentThread();
        taken.setName(id.bridge() + "-store-" + id.index());
        MDC.put("bridge", id.bridge());
        thread = taken;
        context.stalls().progress();
        if (alarm != null) {
            alarm.cancel(false);
        }
    }

    /** Lets go of the thread for so long, unless somebody asks before; false where somebody has. Nothing may follow then. */
    private boolean rests(long nanos) {
        leaveThread(true);
        alarm = context.threads().schedule(() -> inbox.complete(() -> {}), nanos);
        context.stalls().idle();
        if (inbox.rest(this::schedule)) {
            return true;
        }
        takeThread();
        return false;
    }

    private void open() {
        try {
            Supplier<PartitionLog> opener = () -> context.logs().open(context.log(), settings, inbox::complete);
            PartitionLog log = context.logs().isRemote() ? opener.get() : callWithHeap(opener);
            store = callWithHeap(() -> PartitionStore.open(context, log, settings, countFound));
        } catch (StorageException e) {
            if (e.kind() == Kind.NEWER) {
                throw new StorageException(Kind.NEWER, "cannot open " + context.log() + ": " + e.getMessage(), e);
            }
            if (e.kind() != Kind.LOCKED || !opened.completeExceptionally(e)) {
                throw e;
            }
            // Whoever asked for it knows; that ends it.
            inbox.close(this::beginClosing);
        }
    }

    /**
     * Does what may have a large message in memory several times, also where that is not known before. So many partitions do that
     * at a time as the heap carries.
     */
    private void withHeap(Runnable action) {
        callWithHeap(() -> {
            action.run();
            return true;
        });
    }

    private <T> T callWithHeap(Supplier<T> action) {
        HeapPermits.Permit permit = context.heap().acquire(context.volume(), id.bridge());
        try {
            return action.get();
        } finally {
            context.heap().release(permit);
        }
    }

    private void work() {
        if (store == null && !opened.isCompletedExceptionally()) {
            opening.attempt(this::open);
            publish();
            opened.complete(this);
        }
        PartitionStore open = store;
        if (open != null) {
            reading.attempt(() -> withHeap(() -> serve(open.content())));
            if (!appends.isEmpty()) {
                storing.start(() -> storeGroup(open));
            }
            limiting.attempt(() -> withHeap(() -> {
                open.content().index();
                open.content().limits().step();
            }));
            reading.attempt(() -> withHeap(() -> serve(open.content())));
            long delay = open.checkpointDelayNanos();
            if (delay < recordWaitNanos()) {
                recordAt = nanoTime.getAsLong() + delay;
                recordDue = true;
            }
            if (recordWaitNanos() <= 0) {
                recording.start(() -> open.checkpoint().thenRun(() -> recordDue = false));
            }
            if (open.log().isReclaimDue()) {
                compacting.attempt(() -> withHeap(() -> open.log().reclaim(open.content()::read)));
            } else {
                // Settlements can make a failed step unnecessary, so that no retry would clear its failure.
                compacting.reset();
            }
        }
        publish();
    }

    private void accept(Append message) {
        long bytes = message.bound();
        if (bytes <= largestRecordBytes) {
            appends.add(message);
            return;
        }
        context.counters().enqueued(1);
        context.counters().settled(Settlement.dropped(DropReason.TOO_LARGE), 1);
        StorageException refused = new StorageException(
                Kind.TOO_LARGE,
                "a message of " + bytes + " bytes exceeds the limit of " + largestRecordBytes + " bytes; raise -Xmx");
        tell(() -> message.listener().failed(refused));
    }

    /** Gives out what there is; who cannot be served yet waits on. */
    private void serve(PartitionContent content) {
        while (!fetches.isEmpty()) {
            fetches.getFirst().accept(content);
            fetches.removeFirst();
        }
        if (polled != null) {
            polled.accept(content);
        }
        content.lookAtOldest();
    }

    private void handOut(
            PartitionContent content, int maxMessages, long maxBytes, Consumer<List<StoredMessage>> listener) {
        List<StoredMessage> batch = new ArrayList<>();
        try {
            content.handOut(maxMessages, maxBytes, outdated, batch);
        } finally {
            // What is handed out reaches its listener even where reading on failed.
            if (!batch.isEmpty()) {
                polled = null;
                tell(() -> listener.accept(batch));
            }
        }
    }

    private CompletableFuture<Void> storeGroup(PartitionStore open) {
        List<Append> group = nextGroup(Math.min(GROUP_BYTES, open.log().maxBatchBytes()));
        boolean large = group.stream().mapToLong(Append::bound).sum() > LARGE_GROUP_BYTES;
        CompletableFuture<Void> written = large ? callWithHeap(() -> open.append(group)) : open.append(group);
        context.stalls().appendStarted();
        return written.whenComplete((done, failure) -> context.stalls().appendEnded())
                .thenRun(() -> {
                    // A notified listener must find its message in the snapshot.
                    publish();
                    for (Append stored : group) {
                        appends.remove();
                        tell(stored.listener()::stored);
                    }
                    if (open.isOverflowing()) {
                        withHeap(() -> dropOverflow(open));
                    }
                });
    }

    private List<Append> nextGroup(long maxBytes) {
        List<Append> group = new ArrayList<>();
        long bytes = 0;
        for (Append append : appends) {
            bytes += append.bound();
            if (!group.isEmpty() && (bytes > maxBytes || group.size() == GROUP_MESSAGES)) {
                break;
            }
            group.add(append);
        }
        return group;
    }

    private void dropOverflow(PartitionStore open) {
        int count = open.dropOverflow();
        if (count > 0) {
            overflow.warn(
                    count,
                    dropped -> LOG.warn(
                            "mqtt_dq_buffer_overflow bridge={} partition={} dropped={}: the oldest messages are dropped"
                                    + " to stay within max_total_bytes",
                            id.bridge(),
                            id.index(),
                            dropped));
        }
    }

    private long recordWaitNanos() {
        return recordDue ? recordAt - nanoTime.getAsLong() : IDLE;
    }

    private void publish() {
        String failure = null;
        for (Retries step : List.of(compacting, recording, reading, limiting, storing, opening)) {
            failure = step.failure() == null ? failure : step.failure().getMessage();
        }
        snapshot = store == null ? PartitionSnapshot.empty(failure, true) : store.snapshot(failure);
    }

    /** How long there is nothing to do unless somebody asks. */
    private long waitNanos() {
        if (store == null) {
            return opening.waitNanos(0);
        }
        long wait = Math.min(IDLE, storing.waitNanos(appends.isEmpty() ? IDLE : 0));
        wait = Math.min(wait, limiting.waitNanos(store.content().limits().waitNanos()));
        wait = Math.min(wait, reading.waitNanos(polled != null ? store.content().nextDueNanos() : IDLE));
        wait = Math.min(wait, recording.waitNanos(recordWaitNanos()));
        return Math.min(wait, compacting.waitNanos(store.log().isReclaimDue() ? 0 : IDLE));
    }

    private void beginClosing() {
        closing = true;
        storing.reset();
        recording.reset();
    }

    /** Writes what is left, up to the first failure, and closes the log; false while a write is in flight. */
    private boolean finish() {
        PartitionStore open = store;
        if (open != null) {
            while (!appends.isEmpty() && storing.failure() == null && !storing.isInFlight()) {
                storing.start(() -> storeGroup(open));
            }
            if (open.needsCheckpoint() && recording.failure() == null) {
                recording.start(open::checkpoint);
            }
            if (storing.isInFlight() || recording.isInFlight()) {
                return false;
            }
            new Retries(id, nanoTime).attempt(open.log()::close);
        }
        appends.forEach(append -> tell(() -> append.listener().failed(closed())));
        return true;
    }

    private StorageException closed() {
        return new StorageException(Kind.CLOSED, "partition " + id + " was closed");
    }

    private void tell(Runnable listener) {
        try {
            listener.run();
        } catch (RuntimeException e) {
            LOG.error("a listener of partition {} failed: this is a bug", id, e);
        }
        // An interrupt that a listener left behind would close the file at the next write.
        Thread.interrupted();
    }
}
