package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.Spellings;
import dev.mqttdq.config.reload.ConfigurationDiff.Kind;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.source.HoconEditor;
import dev.mqttdq.file.VersionedFile;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.stereotype.Component;

/**
 * Replaces the configuration file by a text that came from outside, and puts it into force; all of it or nothing. The
 * bridges and remotes become those of the text; {@code local} and {@code queues} stay where the text has none. A text is written as it
 * stands, remarks included, unless something shown earlier has to be completed: a secret that is {@value Secret#MASK} keeps
 * its present value, and a value that came from a variable and is unchanged keeps the variable. Where the file no longer
 * tells, because somebody spoiled it, it counts what it told when it was last in force.
 *
 * <p>Safe for use by several threads; callers wait for their turn.
 */
@Component
public final class ConfigurationWriter {

    private static final Logger log = LoggerFactory.getLogger(ConfigurationWriter.class);

    /** What is shown together with a configuration but does not belong to it. */
    private static final List<String> SHOWN_ONLY = List.of("generation", "source", "read_only");

    private final ConfigurationLoader loader;
    private final ConfigurationService service;
    private final Optional<VersionedFile> file;

    public ConfigurationWriter(ConfigurationLoader loader, ConfigurationService service) {
        this.loader = loader;
        this.service = service;
        file = loader.configFile().map(one -> new VersionedFile(one.path()));
    }

    /**
     * What a new configuration changes, or would change.
     *
     * @param generation the one in force when this was found out: after a write, the new one
     * @param renamed bridges that take the messages of a removed one along: by the new name, the former
     * @param notices what is to be said about the new configuration
     */
    public record Change(long generation, ConfigurationDiff diff, Map<String, String> renamed, List<Notice> notices) {}

