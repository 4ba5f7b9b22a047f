package dev.mqttdq.cli.support;

import dev.mqttdq.config.value.TimeSyntax;
import java.time.Instant;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select messages by time. */
public final class TimeRange {

    @Option(
            names = "--from",
            paramLabel = "TIME",
            description = "Start: 2026-01-15T10:00Z, a local time or date, or an age such as 1h30m.")
    public @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "End, in the same forms (default: now).")
    @Nullable
    String to;

    public boolean isSet() {
        return from != null || to != null;
    }

    /** Returns the range as query parameters, with fixed times, so that several requests select the same messages. */
    public String query(String topic) {
        Instant now = Instant.now();
        return "?topic=" + ServiceClient.encode(topic) + (from == null ? "" : "&from=" + parse("--from", from, now))
                + (to == null ? "" : "&to=" + parse("--to", to, now));
    }

    static Instant parse(String option, String text, Instant now) {
        try {
            return TimeSyntax.time(text, now, ZoneId.systemDefault());
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, option + " " + e.getMessage() + ".", e);
        }
    }
}
