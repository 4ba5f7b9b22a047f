package dev.mqttdq.message;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the known name that a mistyped one most likely meant. */
public final class NearestName {

    private NearestName() {}

    /** The nearest known name, at any distance; empty only if there are no known names. */
    public static Optional<String> of(String unknown, Collection<String> known) {
        String sought = uniform(unknown);
        return known.stream()
                .min(Comparator.comparingInt((String name) -> distance(sought, uniform(name)))
                        .thenComparing(Comparator.naturalOrder()));
    }

    /** The nearest known name, if it shares at least half of its letters with the unknown one. */
    public static Optional<String> similar(String unknown, Collection<String> known) {
        String sought = uniform(unknown);
        return of(unknown, known)
                .filter(name -> 2 * distance(sought, uniform(name))
                        <= Math.max(sought.length(), uniform(name).length()));
    }

    /** Whether the names differ only by a typing error: one letter, or two in a long name. */
    public static boolean isTypo(String unknown, String known) {
        return distance(uniform(unknown), uniform(known)) <= (known.length() > 5 ? 2 : 1);
    }

    /** Normalizes snake, kebab and camel case to one form. */
    public static String uniform(String name) {
        return name.replace("-", "").replace("_", "").toLowerCase(Locale.ROOT);
    }

    /** Levenshtein's edit distance: insertions, deletions and replacements. */
    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[b.length()];
    }
}
