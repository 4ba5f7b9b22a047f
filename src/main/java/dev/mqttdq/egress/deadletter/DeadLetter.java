package dev.mqttdq.egress.deadletter;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.DropReason;
import java.time.InstantSource;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An undeliverable message and the reason.
 *
 * @param attempts the failures attributable to the message; 0 if it could not be sent at all
 * @param detail the error text of the remote or the network
 * @param givenUpAtMillis wall clock, in milliseconds since the epoch
 */
public record DeadLetter(
        ApplicationMessage message, DropReason reason, int attempts, String detail, long givenUpAtMillis) {

    private static final int FIELDS = 4;

    /**
     * Matches the start of a {@link #forwardedKey}. It checks the following fields too, because publishers choose the
     * keys of a last-value queue, which could begin alike.
     */
    private static final Pattern FORWARDED = Pattern.compile("^dead (\\S*) (?=(%s) \\d{1,9} \\d{1,18} )"
            .formatted(Stream.of(DropReason.values()).map(DropReason::label).collect(Collectors.joining("|"))));

    /** The {@link #detail} of {@link DropReason#CLOCK_STEP}. */
    public static final String CLOCK_STEP_DETAIL =
            "it expired only because the system clock stepped, so it may still be valid";

    /**
     * Returns the message with the current time as its arrival, for resending. A clock step that has made it a dead
     * letter does not count toward its age.
     */
    public ApplicationMessage arrivingNow(InstantSource clock) {
        return correctedMessage(clock).arrivingAt(clock.millis());
    }

    /** See {@link ApplicationMessage#correctedBy}. A clock step alone does not make a dead letter expire. */
    public ApplicationMessage correctedMessage(InstantSource clock) {
        return message.isExpiredByClockStep(clock) ? message.withProvenAge(clock) : message.correctedBy(clock);
    }

    /** The metadata, in the form in which it is stored as the key of the message. */
    String toKey() {
        return reason.label() + " " + attempts + " " + givenUpAtMillis + " " + detail;
    }

    /**
     * The key of this letter in a {@code dead_letter_queue}. Consumers never see a key, so the message stays as it was.
     *
     * @param queueId the queue to which it can be resent; empty if that is unknown
     */
    public String forwardedKey(String queueId) {
        return "dead " + queueId + " " + toKey();
    }

    /** The queue ID of a {@link #forwardedKey}; null for any other key. */
    public static @Nullable String forwardedBy(@Nullable String key) {
        Matcher forwarded = FORWARDED.matcher(String.valueOf(key));
        return forwarded.lookingAt() ? forwarded.group(1) : null;
    }

    /** Reverses {@link #toKey} and {@link #forwardedKey}. */
    static DeadLetter of(ApplicationMessage message, String key) {
        String[] fields = FORWARDED.matcher(key).replaceFirst("").split(" ", FIELDS);
        return new DeadLetter(
                message,
                DropReason.ofLabel(fields[0]),
                Integer.parseInt(fields[1]),
                fields[FIELDS - 1],
                Long.parseLong(fields[2]));
    }
}
