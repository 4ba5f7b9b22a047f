package dev.mqttdq.config.edit;

import dev.mqttdq.config.ConfigFormat;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.advice.hints.Guesses;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.Spellings;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.reload.AccessChanges;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationDiff.Kind;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.reload.TreeChanges;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.validation.CapacityRules;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.file.VersionedFile;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.stereotype.Component;

/**
 * Replaces the configuration file with a submitted text and applies it, all or nothing. The text replaces the bridges
 * and remotes; other sections that it omits are kept. It is written verbatim, with its comments, unless values must be
 * restored: a secret that is {@value Secret#MASK} keeps its value, and an unchanged value from a variable keeps the
 * variable. While the file has an edit that is not active, only a complete text may replace it.
 *
 * <p>Thread-safe; callers are serialized.
 */
@Component
public final class ConfigurationWriter {

    private static final Logger log = LoggerFactory.getLogger(ConfigurationWriter.class);

    /** Keys that the API returns with a configuration, but that are not settings. */
    private static final List<String> SHOWN_ONLY = List.of("generation", "source", "read_only", "overridden");

    private final ConfigurationLoader loader;
    private final ConfigurationService service;
    private final Optional<VersionedFile> file;

    public ConfigurationWriter(ConfigurationLoader loader, ConfigurationService service) {
        this.loader = loader;
        this.service = service;
        file = loader.configFile().map(one -> new VersionedFile(one.path()));
    }

    /**
     * The effect of a new configuration.
     *
     * @param generation the active generation: after a write, the new one
     * @param next the new configuration
     * @param renamed the former name of each bridge that takes over a backlog, by its new name
     * @param removed the settings that leave the file, apart from whole bridges
     * @param access how it widens access to the listener
     * @param losses the stored messages that its limits drop
     * @param notices warnings and errors about the new configuration
     */
    public record Change(
            long generation,
            Configuration next,
            ConfigurationDiff diff,
            Map<String, String> renamed,
            List<String> removed,
            AccessChanges access,
            List<String> losses,
            List<Notice> notices) {}

    /** How a text changes the sections other than {@code bridges}, {@code remotes} and {@code local}. */
    public enum Mode {
        REPLACE,
        /**
         * Keys that the text omits are kept. Each of the sections {@code bridges}, {@code remotes} and {@code local} is
         * kept if the text omits it, and otherwise replaced as a whole.
         */
        MERGE,
        /**
         * The text is a JSON Merge Patch. Every key that it omits is kept, also inside {@code bridges}, {@code remotes}
         * and {@code local}.
         */
        PATCH,
        /** The text is an earlier version of the file, so nothing that it omits is kept. */
        RESTORE
    }

    /**
     * @param complete whether the text needs nothing from the active configuration
     * @param removedUsers the users whom a patch asks to remove
     */
    private record Candidate(String text, boolean complete, List<String> removedUsers) {}

