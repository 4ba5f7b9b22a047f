package dev.mqttdq.status;

import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.status.WarningKind.Lifetime;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * The active warnings of one bridge, queue or broker: the latest of each kind. It logs and expires them as their
 * {@link WarningKind} declares. Thread-safe.
 */
public final class WarningRegistry {

    /** @param expiresAtNanos applies only to an event */
    private record Raised(Warning warning, long expiresAtNanos) {}

    private final String subject;
    private final Logger log;
    private final LongSupplier nanoTime;
    private final Map<WarningKind, Raised> raised = new EnumMap<>(WarningKind.class);
    private final Map<WarningKind, RepeatedWarning> summaries = new EnumMap<>(WarningKind.class);
    private final Map<WarningKind, Long> loggedAtNanos = new EnumMap<>(WarningKind.class);

    private Consumer<WarningKind> observer = kind -> {};

    /** @param subject the name with which each log line starts */
    public WarningRegistry(String subject, Logger log, LongSupplier nanoTime) {
        this.subject = subject;
        this.log = log;
        this.nanoTime = nanoTime;
    }

    /** @param observer is called whenever a warning is raised, and must not block */
    public synchronized void observe(Consumer<WarningKind> observer) {
        this.observer = observer;
    }

    /** Logs a warning, and shows it in place of any earlier one of its kind. */
    public void raise(WarningKind kind, String message, String advice) {
        raise(kind.with(message, advice));
    }

    public void raise(Warning warning) {
        raise(warning, WarningKind.EVENT_VISIBLE);
    }

    /** @param visible how long it is shown, if it is an event */
    public synchronized void raise(Warning warning, Duration visible) {
        log(warning);
        observer.accept(kindOf(warning));
        raised.put(kindOf(warning), new Raised(warning, nanoTime.getAsLong() + visible.toNanos()));
    }

    /**
     * Logs a warning without keeping it. This is for an owner that derives the warning from its own state whenever the
     * status is read.
     */
    public synchronized void log(Warning warning) {
        WarningKind kind = kindOf(warning);
        switch (kind.logPolicy) {
            case NONE -> {}
            case ON_CHANGE -> logIfChanged(kind, warning);
            case SUMMARIZED ->
                summaries
                        .computeIfAbsent(kind, any -> new RepeatedWarning(nanoTime))
                        .warn(suppressed -> write(warning, suppressed));
            case HOURLY -> logOncePer(Duration.ofHours(1), kind, warning);
            case DAILY -> logOncePer(Duration.ofDays(1), kind, warning);
        }
    }

    private void logIfChanged(WarningKind kind, Warning warning) {
        Raised before = raised.get(kind);
        if (before == null || !before.warning.message().equals(warning.message())) {
            write(warning, 0);
        }
    }

    private void logOncePer(Duration interval, WarningKind kind, Warning warning) {
        long now = nanoTime.getAsLong();
        Long last = loggedAtNanos.get(kind);
        if (last == null || now - last >= interval.toNanos()) {
            loggedAtNanos.put(kind, now);
            write(warning, 0);
        }
    }

    private void write(Warning warning, long suppressed) {
        log.warn("{}: {}. {}{}", subject, warning.message(), warning.advice(), RepeatedWarning.suppressed(suppressed));
    }

    public synchronized void clear(WarningKind kind) {
        raised.remove(kind);
    }

    /**
     * Clears the warnings about the source session, because that is being rebuilt. The new session raises them again if
     * they still apply.
     */
    public synchronized void clearSession() {
        raised.keySet().removeIf(kind -> kind.lifetime == Lifetime.SESSION);
    }

    /** The active warnings, the most severe first. */
    public synchronized List<Warning> active() {
        removeExpired();
        return raised.values().stream().map(Raised::warning).toList();
    }

    public synchronized boolean isActive(WarningKind kind) {
        removeExpired();
        return raised.containsKey(kind);
    }

    private void removeExpired() {
        long now = nanoTime.getAsLong();
        raised.entrySet()
                .removeIf(entry ->
                        entry.getKey().lifetime == Lifetime.EVENT && now - entry.getValue().expiresAtNanos >= 0);
    }

    private static WarningKind kindOf(Warning warning) {
        return WarningKind.valueOf(warning.kind().toUpperCase(Locale.ROOT));
    }
}
