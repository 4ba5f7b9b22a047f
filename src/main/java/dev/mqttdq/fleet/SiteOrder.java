package dev.mqttdq.fleet;

import dev.mqttdq.message.Labelled;
import java.util.Comparator;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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

    private record Keyed<T>(Site site, @Nullable T key) {}

    /** Sorts stably. Sites without a value come last in both directions. */
    public Stream<Site> sort(Stream<Site> sites, boolean descending) {
        return switch (this) {
            case NAME -> by(sites, site -> natural(site.name()), descending);
            case LAST_CONTACT -> by(sites, Site::lastContact, descending);
            case VERSION ->
                by(
                        sites,
                        site -> site.report() == null
                                ? null
                                : natural(site.report().version()),
                        descending);
            case WAITING -> byCount(sites, Site::waiting, descending);
            case OLDEST_AGE_MS -> byCount(sites, Site::oldestAgeMs, descending);
            case DROP -> byCount(sites, Site::drop, descending);
            case DEAD_LETTERS -> byCount(sites, Site::deadLetters, descending);
            case CONFIG_HASH -> by(sites, site -> site.instance().configHash(), descending);
            case FREE_BYTES -> by(sites, site -> site.instance().freeBytes(), descending);
            case LINK_BYTES -> by(sites, site -> site.instance().linkBytes(), descending);
            case CERTIFICATE_EXPIRY -> by(sites, site -> site.instance().certificateExpiry(), descending);
        };
    }

    /**
     * A sort key in which each number is prefixed with its number of digits, so that "site-2" comes before "site-10".
     */
    private static String natural(String text) {
        return NUMBER.matcher(text)
                .replaceAll(number -> "0" + (char) ('a' + number.group().length()) + number.group());
    }

    private static Stream<Site> byCount(Stream<Site> sites, ToLongFunction<Site> count, boolean descending) {
        return by(sites, site -> site.report() == null ? null : Long.valueOf(count.applyAsLong(site)), descending);
    }

    /** Computes each site's key once, because that costs far more than a comparison. */
    private static <T extends Comparable<T>> Stream<Site> by(
            Stream<Site> sites, Function<Site, @Nullable T> value, boolean descending) {
        Comparator<Keyed<T>> order = (one, other) -> {
            T first = one.key();
            T second = other.key();
            if (first == null || second == null) {
                return Boolean.compare(first == null, second == null);
            }
            return descending ? second.compareTo(first) : first.compareTo(second);
        };
        return sites.map(site -> new Keyed<T>(site, value.apply(site)))
                .sorted(order)
                .map(Keyed::site);
    }
}
