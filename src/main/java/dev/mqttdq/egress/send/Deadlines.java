package dev.mqttdq.egress.send;

import dev.mqttdq.message.Moment;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Applies a bridge's {@code deadline} to a stored message. The message's {@link Origin} records the moment from which
 * the deadline counts. A resent, replayed or imported message has no such moment, and always counts as late.
 */
final class Deadlines {

    /** A broker that counts whole seconds keeps a message for up to this much longer than its expiry says. */
    private static final long BROKER_ROUNDING_SECONDS = 1;

    private Deadlines() {}

    /** The Message Expiry Interval that ends within the deadline; zero or less if the message must not be sent. */
    static long secondsLeft(StoredMessage stored, Duration deadline, Moment now) {
        Moment since = since(stored);
        return since == null ? 0 : since.remainderOf(deadline, now).toSeconds() - BROKER_ROUNDING_SECONDS;
    }

    static Outgoing.Impossible missed(StoredMessage stored, Moment now) {
        Moment since = since(stored);
        if (since == null || since.run() != now.run()) {
            return new Outgoing.Impossible(DropReason.LATE, "its age is unknown, so it may exceed the deadline");
        }
        return new Outgoing.Impossible(DropReason.LATE, "it could not be forwarded within the deadline");
    }

    private static @Nullable Moment since(StoredMessage stored) {
        return stored.origin() instanceof Origin.Received received ? received.since() : null;
    }
}
