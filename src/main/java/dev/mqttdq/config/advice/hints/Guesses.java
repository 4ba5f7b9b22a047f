package dev.mqttdq.config.advice.hints;

import dev.mqttdq.config.binding.Hints;
import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.Settings;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The hints for a user: what a key or value most likely meant. */
public final class Guesses implements Hints {

    public static final Hints HINTS = new Guesses();

    private Guesses() {}

    @Override
    public String unknownKey(Settings<?> settings, String name, @Nullable Object value) {
        return new KeyAdvice(settings, name, value).text();
    }

    @Override
    public String refusedValue(IllegalArgumentException refusal, Setting setting, Object value, boolean fromVariable) {
        return RefusalCause.describe(refusal, setting, value, fromVariable);
    }

    @Override
    public String missingValue(String key) {
        if (key.matches(".*\\.(filter_topic|topic_filter)")) {
            // In YAML, an unquoted # starts a comment, which leaves the key without a value.
            return "; put a # in quotes, or it starts a comment";
        }
        return key.endsWith(".remote") ? "; name one of the remotes, or write remote = local for the local broker" : "";
    }

    @Override
    public Stream<String> oddValue(Setting setting, Object written, Object parsed, boolean fromVariable) {
        Optional<String> unit = UnitWarnings.of(setting, written, parsed)
                .map(phrase -> fromVariable ? "has an implausible or ambiguous unit in its variable" : phrase);
        return Stream.of(
                        StrayPlaceholders.in(setting, written, fromVariable),
                        NameAdvice.warning(setting, written),
                        unit)
                .flatMap(Optional::stream);
    }
}
