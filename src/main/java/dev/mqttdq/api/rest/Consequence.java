package dev.mqttdq.api.rest;

import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.store.DropEstimate;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessages;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Estimates and describes one effect of a configuration change on one set of stored messages, such as how many queued
 * messages of a bridge it drops. If several settings have that effect, the one that affects the most messages of a
 * partition gives the count. Not thread-safe.
 */
final class Consequence {

    /** The words that a description contains if the messages could not be counted. */
    static final String UNCOUNTED = "they cannot be counted here";

    private final String subject;
    private final String verb;
    private final String contents;
    private final Supplier<StoredMessages> store;
    private final Map<String, ToLongFunction<DropEstimate>> bySetting = new LinkedHashMap<>();

    /** The three texts are parts of the description, such as "Bridge up", "drops" and "queued messages". */
    Consequence(String subject, String verb, String contents, Supplier<StoredMessages> store) {
        this.subject = subject;
        this.verb = verb;
        this.contents = contents;
        this.store = store;
    }

    Consequence addIf(boolean changed, String setting, ToLongFunction<DropEstimate> affected) {
        if (changed) {
            bySetting.put(setting, affected);
        }
        return this;
    }

    /** Describes the effect in one sentence; empty if no message is affected. */
    Optional<String> describe() {
        if (bySetting.isEmpty()) {
            return Optional.empty();
        }
        Set<String> causes = new TreeSet<>();
        long affected = 0;
        long total = 0;
        try {
            for (DropEstimate partition : store.get().estimates()) {
                total += partition.messages();
                affected += strictest(partition, causes);
            }
        } catch (StorageException | QueueRefusedException | UnknownBridgeException e) {
            return Optional.of("%s: this change %s any %s affected by %s; %s (%s)"
                    .formatted(
                            subject, verb, contents, String.join(", ", bySetting.keySet()), UNCOUNTED, e.getMessage()));
        }
        if (affected == 0) {
            return Optional.empty();
        }
        return Optional.of("%s: this change %s about %s of its %s %s (%s)"
                .formatted(subject, verb, affected, total, contents, String.join(", ", causes)));
    }

    /**
     * Returns the largest number of messages that any one setting affects in this partition. Adds each setting that
     * affects at least one message to {@code causes}.
     */
    private long strictest(DropEstimate partition, Set<String> causes) {
        long largest = 0;
        for (Map.Entry<String, ToLongFunction<DropEstimate>> setting : bySetting.entrySet()) {
            long affected = setting.getValue().applyAsLong(partition);
            if (affected > 0) {
                causes.add(setting.getKey());
            }
            largest = Math.max(largest, affected);
        }
        return largest;
    }
}
