package dev.mqttdq.bridge.status;

import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.message.Labelled;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The conditions that {@link StatusRules} can find in a bridge, each with its status, sentence and advice. */
@SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
enum Finding implements Labelled {
    OK(BridgeStatus.OK, null, null, null),
    DISABLED(BridgeStatus.DISABLED, null, "Disabled", null),
    NOT_PURGED(
            BridgeStatus.DISABLED,
            StatusRules::anyProblem,
            "Disabled; its queue is not set aside yet",
            "Check the free space and the permissions of the queue directory; this is retried automatically"),
    STARTING(BridgeStatus.PARTIAL, null, "The bridge is starting", null),
    CONNECTING(BridgeStatus.DISCONNECTED, null, "The bridge is connecting to the remote", null),
    WORKERS_MISSING(
            BridgeStatus.ERROR,
            StatusRules::anyProblem,
            "Expected bridge workers are missing",
            "Fix the reported error; the bridge restarts automatically"),
    NO_OWNER(
            BridgeStatus.ERROR,
            StatusRules::bridgeProblem,
            "No instance runs this bridge",
            "A takeover needs a few seconds. If this lasts, fix the reported error"),
    STORE_BROKEN(
            BridgeStatus.ERROR,
            StatusRules::storeProblem,
            "A queue partition cannot store messages",
            "Free disk space or fix the permissions of the volume"),
    QUEUE_FULL(
            BridgeStatus.ERROR,
            StatusRules::remoteProblem,
            "A queue partition is full, so publishers wait",
            "Restore or speed up delivery to the remote, or raise queue.max_total_bytes"),
    TASK_FAILED(BridgeStatus.ERROR, null, "An internal error may have stopped the bridge", null),
    SUBSCRIPTION_REFUSED(
            BridgeStatus.ERROR,
            StatusRules::bridgeProblem,
            "The {source} refused the subscription",
            "Check that the {source} supports this subscription and that its ACL rules allow filter_topic"),
    NONE_CONNECTED(
            BridgeStatus.DISCONNECTED,
            StatusRules::remoteProblem,
            "All connector slots are disconnected",
            "Check that the remote is reachable and accepts the credentials"),
    NO_NODE_RESPONDED(BridgeStatus.DISCONNECTED, null, "Cluster aggregation is partial", Finding.ASK_INSTANCES),
    SOME_CONNECTED(
            BridgeStatus.PARTIAL,
            StatusRules::remoteProblem,
            "Only part of the connector capacity is connected",
            "The other connections are retrying with back-off; if this persists, check the remote's connection limit"),
    LOCAL_DISCONNECTED(
            BridgeStatus.PARTIAL,
            StatusRules::bridgeProblem,
            "The {source} is not connected",
            "Check that the {source} is reachable and accepts the credentials"),
    SUBSCRIBING(
            BridgeStatus.PARTIAL,
            StatusRules::bridgeProblem,
            "The {source} has not yet confirmed the subscription",
            null),
    LOOPING(
            BridgeStatus.PARTIAL,
            StatusRules::bridgeProblem,
            "Messages run in a loop between bridges",
            "Change filter_topic or remote_topic of one bridge to break the loop"),
    PAUSED(
            BridgeStatus.PARTIAL,
            null,
            "Paused by an operator, and the backlog nears its limit",
            "Resume the bridge, or raise queue.max_total_bytes (if it is auto, free disk space)"),
    MULTIPLE_RECEIVERS(BridgeStatus.PARTIAL, null, "More than one receiver confirms the batches", null),
    NO_RECEIPTS(
            BridgeStatus.PARTIAL,
            StatusRules::remoteProblem,
            "The receiver does not confirm the batches",
            "Check that a bridge with unbatch = true subscribes to the batch topic, its status and dead letters, the ACL for the receipts, and the size limit of the broker"),
    INVALID_TOPICS(
            BridgeStatus.PARTIAL,
            StatusRules::invalidTopicProblem,
            "Some messages have no valid topic at the remote, and stay queued because the dead letters are nearly full",
            "Correct remote_topic and resend the dead letters, or stop those topics at their publishers"),
    AWAITING_SUBSCRIBER(
            BridgeStatus.PARTIAL,
            StatusRules::remoteProblem,
            "Messages wait for a subscriber at the remote",
            "Start the subscriber. When subscriber_wait_s ends, messages without one count as delivered"),
    STALLED(
            BridgeStatus.PARTIAL,
            StatusRules::anyProblem,
            "Messages are waiting but the remote has acknowledged none for over " + StatusRules.STALL_LIMIT.toSeconds()
                    + " s",
            "Check the link and the remote's load and ACL rules; a large message on a slow link may still be in transit"),
    DRAINING(BridgeStatus.PARTIAL, null, "Draining for scale-down; not accepting new messages", null),
    DRAINING_DISCONNECTED(
            BridgeStatus.DISCONNECTED,
            StatusRules::remoteProblem,
            "Draining for scale-down; not accepting new messages, and all connector slots are disconnected",
            "Restore the connection to the remote before removing this instance"),
    STORE_DAMAGED(
            BridgeStatus.PARTIAL,
            StatusRules::storeProblem,
            "A queue partition lost messages when it was opened",
            "Check the log for the lost messages, and the volume for faults"),
    SOURCE_WARNING(BridgeStatus.PARTIAL, null, "Possible message loss at the source", null),
    /** Messages are being lost. {@link LossRules} supplies the sentence and the advice. */
    LOSING(BridgeStatus.PARTIAL, null, null, null),
    PUBLISHERS_WAIT(BridgeStatus.PARTIAL, null, "Publishers wait", null),
    DEAD_LETTERING(
            BridgeStatus.PARTIAL,
            bridge -> StatusRules.other(bridge.losses().lastDeadLetter()),
            "Some messages could not be delivered and are kept as dead letters",
            "Fix the cause and resend the dead letters, or delete them"),
    UNSTABLE(BridgeStatus.PARTIAL, StatusRules::remoteProblem, "The connection to the remote is unstable", null),
    REFUSING(
            BridgeStatus.PARTIAL,
            StatusRules::remoteProblem,
            "The remote refuses some messages, which are being retried",
            "Check the remote's ACL rules and quota for this topic; other topics are not affected"),
    RATE_TOO_LOW(BridgeStatus.PARTIAL, null, "The rate limit is below the input rate", null),
    CLIENT_REFUSED(BridgeStatus.PARTIAL, null, "A client needs attention", null),
    MOVE_PENDING(BridgeStatus.PARTIAL, null, "A move of topics cannot finish", null),
    CLUSTER_PARTIAL(BridgeStatus.PARTIAL, null, "Cluster aggregation is partial", Finding.ASK_INSTANCES);

