package dev.mqttdq.config.binding;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Sizes in configuration: integer bytes, or a number with KB, MB or GB in any case, in steps of 1024. */
public final class ByteSize {

    /** The units in ascending order; each is a shift by ten bits. */
    private static final String UNITS = " KMGT";

    private static final Pattern SIZE = Pattern.compile(
            "(\\d{1,19}|\\d{1,19}\\.\\d{1,9}(?= *[KMGT]))(?: *(?:([KMGT])(?:iB?|B)|B))?", Pattern.CASE_INSENSITIVE);

    private ByteSize() {}

    /** Parses a size into bytes; empty if it is invalid or less than one byte. */
    static Optional<Long> parse(String text) {
        Matcher matcher = SIZE.matcher(text);
        if (!matcher.matches()) {
            return Optional.empty();
        }
        String unit = matcher.group(2) == null ? " " : matcher.group(2).toUpperCase(Locale.ROOT);
        return Optional.of(
                        new BigDecimal(matcher.group(1)).multiply(BigDecimal.valueOf(1L << 10 * UNITS.indexOf(unit))))
                .filter(bytes -> bytes.compareTo(BigDecimal.ONE) >= 0)
                .filter(bytes -> bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) <= 0)
                .map(BigDecimal::longValue);
    }

    /** The shortest exact way to write a size. */
    public static String format(long bytes) {
        int unit = bytes == 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, UNITS.indexOf('G'));
        return unit == 0 ? Long.toString(bytes) : (bytes >> 10 * unit) + UNITS.substring(unit, unit + 1) + "B";
    }
}
