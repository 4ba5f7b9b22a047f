package dev.mqttdq.ingress;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.AppendListener;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message between the socket and storage. Exactly one of {@link #stored}, {@link #skip} and {@link #failed} must be
 * called, from any thread, to release its memory and to decide on its acknowledgement.
 */
interface Arrival extends AppendListener {

    /**
     * The messages of one read from the socket, in order. They travel as one Spring Integration message, so that its
     * overhead is paid once for all of them.
     */
    record Batch(List<Arrival> all) {}

    ApplicationMessage message();

    @Nullable
    String key();

    /** Reports that the message can never be stored. It is counted as dropped. */
    void skip();
}
