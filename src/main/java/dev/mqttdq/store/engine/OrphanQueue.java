package dev.mqttdq.store.engine;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.mqttdq.store.LogId;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The queue of a bridge that was removed or disabled, or has moved to another directory.
 *
 * @param bridge the name that the bridge had
 * @param directory the absolute directory of the whole bridge
 * @param bytesOnDisk the size of all files in that directory
 */
public record OrphanQueue(
        String bridge,
        LogId directory,
        @JsonProperty("disk_bytes") long bytesOnDisk) {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private static final Pattern SUFFIX = Pattern.compile("(-disabled-\\d{8}-\\d{6})+$");

    /** The name under which a disabled bridge's queue is set aside. */
    public static String nameOfDisabled(String bridge, Instant when) {
        return bridge + "-disabled-" + TIME.format(when);
    }

    public static boolean isOfDisabled(String name) {
        return SUFFIX.matcher(name).find();
    }

    /** Reverses {@link #nameOfDisabled}, and leaves any other name as it is. */
    public static String originalName(String name) {
        return SUFFIX.matcher(name).replaceFirst("");
    }
}
