package dev.mqttdq.ingress.batch;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.batch.BatchWait;
import dev.mqttdq.batch.InvalidBatchException;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.ingress.Echoes;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.RecordSize;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Unpacks received batches into the partitions, and stores each message once. It works in commits: unpack the waiting
 * batches, append their new messages, save the positions, then acknowledge the batches and send their receipts. A
 * <i>receipt</i> tells the sender that messages are stored here, so that it deletes them. Messages for which there is
 * no {@link QueueSpace} therefore get none, and stay with a sender that waits for receipts. A receiver that only
 * listens sends no receipts, and treats each batch like one whose sender wants none.
 *
 * <p>Belongs to the ingress loop, so that no I/O thread unpacks. Any thread may call the public methods.
 */
public final class Unbatcher {

    private static final Logger log = LoggerFactory.getLogger(Unbatcher.class);

    /**
     * A commit takes no further batch once its messages use this much memory, or number
     * {@link BatchHeader#MAX_MESSAGES}.
     */
    private static final long COMMIT_WEIGHT = 2 << 20;

    /** What each batch adds to the weight of a commit for the work of unpacking it, however small it is. */
    private static final long BATCH_WEIGHT = 1 << 10;

    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

    /** Keeps a batch that cannot be unpacked. */
    @FunctionalInterface
    public interface DeadLetterSink {
        /** @param whenDone runs when it is on disk or will not be stored */
        void keep(ApplicationMessage batch, String cause, Runnable whenDone);
    }

    /**
     * Where the outcome of a batch goes.
     *
     * @param enqueued counts the unpacked messages
     */
    public record Target(
            List<PartitionQueue> partitions,
            EnqueueCounter enqueued,
            DeadLetterSink deadLetters,
            Consumer<BatchStats> stats,
            SourceMonitor monitor) {}

    /**
     * @param resent true for a batch that an operator has resent from the dead letters, and that is therefore out of
     *     order in its stream
     */
    private record Received(ApplicationMessage batch, AppendListener listener, boolean resent, long atNanos) {}

    private final LocalSubscription subscription;
    private final Target target;
    private final ClientRuntime runtime;
    private final SerialLoop loop;
    private final PositionStore positions;
    private final ReceiptPublisher receipts;
    private final Echoes echoes;
    private final QueueSpace space;
    private final RepeatedWarning gaps;
    private final long maxUnpackedBytes;

    /** The batches that wait for a commit. The source's receive budget bounds their size. */
    private final Deque<Received> waiting = new ArrayDeque<>();

    private boolean busy = true;
    private volatile boolean stopped;
    private volatile TopicMove move = TopicMove.NONE;
    private volatile long maxPartitionBytes = Long.MAX_VALUE;
    private volatile BooleanSupplier storeQos0 = () -> true;

    /**
     * Blocks to read the stored positions. Call it before anything is dispatched from the partitions.
     *
     * @param formerName of a renamed bridge; null for none
     */
    public Unbatcher(
            LocalSubscription subscription,
            @Nullable String formerName,
            Target target,
            Catalog catalog,
            ClientRuntime runtime) {
        this.subscription = subscription;
        this.target = target;
        this.runtime = runtime;
        loop = runtime.loop();
        positions = new PositionStore(subscription.bridge(), formerName, catalog, target.partitions(), runtime);
        receipts = new ReceiptPublisher(subscription, runtime, target.monitor());
        echoes = new Echoes(runtime, target.monitor());
        space = new QueueSpace(target.partitions(), loop.nanoTime());
        gaps = new RepeatedWarning(loop::nanoTime);
        // Base64 makes the largest message a third longer.
        maxUnpackedBytes =
                Math.max(BatchCodec.MIN_UNPACKED_BYTES, subscription.source().packetLimit() * 3 / 2);
    }

    /** The target of an {@link InboundFlow} whose messages are batches. */
    public InboundFlow.Target intake() {
        PartitionChannel channel = new PartitionChannel((batch, listener) -> {
            submit(batch, listener, false);
            return true;
        });
        return new InboundFlow.Target(List.of(channel), target.enqueued().withoutLatency(), Long.MAX_VALUE);
    }

