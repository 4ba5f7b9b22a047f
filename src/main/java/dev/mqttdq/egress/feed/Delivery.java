package dev.mqttdq.egress.feed;

import dev.mqttdq.egress.flow.LinkShare;
import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.RetryPolicy;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** One attempt to send one stored message. */
public final class Delivery extends Transmission {

    /** Accounts for the deliveries in flight. */
    public interface Owner {

        /** A QoS 0 delivery is written, and awaits only its confirmation. */
        void qos0Written();

        void leftLink(LinkShare.Sent sent, boolean acknowledged);

        /** The delivery leaves the window; the retry advice decides on its message next. */
        void completed(Delivery delivery, @Nullable PublishFailure failure);

        /** Runs a task at once, with the bridge's name in its log lines. */
        void runWithLogContext(Runnable task);

        RetryPolicy retryPolicy();

        DeliveryOutcomes outcomes();
    }

    private final Owner owner;
    private final PartitionFeed feed;
    private final StoredMessage message;
    private final boolean interruptedBefore;
    private boolean onLink = true;
    private boolean writtenQos0;

    public Delivery(
            Owner owner, PartitionFeed feed, StoredMessage message, OutboundPublish publish, LinkShare.Sent sent) {
        this(owner, feed, message, publish, sent, feed.failures(message));
    }

    private Delivery(
            Owner owner,
            PartitionFeed feed,
            StoredMessage message,
            OutboundPublish publish,
            LinkShare.Sent sent,
            AttemptHistory.Failures failures) {
        super(publish, sent, failures.attempts() + 1);
        this.owner = owner;
        this.feed = feed;
        this.message = message;
        interruptedBefore = failures.interrupted();
    }

    public PartitionFeed feed() {
        return feed;
    }

    public StoredMessage message() {
        return message;
    }

    public long sentAtNanos() {
        return sent().atNanos();
    }

    /** Whether the previous attempt ended with a disconnect. */
    public boolean wasInterruptedBefore() {
        return interruptedBefore;
    }

    public boolean isWrittenQos0() {
        return writtenQos0;
    }

    @Override
    protected void transferred() {
        if (isInFlight() && publish().qos() == Qos.AT_MOST_ONCE && !writtenQos0) {
            writtenQos0 = true;
            owner.qos0Written();
        }
        leaveLink(true);
    }

    /** Frees its share of the link. QoS 0 gives no round-trip time, because its confirmation is delayed. */
    public void leaveLink(boolean acknowledged) {
        if (onLink) {
            onLink = false;
            owner.leftLink(sent(), acknowledged && publish().qos() != Qos.AT_MOST_ONCE);
        }
    }

    /** The connection's result callback. */
    @Override
    public void accept(@Nullable RemoteException rejection) {
        if (rejection == null) {
            complete(null);
        } else {
            owner.runWithLogContext(() -> complete(new PublishFailure(PublishFailure.Kind.REJECTED, rejection)));
        }
    }

    @Override
    protected void completed(@Nullable PublishFailure failure) {
        owner.completed(this, failure);
    }

    @Override
    public RetryPolicy policy() {
        return owner.retryPolicy();
    }

    @Override
    public void settle() {
        resolve();
        owner.outcomes().published(feed, message, number(), sentAtNanos());
    }

    @Override
    public void retryAfter(Duration delay, RemoteException cause) {
        resolve();
        owner.outcomes().rejected(publish().topic(), number(), cause);
        feed.retryLater(message, delay);
    }

    @Override
    public void requeue(boolean countsAsAttempt) {
        resolve();
        feed.interrupted(message, countsAsAttempt);
    }

    @Override
    public void deadLetter(DropReason reason, RemoteException cause) {
        resolve();
        String detail = cause.getMessage() + (reason == DropReason.HUNG_UP ? PublishFailure.poisonHint(publish()) : "");
        owner.outcomes().drop(feed, message, reason, number(), detail);
    }
}
