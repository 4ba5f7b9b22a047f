package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.egress.flow.LinkShare;
import dev.mqttdq.egress.retry.PublishAttempt;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.RetryPolicy;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.PublishExchange.CrossTopicWait;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * One attempt to send one PUBLISH packet, with exactly one outcome. As a consumer, it is the connection's result
 * callback. Belongs to the connector's loop.
 */
public abstract class Transmission implements PublishAttempt, Consumer<@Nullable RemoteException> {

    /** A transmission passes through these states in order, without skipping one. */
    private enum State {
        CREATED,
        IN_FLIGHT,
        /** The result is known. */
        COMPLETED,
        /** Its messages are removed from the queue, dead-lettered or due for a retry. */
        RESOLVED
    }

    private final Sender<?> sender;
    private final OutboundPublish publish;
    private final LinkShare.Sent sent;
    private final int number;
    private final ProtocolVersion version;
    private boolean noSubscribers;
    private final PublishExchange exchange = new PublishExchange(this::transferred, () -> noSubscribers = true);
    private State state = State.CREATED;
    private boolean onLink = true;
    private boolean writtenQos0;
    private @Nullable BiConsumer<PublishAttempt, @Nullable PublishFailure> observer;

    /** Takes room in the sender's window and on its link. */
    protected Transmission(Sender<?> sender, OutboundPublish publish, int number) {
        this.sender = sender;
        this.publish = publish;
        this.number = number;
        version = sender.limits.features().version();
        exchange.crossTopicWait = crossTopicWait(sender.settings);
        sender.window.add(publish);
        if (publish.retain()) {
            sender.link.retained.count(1);
        }
        sent = sender.link.send(publish.packetSize(), publish.qos(), sender.now());
    }

    /**
     * Whether a message waits for the QoS 2 exchange of another topic, to keep the order across topics. Each wait takes
     * a round trip, which is negligible only at the local broker.
     */
    private static CrossTopicWait crossTopicWait(BridgeSettings settings) {
        if (!OrderKey.coversAllTopics(settings.bufferPoolSize())) {
            return CrossTopicWait.NEVER;
        }
        return settings.remote().isLocal() ? CrossTopicWait.ALWAYS : CrossTopicWait.WITHIN_BUDGET;
    }

    public final OutboundPublish publish() {
        return publish;
    }

    public final DeliveryRecord record() {
        return new DeliveryRecord(publish.qos(), version);
    }

    final PublishExchange exchange() {
        return exchange;
    }

    public final long sentAtNanos() {
        return sent.atNanos();
    }

    /** Whether the remote has accepted it with the reason code "No matching subscribers". */
    public final boolean hadNoSubscribers() {
        return noSubscribers;
    }

    /** Whether only the second half of a QoS 2 exchange is missing. */
    final boolean hasPubrec() {
        return publish.qos() == Qos.EXACTLY_ONCE && !onLink;
    }

    @Override
    public final int number() {
        return number;
    }

    @Override
    public final RetryPolicy policy() {
        return sender.retryPolicy();
    }

    /** A QoS 2 packet has its PUBREC, or a QoS 0 packet is written and awaits only its confirmation. */
    private void transferred() {
        if (state == State.IN_FLIGHT && publish.qos() == Qos.AT_MOST_ONCE && !writtenQos0) {
            writtenQos0 = true;
            sender.window.qos0Written();
        } else if (onLink && publish.qos() == Qos.EXACTLY_ONCE) {
            sender.receivedPubrec();
        }
        leaveLink(true);
    }

    /**
     * Frees the packet's room on the link. A QoS 0 packet gives no round-trip time, because its confirmation is
     * delayed.
     */
    private void leaveLink(boolean acknowledged) {
        if (onLink) {
            onLink = false;
            sender.leftLink(sent, acknowledged && publish.qos() != Qos.AT_MOST_ONCE);
        }
    }

    @Override
    public void accept(@Nullable RemoteException rejection) {
        if (rejection == null) {
            complete(null);
        } else {
            // This runs on the loop, so that the log lines carry the bridge's name.
            sender.loop.runNow(() -> complete(new PublishFailure(PublishFailure.Kind.REJECTED, rejection)));
        }
    }

    /** Called again when a resumed session continues the delivery. */
    @Override
    public final void onResult(BiConsumer<PublishAttempt, @Nullable PublishFailure> observer) {
        Assert.state(state == State.CREATED || state == State.IN_FLIGHT, "a completed delivery is sent again");
        state = State.IN_FLIGHT;
        this.observer = observer;
    }

    /** A response that arrives after a disconnect has completed the delivery is ignored. */
    @Override
    public final void complete(@Nullable PublishFailure failure) {
        if (state == State.IN_FLIGHT && observer != null) {
            state = State.COMPLETED;
            sender.window.remove(publish, writtenQos0);
            if (publish.retain()) {
                sender.link.retained.count(-1);
            }
            leaveLink(Sender.isResponse(failure));
            sender.completed(this, failure);
            observer.accept(this, failure);
        }
    }

    /** Must be called by each of {@link #settle}, {@link #retryAfter}, {@link #requeue} and {@link #deadLetter}. */
    protected final void resolve() {
        Assert.state(state == State.COMPLETED, "a delivery is resolved twice, or before its result");
        state = State.RESOLVED;
    }
}
