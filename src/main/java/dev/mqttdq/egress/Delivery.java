package dev.mqttdq.egress;

import dev.mqttdq.egress.flow.LinkShare;
import dev.mqttdq.egress.retry.AttemptHistory;
import dev.mqttdq.egress.retry.PoisonDetector;
import dev.mqttdq.egress.retry.PublishAttempt;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.RetryPolicy;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.OutboundPublish;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One attempt to publish a stored message on one connection. Belongs to the connector's loop. */
final class Delivery implements PublishAttempt, Consumer<@Nullable RemoteException> {

    private final Connector connector;
    private final PartitionFeed feed;
    private final StoredMessage stored;
    private final OutboundPublish publish;
    private final AttemptHistory.Past past;
    private final LinkShare.Sent sent;
    private final PublishExchange exchange = new PublishExchange(this::transferred);
    private boolean onLink = true;
    private boolean writtenQos0;

    /** Null once the attempt is complete. */
    private @Nullable BiConsumer<PublishAttempt, @Nullable PublishFailure> observer;

    Delivery(
            Connector connector,
            PartitionFeed feed,
            StoredMessage stored,
            OutboundPublish publish,
            AttemptHistory.Past past,
            LinkShare.Sent sent) {
        this.connector = connector;
        this.feed = feed;
        this.stored = stored;
        this.publish = publish;
        this.past = past;
        this.sent = sent;
    }

    PartitionFeed feed() {
        return feed;
    }

    StoredMessage stored() {
        return stored;
    }

    OutboundPublish publish() {
        return publish;
    }

    AttemptHistory.Past past() {
        return past;
    }

    long sentAtNanos() {
        return sent.atNanos();
    }

    /** A QoS 2 message has its PUBREC, or a QoS 0 message is written. */
    private void transferred() {
        if (observer != null && publish.qos() == Qos.AT_MOST_ONCE && !writtenQos0) {
            writtenQos0 = true;
            connector.qos0Written();
        }
        leaveLink(true);
    }

    boolean isWrittenQos0() {
        return writtenQos0;
    }

    /** Frees the message's share of the link. QoS 0 gives no round-trip time, because its confirmation is delayed. */
    void leaveLink(boolean acknowledged) {
        if (onLink) {
            onLink = false;
            connector.leftLink(sent, acknowledged && publish.qos() != Qos.AT_MOST_ONCE);
        }
    }

    PublishExchange exchange() {
        return exchange;
    }

    /** The connection's result callback. */
    @Override
    public void accept(@Nullable RemoteException rejection) {
        if (rejection == null) {
            complete(null);
        } else {
            // Through the loop, which adds the bridge's name to log lines.
            connector.loop().runNow(() -> complete(new PublishFailure(PublishFailure.Kind.REJECTED, rejection)));
        }
    }

    @Override
    public void onResult(BiConsumer<PublishAttempt, @Nullable PublishFailure> observer) {
        this.observer = observer;
    }

    @Override
    public void complete(@Nullable PublishFailure failure) {
        BiConsumer<PublishAttempt, @Nullable PublishFailure> once = observer;
        if (once != null) {
            observer = null;
            connector.completed(this, failure);
            once.accept(this, failure);
        }
    }

    @Override
    public int number() {
        return past.attempts() + 1;
    }

    @Override
    public RetryPolicy policy() {
        return connector.retryPolicy();
    }

    @Override
    public void settle() {
        connector.outcomes().published(this);
    }

    @Override
    public void retryAfter(Duration delay, RemoteException cause) {
        connector.outcomes().retry(this, delay, cause);
    }

    @Override
    public void requeue(boolean countsAsAttempt) {
        feed.recordFailure(stored, past.cut(countsAsAttempt));
    }

    @Override
    public void deadLetter(DropReason reason, RemoteException cause) {
        String hint = reason == DropReason.HUNG_UP ? PoisonDetector.hint(publish) : "";
        connector.outcomes().drop(feed, stored, reason, number(), cause.getMessage() + hint);
    }
}
