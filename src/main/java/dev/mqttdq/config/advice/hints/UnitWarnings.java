package dev.mqttdq.config.advice.hints;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.value.TimeSyntax;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.springframework.format.annotation.DurationFormat.Style;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/**
 * Warns of a duration or size whose unit is missing or ambiguous, and explains a refused unit or magnitude. What is
 * plausible follows from the setting's type and default.
 */
final class UnitWarnings {

    private static final Pattern BARE = Pattern.compile("\\d{1,12}");
    private static final Pattern BITS = Pattern.compile("[\\d.]+ *[KMGT]b");

    /** MQTT's session expiry interval for a session that never expires. */
    private static final Pattern NEVER = Pattern.compile("(?i)(4294967295|0xffffffff) ?s?");

    /** A number with a word, or an ISO 8601 duration. */
    private static final Pattern WITH_UNIT = Pattern.compile("[Pp]?[Tt]?\\d[\\d.]{0,20} ?\\p{L}[\\p{L}\\d ]{0,40}");

    private static final long MINUTE_MILLIS = 60_000;
    private static final long DAY_SECONDS = 86_400;

    /** A value this many times off its default was probably written in another unit. */
    private static final int FAR_OFF = 100;

    private UnitWarnings() {}

    private static boolean isDuration(Setting setting) {
        return setting.component().getType() == Duration.class;
    }

    /** @param parsed the result of parsing {@code written} */
    static Optional<String> of(Setting setting, Object written, Object parsed) {
        String text = written.toString().strip();
        long number = BARE.matcher(text).matches() ? Long.parseLong(text) : 0;
        if (parsed instanceof Duration duration) {
            if (TimeSyntax.isAmbiguous(text)) {
                return Optional.of(String.format(
                        Locale.ROOT,
                        "is read as %d minutes, not months; write min, or d for days",
                        duration.toMinutes()));
            }
            if (NEVER.matcher(text).matches()) {
                return Optional.of(String.format(
                        Locale.ROOT,
                        "is read as %d days, not as \"never\"; write a duration such as 365d",
                        duration.toDays()));
            }
            return number == 0 ? Optional.empty() : ofBareDuration(setting, number, duration);
        }
        if (type(setting).kind() != SettingType.Kind.SIZE || setting.key().endsWith("_count")) {
            return Optional.empty();
        }
        if (BITS.matcher(text).matches()) {
            return Optional.of("is read as %s bytes, not bits; write a capital B".formatted(parsed));
        }
        if (number > 0 && number <= largestImplausibleSize(setting)) {
            return Optional.of(String.format(
                    Locale.ROOT, "has no unit and is read as %d bytes; add a unit such as B, MB or GB", number));
        }
        return Optional.empty();
    }

    /** Why a number or a duration was refused, if the reason is its unit or the maximum. */
    static Optional<String> ofRefused(Setting setting, String written) {
        String text = written.strip();
        boolean isDuration = isDuration(setting);
        Optional<String> maximum = maximum(setting);
        if (isDuration && NEVER.matcher(text).matches()) {
            return Optional.of(
                    "MQTT's value for \"never\" is not supported; " + maximum.orElse("write a duration such as 365d"));
        }
        Optional<Duration> duration = isDuration ? TimeSyntax.duration(text) : Optional.empty();
        if (isDuration && duration.isEmpty() && WITH_UNIT.matcher(text).matches()) {
            return Optional.of("the units are d, h, m, s and ms, as in 14d");
        }
        Long max = type(setting).max();
        if (maximum.isEmpty() || max == null) {
            return Optional.empty();
        }
        if (duration.isEmpty()) {
            boolean isTooLarge = text.matches("\\d{1,40}") && Double.parseDouble(text) > max;
            return isTooLarge ? maximum : Optional.empty();
        }
        if (duration.get().compareTo(unit(setting).getDuration().multipliedBy(max)) > 0) {
            return maximum;
        }
        boolean hasFraction = !duration.get().truncatedTo(unit(setting)).equals(duration.get());
        return hasFraction ? Optional.of("it must be whole " + unitName(setting)) : Optional.empty();
    }

    /**
     * A phrase that states the maximum of an integer setting. It is empty for other types, because the requirement of a
     * duration already states its maximum.
     */
    private static Optional<String> maximum(Setting setting) {
        if (type(setting).kind() != SettingType.Kind.INTEGER) {
            return Optional.empty();
        }
        String unit = setting.component().getType() == Duration.class ? " " + unitName(setting) : "";
        return Optional.of("the maximum is " + type(setting).max() + unit);
    }

    private static ChronoUnit unit(Setting setting) {
        return setting.key().endsWith("_s") ? ChronoUnit.SECONDS : ChronoUnit.MILLIS;
    }

    private static String unitName(Setting setting) {
        return unit(setting) == ChronoUnit.SECONDS ? "seconds" : "milliseconds";
    }

    private static Optional<String> ofBareDuration(Setting setting, long number, Duration parsed) {
        Duration usual = Duration.ZERO;
        if (!setting.byDefault().isEmpty() && !type(setting).acceptsAuto()) {
            usual = (Duration) type(setting).parse(setting.byDefault());
        }
        if (setting.key().endsWith("_s")) {
            if (number % 1_000 == 0 && !usual.isZero() && parsed.compareTo(usual.multipliedBy(FAR_OFF)) >= 0) {
                return Optional.of("is in seconds and is read as %s; add a unit such as ms or s"
                        .formatted(DurationFormatterUtils.print(parsed, Style.COMPOSITE)));
            }
            return Optional.empty();
        }
        boolean implausible;
        if (setting.key().endsWith("_ms")) {
            implausible = parsed.multipliedBy(FAR_OFF).compareTo(usual) <= 0;
        } else {
            implausible = looksLikeSeconds(setting, number, usual);
        }
        if (implausible) {
            return Optional.of(String.format(
                    Locale.ROOT, "has no unit and is read as %d milliseconds; add a unit such as ms, s or d", number));
        }
        return Optional.empty();
    }

    private static boolean looksLikeSeconds(Setting setting, long number, Duration usual) {
        // A multiple of 1000 is taken to be milliseconds, as the API returns them, unless the number is rounder as
        // seconds, as 2592000 is for 30 days.
        boolean evidentlyMillis = number % 1_000 == 0 && (number % DAY_SECONDS != 0 || number % MINUTE_MILLIS == 0);
        boolean nearShortDefault =
                !usual.isZero() && usual.toMillis() < MINUTE_MILLIS && number * 10 >= usual.toMillis();
        return !evidentlyMillis && !nearShortDefault && type(setting).accepts(number + "s");
    }

    /**
     * The largest number without a unit that gets a warning. Storage and packet limits are normally megabytes, whereas
     * rates and batches can be a few kilobytes.
     */
    private static long largestImplausibleSize(Setting setting) {
        return setting.byDefault().matches("0|\\d+KB") ? 512 : 10_240;
    }

    private static SettingType type(Setting setting) {
        return Objects.requireNonNull(setting.type());
    }
}
