package dev.mqttdq.bridge.status;

import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.status.Warning;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Describes a bridge's recent message loss, which the status names ahead of any other problem. */
final class LossRules {

    private static final String LOSING = "Messages are being lost";
    private static final String LOST = "Messages were lost";

    private static final Cause FULL_DEAD_LETTERS = new Cause(
            "the dead letters have reached queue.dead_letter_bytes, so the oldest are dropped",
            "the dead letters reached queue.dead_letter_bytes, so the oldest were dropped",
            "Raise queue.dead_letter_bytes (if it is auto, free disk space)");

    private static final Cause NO_DEAD_LETTERS = new Cause(
            "they cannot be delivered, and queue.dead_letter_bytes keeps none",
            "they could not be delivered, and queue.dead_letter_bytes kept none",
            "Fix the cause that the log names, and raise queue.dead_letter_bytes");

    /** @param warning null if the bridge itself has dropped the messages */
    record Loss(
            String kind,
            String title,
            String detail,
            String advice,
            @Nullable Warning warning) {

        String sentence() {
            return title + ": " + detail;
        }
    }

    private LossRules() {}

    /** The first of {@link #all}; null if no message was lost recently. */
    static @Nullable Loss of(BridgeSnapshot bridge) {
        return all(bridge).stream().findFirst().orElse(null);
    }

    /** Lists the recent losses. A message that is kept as a dead letter does not count as lost. */
    static List<Loss> all(BridgeSnapshot bridge) {
        if (!bridge.enabled()) {
            return List.of();
        }
        List<Loss> losses = new ArrayList<>();
        LossReport report = bridge.losses();
        Losing losing = report.losing();
        boolean ended = report.lossEnded();
        if (losing != null && !Losses.makesDeadLetters(losing.reason())) {
            losses.add(dropped(losing.reason()).ofReason(losing.reason(), ended));
        } else if (losing != null && report.deadLetters() == 0 && report.lastDeadLetter() != null) {
            losses.add(NO_DEAD_LETTERS.ofReason(losing.reason(), ended));
        }
        if (report.droppingDeadLetters()) {
            losses.add(FULL_DEAD_LETTERS.ofKind("dropping_dead_letters", ended));
        }
        bridge.sourceReport().warnings().stream()
                .filter(Warning::lost)
                .forEach(warning -> losses.add(atSource(warning)));
        return losses;
    }

    private static Loss atSource(Warning warning) {
        String title = warning.reportsRefusal() ? LOSING : "Possible message loss at the source";
        return new Loss(warning.kind(), title, warning.message(), warning.advice(), warning);
    }

    /**
     * Describes the cause of drops. The reason is a string and not an enum, because a newer peer may send one that this
     * release does not know.
     */
    private static Cause dropped(String reason) {
        return switch (reason) {
            case "overflow" ->
                new Cause(
                        "the queue has reached queue.max_total_bytes, so its oldest messages are dropped",
                        "the queue reached queue.max_total_bytes, so its oldest messages were dropped",
                        "Raise queue.max_total_bytes (if it is auto, free disk space), or restore or speed up delivery to the remote");
            case "too_large" ->
                new Cause(
                        "they exceed the source's max_packet_size or the heap's limit",
                        "they exceeded the source's max_packet_size or the heap's limit",
                        "Raise max_packet_size or the heap size, or send smaller messages");
            case "loop" ->
                new Cause(
                        "they have reached max_hops",
                        "they reached max_hops",
                        "Remove the loop between the bridges, or raise max_hops");
            case "corrupt" ->
                new Cause(
                        "a file in queue.base_dir is damaged",
                        "a file in queue.base_dir was damaged",
                        "Check the log for the lost messages, and the volume for faults");
            case "unmatched" ->
                new Cause(
                        "the source delivers topics that filter_topic does not match",
                        "the source delivered topics that filter_topic does not match",
                        "Check the topics in the log, and whether the source rewrites them");
            default ->
                new Cause(
                        "the log names their topics", "the log names their topics", "Check drop_by_reason and the log");
        };
    }

    private record Cause(String present, String past, String advice) {

        Loss ofReason(String reason, boolean ended) {
            String detail = reason + " (" + (ended ? past : present) + ")";
            return new Loss("dropping", ended ? LOST : LOSING, detail, advice, null);
        }

        Loss ofKind(String kind, boolean ended) {
            return new Loss(kind, ended ? LOST : LOSING, ended ? past : present, advice, null);
        }
    }
}
