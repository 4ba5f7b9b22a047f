package dev.mqttdq.config.source;

import dev.mqttdq.config.advice.hints.Guesses;
import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.NearestName;
import dev.mqttdq.message.Printable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * Maps environment variables, whose names have no dots, dashes or case, to settings:
 * {@code MQTT_DQ_BRIDGES_TO_CLOUD_POOL_SIZE} means {@code pool_size} of the bridge {@code to-cloud}, if that bridge
 * exists.
 *
 * <p>A variable that resembles no setting is only a warning, because other programs also set variables with this
 * prefix.
 */
public final class EnvironmentNames {

    private static final Pattern REFERENCE = Pattern.compile("\\$\\{(EMQXDQ_\\w*)}");
    private static final Pattern REFERABLE = Pattern.compile("(?i)EMQX_?DQ_(.+)");
    private static final Pattern QUOTED_KEY = Pattern.compile("'(?:mqtt-dq\\.)?([\\w.<>-]+)'");
    private static final Pattern OURS = Pattern.compile("MQTT_?DQ_(.+)");

    private static final Pattern OF_SECTION = Pattern.compile("(bridges|remotes|local|queues|listener)_.*");

    /** The variables that the service itself, the launcher and the commands read. */
    private static final List<String> READ_ELSEWHERE = Stream.concat(
                    ServiceProperties.byKey().keySet().stream().map(key -> key.replaceAll("[.-]", "_")),
                    Stream.of("secrets_dir", "cache_dir", "low_memory", "url", "cacert"))
            .toList();

    /** Kubernetes sets these in every pod for a Service whose name starts with {@code mqtt-dq}. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile(".*_(SERVICE_(HOST|PORT.*)|PORT_\\d+_(TCP|UDP|SCTP).*)");

    private final Map<String, Object> known;

    /**
     * @param known the settings of other sources, which supply the names of bridges and remotes
     */
    public EnvironmentNames(Map<String, Object> known) {
        this.known = known;
    }

    Map<String, Object> read(EnumerablePropertySource<?> environment) {
        Map<String, Object> tree = new LinkedHashMap<>();
        paths(List.of(environment.getPropertyNames()))
                .forEach((variable, path) ->
                        SettingsTree.insert(tree, path, Objects.toString(environment.getProperty(variable), null)));
        return tree;
    }

    /** The path of the setting for each variable that sets one. */
    private Map<String, List<String>> paths(Collection<String> variables) {
        Map<String, List<String>> paths = new LinkedHashMap<>();
        for (String variable : variables) {
            Matcher ours = OURS.matcher(variable);
            if (ours.matches()) {
                path(ours.group(1).toLowerCase(Locale.ROOT)).ifPresent(path -> paths.put(variable, path));
            }
        }
        List<List<String>> all = List.copyOf(paths.values());
        paths.values().removeIf(path -> isMistakenItem(path, all));
        return paths;
    }

    /**
     * Whether a path only seems to start a new bridge, remote or queue, because a name or a key is misspelled:
     * {@code BRIDGES_UP_SSL_ENABLE} is not {@code enable} of a bridge {@code up_ssl} that has none of its required
     * settings.
     */
    private boolean isMistakenItem(List<String> path, List<List<String>> all) {
        Settings<?> below =
                Objects.requireNonNull(Settings.ALL.byKey().get(path.get(0))).below();
        if (path.size() < 3 || below == null) {
            return false;
        }
        List<String> defined = Stream.concat(
                        SettingsTree.map(known.get(path.get(0))).keySet().stream(),
                        all.stream()
                                .filter(other ->
                                        other.size() == 3 && other.get(0).equals(path.get(0)))
                                .filter(other -> Objects.requireNonNull(
                                                below.byKey().get(other.get(2)))
                                        .required())
                                .map(other -> other.get(1)))
                .toList();
        String name = path.get(1);
        return !defined.contains(name)
                && defined.stream()
                        .anyMatch(other -> name.startsWith(words(other) + "_")
                                || NearestName.similar(name, List.of(other)).isPresent());
    }

    private static String words(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[.-]", "_");
    }

