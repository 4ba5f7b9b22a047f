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

    /** The destinations that are being drained, unless another instance takes their messages from this one. */
    List<Destination> draining();

    /** False in standby, and during a drain that leaves nothing to publish to or consume. */
    boolean acceptsClients();

    int maxPacketBytes();

    /** The user properties in which queues expect the identity of a publisher. */
    Publisher identityProperties();

    /** Connects the listener with the status and the drain of its destinations. Any thread may call. */
    ListenerSources sources();

    /** Shows in the status whether clients can connect. Any thread may call. */
    void reportPort(boolean open, @Nullable String problem);

    /** Closes its connections to the local broker and to peers. */
    void close();
}
