package dev.mqttdq.mqtt;

import java.util.concurrent.Executor;

/**
 * How far the acknowledgement of one message has progressed, so that a resumed session can continue it. Belongs to the
 * I/O thread.
 */
public final class PublishExchange {

    /** 0 until the message is first sent. */
    public int packetId;
    /** Whether PUBREL was sent, after which the PUBLISH must never be repeated. */
    public boolean released;

    /**
     * Whether a message waits for the PUBREL of an earlier QoS 2 message of the same sender on an unrelated topic.
     * Without the wait, it could overtake that message at the broker; see {@link Qos2Order}.
     */
    public enum CrossTopicWait {
        NEVER,
        /** It waits only as long as such waits take a small part of the time. */
        WITHIN_BUDGET,
        ALWAYS
    }

    /** Set the same value for all messages of a sender, before publishing. */
    public CrossTopicWait crossTopicWait = CrossTopicWait.NEVER;

    public final Runnable onTransferred;
    /** Runs ahead of a successful result if the broker reports "No matching subscribers". */
    public final Runnable onNoSubscribers;
    /**
     * Whether a QoS 0 message succeeds only when the broker responds to a later packet, instead of when it is written.
     */
    public final boolean confirmsQos0;

    /**
     * Creates an exchange whose result proves that the broker has read the message, at every QoS.
     *
     * @param onTransferred runs ahead of the result: at PUBREC for QoS 2, and after the socket write for QoS 0
     */
    public PublishExchange(Runnable onTransferred) {
        this(onTransferred, () -> {});
    }

    public PublishExchange(Runnable onTransferred, Runnable onNoSubscribers) {
        this(onTransferred, onNoSubscribers, true);
    }

    public PublishExchange() {
        this(() -> {}, () -> {}, false);
    }

    private PublishExchange(Runnable onTransferred, Runnable onNoSubscribers, boolean confirmsQos0) {
        this.onTransferred = onTransferred;
        this.onNoSubscribers = onNoSubscribers;
        this.confirmsQos0 = confirmsQos0;
    }

    /**
     * Returns a copy whose callbacks run on the given thread. The copy has no packet ID, so it cannot resume an
     * exchange.
     */
    public PublishExchange reportingOn(Executor thread) {
        PublishExchange copy = new PublishExchange(
                () -> thread.execute(onTransferred), () -> thread.execute(onNoSubscribers), confirmsQos0);
        copy.crossTopicWait = crossTopicWait;
        return copy;
    }
}
