package dev.mqttdq.config.edit;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.advice.hints.Guesses;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.Spellings;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.reload.TreeChanges;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.SecretText;
import dev.mqttdq.config.value.VariableReference;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Restores the hidden parts of a configuration that a client read and sent back: masked secrets and variable
 * references. Prevents a user who does not know a password from redirecting it to another server. Not thread-safe.
 */
final class PresentValues {

    private static final String ONLY_IN_FILE =
            "cannot be set or redirected through the API; change it, and the connection settings that use it, in the configuration file";
    private static final String ENTER_AGAIN =
            "must be entered again when server, fallback_servers, ssl, transport or proxy changes";

    private static final String LISTENER = "queues.listener";

    private final Map<String, Object> file;
    private final boolean hasListenerSection;
    private final Configuration inForce;
    private final ValidationReport findings = new ValidationReport();

    /** @param written the parsed file from which the active configuration was loaded */
    PresentValues(Map<String, Object> written, Configuration inForce) {
        file = SettingsTree.of(Settings.OF_FILE, written);
        hasListenerSection = written.keySet().stream().map(Settings::section).anyMatch(BrokerSettings.LISTENER::equals);
        this.inForce = inForce;
    }

    /**
     * The settings of a submitted tree, with the hidden values restored, and with what it keeps of the file.
     *
     * @throws InvalidConfigurationException if a value is masked but has no existing secret
     */
    Map<String, Object> complete(Map<String, Object> submitted, ConfigurationWriter.Mode mode) {
        Map<String, Object> given = SettingsTree.of(Settings.OF_FILE, submitted, findings, Guesses.HINTS);
        Map<String, Object> shown = EffectiveConfiguration.all(inForce, Map.of());
        complete(given, file, SettingsTree.of(Settings.ALL, shown, findings, Guesses.HINTS), "", false);
        findings.throwIfAny();

        Set<String> replaced =
                given.keySet().stream().map(PresentValues::section).collect(Collectors.toCollection(HashSet::new));
        if (submitted.containsKey("queues") && (replaced.contains("queues") || replaced.contains(LISTENER))) {
            replaced.add("queues");
            if (!hasListenerSection) {
                replaced.add(LISTENER);
            }
        }
        if (mode == ConfigurationWriter.Mode.MERGE) {
            // A section that is present but empty also replaces that of the file, although it contributes no settings.
            submitted.keySet().forEach(key -> replaced.add(Settings.section(key)));
            replaced.retainAll(Set.of("local", "bridges", "remotes"));
        } else {
            replaced.addAll(Set.of("bridges", "remotes"));
        }
        Map<String, Object> kept = new LinkedHashMap<>(file);
        kept.keySet().removeIf(key -> replaced.contains(section(key)));
        return SettingsTree.merged(kept, given);
    }

    /**
     * @param given the settings as a client would submit them in full, with the untouched secrets masked
     * @param wanted the settings of the patched file
     */
    record Patched(Map<String, Object> given, Map<String, Object> wanted) {}

    /**
     * Rewrites a patch that removes {@code queues}, so that it spares a top-level {@code listener} section. The
     * settings tree stores that section's keys below {@code queues}.
     */
    private Map<String, Object> sparingListener(Map<String, Object> patch) {
        Map<String, Object> narrowed = new LinkedHashMap<>(patch);
        if (narrowed.remove("queues", null)) {
            file.keySet().stream().filter(key -> section(key).equals("queues")).forEach(key -> narrowed.put(key, null));
        }
        return narrowed;
    }

    /** Applies a JSON Merge Patch to the settings of the file. Call it only once. */
    Patched patch(Map<String, Object> submitted) {
        Map<String, Object> patch = hasListenerSection ? sparingListener(submitted) : submitted;
        Map<String, Object> shown =
                SettingsTree.of(Settings.ALL, EffectiveConfiguration.all(inForce, Map.of()), findings, Guesses.HINTS);
        MergePatch.applyRemovals(patch, shown);
        Map<String, Object> rest = MergePatch.applyRemovals(patch, file);
        Map<String, Object> restored = SettingsTree.of(Settings.OF_FILE, rest, findings, Guesses.HINTS);
        complete(restored, file, shown, "", false);
        findings.throwIfAny();
        return new Patched(
                SettingsTree.merged(shown, SettingsTree.of(Settings.OF_FILE, rest, findings, Guesses.HINTS)),
                SettingsTree.merged(file, restored));
    }

    private static String section(String key) {
        return key.startsWith(LISTENER) ? LISTENER : Settings.section(key);
    }