    /** Somebody else changed the configuration or its file since it was read; nothing was done. */
    public static final class ConflictException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private ConflictException(String expected, String present) {
            super("Expected configuration version " + expected + ", but found " + present
                    + "; it was changed concurrently, so reload it and retry");
        }
    }

    /** The configuration cannot be written here; the message says where to change it. Nothing was done. */
    public static final class NotWritableException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private NotWritableException(String message) {
            super(message);
        }
    }

    /** Why nothing can be written, and where to change the configuration instead; empty where it can. */
    public Optional<String> obstacle() {
        if (service.current().engine().isShared()) {
            return Optional.of(
                    "With the Kafka engine, all instances need the same configuration; change its file or ConfigMap instead");
        }
        return file.map(VersionedFile::obstacle)
                .orElse(Optional.of(
                        "No configuration file is set (mqtt-dq.config-file); change the service's properties instead"));
    }

    /**
     * What is in force and what the file held when it was last read, good or not, in one word: the generation alone begins
     * anew with each process and takes no notice of an edit that was refused. To be asked before the state that goes with it.
     */
    public String tag() {
        return tag(service.lastRead());
    }

    /**
     * What a text would change.
     *
     * @param text HOCON, JSON or YAML
     * @param expected the {@link #tag} that the caller knows, or the generation alone, if it matters
     * @throws InvalidConfigurationException with all problems
     * @throws ConflictException if it is no longer so, or the file has changed and is not in force
     */
    public Change preview(String text, Optional<String> expected) {
        return inTurn(() -> {
            check(expected);
            return change(candidate(text));
        });
    }

    /**
     * What a text would make the configuration, for somebody who wants to try it; secrets completed as always.
     *
     * @throws InvalidConfigurationException with all problems
     */
    public Configuration candidateOf(String text) {
        return inTurn(() -> load(candidate(text)));
    }

    /** The last versions of the file by number, and when each was replaced; the latest last. */
    public Map<Integer, Instant> versions() {
        return file.map(VersionedFile::versions).orElse(Map.of());
    }

    /** What stood in a version of the file; empty where there is none of this number. */
    public Optional<String> version(int number) {
        return file.flatMap(one -> one.version(number));
    }

    /**
     * What is in force and would be another value with a text, by key: first now, then with it; false for what is not there.
     * Secrets are masked.
     */
    public Map<String, List<Object>> differences(String text) {
        Map<String, List<Object>> differences = new TreeMap<>();
        Configuration then = candidateOf(text);
        compare(
                "",
                EffectiveConfiguration.resolved(service.current()),
                EffectiveConfiguration.resolved(then),
                differences);
        return differences;
    }

    private static void compare(String path, Object now, Object then, Map<String, List<Object>> differences) {
        if (now instanceof Map<?, ?> some && then instanceof Map<?, ?> others) {
            Stream.concat(some.keySet().stream(), others.keySet().stream())
                    .distinct()
                    .forEach(key -> compare(
                            SettingsTree.dotted(path, key.toString()),
                            Objects.requireNonNullElse(some.get(key), false),
                            Objects.requireNonNullElse(others.get(key), false),
                            differences));
        } else if (!now.equals(then)) {
            differences.put(path, List.of(now, then));
        }
    }

    /**
     * Puts a text into force, as {@link #preview} has it. What could not be put into effect is among the notices.
     *
     * @throws NotWritableException if there is no file, or none that may be replaced
     */
    public Change write(String text, Optional<String> expected) {
        return inTurn(() -> {
            check(expected);
            obstacle().ifPresent(obstacle -> {
                throw new NotWritableException(obstacle);
            });
            String candidate = candidate(text);
            Change change = change(candidate);
            // Again, for whoever edits the file takes no turns with this.
            check(expected);
            try {
                file.orElseThrow().replace(candidate);
            } catch (IOException e) {
                log.warn("Cannot write the configuration file", e);
                throw new NotWritableException("Cannot write the configuration file: " + e);
            }
            Stream<Notice> problems =
                    service.reloadNow().problems().stream().map(problem -> new Notice(Level.ERROR, problem.toString()));
            return new Change(
                    service.state().generation(),
                    change.diff(),
                    change.renamed(),
                    Stream.concat(change.notices().stream(), problems).toList());
        });
    }

    private void check(Optional<String> expected) {
        ConfigurationState state = service.state();
        String present = tag(service.fingerprint());
        boolean isRead = present.equals(tag()) && !state.isRejected();
        expected.filter(tag -> !tag.equals(present) && !(isRead && tag.equals(Long.toString(state.generation()))))
                .ifPresent(tag -> {
                    throw new ConflictException(tag, present);
                });
    }

    private String tag(String fingerprint) {
        long generation = service.state().generation();
        return fingerprint.isEmpty() ? Long.toString(generation) : generation + "-" + fingerprint;
    }

    private String name() {
        return loader.configFile().map(ConfigFile::name).orElse("");
    }

    private String candidate(String text) {
        Map<String, Object> tree = new LinkedHashMap<>();
        boolean asItStands = true;
        try {
            tree.putAll(ConfigFileFormats.parse(name(), text));
        } catch (InvalidConfigurationException e) {
            // It may be of another format.
            tree.putAll(ConfigFileFormats.parse("", text));
            asItStands = false;
        }
        asItStands &= !tree.keySet().removeAll(SHOWN_ONLY);
        service.checkNext(tree);
        loader.load(tree);
        Map<String, Object> given = SettingsTree.of(Settings.OF_FILE, tree, new Findings());
        Map<String, Object> wanted = SettingsTree.of(Settings.OF_FILE, tree, new Findings());
        PresentValues values = new PresentValues(present(), service.fileInForce(), service.current());
        values.complete(wanted);
        values.checkPasswords(given, wanted, loader.load(wanted), loader::resolve);
        if (asItStands && wanted.equals(given)) {
            return text;
        }
        // JSON has no comments of its own, so it is applied to the file's text.
        return edited(asItStands && !text.stripLeading().startsWith("{") ? text : fileText(), wanted)
                .orElseGet(() -> ConfigFileFormats.render(name(), SettingsTree.nested(Settings.OF_FILE, wanted)));
    }

    /** The HOCON text with only the necessary edits. Empty unless it means exactly the wanted configuration. */
    private Optional<String> edited(String original, Map<String, Object> wanted) {
        if (original.isBlank() || !ConfigFileFormats.mayBeHocon(name())) {
            return Optional.empty();
        }
        try {
            Map<String, Object> present =
                    SettingsTree.of(Settings.OF_FILE, ConfigFileFormats.parse(name(), original), new Findings());
            Configuration expected = loader.load(wanted);
            Map<String, Object> tree = SettingsTree.nested(
                    Settings.OF_FILE, Spellings.retain(Settings.OF_FILE, present, wanted, expected.defaults()));
            // The second pass restores values that the first one changed through a substitution.
            return HoconEditor.edit(original, tree)
                    .flatMap(result -> HoconEditor.edit(result, tree))
                    .filter(result -> !ConfigFileFormats.parse(name(), result).isEmpty()
                            && load(result).hasSameValues(expected));
        } catch (InvalidConfigurationException e) {
            log.debug("Cannot edit the configuration file in place; rewriting it", e);
            return Optional.empty();
        }
    }

    private String fileText() {
        try {
            return loader.configFile().isEmpty()
                    ? ""
                    : RegularFile.text(loader.configFile().get().path());
        } catch (IOException e) {
            log.debug("Cannot read the configuration file; rewriting it", e);
            return "";
        }
    }

    /** What stands in the file now; what stood there before where that makes no sense as a whole. */
    private Map<String, Object> present() {
        try {
            Map<String, Object> tree = loader.tree();
            service.checkNext(tree);
            Findings findings = new Findings();
            Map<String, Object> present = SettingsTree.of(Settings.OF_FILE, tree, findings);
            findings.throwIfAny();
            return present;
        } catch (InvalidConfigurationException e) {
            log.warn("Replacing the configuration file, which cannot be parsed: {}", e.getMessage());
            return service.fileInForce();
        }
    }

    private Configuration load(String candidate) {
        return loader.load(ConfigFileFormats.parse(name(), candidate));
    }

    private Change change(String candidate) {
        Configuration next = load(candidate);
        ConfigurationDiff diff = ConfigurationDiff.between(service.current(), next);
        Map<String, String> renamed = new TreeMap<>();
        for (String name : diff.bridges(Kind.ADDED)) {
            String former = Objects.requireNonNull(next.bridges().get(name)).renamedFrom();
            if (former != null && diff.bridges().get(former) == Kind.REMOVED) {
                renamed.put(name, former);
            }
        }
        return new Change(service.state().generation(), diff, Collections.unmodifiableMap(renamed), next.notices());
    }

    private <T> T inTurn(Supplier<T> task) {
        try {
            return service.call(task).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw e;
        }
    }
}
