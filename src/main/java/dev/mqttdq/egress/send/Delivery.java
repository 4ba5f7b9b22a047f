package dev.mqttdq.egress.send;

import dev.mqttdq.egress.feed.Hold;
import dev.mqttdq.egress.feed.Holds;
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

    private static final Duration DECISION_CHECK = Duration.ofMillis(50);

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
        SubscriberWatch subscribers = sender.subscribers();
        if (rejection != null || !hadNoSubscribers() || isTest()) {
            super.accept(rejection);
        } else if (subscribers.isUndecided(this, sender.now())) {
            sender.loop.schedule(DECISION_CHECK, () -> accept(null));
        } else {
            super.accept(subscribers.waits(this, sender.settings) ? RemoteException.noSubscribers() : null);
        }
    }

    @Override
    public void settle() {
        resolve();
        if (hadNoSubscribers()) {
            sender.outcomes().countNoSubscribers(1);
        }
        sender.accepted(this);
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
        String event = sender.outcomes().rejected(publish().topic(), number(), cause);
        Hold why = hadNoSubscribers() ? sender.subscribers().reason() : Hold.REJECTED;
        Holds holds = feed.holds();
        // A single rejection may be a brief overload, so the status shows only a repeated one. With keep = latest or
        // an expiry, each retry of a topic can be the first attempt of a newer message.
        boolean isRepeated = number() > 1 || holds.isRetrying(holds.keyOf(message, why), why);
        if (hadNoSubscribers()) {
            sender.subscribers().hold(this, sender.now());
        } else {
            feed.retryLater(message, why, delay);
            holds.rejected(message, publish().packetSize());
        }
        if (isRepeated) {
            holds.report(message, why, event);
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
