package dev.mqttdq.egress.send;

import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to send one stored message. Belongs to the connector's loop.
 */
public final class Delivery extends Transmission {

    private final MessageSender sender;
    final PartitionFeed feed;
    final StoredMessage message;

    Delivery(MessageSender sender, PartitionFeed feed, StoredMessage message, OutboundPublish publish) {
        super(sender, publish, feed.failures(message).attempts() + 1);
        this.sender = sender;
        this.feed = feed;
        this.message = message;
    }

    @Override
    public void accept(@Nullable RemoteException rejection) {
        boolean waits = rejection == null
                && hadNoSubscribers()
                && !isTest()
                && sender.subscribers().waits(this, sender.settings);
        super.accept(waits ? RemoteException.noSubscribers() : rejection);
    }

    @Override
    public void settle() {
        resolve();
        if (hadNoSubscribers()) {
            sender.outcomes().countNoSubscribers(1);
        }
        sender.subscribers().accepted(this, sender.now());
        sender.outcomes().published(feed, message, sentAtNanos(), record());
    }

    @Override
    public void retryAfter(Duration delay, RemoteException cause) {
        resolve();
        if (isTest() && sender.context.ageMillis(message) > TestMessage.LIFETIME.toMillis()) {
            String detail = "the test has ended, and the remote refuses its message: " + cause.getMessage();
            sender.outcomes().drop(feed, message, DropReason.EXPIRED, number(), detail);
            return;
        }
        DeliveryProblem problem = sender.outcomes().rejected(publish().topic(), number(), cause);
        feed.reportRejection(message, sentAtNanos(), problem);
        if (hadNoSubscribers()) {
            sender.subscribers().hold(this, sender.now());
        } else {
            feed.retryLater(message, delay);
        }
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
        sender.outcomes().countIfExhaustedByCloses(reason, cause);
        sender.outcomes().drop(feed, message, reason, number(), detail);
    }

    boolean isTest() {
        return TestMessage.isAny(message.message().payload());
    }
}
