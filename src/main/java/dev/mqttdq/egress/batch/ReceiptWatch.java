package dev.mqttdq.egress.batch;

import dev.mqttdq.batch.Receipt;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.flow.AckTimeout;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Subscribes to the <i>receipts</i> with which the receiving bridge confirms batches, and manages the back-off while
 * they are missing. Belongs to the connector's loop.
 */
final class ReceiptWatch {

    private static final Logger log = LoggerFactory.getLogger(ReceiptWatch.class);

    private final String bridge;
    private final String topic;
    private final Duration timeout;
    private final SerialLoop loop;
    private final Runnable wakeUp;
    private final Consumer<Receipt> received;
    private final AckTimeout overdue;
    private final BackOff resends;
    private final RepeatedWarning warnings;

    private @Nullable PublishingConnection requestedOn;
    private long requestedAt;
    private boolean answered;
    private boolean subscribed;
    private int failures;
    private @Nullable DeliveryProblem problem;

    ReceiptWatch(
            BridgeSettings settings,
            String batchTopic,
            SerialLoop loop,
            RandomGenerator random,
            Runnable wakeUp,
            Consumer<Receipt> received) {
        bridge = settings.name();
        topic = Receipt.topic(batchTopic);
        timeout = settings.ackTimeout();
        this.loop = loop;
        this.wakeUp = wakeUp;
        this.received = received;
        overdue = new AckTimeout(timeout);
        resends = BackOff.ofResend(random);
        warnings = new RepeatedWarning(loop::nanoTime);
    }

    /** Subscribes on a new connection, and again some time after a refusal. Returns whether receipts can arrive. */
    boolean isSubscribed(PublishingConnection connection) {
        if (!connection.equals(requestedOn) || (answered && !subscribed && isRequestOld())) {
            requestedOn = connection;
            requestedAt = loop.nanoTime();
            answered = false;
            subscribed = false;
            connection.listen(
                    topic,
                    payload -> loop.runNow(() -> read(payload)),
                    suback -> loop.runNow(() -> {
                        if (connection.equals(requestedOn)) {
                            answered(suback.refusal());
                        }
                    }));
        }
        return subscribed;
    }

    private boolean isRequestOld() {
        return loop.nanoTime() - requestedAt >= timeout.toNanos();
    }

    private void answered(@Nullable RemoteException refusal) {
        answered = true;
        subscribed = refusal == null;
        if (refusal != null) {
            report("the subscription to " + Printable.of(topic) + " was " + refusal.getMessage());
        } else if (failures == 0) {
            problem = null;
        }
        wakeUp.run();
    }

    private void read(byte[] payload) {
        Receipt receipt;
        try {
            receipt = Receipt.decode(payload);
        } catch (IllegalArgumentException e) {
            warnings.warn(log, "{}: ignoring a message for {}: {}", bridge, Printable.of(topic), e.getMessage());
            return;
        }
        received.accept(receipt);
    }

    /** The failure if the broker has not answered the subscription in time, or null. */
    @Nullable
    RemoteException checkSubscription(PublishingConnection connection) {
        return connection.equals(requestedOn) && !answered && isRequestOld() && !connection.isTransferring()
                ? new RemoteException(
                        RemoteException.Reason.TIMEOUT,
                        "timeout: no SUBACK for " + Printable.of(topic) + " within " + timeout.toSeconds() + " s")
                : null;
    }

    /**
     * Whether the receipt for the oldest batch is overdue.
     *
     * @param oldest the oldest unconfirmed batch if the broker has accepted it; otherwise null
     */
    boolean isOverdue(@Nullable BatchDelivery oldest) {
        return overdue.isOverdue(oldest, false, loop.nanoTime());
    }

    /** Returns the delay before the resend. */
    Duration timedOut() {
        report("no receipt on " + Printable.of(topic) + " within " + timeout.toSeconds() + " s");
        return resends.after(++failures);
    }

    /**
     * The receiver has not stored a batch. Returns the delay before the resend.
     *
     * @param full whether it had no room, which is a problem only if the resend fails too
     */
    Duration gap(boolean full) {
        if (full && failures > 0) {
            report("the receiver withholds the receipts on " + Printable.of(topic) + " because its queue is full");
        }
        return failures++ == 0 ? Duration.ZERO : resends.after(failures - 1);
    }

    private void report(String text) {
        problem = new DeliveryProblem(DeliveryProblem.Cause.NO_RECEIPTS, text);
        warnings.warn(log, "{}: {}; the messages stay queued and are resent", bridge, text);
    }

    /** A receipt has confirmed more messages, or none is left to confirm. */
    void reset() {
        failures = 0;
        if (subscribed) {
            problem = null;
        }
    }

    BackOff resends() {
        return resends;
    }

    /** The problem of a message that gets no receipt although others do. */
    DeliveryProblem isolatedProblem(UnconfirmedMessage message) {
        return new DeliveryProblem(
                DeliveryProblem.Cause.NO_RECEIPTS,
                "no receipt on " + Printable.of(topic) + " for one message of " + message.batchBytes()
                        + " compressed bytes, which may exceed a size limit of the broker or the receiver");
    }

    /**
     * Whether receipts are missing, so that only one batch is sent at a time. Resending many would cost money on a
     * metered link.
     */
    boolean isProbing() {
        return failures > 0;
    }

    @Nullable
    DeliveryProblem problem() {
        return problem;
    }
}
