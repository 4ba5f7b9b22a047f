package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.value.VariableReference;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Alternative spellings of values. Only those with a single possible meaning are accepted. */
public final class Spellings {

    private static final Map<String, String> SYNONYMS = Map.of(
            "on", "true", "yes", "true", "off", "false", "no", "false", "5", "v5", "5.0", "v5", "4", "v4", "3.1.1",
            "v4", "3.1", "v3");
    private static final Pattern SWITCH_WORD =
            Pattern.compile("(?i)on|yes|true|enabled?|off|no|false|disabled?|none|null|nil|unset");
    private static final List<String> SCHEMES = List.of("mqtt", "mqtts", "tcp", "ssl", "tls", "ws", "wss");
    private static final Pattern URL = Pattern.compile("(?i)(" + String.join("|", SCHEMES) + ")://([^/@]+)(/.*)?");

    /** The defaults of the settings that a URL can imply. */
    private static final Map<String, String> URL_DEFAULTS =
            Map.of("ssl.enable", "false", "transport", "tcp", "path", AccessSettings.DEFAULT_PATH);

    static final String FALLBACK_SERVERS = "fallback_servers";

    /** What a broker's {@code server} must be, as a phrase that follows the key. */
    public static final String SERVER_FORMS =
            "must be host:port, or a URL that starts with one of " + String.join("://, ", SCHEMES) + "://";

    private Spellings() {}

    /** The canonical form of a boolean or a choice. */
    static String word(Object raw, Collection<String> choices) {
        String text = raw.toString().toLowerCase(Locale.ROOT);
        return choices.contains(text) ? text : SYNONYMS.getOrDefault(text, text);
    }

    /** Whether the text reads as on or off, and so is hardly meant as a name. */
    public static boolean isSwitchWord(String text) {
        return SWITCH_WORD.matcher(text).matches();
    }

    /** The host and port of a URL; any other text is returned unchanged. */
    static String addressOf(String server) {
        Matcher url = URL.matcher(server);
        return url.matches() ? url.group(2) : server;
    }

    /**
     * Replaces a URL at {@code prefix + "server"} with the address and the settings that its scheme implies. A variable
     * stays in place, so that it is recorded as one.
     */
    static void expandUrl(
            Map<String, Object> tree,
            String prefix,
            String path,
            Function<String, @Nullable String> environment,
            ValidationReport findings) {
        String written = String.valueOf(tree.get(prefix + "server"));
        String server = VariableReference.nameIn(written).map(environment).orElse(written);
        Matcher url = URL.matcher(server);
        if (url.matches()) {
            tree.put(prefix + "server", addressOf(written));
            impliedBy(url, SettingsTree.dotted(path, prefix + "server"), findings)
                    .forEach((key, value) -> {
                        Object explicit = tree.putIfAbsent(prefix + key, value);
                        if (explicit != null && !word(explicit, List.of()).equalsIgnoreCase(value)) {
                            findings.refuse(
                                    SettingsTree.dotted(path, prefix + key),
                                    "contradicts the " + schemeOf(url) + ":// URL in server; remove one of them");
                        }
                    });
        }
        // A variable that is not set here may hold a URL where the service runs.
        if (VariableReference.nameIn(server).isEmpty()) {
            checkFallbackUrls(tree, prefix, path, environment, findings);
        }
    }

    /** Refuses the URL of a fallback server that implies other settings than the broker has. */
    private static void checkFallbackUrls(
            Map<String, Object> tree,
            String prefix,
            String path,
            Function<String, @Nullable String> environment,
            ValidationReport findings) {
        Object written = tree.getOrDefault(prefix + FALLBACK_SERVERS, "");
        String text = written.toString();
        List<?> servers = written instanceof List<?> list
                ? list
                : List.of(VariableReference.nameIn(text)
                        .map(environment)
                        .orElse(text)
                        .split(","));
        String key = SettingsTree.dotted(path, prefix + FALLBACK_SERVERS);
        for (Object server : servers) {
            Matcher url = URL.matcher(server.toString().strip());
            if (!url.matches()) {
                continue;
            }
            impliedBy(url, key, findings).forEach((setting, value) -> {
                String actual = String.valueOf(tree.getOrDefault(prefix + setting, URL_DEFAULTS.get(setting)));
                String resolved =
                        VariableReference.nameIn(actual).map(environment).orElse(actual);
                if (!word(resolved, List.of()).equalsIgnoreCase(value)) {
                    findings.refuse(
                            key,
                            "has a " + schemeOf(url) + ":// URL that needs another " + setting
                                    + " than server; all servers of a broker share that setting");
                }
            });
        }
    }

