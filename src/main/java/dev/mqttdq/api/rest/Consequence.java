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

/** One effect of a change on one store. If several settings have it, the strictest decides. Not thread-safe. */
final class Consequence {

    /** Part of a description that has no number. */
    static final String UNCOUNTED = "they cannot be counted here";

    private final String subject;
    private final String verb;
    private final String contents;
    private final Supplier<StoredMessages> store;
    private final Map<String, ToLongFunction<DropEstimate>> bySetting = new LinkedHashMap<>();

    /** Such as "Bridge up", "drops" and "queued messages". */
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

    /** Empty if no message is affected. */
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

    /** Adds the settings that affect anything to the causes. */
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
