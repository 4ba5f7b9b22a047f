package dev.mqttdq.fleet;

import dev.mqttdq.fleet.Timeline.Span;
import dev.mqttdq.status.Completeness;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;

/** A calendar day in a time zone. It has 23 or 25 hours when daylight saving time begins or ends. */
public final class Day {

    private final LocalDate date;
    private final ZoneId zone;
    private final Span span;
    private final boolean ended;

    private Day(LocalDate date, ZoneId zone, boolean ended) {
        this.date = date;
        this.zone = zone;
        this.ended = ended;
        span = new Span(
                date.atStartOfDay(zone).toEpochSecond(),
                date.plusDays(1).atStartOfDay(zone).toEpochSecond());
    }

    /**
     * @param date an ISO 8601 date, {@code yesterday} or {@code today}
     * @throws IllegalArgumentException if the date or zone is invalid, or the day is in the future or no longer known
     */
    public static Day of(String date, String zone, Instant now) {
        ZoneId zoneId = parseZone(zone);
        LocalDate today = LocalDate.ofInstant(now, zoneId);
        LocalDate parsed = parseDate(date, today);
        LocalDate oldest = today.minusDays(Completeness.MAX_AGE_DAYS);
        if (parsed.isBefore(oldest) || parsed.isAfter(today)) {
            throw new IllegalArgumentException("date must be between " + oldest + " and " + today
                    + ", because claims are kept for " + Completeness.MAX_AGE_DAYS + " days");
        }
        return new Day(parsed, zoneId, parsed.isBefore(today));
    }

    private static ZoneId parseZone(String zone) {
        try {
            return ZoneId.of(zone);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("zone must be a time zone such as Europe/Berlin, or an offset", e);
        }
    }

    private static LocalDate parseDate(String date, LocalDate today) {
        try {
            return switch (date) {
                case "today" -> today;
                case "yesterday" -> today.minusDays(1);
                default -> LocalDate.parse(date);
            };
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("date must be yesterday, today, or a date such as " + today, e);
        }
    }

    public LocalDate date() {
        return date;
    }

    public ZoneId zone() {
        return zone;
    }

    Span span() {
        return span;
    }

    boolean hasEnded() {
        return ended;
    }

    /** The minute of a time, with its date if that is another day. */
    String minute(long epochSecond) {
        LocalDateTime time = LocalDateTime.ofInstant(Instant.ofEpochSecond(epochSecond), zone)
                .truncatedTo(ChronoUnit.MINUTES);
        String minute = time.toLocalTime().toString();
        return time.toLocalDate().equals(date) ? minute : time.toLocalDate() + " " + minute;
    }

    /** The end of a gap in this day, rounded up so that the text does not claim more than is proved. */
    String endMinute(long epochSecond) {
        return epochSecond + 59 >= span.until() ? "24:00" : minute(epochSecond + 59);
    }
}
