package dev.mqttdq.store.kafka.ownership;

import dev.mqttdq.loop.Waiter;
import dev.mqttdq.store.kafka.client.LoopThread;
import dev.mqttdq.store.kafka.ownership.YieldPolicy.FailedClaims;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This instance's membership in the consumer group that assigns the slots. A <i>slot</i> is a partition of the slots
 * topic, and stands for a set of bridges and queues. Thread-safe; the consumer is confined to the worker thread.
 */
public final class SlotGroup implements ConsumerRebalanceListener, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SlotGroup.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(10);
    /**
     * A claim must last this long to count as successful. One that ends sooner may never have been able to write to all
     * partitions of its slot.
     */
    private static final Duration SUCCESSFUL_CLAIM = Duration.ofSeconds(30);

    private final SlotWriter.Context context;
    private final Runnable beforeHandover;
    private final YieldPolicy yielding;
    private final GroupOffsets offsets;
    private final LoopThread worker;
    private final Map<Integer, SlotWriter> assigned = new ConcurrentHashMap<>();
    private final Map<Integer, String> claimFailures = new ConcurrentHashMap<>();
    private final Map<Integer, FailedClaims> failedClaims = new ConcurrentHashMap<>();
    private @Nullable KafkaConsumer<byte[], byte[]> consumer;
    private volatile boolean joined;
    private boolean leaving;

    /** @param beforeHandover runs after the units have stopped, and before another instance gets their slots */
    public SlotGroup(SlotWriter.Context context, YieldPolicy yielding, Runnable beforeHandover) {
        this.context = context;
        this.beforeHandover = beforeHandover;
        this.yielding = yielding;
        offsets = new GroupOffsets(context);
        worker = new LoopThread(
                "group",
                "cannot join the consumer group",
                Duration.ZERO,
                () -> context.clients().plugins.run(this::poll),
                this::leaveGroup);
    }

    public void start() {
        worker.start();
    }

    /** The latest claim of an assigned slot, in any state. */
    @Nullable
    SlotWriter writer(int slot) {
        return assigned.get(slot);
    }

    public boolean owns(int slot) {
        SlotWriter writer = assigned.get(slot);
        return writer != null && writer.isActive() && writer.problem() == null;
    }

    public List<Integer> owned() {
        return assigned.keySet().stream().filter(this::owns).sorted().toList();
    }

    /** Why this instance cannot join the group or write to a slot that is assigned to it. */
    public @Nullable String problem() {
        Stream<@Nullable String> ofSlots = assigned.values().stream()
                .map(writer -> writer.isActive() ? writer.problem() : claimFailures.get(writer.slot()));
        return Stream.concat(Stream.ofNullable(worker.problem()), ofSlots)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(joined ? null : "joining the Kafka consumer group");
    }

    public boolean hasSlots() {
        return !assigned.isEmpty();
    }

    /** Whether this instance cannot commit to a slot that is assigned to it. */
    public boolean isStalled() {
        return assigned.values().stream()
                .anyMatch(writer -> writer.problem() != null
                        || writer.isCommitSlow()
                        || (writer.isClaiming() && claimFailures.containsKey(writer.slot())));
    }

    /** The longest series of failed claims among the slots that are assigned to this instance and do not work now. */
    public FailedClaims failedClaims() {
        return assigned.values().stream()
                .filter(writer -> !owns(writer.slot()) && writer.lasted().compareTo(SUCCESSFUL_CLAIM) < 0)
                .map(writer -> failedClaims.getOrDefault(writer.slot(), FailedClaims.NONE))
                .max(Comparator.comparingInt(FailedClaims::count))
                .orElse(FailedClaims.NONE);
    }

    private void poll() {
        if (yielding.reason() != null) {
            leaveGroup();
            LockSupport.parkNanos(POLL.toNanos());
            return;
        }
        if (consumer == null) {
            consumer = context.clients().groupMember();
            consumer.subscribe(List.of(context.slotsTopic()), this);
        }
        consumer.poll(POLL);
        owned().forEach(claimFailures::remove);
        offsets.update(
                consumer,
                assigned.values().stream().filter(SlotWriter::isActive).toList());
        List<SlotWriter> failed = failed();
        for (SlotWriter writer : failed) {
            String reason = String.valueOf(writer.problem());
            if (!reason.equals(claimFailures.put(writer.slot(), reason))) {
                log.warn("Kafka engine: {}; retrying", reason);
            }
        }
        if (!failed.isEmpty()) {
            // Prove that the slots are still assigned here before claiming them again. Otherwise the claim could fence
            // the rightful owner.
            offsets.proveAssignment(consumer, failed.get(0), REQUEST_TIMEOUT);
            failed.forEach(this::reclaim);
        }
    }

    private void reclaim(SlotWriter ended) {
        int earlier = ended.lasted().compareTo(SUCCESSFUL_CLAIM) < 0
                ? failedClaims.getOrDefault(ended.slot(), FailedClaims.NONE).count()
                : 0;
        failedClaims.put(ended.slot(), new FailedClaims(earlier + 1, String.valueOf(ended.problem())));
        claim(ended.slot());
    }

    private synchronized List<SlotWriter> failed() {
        return leaving
                ? List.of()
                : assigned.values().stream().filter(SlotWriter::hasEnded).toList();
    }

    private synchronized void claim(int slot) {
        if (!leaving) {
            SlotWriter writer = new SlotWriter(slot, context);
            assigned.put(slot, writer);
            writer.start();
        }
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        KafkaConsumer<byte[], byte[]> member = Objects.requireNonNull(consumer);
        member.pause(partitions);
        for (TopicPartition partition : partitions) {
            // Set a position, so that the consumer does not look one up. Nothing is ever read from these partitions.
            member.seek(partition, 0);
            claim(partition.partition());
        }
        joined = true;
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        release(partitions.stream().map(TopicPartition::partition).toList());
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        log.warn(
                "Kafka removed this instance from the consumer group; stopping its bridges and queues until it has rejoined");
        partitions.forEach(partition -> drop(partition.partition()));
    }

    private void release(List<Integer> slots) {
        List<CompletableFuture<Void>> released = slots.stream()
                .map(assigned::get)
                .filter(Objects::nonNull)
                .map(SlotWriter::release)
                .toList();
        if (!released.isEmpty()) {
            context.changed().run();
            Waiter.BLOCKING.awaitAll(released, RELEASE_TIMEOUT);
            slots.forEach(this::drop);
            beforeHandover.run();
            log.info("Slots {}: handed over", slots);
        }
    }

    private void drop(int slot) {
        claimFailures.remove(slot);
        failedClaims.remove(slot);
        offsets.forget(slot);
        SlotWriter writer = assigned.remove(slot);
        if (writer != null) {
            writer.abandon("slot " + slot + " is no longer assigned to this instance");
        }
    }

    private void leaveGroup() {
        if (consumer != null) {
            // Hand the slots over before closing the consumer. Within close(), the handover would use up the time for
            // the request to leave the group.
            release(List.copyOf(assigned.keySet()));
            KafkaConsumer<byte[], byte[]> member = consumer;
            consumer = null;
            joined = false;
            member.close(CloseOptions.timeout(REQUEST_TIMEOUT));
        }
    }

    /** Hands over all slots, so that the others need not wait for the session timeout. */
    @Override
    public void close() {
        synchronized (this) {
            leaving = true;
        }
        release(List.copyOf(assigned.keySet()));
        worker.close();
    }
}
