package dev.mqttdq.listener.publish;

import dev.mqttdq.listener.publish.Publication.Outcome;

/** Why a published message is not stored, and what the operator can do about it. */
public record PublishRefusal(Outcome outcome, String reason, String advice) {

    public static final PublishRefusal DENIED = new PublishRefusal(
            Outcome.DENIED,
            "denied by the listener's ACL rules",
            "Allow the topic in listener.rules with publish = true, or change the client's topic");

    /** The message is discarded because no rule matches it. The operator may not have intended that. */
    public static final PublishRefusal NO_RULE = new PublishRefusal(
            Outcome.DENIED,
            DENIED.reason + ", because none in listener.rules allows it",
            DENIED.advice + ". If the loss is intended, add a deny rule");

    /** The message is discarded because a deny rule matches it. */
    public static final PublishRefusal DENY_RULE = new PublishRefusal(
            Outcome.DENIED, DENIED.reason, "A deny rule matches it; no action is needed if that is intended");

    public static final PublishRefusal LOCKED_OUT = new PublishRefusal(
            Outcome.DENIED, DENIED.reason, "A deny rule names this user; no action is needed if that is intended");

    static final PublishRefusal UNROUTED = new PublishRefusal(
            Outcome.UNROUTED,
            "no bridge or queue takes this topic, and there is no local broker",
            "Add the topic to a filter with source = listener, or set local.server");

    public static final PublishRefusal BROKER_UNREACHABLE = new PublishRefusal(
            Outcome.REJECTED,
            "no bridge or queue takes this topic, and the local broker is unreachable",
            "Start the broker at local.server, or add the topic to a filter with source = listener");

    public static final PublishRefusal UNAVAILABLE = new PublishRefusal(
            Outcome.FAILED,
            "its destination was not available, and a will or QoS 0 message is not sent again",
            "Check the status of its bridge or queue, and publish with QoS 1");

    /** The reason for the lists of recent refusals, which do not distinguish the kinds of denial. */
    public String shortReason() {
        return outcome == Outcome.DENIED ? DENIED.reason : reason;
    }

    /** Whether an explicit deny rule caused the refusal, so that it needs no attention. */
    public boolean isIntended() {
        return equals(DENY_RULE) || equals(LOCKED_OUT);
    }

    static PublishRefusal rejectedBy(Destination destination) {
        return switch (destination.kind()) {
            case BROKER ->
                new PublishRefusal(
                        Outcome.REJECTED,
                        "the local broker rejected it, or closes the connection on receiving it",
                        "Check the broker's log, ACL rules and size limit, and the topic for control characters");
            case QUEUE ->
                new PublishRefusal(
                        Outcome.REJECTED,
                        "it has no key in " + destination + ", or is too large for it",
                        "Correct the queue's key_expression or the message; the log has the cause");
            case BRIDGE ->
                new PublishRefusal(
                        Outcome.REJECTED,
                        "it is too large for " + destination,
                        "Raise the heap size, or send smaller messages");
        };
    }

    /** Creates the refusal of a packet that is not decoded. */
    public static PublishRefusal invalid(String reason, boolean tooLarge) {
        String advice = "Correct the client";
        if (tooLarge) {
            advice = "Send smaller messages, or raise local.max_packet_size and the heap size";
        }
        return new PublishRefusal(Outcome.REJECTED, reason, advice);
    }
}
