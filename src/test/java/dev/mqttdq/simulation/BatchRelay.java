package dev.mqttdq.simulation;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.InvalidBatchException;
import dev.mqttdq.batch.Receipt;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * How the remote broker passes batches and receipts on. While it is unreliable, it loses, repeats and reorders those
 * that it has acknowledged.
 */
final class BatchRelay {

    /**
     * A receiver remembers 16 ranges of a stream, so it cannot recognize a batch behind more gaps. Other faults add a
     * few.
     */
    private static final int MAX_GAPS_BEFORE_REPEAT = 12;

    private final ModelBroker broker;
    private final Scheduler scheduler;
    private final Ledger ledger;
    private final Random random;
    /** By topic: the batches that were lost or delayed. */
    private final Map<String, Integer> gaps = new HashMap<>();

    boolean unreliable;

    /** No batch with this message reaches a receiver; null for none. */
    Message oversized;

    /** It refuses larger batches without having announced a limit. */
    int maxBytes = Integer.MAX_VALUE;

    BatchRelay(ModelBroker broker, Scheduler scheduler, Ledger ledger, Random random) {
        this.scheduler = scheduler;
        this.ledger = ledger;
        this.broker = broker;
        this.random = random;
    }

    Message read(String topic, int qos, byte[] payload) {
        if (Receipt.isTopic(topic)) {
            broker.trace.accept(new String(payload, StandardCharsets.UTF_8));
            return new Message(topic, qos, payload, List.of());
        }
        try {
            BatchCodec.Batch batch = BatchCodec.decode(payload, "", 0, BatchCodec.MIN_UNPACKED_BYTES);
            broker.trace.accept(batch.header().toString());
            return new Message(
                    topic,
                    qos,
                    payload,
                    batch.messages().stream().map(ledger::ofBatch).toList());
        } catch (InvalidBatchException e) {
            throw new AssertionError("an invalid batch was published: " + e.getMessage(), e);
        }
    }

    void accept(Message batch) {
        ledger.batchAccepted(batch);
        if (oversized != null && batch.contents.contains(oversized)) {
            oversized.hungUp = true;
            return;
        }
        switch (unreliable ? random.nextInt(5) : -1) {
            case 0 -> {
                broker.trace.accept("the broker loses " + batch);
                gaps.merge(batch.topic, 1, Integer::sum);
                ledger.lostAtSource(batch);
            }
            case 1 -> {
                route(batch);
                int before = gaps.getOrDefault(batch.topic, 0);
                routeLater(batch, () -> gaps.getOrDefault(batch.topic, 0) - before <= MAX_GAPS_BEFORE_REPEAT);
            }
            case 2 -> {
                broker.trace.accept("the broker delays " + batch);
                gaps.merge(batch.topic, 1, Integer::sum);
                routeLater(batch, () -> true);
            }
            default -> route(batch);
        }
    }

    private void routeLater(Message batch, BooleanSupplier stillDue) {
        ledger.batchReordered(batch);
        batch.contents.forEach(message -> message.batchDelayed = true);
        scheduler.after(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 2_000 : 60_000)), () -> {
            if (stillDue.getAsBoolean()) {
                route(batch);
            }
        });
    }

    private void route(Message batch) {
        if (!broker.publish(batch)) {
            ledger.lostAtSource(batch);
        }
    }
}
