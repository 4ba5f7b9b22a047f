package dev.mqttdq.mqtt;

/** How far the acknowledgement of one message has progressed, so that a resumed session can continue it. Belongs to the I/O thread. */
public final class PublishExchange {

    /** 0 until the message is first sent. */
    int packetId;

    /** Whether PUBREL was sent, after which the PUBLISH must never be repeated. */
    boolean released;

    final Runnable onPubrec;

    /** @param onPubrec runs when a QoS 2 message has reached the broker, one round trip before its result */
    public PublishExchange(Runnable onPubrec) {
        this.onPubrec = onPubrec;
    }

    PublishExchange() {
        this(() -> {});
    }
}
