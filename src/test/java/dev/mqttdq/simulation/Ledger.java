package dev.mqttdq.simulation;

import dev.mqttdq.bridge.BridgeSnapshot;
import dev.mqttdq.bridge.BridgeStatus;
import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.config.StorageSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The delivery guarantees as code. It sees each message at the source, in the store and at the destination. */
final class Ledger {

    /** Longer than the keep-alive and the acknowledgement timeout need to notice a dead link. */
    private static final Duration STUCK = Duration.ofSeconds(150);

    private final Scheduler scheduler;
    private final Trace trace;
    private final Function<String, BridgeSettings> settings;
    private final List<Message> messages = new ArrayList<>();
    private final Map<String, Integer> lastDelivered = new HashMap<>();
    private final Map<String, Integer> lastStored = new HashMap<>();
    private final Map<String, Long> lastExplained = new HashMap<>();
    /** Topics to which one of the documented exceptions from ordering applies. */
    private final Set<String> unordered = new HashSet<>();

    private boolean duplicatesAllowed;

    Ledger(Scheduler scheduler, Trace trace, Function<String, BridgeSettings> settings) {
        this.scheduler = scheduler;
        this.trace = trace;
        this.settings = settings;
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
    void require(boolean invariant, String violation, Object... arguments) {
        if (!invariant) {
            scheduler.fail(new AssertionError(violation.formatted(arguments)));
        }
    }

    Message create(String bridge, String topic, int qos, int bytes, boolean poison) {
        Message message = new Message(messages.size(), bridge, topic, qos, bytes, poison, scheduler.nanoTime());
        messages.add(message);
        if (poison || dropsOlderValues(settings.apply(bridge))) {
            unordered.add(topic);
        }
        return message;
    }

    private static boolean dropsOlderValues(BridgeSettings bridge) {
        return bridge.queue().keep() == StorageSettings.Keep.LATEST
                || !bridge.topicInterval().isZero();
    }

    Message find(byte[] bytes, int end) {
        return messages.get(Message.id(bytes, end));
    }

    Message of(byte[] payload) {
        Message message = find(payload, payload.length);
        require(Arrays.equals(payload, message.payload()), "the payload of %s is damaged", message);
        return message;
    }

    /** A fault has happened, and each kind is a documented cause of duplicates. */
    void allowDuplicates() {
        duplicatesAllowed = true;
    }

    void rejected(Message message) {
        unordered.add(message.topic);
    }

    void acknowledgedToSource(Message message) {
        require(message.stored, "%s was acknowledged to the source before it was stored", message);
    }

    /** The source has lost its session, which the guarantees do not cover. */
    void lostAtSource(Message message) {
        message.guaranteed = message.stored;
    }

    /** An append that a crash interrupts may still be recovered, and then replaces older values. */
    void appending(Message message) {
        message.written = true;
        lastStored.merge(message.topic, message.id, Math::max);
    }

    void stored(String bridge, Message message) {
        trace.add(bridge + " stored " + message);
        require(bridge.equals(message.bridge), "bridge %s stored %s of another bridge", bridge, message);
        message.stored = true;
        message.guaranteed = true;
    }

    void deadLettered(Message message) {
        trace.add("dead-lettered " + message);
        message.excused = true;
        unordered.add(message.topic);
    }

    void settled(Message message) {
        trace.add(message.bridge + " settled " + message);
        BridgeSettings bridge = settings.apply(message.bridge);
        long maxAge = bridge.queue().maxAge().toNanos();
        message.excused |= (dropsOlderValues(bridge) && lastStored.get(message.topic) > message.id)
                || (maxAge > 0 && scheduler.nanoTime() - message.publishedAt >= maxAge - 1_000_000);
        // A redelivery replaces its own first copy.
        boolean replacedByCopy = dropsOlderValues(bridge) && duplicatesAllowed;
        require(
                !message.isPending() || replacedByCopy,
                "%s was settled, but neither delivered nor dead-lettered",
                message);
    }

    void delivered(Message message, String topic) {
        trace.add("delivered " + message);
        require(topic.equals("out/" + message.topic), "%s was delivered to %s", message, topic);
        lastExplained.put(message.bridge, scheduler.nanoTime());
        if (message.deliveries++ > 0) {
            require(duplicatesAllowed, "%s was duplicated although nothing had failed", message);
        } else if (!message.excused) {
            int last = lastDelivered.merge(message.topic, message.id, Math::max);
            require(
                    last == message.id || unordered.contains(message.topic),
                    "%s was delivered after #%d",
                    message,
                    last);
        }
    }

    /**
     * A torn write may keep the later of two unacknowledged messages, ahead of the redelivery of the earlier one. With
     * {@code queue.sync = os}, whatever was stored may be lost.
     */
    void powerFailed() {
        for (Message message : messages) {
            if (message.written && !message.stored) {
                unordered.add(message.topic);
            }
            if (message.stored && settings.apply(message.bridge).queue().sync() == StorageSettings.Sync.OS) {
                message.excused = true;
            }
        }
    }

    /** @param snapshot null while the bridge is not running */
    void checkStatus(String bridge, @Nullable BridgeSnapshot snapshot) {
        long now = scheduler.nanoTime();
        if (snapshot == null || snapshot.status() != BridgeStatus.OK) {
            lastExplained.put(bridge, now);
        } else if (now - lastExplained.getOrDefault(bridge, 0L) > STUCK.toNanos()) {
            pending(messages.size()).stream()
                    .filter(message -> message.bridge.equals(bridge) && now - message.publishedAt > STUCK.toNanos())
                    .findFirst()
                    .ifPresent(stuck -> require(false, "bridge %s reports ok while %s is stuck", bridge, stuck));
        }
    }

    int size() {
        return messages.size();
    }

    /** Of the first so many messages, those that still have to be delivered. */
    List<Message> pending(int first) {
        return messages.subList(0, first).stream().filter(Message::isPending).toList();
    }

    long deliveredCount() {
        return messages.stream().filter(message -> message.deliveries > 0).count();
    }
}
