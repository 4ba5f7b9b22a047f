package dev.mqttdq.listener.publish;

import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.key.Publisher;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Where published messages go. Called on the listener's thread, and never blocks. */
public interface Routing {

    /** All that must have a message before it is acknowledged, whether they are running or not. */
    List<Destination> destinations(String topic);

    /**
     * Null while it cannot be reached. A target that has failed is never returned again.
     *
     * @param mayRelay whether it may be at another instance
     */
    @Nullable
    PublishTarget target(Destination destination, boolean mayRelay);

    int maxPacketBytes();

    /** The user properties in which queues expect the identity of a publisher. */
    Publisher identityProperties();

    /** Shows in the status that a message had no destination. */
    void reportUnrouted(String topic);

    /** Shows in the status whether clients can connect. Any thread may call. */
    void reportPort(boolean open, @Nullable String problem);

    /** Closes its connections to the local broker and to peers. */
    void close();
}