    /** The configuration or its file changed since the caller read it. Nothing was written. */
    public static final class ConflictException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private ConflictException(String message) {
            super(message);
        }
    }

    /** The configuration is read-only; the message says where to change it. Nothing was written. */
    public static final class NotWritableException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        private NotWritableException(String message) {
            super(message);
        }
    }

    /** Why the configuration is read-only, and where to change it instead. Empty if it is writable. */
    public Optional<String> obstacle() {
        if (service.current().engine().isKafka()) {
            return Optional.of(
                    "With the Kafka engine, all instances need the same configuration; change its file or ConfigMap instead");
        }
        return file.map(VersionedFile::obstacle)
                .orElse(Optional.of(
                        "No configuration file is set (mqtt-dq.config-file); change the service's properties instead"));
    }

    /**
     * The entity tag: the generation and the fingerprint of the file as last read. The generation alone would not do,
     * because it restarts with each process and does not change after a rejected edit. A caller must read the tag
     * before the state, so that the tag is never newer than that state.
     */
    public String tag() {
        return tag(service.versions().lastRead());
    }

    /**
     * The effect that a text would have.
     *
     * @param expected the caller's {@link #tag} or generation, for a conditional request
     * @throws InvalidConfigurationException with all problems
     * @throws ConflictException if {@code expected} is outdated, or the file has a change that is not active
     */
    public Change preview(String text, ConfigFormat format, Optional<String> expected, Mode mode) {
        return serialized(() -> {
            check(expected);
            Candidate candidate = candidate(text, format, mode);
            protectPendingEdit(candidate, expected);
            return change(candidate);
        });
    }

    /**
     * The configuration that a text would produce, with its secrets restored, for connection tests.
     *
     * @throws InvalidConfigurationException with all problems
     */
    public Configuration candidateOf(String text, ConfigFormat format) {
        return serialized(() -> load(candidate(text, format, Mode.REPLACE).text()));
    }

    /**
     * The settings that the file cannot change, by key, each with the environment variable or property that overrides
     * it.
     */
    public Map<String, String> overridden() {
        return loader.overrides(settingsOf(service.versions().activeFile()));
    }

    /** When each saved version of the file was replaced, by version number, oldest first. */
    public Map<Integer, Instant> versions() {
        return file.map(VersionedFile::versions).orElse(Map.of());
    }

    /** The content of a saved version; empty if it does not exist. */
    public Optional<String> version(int number) {
        return file.flatMap(one -> one.version(number));
    }

    /**
     * The active and the new value of each key that restoring a version would change. An absent value is shown as
     * {@code false}. A secret that differs has its mask as both values.
     */
    public Map<String, List<Object>> differences(String version) {
        return serialized(() -> {
            Map<String, Object> tree = ConfigFileFormats.parse(name(), version);
            Map<String, List<Object>> differences = new TreeMap<>();
            compare(
                    "",
                    EffectiveConfiguration.resolved(service.current()),
                    EffectiveConfiguration.resolved(loader.load(tree)),
                    differences);
            // Two masks look alike, so only the files can tell whether a secret differs.
            Set<String> edited =
                    TreeChanges.written(settingsOf(service.versions().activeFile()), settingsOf(tree));
            differences.entrySet().removeIf(difference -> {
                List<Object> values = difference.getValue();
                return values.get(0).equals(values.get(1)) && !edited.contains(TreeChanges.shown(difference.getKey()));
            });
            return differences;
        });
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
        } else if (!now.equals(then) || now.toString().contains(Secret.MASK)) {
            differences.put(path, List.of(now, then));
        }
    }

    /**
     * Writes and applies a text; see {@link #preview}. Changes that could not be applied are among the notices.
     *
     * @throws NotWritableException if there is no file, or it is read-only
     */
    public Change write(String text, ConfigFormat format, Optional<String> expected, Mode mode) {
        return serialized(() -> {
            check(expected);
            obstacle().ifPresent(obstacle -> {
                throw new NotWritableException(obstacle);
            });
            Candidate candidate = candidate(text, format, mode);
            Change change = change(candidate);
            // Checked again, because direct edits of the file are not serialized with this one.
            check(expected);
            protectPendingEdit(candidate, expected);
            try {
                file.orElseThrow().replace(candidate.text());
            } catch (IOException e) {
                log.warn("Cannot write the configuration file", e);
                throw new NotWritableException("Cannot write the configuration file: " + e);
            }
            Configuration before = service.current();
            Stream<Notice> problems =
                    service.reloadNow().problems().stream().map(problem -> new Notice(Level.ERROR, problem.toString()));
            AccessChanges.remainingAtPeers(before, service.current()).ifPresent(Notice::log);
            return new Change(
                    service.state().generation(),
                    change.next(),
                    change.diff(),
                    change.renamed(),
                    change.removed(),
                    change.access(),
                    change.losses(),
                    Stream.concat(change.notices().stream(), problems).toList());
        });
    }

    private void check(Optional<String> expected) {
        ConfigurationState state = service.state();
        String present = tag(service.versions().fingerprint());
        boolean isRead = present.equals(tag()) && !state.isRejected();
        expected.filter(tag -> !tag.equals(present) && !(isRead && tag.equals(Long.toString(state.generation()))))
                .ifPresent(tag -> {
                    throw new ConflictException("Expected configuration version " + tag + ", but found " + present
                            + "; it was changed concurrently, so reload it and retry");
                });
    }

    /**
     * Refuses a partial change while the file has an edit that is not active. The omitted values would be filled in
     * from the active configuration, which would undo the edit, and could restore a user that it removes.
     */
    private void protectPendingEdit(Candidate candidate, Optional<String> expected) {
        if (!candidate.complete() && overwritesEdit()) {
            String message = "Saving would overwrite an edit of " + name() + " that is not in effect. "
                    + (service.state().isRejected()
                            ? "Fix the problems that the status lists in that file first."
                            : "Reload the configuration in a few seconds, and retry.");
            throw expected.isPresent() ? new ConflictException(message) : new NotWritableException(message);
        }
    }

    private boolean overwritesEdit() {
        return service.versions().hasPendingEdit() && obstacle().isEmpty();
    }

    private String tag(String fingerprint) {
        long generation = service.state().generation();
        return fingerprint.isEmpty() ? Long.toString(generation) : generation + "-" + fingerprint;
    }

    /** The format of a request with this content type. It is that of the file unless the type names one. */
    public ConfigFormat formatOf(@Nullable String contentType) {
        return ConfigFormat.ofContentType(contentType).orElse(ConfigFormat.ofFile(name()));
    }

    private String name() {
        return loader.configFile().map(ConfigFile::name).orElse("");
    }

    private Candidate candidate(String text, ConfigFormat format, Mode mode) {
        CapacityRules.editProblem(fileText(), text, MemoryBudget.OF_PROCESS).ifPresent(cause -> {
            throw new InvalidConfigurationException(List.of(new Problem("configuration", null, cause)));
        });
        Map<String, Object> tree = ConfigFileFormats.parseRequest(format, text);
        boolean wasShown = tree.keySet().removeAll(SHOWN_ONLY);
        boolean isVerbatim = format == formatOf(null) && !wasShown;
        if (mode == Mode.PATCH) {
            return patched(tree);
        }
        if (mode == Mode.RESTORE) {
            return restored(text, tree);
        }
        service.versions().rejectIfTruncated(tree);
        ValidationReport findings = new ValidationReport();
        Map<String, Object> given = SettingsTree.of(Settings.OF_FILE, tree, findings, Guesses.HINTS);
        if (mode == Mode.REPLACE) {
            // Load the text, so that unknown keys are reported together with all other problems. That is skipped for a
            // merge, whose sections need not be valid alone.
            loader.load(tree);
        }
        findings.throwIfAny();
        PresentValues values = new PresentValues(service.versions().activeFile(), service.current());
        Map<String, Object> wanted = values.complete(tree, mode);
        Configuration expected = loader.load(wanted);
        values.checkPasswords(given, wanted, expected, loader::resolve);
        boolean complete = !wasShown && wanted.equals(given);
        if (isVerbatim && complete) {
            return new Candidate(text, true, List.of());
        }
        // A JSON request has no comments, so apply it as an edit to the file's text, which keeps those of the file.
        String original = isVerbatim && !text.stripLeading().startsWith("{") ? text : fileText();
        Optional<String> minimal =
                wasShown ? edited(original, values.withoutUntouched(given, wanted), expected) : Optional.empty();
        return new Candidate(
                minimal.or(() -> edited(original, wanted, expected)).orElseGet(() -> rendered(wanted)),
                complete,
                List.of());
    }

    private Candidate restored(String text, Map<String, Object> tree) {
        Map<String, Object> settings = settingsOf(tree);
        new PresentValues(service.versions().activeFile(), service.current())
                .checkPasswords(settings, settings, loader.load(tree), loader::resolve);
        // A site's first version is an empty file. Write "bridges {}" instead, because an empty file is rejected as
        // truncated.
        return new Candidate(tree.isEmpty() ? rendered(Map.of("bridges", Map.of())) : text, true, List.of());
    }

    private Candidate patched(Map<String, Object> patch) {
        PresentValues values = new PresentValues(service.versions().activeFile(), service.current());
        PresentValues.Patched patched = values.patch(patch);
        Map<String, Object> wanted = patched.wanted();
        if (wanted.isEmpty()) {
            // Write "bridges {}", because an empty file is rejected as truncated.
            wanted.put("bridges", Map.of());
        }
        Configuration expected = loader.load(wanted);
        values.checkPasswords(patched.given(), wanted, expected, loader::resolve);
        return new Candidate(
                edited(fileText(), wanted, expected).orElseGet(() -> rendered(wanted)),
                false,
                AccessChanges.usersRemovedBy(patch));
    }

    private String rendered(Map<String, Object> settings) {
        return ConfigFileFormats.render(name(), SettingsTree.nested(Settings.OF_FILE, settings));
    }

    /**
     * Returns the original text with only the necessary edits. Empty if that fails, or if the result does not load as
     * exactly the expected configuration.
     */
    private Optional<String> edited(String original, Map<String, Object> wanted, Configuration expected) {
        try {
            Map<String, Object> written = ConfigFileFormats.parse(name(), original);
            Map<String, Object> tree =
                    WrittenKeys.apply(written, Spellings.retain(Settings.OF_FILE, settingsOf(written), wanted));
            // The second pass restores values that the first one changed through a substitution.
            Optional<String> result = original.isBlank() || !ConfigFileFormats.mayBeHocon(name())
                    ? Optional.of(ConfigFileFormats.render(name(), tree))
                    : HoconEditor.edit(original, tree).flatMap(first -> HoconEditor.edit(first, tree));
            return result.filter(text -> !ConfigFileFormats.parse(name(), text).isEmpty()
                    && load(text).hasSameValues(expected));
        } catch (InvalidConfigurationException e) {
            log.debug("Cannot edit the configuration file in place; rewriting it", e);
            return Optional.empty();
        }
    }

    private static Map<String, Object> settingsOf(Map<String, Object> tree) {
        return SettingsTree.of(Settings.OF_FILE, tree);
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

    private Configuration load(String candidate) {
        return loader.load(ConfigFileFormats.parse(name(), candidate));
    }

    private Change change(Candidate candidate) {
        Configuration next = load(candidate.text());
        ConfigurationDiff diff = ConfigurationDiff.between(service.current(), next);
        Map<String, String> renamed = new TreeMap<>();
        Configuration withRenames = next.revertingRenamesOf(service.current());
        for (String name : diff.bridges(Kind.ADDED)) {
            BridgeSettings bridge = Objects.requireNonNull(withRenames.bridges().get(name));
            String former = bridge.renamedFrom();
            if (former != null && diff.bridges().get(former) == Kind.REMOVED) {
                // A bridge that this change also disables leaves its backlog behind, under the former name.
                boolean wasEnabled = Objects.requireNonNull(
                                service.current().bridges().get(former))
                        .enable();
                if (bridge.enable() || !wasEnabled) {
                    renamed.put(name, former);
                }
            }
        }
        List<Notice> notices = new ArrayList<>(next.notices());
        notices.addAll(service.renameMistakes(next));
        AccessChanges.remainingLogins(service.current(), next, candidate.removedUsers())
                .ifPresent(notices::add);
        AccessChanges.remainingAtPeers(service.current(), next).ifPresent(notices::add);
        if (overwritesEdit()) {
            notices.add(new Notice(
                    Level.WARN,
                    "This discards an edit of " + name()
                            + " that is not in effect, with any changes to users and passwords"));
        }
        Map<String, Object> before = settingsOf(service.versions().activeFile());
        Map<String, Object> after = settingsOf(ConfigFileFormats.parse(name(), candidate.text()));
        List<String> removed = TreeChanges.removed(before, after);
        Set<String> edited = TreeChanges.written(before, after);
        overridden().forEach((key, source) -> {
            if (edited.contains(key)) {
                notices.add(new Notice(
                        Level.WARN, key + " has no effect in the file, because " + source + " overrides it"));
            }
        });
        AccessChanges access = AccessChanges.between(
                service.current().queues().listener(), next.queues().listener());
        return service.withResources(
                next,
                () -> new Change(
                        service.state().generation(),
                        next,
                        diff,
                        Collections.unmodifiableMap(renamed),
                        removed,
                        access,
                        service.properties().listeners().stream()
                                .flatMap(listener -> listener.losses().stream())
                                .toList(),
                        notices));
    }

    private <T> T serialized(Supplier<T> task) {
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
