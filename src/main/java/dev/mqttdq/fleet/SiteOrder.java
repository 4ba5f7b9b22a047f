package dev.mqttdq.fleet;

import dev.mqttdq.message.Labelled;
import java.util.Comparator;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The fields by which sites can be sorted. */
public enum SiteOrder implements Labelled {
    NAME,
    LAST_CONTACT,
    VERSION,
    WAITING,
    OLDEST_AGE_MS,
    DROP,
    DEAD_LETTERS,
    CONFIG_HASH,
    FREE_BYTES,
    LINK_BYTES,
    CERTIFICATE_EXPIRY;

    private static final Pattern NUMBER = Pattern.compile("\\d{1,20}");

    /** Sites without a value come last in both directions. */
    public Comparator<Site> comparator(boolean descending) {
        return switch (this) {
            case NAME -> by(site -> natural(site.name()), descending);
            case LAST_CONTACT -> by(Site::lastContact, descending);
            case VERSION ->
                by(site -> site.report() == null ? null : natural(site.report().version()), descending);
            case WAITING -> byCount(Site::waiting, descending);
            case OLDEST_AGE_MS -> byCount(Site::oldestAgeMs, descending);
            case DROP -> byCount(Site::drop, descending);
            case DEAD_LETTERS -> byCount(Site::deadLetters, descending);
            case CONFIG_HASH -> by(site -> site.instance().configHash(), descending);
            case FREE_BYTES -> by(site -> site.instance().freeBytes(), descending);
            case LINK_BYTES -> by(site -> site.instance().linkBytes(), descending);
            case CERTIFICATE_EXPIRY -> by(site -> site.instance().certificateExpiry(), descending);
        };
    }

    /**
     * A sort key in which each number is prefixed with its number of digits, so that "site-2" comes before "site-10".
     */
    private static String natural(String text) {
        return NUMBER.matcher(text)
                .replaceAll(number -> "0" + (char) ('a' + number.group().length()) + number.group());
    }

    private static Comparator<Site> byCount(ToLongFunction<Site> count, boolean descending) {
        return by(site -> site.report() == null ? null : Long.valueOf(count.applyAsLong(site)), descending);
    }

    private static <T extends Comparable<T>> Comparator<Site> by(
            Function<Site, @Nullable T> value, boolean descending) {
        return (one, other) -> {
            T first = value.apply(one);
            T second = value.apply(other);
            if (first == null || second == null) {
                return Boolean.compare(first == null, second == null);
            }
            return descending ? second.compareTo(first) : first.compareTo(second);
        };
    }
}
