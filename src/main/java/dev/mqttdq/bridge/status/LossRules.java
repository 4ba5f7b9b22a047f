package dev.mqttdq.bridge.status;

import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.status.Warning;
import org.jspecify.annotations.Nullable;

/** Describes a bridge's recent message loss, which the status names ahead of any other problem. */
final class LossRules {

    private static final String LOSING = "Messages are being lost: ";
    private static final String LOST = "Messages were lost: ";

    /** @param warning null if the bridge itself has dropped the messages */
    record Loss(String sentence, String advice, @Nullable Warning warning) {}

    private LossRules() {}

    /** Null if no message was lost recently. A dead letter that is kept is no loss. */
    static @Nullable Loss of(BridgeSnapshot bridge) {
        if (!bridge.enabled()) {
            return null;
        }
        LossReport report = bridge.losses();
        Losing losing = report.losing();
        if (losing != null && !Losses.makesDeadLetters(losing.reason())) {
            return dropped(losing.reason()).describe(losing.reason(), report.lossEnded());
        }
        if (losing != null && report.deadLetters() == 0 && report.lastDeadLetter() != null) {
            return new Cause(
                            "they cannot be delivered, and queue.dead_letter_bytes keeps none",
                            "they could not be delivered, and queue.dead_letter_bytes kept none",
                            "Fix the cause that the log names, and raise queue.dead_letter_bytes")
                    .describe(losing.reason(), report.lossEnded());
        }
        if (report.droppingDeadLetters()) {
            String sentence =
                    LOSING + "the dead letters have reached queue.dead_letter_bytes, so the oldest are dropped";
            if (report.lossEnded()) {
                sentence = LOST + "the dead letters reached queue.dead_letter_bytes, so the oldest were dropped";
            }
            return new Loss(sentence, "Raise queue.dead_letter_bytes", null);
        }
        return bridge.sourceReport().warnings().stream()
                .filter(Warning::lost)
                .findFirst()
                .map(LossRules::atSource)
                .orElse(null);
    }

    private static Loss atSource(Warning warning) {
        String start = warning.reportsRefusal() ? LOSING : "Possible message loss at the source: ";
        return new Loss(start + warning.message(), warning.advice(), warning);
    }

    /** The reason is a label, because a newer peer may send one that this release does not know. */
    private static Cause dropped(String reason) {
        return switch (reason) {
            case "overflow" ->
                new Cause(
                        "the queue has reached queue.max_total_bytes, so its oldest messages are dropped",
                        "the queue reached queue.max_total_bytes, so its oldest messages were dropped",
                        "Raise queue.max_total_bytes, or restore or speed up delivery to the remote");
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

        Loss describe(String reason, boolean ended) {
            String sentence = ended ? LOST + reason + " (" + past + ")" : LOSING + reason + " (" + present + ")";
            return new Loss(sentence, advice, null);
        }
    }
}
