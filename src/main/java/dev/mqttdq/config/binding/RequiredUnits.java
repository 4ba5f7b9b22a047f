package dev.mqttdq.config.binding;

import java.time.Duration;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.format.annotation.DurationFormat.Unit;

/** A setting that deletes messages needs a unit, because a wrong guess at it would delete too many. */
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

    /** The requirement that such a value does not meet. */
    static String unitRequirement(Setting setting) {
        String examples = setting.component().getType() == Duration.class ? "30s, 12h or 7d" : "500KB, 64MB or 2GB";
        return "must have a unit, as in " + examples + ", because it deletes messages";
    }

    /** Such a value with its unit. */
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
