package dev.mqttdq.egress.feed;

import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the outcome of a connector's messages in the store, the dead letters, the counters and the log. A message
 * that is <i>parked</i> stays queued, and its topic waits until a retry. Belongs to the connector's loop.
 */
public final class DeliveryOutcomes {

    private static final Logger log = LoggerFactory.getLogger(DeliveryOutcomes.class);

    /**
     * How long a message without a valid topic stays parked. Its retry only checks whether the dead letters have room
     * now. A change of the settings ends the delay at once.
     */
    private static final Duration INVALID_TOPIC_DELAY = Duration.ofMinutes(1);

    private final String bridge;
    private final ConnectorContext context;

    public DeliveryOutcomes(String bridge, ConnectorContext context) {
        this.bridge = bridge;
        this.context = context;
    }

    public void published(PartitionFeed feed, StoredMessage stored, long sentAtNanos, DeliveryRecord how) {
        Boolean hasArrivalField = feed.takeArrivalField(stored);
        if (hasArrivalField != null) {
            context.sending().arrivalFields().accept(stored.message(), hasArrivalField);
        }
        // Count a message that live_first has sent before the older ones of the backlog.
        if (feed.isAheadOfHistory(stored)) {
            context.sending().sentFirst().increment();
        }
        feed.holds().retryEnded(stored);
        feed.settle(stored, Settlement.PUBLISHED);
        context.sending().delivered().accept(stored, how);
        context.sending()
                .publishLatency()
                .accept(
                        stored.message(),
                        Duration.ofNanos(context.runtime().loop().nanoTime() - sentAtNanos));
    }

    /** Counts and logs a rejection that is retried. Returns its description. */
    public String rejected(String remoteTopic, int attempt, RemoteException cause) {
        countRetries(cause.reason(), 1);
        String event = "a message for " + Printable.of(remoteTopic) + " was " + cause.getMessage();
        context.refusals().warn(log, "{}: {} (attempt {}); retrying", bridge, event, attempt);
        return event;
    }

    /** Counts delivered messages that the remote has passed on to no subscriber. */
    public void countNoSubscribers(int messages) {
        context.sending().noSubscribers().add(messages);
    }

    public void countRetries(Reason reason, long messages) {
        if (messages > 0) {
            context.sending().retries().merge(reason.label(), messages, Long::sum);
        }
    }

    /** Counts a dead letter whose last attempt ended with a close, and not with a rejection. */
    public void countIfExhaustedByCloses(DropReason reason, RemoteException cause) {
        if (reason == DropReason.RETRIES_EXHAUSTED && cause.disconnect() != null) {
            context.sending().exhaustedByCloses().increment();
        }
    }

    /**
     * Parks the topic of a message that has no valid topic at the remote, if the dead letters are nearly full. A change
     * of the settings can make the message deliverable, so it should not evict a dead letter. It is dead-lettered
     * anyway if parking it would stop the healthy topics. Returns whether it was parked.
     */
    public boolean parkIfDeadLettersAreFull(PartitionFeed feed, StoredMessage stored, String detail) {
        if (feed.willStopHealthyTopics() || !context.sending().deadLetters().isNearlyFull(stored.message(), detail)) {
            return false;
        }
        String event = Printable.of(stored.message().topic()) + ": " + detail;
        context.refusals()
                .warn(
                        log,
                        "{}: cannot send {}; it stays queued, because the dead letters are nearly full",
                        bridge,
                        event);
        feed.parkUnsendable(stored, INVALID_TOPIC_DELAY, event);
        return true;
    }

    /** Discards a message that has provably expired, and dead-letters any other. */
    public void drop(PartitionFeed feed, StoredMessage stored, DropReason reason, int attempts, String detail) {
        if (reason == DropReason.EXPIRED
                && stored.message().isExpiredByClockStep(context.runtime().messageClock())) {
            drop(feed, stored, DropReason.CLOCK_STEP, attempts, DeadLetter.CLOCK_STEP_DETAIL);
            return;
        }
        if (attempts > 0) {
            feed.holds().retryEnded(stored);
        }

        ApplicationMessage message = stored.message();
        if (reason == DropReason.EXPIRED || reason == DropReason.TOO_OLD) {
            feed.settle(stored, Settlement.dropped(reason));
        } else {
            DeadLetter letter = new DeadLetter(
                    message,
                    reason,
                    attempts,
                    detail,
                    context.runtime().messageClock().millis());
            feed.settleAfter(
                    stored,
                    Settlement.dropped(reason),
                    written -> context.sending().deadLetters().keep(letter, written));
        }
        context.drops()
                .warn(
                        log,
                        "mqtt_dq_publish_dropped: bridge={} topic={} bytes={} qos={} retain={} reason={}: {}",
                        bridge,
                        Printable.of(message.topic()),
                        message.payload().length,
                        message.qos().value(),
                        message.retain(),
                        reason.label(),
                        detail);
    }
}
