package dev.mqttdq.config.binding;

import java.time.Duration;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.format.annotation.DurationFormat.Unit;

/**
 * Requires a unit for the settings that delete messages, such as {@code max_age}. If the user assumed another unit for
 * a bare number than the service does, too many messages could be deleted.
 */
public final class RequiredUnits {

    /** The settings by which messages are deleted. */
    private static final Pattern DELETING = Pattern.compile(
            "(.*\\.)?(max_age|deadline|keep_delivered|data_retention_period|max_total_bytes|dead_letter_bytes|max_message_bytes|max_packet_size)");

    private RequiredUnits() {}

    /** Whether the setting deletes messages, and this value of it is a number without a unit. */
    public static boolean lacksUnit(Setting setting, Object written) {
        return written.toString().strip().matches("0*[1-9]\\d*")
                && DELETING.matcher(setting.key()).matches();
    }

    /** The error text for a value that lacks its unit, as a phrase that follows the key. */
    static String unitRequirement(Setting setting) {
        String examples = setting.component().getType() == Duration.class ? "30s, 12h or 7d" : "500KB, 64MB or 2GB";
        return "must have a unit, as in " + examples + ", because it deletes messages";
    }

    /** Formats a size or a duration with a unit. */
    static String withUnit(Object value) {
        if (!(value instanceof Duration duration)) {
            return value + "B";
        }
        long millis = duration.toMillis();
        return Stream.of(Unit.DAYS, Unit.HOURS, Unit.SECONDS)
                .filter(unit -> millis % unit.asChronoUnit().getDuration().toMillis() == 0)
                .findFirst()
                .orElse(Unit.MILLIS)
                .print(duration);
    }
}
