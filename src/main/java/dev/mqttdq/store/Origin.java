package dev.mqttdq.store;

import dev.mqttdq.message.Moment;
import org.jspecify.annotations.Nullable;

/**
 * How a message came into the queue of a bridge. The origin is stored as the key of the record, to which
 * {@link StreamKeys} may add a stream ID. The keys of a message queue and of dead letters have other meanings, so their
 * origin is not used. The stored keys look like this:
 *
 * <pre>
 * (no key)                     Received, by a bridge without a deadline
 * since 7 81234 1768471200000  Received, with the moment from which the deadline counts
 * resent                       Resent
 * restored 5f3a9c0e71b2d846 3  Restored, with the ID of the restore
 * replayed 1768471200000       Replayed, with the original arrival time
 * </pre>
 */
public sealed interface Origin {

    /** The key that stores this origin. */
    @Nullable
    String key();

    /** Whether newer messages of the same topic may be stored before this one, so that it must not replace them. */
    default boolean isOutOfOrder() {
        return this instanceof Resent || this instanceof Replayed;
    }

    /** Reverses {@link #key}. Any other key counts as {@link Received}, because a message queue's key is any text. */
    static Origin of(@Nullable String storedKey) {
        String key = StreamKeys.withoutStream(storedKey);
        if (key == null) {
            return Received.PLAIN;
        }
        if (key.equals(Resent.KEY)) {
            return new Resent();
        }
        if (key.startsWith(Restored.PREFIX)) {
            return new Restored(key.substring(Restored.PREFIX.length()));
        }
        try {
            if (key.startsWith(Replayed.PREFIX)) {
                return new Replayed(Long.parseLong(key.substring(Replayed.PREFIX.length())));
            }
            if (key.startsWith(Received.PREFIX)) {
                String[] fields = key.substring(Received.PREFIX.length()).split(" ", 3);
                return fields.length < 3
                        ? Received.PLAIN
                        : new Received(new Moment(
                                Integer.parseInt(fields[0]), Long.parseLong(fields[1]), Long.parseLong(fields[2])));
            }
            return Received.PLAIN;
        } catch (NumberFormatException keyOfQueue) {
            return Received.PLAIN;
        }
    }

    /**
     * A message from the bridge's source.
     *
     * @param since when its {@code deadline} began; null without a deadline, and if the age of the message is unknown
     */
    record Received(@Nullable Moment since) implements Origin {
        private static final String PREFIX = "since ";
        private static final Received PLAIN = new Received(null);

        @Override
        public @Nullable String key() {
            return since == null
                    ? null
                    : PREFIX + since.run() + " " + since.monotonicMillis() + " " + since.systemMillis();
        }
    }

    /** A dead letter that was sent again. Under {@code keep = latest}, it must not replace a newer value. */
    record Resent() implements Origin {
        public static final String KEY = "resent";

        @Override
        public String key() {
            return KEY;
        }
    }

    /**
     * A copy of a retained message of the source, for a remote that may have lost it. Under {@code keep = latest}, it
     * replaces nothing.
     *
     * @param restore identifies the request for the copies
     */
    record Restored(String restore) implements Origin {
        private static final String PREFIX = "restored ";

        @Override
        public String key() {
            return PREFIX + restore;
        }
    }

    /**
     * A message of a replay or an import. Under {@code keep = latest}, it replaces nothing.
     *
     * @param arrivedAtMillis when it first reached the bridge
     */
    record Replayed(long arrivedAtMillis) implements Origin {
        private static final String PREFIX = "replayed ";

        @Override
        public String key() {
            return PREFIX + arrivedAtMillis;
        }
    }
}
