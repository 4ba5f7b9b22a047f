package dev.mqttdq.config.source;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks up variables, and keeps the value of one whose secret file disappears. Otherwise any reload would replace a
 * working password with the text of its reference. Settings that grant access use the {@link #current} value instead.
 * Thread-safe.
 */
public final class LastKnownVariables implements Function<String, @Nullable String> {

    private final Function<String, @Nullable String> source;
    private final Map<String, String> lastValues = new ConcurrentHashMap<>();

    public LastKnownVariables(Function<String, @Nullable String> source) {
        this.source = source;
    }

    @Override
    public @Nullable String apply(String name) {
        String value = source.apply(name);
        if (value == null) {
            return lastValues.get(name);
        }
        lastValues.put(name, value);
        return value;
    }

    /** The present value, without the remembered one. It is null as soon as the secret file is removed. */
    public @Nullable String current(String name) {
        return source.apply(name);
    }

    /** Like {@link #apply}, but does not remember the value. */
    public @Nullable String peek(String name) {
        String value = source.apply(name);
        return value == null ? lastValues.get(name) : value;
    }

    public void forgetAllExcept(Collection<String> names) {
        lastValues.keySet().retainAll(names);
    }

    /** The sorted names of the variables that have lost their file. */
    public List<String> removedFrom(Path directory) {
        return lastValues.keySet().stream()
                .filter(name -> !Files.exists(directory.resolve(name)) && source.apply(name) == null)
                .sorted()
                .toList();
    }
}