    /** Unpacks a dead letter again. If it is still invalid, it becomes a new dead letter. */
    public void resend(ApplicationMessage batch, AppendListener listener) {
        submit(batch, listener, true);
    }

    void submit(ApplicationMessage batch, AppendListener listener, boolean resent) {
        Received received = new Received(batch, listener, resent, loop.nanoTime());
        loop.execute(() -> {
            waiting.add(received);
            // Commit in a later task, so that the batches of one read share a commit.
            loop.execute(this::commitNext);
        });
    }

    /** Makes it keep the excluded messages whose topics an edit is moving to another bridge. */
    public void follow(TopicMove topics) {
        move = topics;
    }

    /** The condition is evaluated for each QoS 0 message. */
    public void storeQos0If(BooleanSupplier condition) {
        storeQos0 = condition;
    }

    /**
     * Sets the size above which a partition would drop its oldest messages. Senders that wait for receipts are held
     * back before it is reached.
     */
    public void limitPartitionsTo(long maxTotalBytes) {
        maxPartitionBytes = maxTotalBytes;
    }

    /**
     * Sets whether it sends no receipts. Call it before {@link #start}; otherwise the bridge's last saved setting
     * applies.
     */
    public void listenOnly(boolean listenOnly) {
        loop.execute(() -> positions.setListenOnly(listenOnly));
    }

    public void start() {
        loop.execute(() -> retrying(
                () -> positions.recover().thenComposeAsync(recovered -> positions.save(), loop::execute),
                this::finishCommit));
    }

    private void retrying(Supplier<CompletableFuture<?>> step, Runnable then) {
        if (stopped) {
            return;
        }
        // Continue in tasks of the loop, and not in stages of the future, which would hide their exceptions.
        var unused = step.get()
                .whenComplete((done, failure) ->
                        loop.execute(failure == null ? then : () -> retryLater(failure, () -> retrying(step, then))));
    }

