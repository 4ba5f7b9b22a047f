package dev.mqttdq.config.binding;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.value.DisplayKeys;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.SecretText;
import dev.mqttdq.message.NearestName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Collects all problems and notices of a candidate configuration, so that no problem hides another. Not thread-safe.
 */
public final class ValidationReport {

    private static final int LONGEST_VALUE = 120;

    /** The most problems that are listed. A file that was written for another program can have one on every line. */
    private static final int MAX_PROBLEMS = 200;

    /** Matches the credentials before the last @ of a URL, or of a plain address if they contain a colon. */
    private static final Pattern CREDENTIALS = Pattern.compile("^(.*://).*@|^()[^@]*:.*@");

    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private final List<Problem> problems = new ArrayList<>();
    private final Set<String> refusedKeys = new HashSet<>();
    private final List<Notice> notices = new ArrayList<>();

    private final Set<String> skipped = new LinkedHashSet<>();

    private final boolean toleratesMistakes;
    private final boolean portable;

    public ValidationReport() {
        this(false, false);
    }

    private ValidationReport(boolean toleratesMistakes, boolean portable) {
        this.toleratesMistakes = toleratesMistakes;
        this.portable = portable;
    }

    /** A report for a configuration that will run on another machine; see {@link #mayCheckMachine}. */
    public static ValidationReport portable() {
        return new ValidationReport(false, true);
    }

    /**
     * Whether to run a check whose result depends on the machine: on its variables, its files or its memory. A portable
     * report lists the subject as {@link #skipped} instead.
     */
    public boolean mayCheckMachine(String subject) {
        if (portable) {
            skipped.add(DisplayKeys.shorten(subject));
        }
        return !portable;
    }

    public List<String> skipped() {
        return List.copyOf(skipped);
    }

    /**
     * A report in which a {@link #mistake} is only a warning. It is for the last good configuration, which has run
     * before, so a validation rule of a newer release must not stop the site.
     */
    public static ValidationReport toleratingMistakes() {
        return new ValidationReport(true, false);
    }

    /** Refuses a value that could be used, but that cannot be what the user meant. */
    public void mistake(String key, String allowed) {
        if (toleratesMistakes) {
            warn(DisplayKeys.shorten(key) + " " + allowed);
        } else {
            refuse(key, allowed);
        }
    }

    public void refuse(String key, String allowed) {
        refuse(key, null, allowed);
    }

    public void refuse(String key, @Nullable Object value, String allowed) {
        if (value == null) {
            add(new Problem(key, null, allowed));
            return;
        }
        String text = key.endsWith(".path") ? SecretText.maskedPath(value.toString()) : value.toString();
        add(new Problem(key, shown(text), allowed));
    }

    private void add(Problem problem) {
        refusedKeys.add(problem.key());
        if (problems.size() < MAX_PROBLEMS) {
            problems.add(problem);
        } else if (problems.size() == MAX_PROBLEMS) {
            problems.add(new Problem("configuration", null, "has further problems; fix these first"));
        }
    }

    /** Adds a notice, which does not make the configuration invalid. */
    void note(Level level, String text) {
        notices.add(new Notice(level, text));
    }

    public void warn(String text) {
        note(Level.WARN, text);
    }

    public List<Notice> notices() {
        return List.copyOf(notices);
    }

    /** Whether a problem was recorded for exactly this key. */
    public boolean concern(String key) {
        return refusedKeys.contains(key);
    }

    /** Whether this key already has a finding, which a further warning would only restate. */
    public boolean warnsOf(String key) {
        return concern(key)
                || notices.stream().anyMatch(notice -> notice.text().startsWith(DisplayKeys.shorten(key) + " "));
    }

    public void throwIfAny() {
        InvalidConfigurationException.throwIfAny(problems.stream().distinct().toList());
    }

    public static String unknown(String key, Collection<String> known) {
        return unknown(key, known, known);
    }

    /** @param plausible the known keys that may be suggested */
    public static String unknown(String key, Collection<String> plausible, Collection<String> known) {
        if (key.matches("mqtt[-_]?dq(\\..*)?")) {
            return "unknown key; remove the mqtt-dq level, which only Spring properties have";
        }
        return NearestName.similar(key, plausible)
                .map(nearest -> "unknown key, the nearest known one is '" + nearest + "'")
                .orElseGet(() -> "unknown key; valid keys are " + String.join(", ", new LinkedHashSet<>(known)));
    }

    /** Sanitizes a value for logging: on one line, truncated, and without the credentials of an address. */
    static String shown(String written) {
        String value = SecretText.maskedUrl(written);
        int length = value.codePointCount(0, value.length());
        String start = value.substring(0, value.offsetByCodePoints(0, Math.min(length, LONGEST_VALUE)));
        String line = CONTROL.matcher(start).replaceAll(control -> Matcher.quoteReplacement(escaped(control.group())));
        return CREDENTIALS.matcher(line).replaceFirst("$1" + Secret.MASK + "@") + (length > LONGEST_VALUE ? "…" : "");
    }

    private static String escaped(String control) {
        int named = "\n\r\t".indexOf(control);
        return named < 0 ? String.format(Locale.ROOT, "\\u%04x", (int) control.charAt(0)) : "\\" + "nrt".charAt(named);
    }
}
