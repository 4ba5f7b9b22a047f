package dev.mqttdq.listener.publish;

import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Where published messages go. Called on the listener's thread, and never blocks. */
public interface Routing {

    /** The destinations that must have a message before it is acknowledged, whether they are running or not. */
    List<Destination> destinations(String topic);

    /**
     * The target that stores a destination's messages; null while it is unreachable. A target that has failed is never
     * returned again.
     *
     * @param mayRelay whether the target may be at another instance
     */
    @Nullable
    PublishTarget target(Destination destination, boolean mayRelay);

    /** Whether a topic has no destination only because a setting excludes it or disables its bridge or queue. */
    boolean isSkipped(String topic);

    /** Whether any bridge or queue has the listener as its source. */
    boolean hasBridgeOrQueue();

    /** False if the destination is known to accept this message. */
    boolean mayReject(Destination destination, Supplier<InboundPublish> publish);

    /**
     * The destinations that are being drained, except for those whose messages this instance can forward to another
     * instance.
     */
    List<Destination> draining();

    /** False in standby, and during a drain that leaves nothing to publish to or consume. */
    boolean acceptsClients();

    int maxPacketBytes();

    /** The user properties in which queues expect the identity of a publisher. */
    Publisher identityProperties();

    /**
     * The object through which the listener reports to the status of bridges and queues, and learns of their drains.
     * Thread-safe.
     */
    ListenerSources sources();

    /** Reports to the status whether clients can connect. Thread-safe. */
    void reportPort(boolean open, @Nullable String problem);

    /** Closes its connections to the local broker and to peers. */
    void close();
}
