package dev.mqttdq.config.validation;

import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.FilterLevels;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The rules for {@code outcome_queue}, which concern several queues. */
public final class OutcomeRules {

    public static final String KEY = "outcome_queue";

    /** A queue that messages reach, and whether an outcome was created on the way. */
    private record Step(String queue, boolean afterOutcome) {}

    private OutcomeRules() {}

    /**
     * The rules that a queue breaks, by key.
     *
     * @param others finds a queue by its name
     */
    public static Map<String, String> conflicts(
            MessageQueueSettings queue, Function<String, Optional<MessageQueueSettings>> others) {
        String cycle =
                "must not lead back to this queue through outcome_queue and dead_letter_queue, because each outcome would cause another";
        String outcomes = queue.outcomeQueue();
        if (outcomes != null && returnsTo(queue, new Step(outcomes, true), others)) {
            return Map.of(KEY, cycle);
        }
        if (outcomes != null
                && others.apply(outcomes)
                        .filter(MessageQueueSettings::servesDevices)
                        .isPresent()) {
            return Map.of(
                    KEY, "must not name a queue with consumers = devices, which would deliver outcomes as commands");
        }
        String deadLetters = queue.deadLetterQueue();
        if (deadLetters != null && returnsTo(queue, new Step(deadLetters, false), others)) {
            return Map.of("dead_letter_queue", cycle);
        }
        return Map.of();
    }

    private static boolean returnsTo(
            MessageQueueSettings start, Step first, Function<String, Optional<MessageQueueSettings>> others) {
        Set<Step> visited = new HashSet<>();
        Deque<Step> open = new ArrayDeque<>(List.of(first));
        while (!open.isEmpty()) {
            Step step = open.remove();
            MessageQueueSettings queue = step.queue.equals(start.name())
                    ? start
                    : others.apply(step.queue).orElse(null);
            if (queue == null || !visited.add(step)) {
                continue;
            }
            if (queue.name().equals(start.name()) && step.afterOutcome) {
                return true;
            }
            Optional.ofNullable(queue.outcomeQueue()).ifPresent(next -> open.add(new Step(next, true)));
            Optional.ofNullable(queue.deadLetterQueue()).ifPresent(next -> open.add(new Step(next, step.afterOutcome)));
        }
        return false;
    }

    static void check(Map<String, MessageQueueSettings> declared, ValidationReport findings) {
        declared.forEach((name, queue) -> {
            String path = SettingsTree.item("queues.declare", name) + ".";
            conflicts(queue, other -> Optional.ofNullable(declared.get(other)))
                    .forEach((key, rule) -> findings.refuse(path + key, rule));
            if (queue.outcomeQueue() == null) {
                return;
            }
            MessageQueueSettings target = declared.get(queue.outcomeQueue());
            if (target == null) {
                findings.warn(path + KEY + " names no declared queue, so outcomes wait until it exists; declare it");
            } else if (target.hasSource()
                    && queue.hasSource()
                    && new FilterLevels(target.topicFilter().value())
                            .overlaps(new FilterLevels(queue.topicFilter().value()))) {
                findings.warn(path + KEY
                        + " names a queue that also stores the messages themselves; remove that queue's topic_filter");
            }
        });
    }
}
