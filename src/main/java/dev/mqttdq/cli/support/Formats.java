package dev.mqttdq.cli.support;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Formats values for table cells. The results contain no spaces, so that columns can be split at them. */
public final class Formats {

    public static final String NONE = "-";

    private Formats() {}

    /** Formats a duration with its two largest units, such as {@code 3d4h} or {@code 45s}. */
    public static String duration(Duration duration) {
        long seconds = Math.max(0, duration.toSeconds());
        if (seconds < 60) {
            return seconds + "s";
        }
        if (seconds < 3_600) {
            return seconds / 60 + "m" + seconds % 60 + "s";
        }
        return seconds < 86_400
                ? seconds / 3_600 + "h" + seconds / 60 % 60 + "m"
                : seconds / 86_400 + "d" + seconds / 3_600 % 24 + "h";
    }

    /** An age in milliseconds, where 0 means that there is no message. */
    public static String age(@Nullable Long millis) {
        return millis == null || millis == 0 ? NONE : duration(Duration.ofMillis(millis));
    }

    /** The time that remains until a timestamp, which may be null. */
    public static String until(@Nullable Instant time) {
        return time == null ? NONE : duration(Duration.between(Instant.now(), time));
    }

    /** A table row, with an empty cell for null. */
    public static List<String> cells(@Nullable Object... values) {
        return Arrays.stream(values).map(value -> Objects.toString(value, "")).toList();
    }

    /** Formats a size in units of 1024, like the sizes in the configuration. */
    public static String bytes(double bytes) {
        List<String> units = List.of("B", "KB", "MB", "GB", "TB");
        double value = bytes;
        int unit = 0;
        while (value >= 1024 && unit < units.size() - 1) {
            value /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 ? "%.0f%s" : "%.1f%s", value, units.get(unit));
    }
}