    /**
     * Reports each of these variables that starts with {@code MQTT_DQ_} but matches no setting. The report shows no
     * value.
     */
    public void check(
            Collection<String> variables, Function<String, @Nullable Object> values, ValidationReport findings) {
        Set<String> used = paths(variables).keySet();
        for (String variable : new TreeSet<>(variables)) {
            Matcher ours = OURS.matcher(variable.toUpperCase(Locale.ROOT));
            Object value = ours.matches() ? values.apply(variable) : null;
            if (value == null
                    || SERVICE_LINK.matcher(variable).matches()
                    || (variable.endsWith("_PORT") && value.toString().contains("://"))) {
                continue;
            }
            String words = ours.group(1).toLowerCase(Locale.ROOT);
            boolean isLowerCase =
                    !OURS.matcher(variable).matches() && path(words).isPresent();
            if (READ_ELSEWHERE.stream().map(NearestName::uniform).noneMatch(NearestName.uniform(words)::equals)
                    && !used.contains(variable)) {
                String key = "the environment variable " + Printable.of(variable);
                String advice = isLowerCase ? "write it in capitals" : advice(words, value, variables);
                if (isLowerCase
                        || advice.startsWith("the nearest")
                        || OF_SECTION.matcher(words).matches()) {
                    findings.mistake(key, "matches no setting; " + advice);
                } else {
                    findings.warn(key + " matches no setting and is ignored; " + advice);
                }
            }
        }
    }

    private String advice(String words, @Nullable Object value, Collection<String> variables) {
        Map<String, Settings<?>> sections = new TreeMap<>(Comparator.reverseOrder());
        sections.put("", Settings.ALL);
        sections.put(BrokerSettings.LOCAL + "_", new Settings<>(BrokerSettings.class));
        Collection<List<String>> paths = paths(variables).values();
        Settings.ALL.byKey().forEach((key, setting) -> {
            Settings<?> below = setting.below();
            if (setting.hasItems() && below != null) {
                Stream.concat(
                                SettingsTree.map(known.get(key)).keySet().stream(),
                                paths.stream()
                                        .filter(path -> path.get(0).equals(key))
                                        .map(path -> path.get(1)))
                        .forEach(name -> sections.put(prefix(setting) + words(name) + "_", below));
            }
        });
        List<String> valid = new ArrayList<>(READ_ELSEWHERE);
        sections.forEach((prefix, section) ->
                section.byKey().keySet().forEach(key -> valid.add(prefix + key.replace('.', '_'))));
        String prefix =
                sections.keySet().stream().filter(words::startsWith).findFirst().orElseThrow();
        List<String> lengthened =
                valid.stream().filter(one -> one.endsWith("_" + words)).toList();
        if (lengthened.size() == 1 && words.contains("_")) {
            return nearest(lengthened.get(0));
        }
        Settings<?> section = Objects.requireNonNull(sections.get(prefix));
        String advice = Guesses.HINTS
                .unknownKey(section, asKey(section, words.substring(prefix.length())), value)
                .replaceFirst("^unknown key( here)?[;,] ", "");
        // Prefer a similar variable name from the list above to the general hint, because only this class knows the
        // names of bridges and remotes, and the variables that are read elsewhere.
        boolean isSimilar = advice.startsWith("the nearest");
        return NearestName.similar(words, valid)
                .filter(nearest -> prefix.isEmpty()
                        ? isSimilar || advice.startsWith("valid keys")
                        : isSimilar && NearestName.isTypo(words, nearest))
                .map(EnvironmentNames::nearest)
                .orElseGet(() -> withVariables(advice, section, prefix));
    }

    private static String nearest(String words) {
        return "the nearest known one is " + variable(words);
    }

    static String variable(String key) {
        return "MQTT_DQ_" + words(key).toUpperCase(Locale.ROOT);
    }

    /** Restores the dots of the longest group that the words start with. */
    private static String asKey(Settings<?> section, String words) {
        return section.byKey().keySet().stream()
                .map(key -> key.substring(0, key.lastIndexOf('.') + 1))
                .filter(group -> words.startsWith(words(group)))
                .max(Comparator.comparing(String::length))
                .map(group -> group + words.substring(group.length()))
                .orElse(words);
    }