    /**
     * Schedules a retry. A storage failure is logged only at debug level, because the partition reports it in the
     * bridge's status.
     */
    private void retryLater(Throwable failure, Runnable retry) {
        loop.schedule(RETRY, retry);
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof StorageException) {
            log.debug(
                    "{}: cannot read the partitions for their stream positions; retrying",
                    subscription.bridge(),
                    cause);
        } else {
            loop.failed(cause);
        }
    }

    private void finishCommit() {
        busy = false;
        commitNext();
    }

    private void commitNext() {
        if (busy || stopped || waiting.isEmpty()) {
            return;
        }
        busy = true;
        space.beginCommit(maxPartitionBytes, loop.nanoTime());
        Commit commit = new Commit();
        while (!waiting.isEmpty() && commit.weight < COMMIT_WEIGHT && commit.messages < BatchHeader.MAX_MESSAGES) {
            commit.add(waiting.remove());
        }
        positions.hold();
        commit.append();
    }

    /**
     * Stops unpacking. Batches that are not acknowledged yet stay with the broker. This blocks; stop the inbound flow
     * first.
     */
    public void stop() throws InterruptedException {
        stopped = true;
        loop.executeAndWait(receipts::stop, STOP_TIMEOUT);
        // Wait for the last write of the positions, because the bridge reads them when it starts again.
        loop.await(positions.writing(), STOP_TIMEOUT);
    }

    /** The batches that share one write to each partition and one to the catalog. */
    private final class Commit {

        private final List<Received> batches = new ArrayList<>();
        private final List<List<Append>> appends = target.partitions().stream()
                .<List<Append>>map(partition -> new ArrayList<>())
                .toList();
        private final List<Map.Entry<String, Receipt.StreamReport>> replies = new ArrayList<>();

        /** Writes that are not durable yet, plus one until all have been started. */
        private final AtomicInteger writes = new AtomicInteger(1);

        private volatile @Nullable StorageException failure;
        private long weight;
        private int messages;
        private long duplicates;

        /** The streams whose sender has, in this commit, gone on without a missing message. */
        private final Set<StreamPositions.Stream> superseding = new HashSet<>();

        void add(Received received) {
            batches.add(received);
            weight += BATCH_WEIGHT;
            String topic = received.batch.topic();
            BatchCodec.Batch batch;
            try {
                batch = BatchCodec.decode(
                        received.batch.payload(),
                        topic + "/",
                        runtime.messageClock().millis(),
                        maxUnpackedBytes);
            } catch (InvalidBatchException e) {
                weight += e.unpackedBytes();
                refuse(received, e.header(), String.valueOf(e.getMessage()));
                return;
            } catch (RuntimeException | OutOfMemoryError e) {
                // Dead-letter the batch. The broker would deliver it again after each restart, so it would otherwise
                // stop the batches of all other sites.
                log.error("{}: cannot unpack a batch for {}", subscription.bridge(), Printable.of(topic), e);
                weight += COMMIT_WEIGHT;
                refuse(received, null, "unpacking failed with " + e.getClass().getSimpleName());
                return;
            }
            messages += batch.messages().size();
            weight += batch.messages().stream()
                    .mapToLong(ApplicationMessage::weight)
                    .sum();
            add(received, batch);
        }

        /**
         * Dead-letters an invalid batch, and tells its sender if that waits for receipts.
         *
         * @param header null if it is unknown or unreliable, in which case the sender learns nothing
         */
        private void refuse(Received received, @Nullable BatchHeader header, String cause) {
            String topic = received.batch.topic();
            target.enqueued().drop(DropReason.INVALID_BATCH, topic, cause);
            writes.incrementAndGet();
            target.deadLetters().keep(received.batch, cause, this::written);
            if (header != null
                    && confirms(header)
                    && !received.resent
                    && !header.streams().isEmpty()) {
                BatchHeader.Section first = header.streams().get(0);
                Receipt.Refusal refusal = new Receipt.Refusal(
                        header.number(), first.positions().get(0).first(), cause);
                replies.add(Map.entry(topic, new Receipt.StreamReport(first.id(), null, null, refusal)));
            }
        }

        private void add(Received received, BatchCodec.Batch batch) {
            String topic = received.batch.topic();
            BatchHeader header = batch.header();
            // Whether the sender keeps the messages until it gets a receipt. It no longer does for a batch that was
            // resent from the dead letters.
            boolean senderKeeps = confirms(header) && !received.resent;
            long discarded = 0;
            long duplicatesBefore = duplicates;
            int next = 0;
            boolean gap = false;
            for (BatchHeader.Section section : header.streams()) {
                List<ApplicationMessage> unpacked = batch.messages().subList(next, next + (int) section.size());
                next += unpacked.size();
                StreamPositions.Stream stream = positions.stream(topic, section.id());
                boolean continues = stream.isContinuedBy(section);
                gap |= !continues && !received.resent;
                if (senderKeeps && stream.awaitsReceipt(section)) {
                    superseding.add(stream);
                }
                int taken = senderKeeps && !continues ? 0 : addNew(received, senderKeeps, section, stream, unpacked);
                if (taken > 0) {
                    PositionRange stored = stream.add(taken == unpacked.size() ? section : section.first(taken));
                    if (confirms(header)) {
                        replies.add(Map.entry(topic, new Receipt.StreamReport(section.id(), stored, null)));
                    }
                }
                if (taken < unpacked.size()) {
                    discarded += unpacked.size() - taken;
                    replies.add(Map.entry(topic, new Receipt.StreamReport(section.id(), null, header.number())));
                    if (continues) {
                        target.monitor().receiptsWithheld(topic);
                    } else if (stream.ignoresGapReports()) {
                        target.monitor().gapNotResent(topic);
                    }
                }
            }
            if (gap && !header.receipts()) {
                target.monitor().batchLost(topic);
            } else if (gap && positions.isListenOnly()) {
                gaps.warn(suppressed -> target.monitor()
                        .registry()
                        .raise(
                                WarningKind.BATCH_LOST,
                                "a batch for " + Printable.of(topic) + " is missing, and this receiver only listens",
                                "Enable persistence at the broker, and raise its queue limit per client"));
            }
            long bytesBefore = batch.messages().stream()
                    .mapToLong(message -> packetSize(message) - topic.length() - 1)
                    .sum();
            target.stats()
                    .accept(new BatchStats(
                            0,
                            1,
                            next,
                            bytesBefore,
                            packetSize(received.batch),
                            duplicates - duplicatesBefore,
                            gap ? 1 : 0,
                            discarded,
                            header.multipleReceivers() && senderKeeps ? 1 : 0));
        }

        private boolean confirms(BatchHeader header) {
            return header.receipts() && !positions.isListenOnly();
        }

        private static long packetSize(ApplicationMessage message) {
            return new OutboundPublish(message.topic(), message.payload(), message.qos(), false, message.properties())
                    .packetSize();
        }

        /**
         * Appends the new messages of a section. Returns how many messages at its start are now stored, skipped or
         * duplicates.
         *
         * @param senderKeeps whether the sender resends what is not confirmed; only then are messages left out for lack
         *     of space
         */
        private int addNew(
                Received received,
                boolean senderKeeps,
                BatchHeader.Section section,
                StreamPositions.Stream stream,
                List<ApplicationMessage> unpacked) {
            String topic = received.batch.topic();
            long[] at = section.expand();
            long waited =
                    BatchWait.secondsOf(received.batch, runtime.messageClock().millis());
            for (int i = 0; i < at.length; i++) {
                if (stream.isStored(at[i]) || (senderKeeps && stream.isSuperseded(at[i]))) {
                    duplicates++;
                    continue;
                }
                ApplicationMessage message = unpacked.get(i).afterWaiting(waited);
                String key = PositionStore.recordKey(
                        topic, section.id(), at[i], superseding.contains(stream) ? stream.settledBelow() : 0);
                int partition = OrderKey.partition(message.topic(), appends.size());
                long bytes = RecordSize.HEADER_BYTES + RecordSize.bound(message, key);
                if (senderKeeps && !space.fits(topic, partition, bytes)) {
                    return i;
                }
                if (accepts(topic, message)) {
                    space.add(topic, partition, bytes);
                    writes.incrementAndGet();
                    appends.get(partition).add(new Append(message, key, listener(message, received.atNanos)));
                }
            }
            return at.length;
        }

        private boolean accepts(String batchTopic, ApplicationMessage message) {
            Selection wanted = subscription.wanted();
            if (wanted.excludes(message.topic()) && !move.keeps(batchTopic, message.topic())) {
                return false;
            }
            if (wanted.site() != null
                    && wanted.isEcho(message.properties(), message.payload(), false)
                    && echoes.skips(wanted.site(), message.topic(), message.properties())) {
                return false;
            }
            if (wanted.isLooping(message.properties())) {
                target.enqueued().drop(DropReason.LOOP, message.topic(), Selection.LOOP_CAUSE);
                return false;
            }
            if (message.qos() == Qos.AT_MOST_ONCE && !storeQos0.getAsBoolean()) {
                target.enqueued().drop(DropReason.OFFLINE);
                return false;
            }
            return true;
        }

        private AppendListener listener(ApplicationMessage message, long sinceNanos) {
            return new AppendListener() {
                @Override
                public void stored() {
                    target.enqueued().stored(message, Duration.ofNanos(loop.nanoTime() - sinceNanos));
                    written();
                }

                @Override
                public void failed(StorageException reason) {
                    if (reason.kind() == StorageException.Kind.TOO_LARGE) {
                        target.enqueued().warn(message.topic(), reason.getMessage());
                    } else {
                        failure = reason;
                    }
                    written();
                }
            };
        }

        void append() {
            for (int index = 0; index < appends.size(); index++) {
                if (!appends.get(index).isEmpty()) {
                    target.partitions().get(index).append(appends.get(index));
                }
            }
            written();
        }

        private void written() {
            if (writes.decrementAndGet() == 0) {
                loop.execute(this::stored);
            }
        }

        private void stored() {
            StorageException reason = failure;
            if (reason == null) {
                retrying(positions::save, this::acknowledge);
            } else {
                // Only a closed partition fails an append. The positions in memory now claim too much, so nothing more
                // is saved.
                batches.forEach(received -> received.listener.failed(reason));
            }
        }

        private void acknowledge() {
            batches.forEach(received -> received.listener.stored());
            replies.forEach(reply -> receipts.add(reply.getKey(), reply.getValue()));
            receipts.flush();
            finishCommit();
        }
    }
}