    private static String schemeOf(Matcher url) {
        return url.group(1).toLowerCase(Locale.ROOT);
    }

    /** The settings that a URL stands for, besides its address. */
    private static Map<String, String> impliedBy(Matcher url, String key, ValidationReport findings) {
        String scheme = schemeOf(url);
        Map<String, String> implied = new TreeMap<>(Map.of(
                "ssl.enable",
                Boolean.toString(scheme.matches("mqtts|ssl|tls|wss")),
                "transport",
                scheme.startsWith("ws") ? "ws" : "tcp"));
        if (url.group(3) != null && scheme.startsWith("ws")) {
            implied.put("path", url.group(3));
        } else if (url.group(3) != null && !url.group(3).equals("/")) {
            findings.refuse(key, "can have a path only with ws:// or wss://");
        }
        return implied;
    }

    /** The path of a WebSocket URL; null for any other value of {@code server}. */
    public static @Nullable String pathOfUrl(@Nullable Object server) {
        Matcher url = URL.matcher(String.valueOf(server));
        return url.matches() ? url.group(3) : null;
    }

    /**
     * Returns the wanted settings, spelled as in the present ones wherever both mean the same. Defaults are neither
     * added nor removed.
     */
    public static Map<String, Object> retain(
            Settings<?> settings, Map<String, Object> present, Map<String, Object> wanted) {
        Map<String, Object> result = new LinkedHashMap<>(wanted);
        settings.byKey().forEach((key, setting) -> {
            Object before = present.get(key);
            Settings<?> item = setting.below();
            if (item != null && setting.form() == Setting.Form.ITEMS && wanted.containsKey(key)) {
                Map<String, Object> items = new LinkedHashMap<>(SettingsTree.map(wanted.get(key)));
                items.replaceAll((name, values) ->
                        retain(item, SettingsTree.map(SettingsTree.map(before).get(name)), SettingsTree.map(values)));
                result.put(key, items);
            } else if (setting.hasDerivedDefault()) {
                // A derived default may differ from the annotated one, so adding or removing this setting always counts
                // as a change.
                result.computeIfPresent(
                        key, (same, value) -> before != null && meanTheSame(setting, before, value) ? before : value);
            } else if (before != null
                    && setting.form() == Setting.Form.VALUE
                    && meanTheSame(setting, before, wanted.getOrDefault(key, setting.byDefault()))) {
                result.put(key, before);
            } else if (before == null && isRedundant(setting, wanted.get(key))) {
                result.remove(key);
            }
        });
        return result;
    }

    /**
     * Whether a value only repeats the default, and so need not be written. That is never assumed for the key
     * expression, whose default depends on other settings, or below {@code queues}, where any field of
     * {@code auto_create} switches that feature on.
     */
    private static boolean isRedundant(Setting setting, @Nullable Object value) {
        return value != null
                && setting.form() == Setting.Form.VALUE
                && !setting.key().matches("key_expression|queues\\..*")
                && meanTheSame(setting, value, setting.byDefault());
    }

    private static boolean meanTheSame(Setting setting, Object one, Object other) {
        Function<Object, Object> parser = Objects.requireNonNull(setting.type()).parser();
        try {
            // Replacing a bare number with a string, as when the user adds a unit, counts as a change, so that it is
            // saved.
            return !(one instanceof Number && other instanceof String text && !text.equals(setting.byDefault()))
                    && parser.apply(one).equals(parser.apply(other));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
