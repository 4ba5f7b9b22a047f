package dev.mqttdq.config.source;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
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
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * Maps environment variables, whose names have no dots, dashes or case, to settings: {@code MQTT_DQ_BRIDGES_TO_CLOUD_POOL_SIZE} means
 * {@code pool_size} of the bridge {@code to-cloud}, if that bridge exists.
 *
 * <p>A variable that matches no setting is only a warning, because others also write to the environment.
 */
public final class EnvironmentNames {

    private static final String REFERENCED = "EMQXDQ_";
    private static final Pattern OURS = Pattern.compile("MQTT_?DQ_(.+)");

    /** Those of the service itself, the launcher and the commands. */
    private static final List<String> READ_ELSEWHERE = Stream.concat(
                    ServiceProperties.byKey().keySet().stream().map(key -> key.replaceAll("[.-]", "_")),
                    Stream.of("secrets_dir", "cache_dir", "low_memory", "url"))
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
        for (String variable : environment.getPropertyNames()) {
            Matcher ours = OURS.matcher(variable);
            if (ours.matches()) {
                path(ours.group(1).toLowerCase(Locale.ROOT))
                        .ifPresent(path -> SettingsTree.insert(
                                tree, path, Objects.toString(environment.getProperty(variable), null)));
            }
        }
        return tree;
    }

    /** A warning for each of these variables that has our prefix and is ignored. It shows no value. */
    public List<String> warnings(Collection<String> variables, Function<String, @Nullable Object> values) {
        List<String> warnings = new ArrayList<>();
        for (String variable : new TreeSet<>(variables)) {
            Matcher ours = OURS.matcher(variable.toUpperCase(Locale.ROOT));
            Object value = ours.matches() ? values.apply(variable) : null;
            if (value == null
                    || SERVICE_LINK.matcher(variable).matches()
                    || (variable.endsWith("_PORT") && value.toString().contains("://"))) {
                continue;
            }
            String words = ours.group(1).toLowerCase(Locale.ROOT);
            boolean isKnown = path(words).isPresent();
            if (READ_ELSEWHERE.stream().map(NearestName::uniform).noneMatch(NearestName.uniform(words)::equals)
                    && !(isKnown && OURS.matcher(variable).matches())) {
                warnings.add(
                        "the environment variable " + Printable.of(variable) + " matches no setting and is ignored; "
                                + (isKnown ? "write it in capitals" : advice(words, value, variables)));
            }
        }
        return warnings;
    }

    private String advice(String words, Object value, Collection<String> variables) {
        Map<String, Settings<?>> sections = new TreeMap<>(Comparator.reverseOrder());
        sections.put("", Settings.ALL);
        sections.put(BrokerSettings.LOCAL + "_", new Settings<>(BrokerSettings.class));
        List<List<String>> paths = variables.stream()
                .map(OURS::matcher)
                .filter(Matcher::matches)
                .flatMap(ours -> path(ours.group(1).toLowerCase(Locale.ROOT)).stream())
                .toList();
        Settings.ALL.byKey().forEach((key, setting) -> {
            Settings<?> below = setting.below();
            if (setting.hasItems() && below != null) {
                Stream.concat(
                                SettingsTree.map(known.get(key)).keySet().stream(),
                                paths.stream()
                                        .filter(path -> path.get(0).equals(key))
                                        .map(path -> path.get(1)))
                        .forEach(name -> sections.put(
                                prefix(setting) + name.toLowerCase(Locale.ROOT).replaceAll("[.-]", "_") + "_", below));
            }
        });
        List<String> valid = new ArrayList<>(READ_ELSEWHERE);
        sections.forEach((prefix, section) ->
                section.byKey().keySet().forEach(key -> valid.add(prefix + key.replace('.', '_'))));
        String prefix =
                sections.keySet().stream().filter(words::startsWith).findFirst().orElseThrow();
        return NearestName.similar(words, valid)
                .filter(nearest -> prefix.isEmpty()
                        || (nearest.startsWith(prefix)
                                && NearestName.isTypo(
                                        words.substring(prefix.length()), nearest.substring(prefix.length()))))
                .map(nearest -> "the nearest known one is MQTT_DQ_" + nearest.toUpperCase(Locale.ROOT))
                .orElseGet(() -> Objects.requireNonNull(sections.get(prefix))
                        .unknown(words.substring(prefix.length()), value)
                        .replaceFirst("^unknown key( here)?[;,] ", ""));
    }

    /** A warning for each {@code EMQXDQ_} variable that is named like a setting, but that no value refers to. */
    List<String> unreferenced(Collection<String> variables) {
        String values = known.toString();
        return variables.stream()
                .filter(variable -> variable.startsWith(REFERENCED) && !values.contains("${" + variable + "}"))
                .map(variable -> variable.substring(REFERENCED.length()))
                .filter(words -> path(words.toLowerCase(Locale.ROOT)).isPresent())
                .sorted()
                .map(words ->
                        "the environment variable EMQXDQ_%s is ignored, because no value refers to it; MQTT_DQ_%1$s sets that setting"
                                .formatted(Printable.of(words)))
                .toList();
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
