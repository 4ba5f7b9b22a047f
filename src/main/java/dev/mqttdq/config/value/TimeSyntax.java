package dev.mqttdq.config.value;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The grammar of durations and times, for files, the API and the CLI. */
public final class TimeSyntax {

    private static final Pattern UNIT = Pattern.compile(
            "(?<=\\d) *+(?:(ms|millis(?:econds?)?)|(d(?:ays?)?|h(?:ours?|rs?)?|m(?:in(?:ute)?s?)?|s(?:ec(?:ond)?s?)?))(?![a-z]) *");

    /**
     * Matches Spring's composite duration style, such as {@code 1h30m}. Spring's parser is not used, because the CLI's
     * client commands start without Spring.
     */
    private static final Pattern COMPOSITE = Pattern.compile("([+-]?)\\(?\\s?"
            + Stream.of("d", "h", "m", "s", "ms", "us", "ns")
                    .map(unit -> "(?:(\\d+|\\d{0,19}\\.\\d{1,9})" + unit + ")?")
                    .collect(Collectors.joining("\\s?"))
            + "\\)?");

    private static final List<ChronoUnit> UNITS = List.of(
            ChronoUnit.DAYS,
            ChronoUnit.HOURS,
            ChronoUnit.MINUTES,
            ChronoUnit.SECONDS,
            ChronoUnit.MILLIS,
            ChronoUnit.MICROS,
            ChronoUnit.NANOS);
    private static final Pattern MINUTES_OR_MONTHS = Pattern.compile("\\s*[\\d.]+ *M\\s*");

    private TimeSyntax() {}

    /** Parses {@code 1h30m}, {@code 0.5s} or {@code 7 days}, in any case. Empty for a number without a unit. */
    public static Optional<Duration> duration(String text) {
        String compact = UNIT.matcher(text.strip().toLowerCase(Locale.ROOT))
                .replaceAll(unit -> unit.group(1) != null ? "ms" : unit.group(2).substring(0, 1));
        Matcher parts = COMPOSITE.matcher(compact);
        if (compact.isEmpty() || !parts.matches()) {
            return Optional.empty();
        }
        try {
            Duration sum = Duration.ZERO;
            for (int i = 0; i < UNITS.size(); i++) {
                String amount = parts.group(i + 2);
                if (amount != null && !amount.contains(".")) {
                    sum = sum.plus(Long.parseLong(amount), UNITS.get(i));
                } else if (amount != null) {
                    BigDecimal seconds = new BigDecimal(amount)
                            .multiply(BigDecimal.valueOf(
                                    UNITS.get(i).getDuration().toNanos(), 9));
                    sum = sum.plusSeconds(seconds.toBigInteger().longValueExact())
                            .plusNanos(seconds.remainder(BigDecimal.ONE)
                                    .movePointRight(9)
                                    .longValue());
                }
            }
            return Optional.of(parts.group(1).equals("-") ? sum.negated() : sum);
        } catch (NumberFormatException | ArithmeticException e) {
            return Optional.empty();
        }
    }

    /** Whether {@link #duration} reads as minutes what other programs read as months. */
    public static boolean isAmbiguous(String duration) {
        return MINUTES_OR_MONTHS.matcher(duration).matches();
    }

    /**
     * Parses an ISO 8601 time, a date, which means its start, or a duration, which means an age.
     *
     * @param zone the zone for a date, or for a time without an offset. If it is null, because the user's zone is
     *     unknown, those forms are rejected.
     * @throws IllegalArgumentException with the requirement, as a phrase that follows the name of the option
     */
    public static Instant time(String text, Instant now, @Nullable ZoneId zone) {
        if (isAmbiguous(text)) {
            throw new IllegalArgumentException("is ambiguous, because M could mean minutes or months; use min or d");
        }
        try {
            return duration(text)
                    .filter(age -> !age.isNegative() && text.chars().anyMatch(Character::isDigit))
                    .map(now::minus)
                    .orElseGet(() -> absolute(text.strip().replace(' ', 'T'), zone));
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "must be a time such as 2026-01-15T10:00Z, a date such as 2026-01-15, or an age such as 1h30m", e);
        }
    }

    private static Instant absolute(String text, @Nullable ZoneId zone) {
        TemporalAccessor time = text.toUpperCase(Locale.ROOT).contains("T")
                ? DateTimeFormatter.ISO_DATE_TIME.parseBest(text, OffsetDateTime::from, LocalDateTime::from)
                : LocalDate.parse(text).atStartOfDay();
        if (!(time instanceof LocalDateTime local)) {
            return Instant.from(time);
        }
        if (zone == null) {
            throw new IllegalArgumentException("must be a time with a zone, such as 2026-01-15T10:00:00Z");
        }
        return local.atZone(zone).toInstant();
    }
}