    /**
     * Returns the wanted settings, except that each one which the client sent back unchanged stays as it is in the
     * file, or absent from it.
     */
    Map<String, Object> withoutUntouched(Map<String, Object> given, Map<String, Object> wanted) {
        Map<String, Object> response = EffectiveConfiguration.of(inForce);
        response.put("local", EffectiveConfiguration.local(inForce));
        Map<String, Object> shown = SettingsTree.of(Settings.OF_FILE, response);
        // A setting with a derived default never counts as unchanged, because writing it stops it from following other
        // settings.
        shown.keySet().removeAll(inForce.implied());
        return TreeChanges.withoutUntouched(file, shown, given, wanted);
    }

    private void complete(
            Map<String, Object> wanted,
            Map<String, Object> present,
            Map<String, Object> shown,
            String path,
            boolean areItems) {
        for (String key : List.copyOf(wanted.keySet())) {
            Object value = wanted.get(key);
            Object written = SecretText.PATH_MASK.equals(value) && !present.containsKey(key)
                    ? Spellings.pathOfUrl(present.get(key.replaceFirst("path$", "server")))
                    : present.get(key);
            String here = areItems ? SettingsTree.item(path, key) : SettingsTree.dotted(path, key);
            boolean isMask = SecretText.isMask(value);
            boolean isShownVariable = written instanceof String text
                    && VariableReference.nameIn(text).isPresent()
                    && Objects.equals(value, shown.get(key));
            if (value instanceof Map<?, ?> below) {
                Map<String, Object> shownBelow = SettingsTree.map(shown.get(key));
                complete(SettingsTree.map(below), SettingsTree.map(written), shownBelow, here, !areItems);
            } else if (written != null && (isMask || isShownVariable)) {
                wanted.put(key, written);
            } else if (isMask && SecretText.isMask(shown.get(key))) {
                // The secret is set outside the file, such as in an environment variable, so the file gets no entry for
                // it.
                wanted.remove(key);
            } else if (isMask) {
                findings.refuse(here, "must not be " + Secret.MASK + " because there is no current secret to keep");
            }
        }
    }

    /**
     * Checks that a password that the text does not contain, because it is masked or set outside the file, keeps its
     * destination.
     *
     * @param text the tree as submitted
     * @param wanted the tree with its values restored
     * @param next the resulting configuration
     * @param variables resolves a variable reference
     * @throws InvalidConfigurationException if a password would be sent elsewhere
     */
    void checkPasswords(
            Map<String, Object> text,
            Map<String, Object> wanted,
            Configuration next,
            Function<String, @Nullable String> variables) {
        next.brokers().forEach(broker -> {
            String path = broker.key();
            BrokerSettings old =
                    broker.isLocal() ? inForce.local() : inForce.remotes().get(broker.name());
            boolean stays = old != null
                    && old.broker().equals(broker.broker())
                    && Objects.equals(
                            old.link().fallbackServers(), broker.link().fallbackServers())
                    && old.ssl().equals(broker.ssl())
                    && old.access().equals(broker.access());
            AccessSettings access = broker.access();
            if (!stays && (access.passwordFile() != null || access.usernameFile() != null)) {
                findings.refuse(
                        path + (access.passwordFile() != null ? ".password_file" : ".username_file"), ONLY_IN_FILE);
            }
            if (!stays && access.authDataFile() != null) {
                findings.refuse(path + ".auth_data_file", ONLY_IN_FILE);
            }
            for (String key : List.of("path", "username")) {
                if (!stays && SecretText.isMask(valueIn(text, broker, key))) {
                    findings.refuse(path + "." + key, ENTER_AGAIN);
                }
            }
            String password = broker.password().value();
            if (!stays && !password.isEmpty() && !password.equals(passwordIn(text, broker, variables))) {
                findings.refuse(
                        path + ".password",
                        password.equals(passwordIn(wanted, broker, variables))
                                ? ENTER_AGAIN
                                : "is set outside the configuration file; change server and ssl in the same place");
            }
        });
        findings.throwIfAny();
    }

    private static @Nullable String passwordIn(
            Map<String, Object> tree, BrokerSettings broker, Function<String, @Nullable String> variables) {
        return valueIn(tree, broker, "password") instanceof String text ? variables.apply(text) : null;
    }

    private static @Nullable Object valueIn(Map<String, Object> tree, BrokerSettings broker, String key) {
        return broker.isLocal()
                ? tree.get("local." + key)
                : SettingsTree.map(SettingsTree.map(tree.get("remotes")).get(broker.name()))
                        .get(key);
    }
}