    private static final String ASK_INSTANCES = "Check that all instances are running and can reach each other";

    final BridgeStatus status;
    /**
     * Finds the error to show, with any problem of the bridge as the fallback. If null, the error is the message of
     * {@link StatusRules#warningBehind}, if there is one.
     */
    final @Nullable Function<BridgeSnapshot, @Nullable DeliveryProblem> error;

    final @Nullable String sentence;
    final @Nullable String advice;

    Finding(
            BridgeStatus status,
            @Nullable Function<BridgeSnapshot, @Nullable DeliveryProblem> error,
            @Nullable String sentence,
            @Nullable String advice) {
        this.status = status;
        this.error = error;
        this.sentence = sentence;
        this.advice = advice;
    }

    /** The sentence, or a shorter form in the manual's terms. The EMQX plugin's API fixes some of the sentences. */
    @Nullable
    String title() {
        return switch (this) {
            case NONE_CONNECTED -> "All connections are down";
            case SOME_CONNECTED -> "Only some connections are up";
            case DRAINING_DISCONNECTED -> "Draining, and all connections are down";
            case INVALID_TOPICS -> "Messages with an invalid topic stay queued";
            case STALLED -> "The remote acknowledges nothing";
            case DEAD_LETTERING -> "Some messages became dead letters";
            case REFUSING -> "The remote refuses some messages";
            default -> sentence;
        };
    }

    /** Whether this would only repeat the earlier finding, or name its consequence. */
    boolean isCoveredBy(Finding earlier) {
        return switch (this) {
            case STALLED -> earlier.explainsRemoteProblem() || earlier.holdsMessagesBack();
            case NO_RECEIPTS, AWAITING_SUBSCRIBER, UNSTABLE, REFUSING -> earlier.explainsRemoteProblem();
            case DRAINING -> earlier == DRAINING_DISCONNECTED;
            case STORE_DAMAGED -> earlier == STORE_BROKEN || earlier == QUEUE_FULL;
            default -> earlier == this;
        };
    }

    private boolean explainsRemoteProblem() {
        return switch (this) {
            case CONNECTING,
                    NONE_CONNECTED,
                    SOME_CONNECTED,
                    NO_NODE_RESPONDED,
                    DRAINING_DISCONNECTED,
                    NO_RECEIPTS,
                    AWAITING_SUBSCRIBER,
                    STALLED,
                    UNSTABLE -> true;
            default -> false;
        };
    }

    private boolean holdsMessagesBack() {
        return this == PAUSED || this == MULTIPLE_RECEIVERS || this == INVALID_TOPICS;
    }

    /**
     * A phrase that tells the operator where the messages are kept meanwhile. It is appended to the advice, unless
     * messages are being lost.
     */
    String reassurance() {
        return switch (this) {
            case NO_OWNER -> "; the {source} buffers messages meanwhile";
            case STORE_BROKEN -> "; the {source} keeps the messages meanwhile";
            case NONE_CONNECTED -> "; messages are queued on disk";
            default -> "";
        };
    }

    boolean isDisconnect() {
        return this == NONE_CONNECTED || this == SOME_CONNECTED || this == LOCAL_DISCONNECTED;
    }
}