    /** Adds the name of the matching environment variable to each key that the advice quotes. */
    private static String withVariables(String advice, Settings<?> section, String prefix) {
        return QUOTED_KEY.matcher(advice).replaceAll(quoted -> {
            String key = quoted.group(1);
            if (section.byKey().containsKey(key)) {
                return "$0 (" + Matcher.quoteReplacement(variable(prefix + key)) + ")";
            }
            boolean isFull = quoted.group().startsWith("'mqtt-dq.")
                    || key.contains("<name>")
                    || Settings.ALL.byKey().containsKey(key);
            return isFull ? "$0 (" + variable(key) + ")" : "$0";
        });
    }

    /**
     * A warning for each {@code EMQXDQ_} variable that no value refers to, if it resembles a missing one or a setting.
     * Any other may be meant for another file.
     */
    public List<String> unreferenced(Collection<String> variables) {
        List<String> referenced = REFERENCE
                .matcher(known.toString())
                .results()
                .map(reference -> reference.group(1))
                .toList();
        List<String> missing =
                referenced.stream().filter(name -> !variables.contains(name)).toList();
        List<String> warnings = new ArrayList<>();
        for (String variable : new TreeSet<>(variables)) {
            Matcher ours = REFERABLE.matcher(variable);
            if (ours.matches() && !referenced.contains(variable)) {
                NearestName.of(variable, missing)
                        .filter(name -> NearestName.isTypo(variable, name))
                        .map(name -> "the configuration refers to " + name)
                        .or(() -> asSetting(ours.group(1), variables))
                        .ifPresent(advice -> warnings.add("the environment variable " + Printable.of(variable)
                                + " is ignored, because no value refers to it; " + advice));
            }
        }
        return warnings;
    }

    private Optional<String> asSetting(String name, Collection<String> variables) {
        String words = name.toLowerCase(Locale.ROOT);
        if (path(words).isPresent()) {
            return Optional.of("MQTT_DQ_" + Printable.of(name.toUpperCase(Locale.ROOT)) + " sets that setting");
        }
        return words.matches("(bridges|remotes)_.*")
                ? Optional.of("settings have the prefix MQTT_DQ_, and " + advice(words, null, variables))
                : Optional.empty();
    }

    /** The path of the setting that these underscore-separated words refer to. */
    private Optional<List<String>> path(String words) {
        return key(Settings.ALL, words)
                .map(List::of)
                .or(() -> Settings.ALL.byKey().values().stream()
                        .filter(setting -> setting.hasItems() && words.startsWith(prefix(setting)))
                        .findFirst()
                        .flatMap(setting ->
                                item(setting, words.substring(prefix(setting).length()))));
    }

    private static String prefix(Setting several) {
        return several.key().replace('.', '_') + "_";
    }

    private static Optional<String> key(Settings<?> settings, String words) {
        return settings.byKey().values().stream()
                .filter(setting -> !setting.hasItems())
                .map(Setting::key)
                .filter(key -> NearestName.uniform(key.replace(".", "")).equals(NearestName.uniform(words)))
                .findFirst();
    }

    private Optional<List<String>> item(Setting several, String words) {
        // Prefer the shortest name and the longest field: MY_SSL_ENABLE is ssl.enable of "my", not enable of "my_ssl",
        // unless a remote of that name is known.
        Optional<List<String>> shortest = Optional.empty();
        for (int end = words.indexOf('_'); ; end = words.indexOf('_', end + 1)) {
            boolean isWhole = end < 0;
            String name = isWhole ? words : words.substring(0, end);
            Optional<String> key = isWhole
                    ? Optional.of("").filter(itself -> several.below() == null)
                    : Optional.ofNullable(several.below()).flatMap(below -> key(below, words.substring(name.length())));
            Optional<String> same = SettingsTree.map(known.get(several.key())).keySet().stream()
                    .filter(one -> NearestName.uniform(one).equals(NearestName.uniform(name)))
                    .findFirst();
            Optional<List<String>> path = key.map(field -> Stream.of(several.key(), same.orElse(name), field)
                    .filter(element -> !element.isEmpty())
                    .toList());
            if (path.isPresent() && same.isPresent()) {
                return path;
            }
            shortest = shortest.or(() -> path);
            if (isWhole) {
                return shortest;
            }
        }
    }
}
