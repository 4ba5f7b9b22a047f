package dev.mqttdq.config.binding;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.message.NearestName;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says what an unknown key most likely meant: a name from another program, a typo, the same key in another group of
 * its section, a shortened key, or a key of another section, in this order. It prefers the settings that accept the
 * written value, and never quotes that value, which may be a secret.
 */
final class KeyAdvice {

    private static final int MAX_PLACES = 4;
    private static final List<String> OF_SERVICE =
            List.of("config-file", "data-dir", "node-name", "require-valid-config");
    private static final List<String> WITH_ITEMS = List.of("bridges", "remotes");

    private final Settings<?> settings;
    private final String name;
    private final @Nullable Object value;

    /** The known groups at the start of the name, with a final dot. */
    private final String group;

    private final String sought;

    private record Candidate(String key, Setting setting) {}

    KeyAdvice(Settings<?> settings, String name, @Nullable Object value) {
        this.settings = settings;
        this.name = name.replaceFirst("(^|\\.)tls\\.", "$1ssl.");
        this.value = value;
        int known = 0;
        for (int dot = name.indexOf('.');
                dot > 0 && settings.isGroup(name.substring(0, dot));
                dot = name.indexOf('.', known)) {
            known = dot + 1;
        }
        group = name.substring(0, known);
        sought = this.name.substring(known);
    }

    String text() {
        if (WITH_ITEMS.contains(Settings.section(sought)) && sought.contains(".")) {
            return "unknown key here; '" + Settings.section(sought)
                    + "' belongs at the top level; check the braces or the indentation";
        }
        return OF_SERVICE.stream()
                .filter(key -> NearestName.uniform(key).equals(NearestName.uniform(sought)))
                .findFirst()
                .map(key -> "unknown key here; it belongs at " + property(key))
                .or(this::foreign)
                .or(this::typo)
                .or(() -> places(own().toList(), one -> isUsual(one) && hasSameName(one)))
                .or(() -> likeliest(this::accepts))
                .or(() -> likeliest(any -> true))
                .orElseGet(this::similar);
    }

    private Optional<String> foreign() {
        for (int end = 0; end <= group.length(); end++) {
            if (end == 0 || group.charAt(end - 1) == '.') {
                String prefix = group.substring(0, end);
                Optional<String> meaning = ForeignKeys.meaning(settings.typeAt(prefix), name.substring(end));
                if (meaning.isPresent()) {
                    Setting meant = settings.byKey().get(prefix + meaning.get());
                    return Optional.of(
                            meant == null
                                    ? "unknown key here; " + meaning.get()
                                    : belongsAt(List.of(new Candidate(meant.key(), meant))));
                }
            }
        }
        return Optional.empty();
    }

    private Optional<String> likeliest(Predicate<Candidate> fits) {
        List<Candidate> own = own().filter(fits).toList();
        List<Candidate> all = candidates(Settings.ALL, "")
                .filter(fits)
                .sorted(Comparator.comparing(KeyAdvice::rank))
                .toList();
        return places(own, one -> isUsual(one) && !one.setting.hasItems() && isShortened(one))
                .or(() -> places(all, one -> isUsual(one) && hasSameName(one)))
                .or(() -> places(own, this::hasSameName))
                .or(() -> places(all, this::hasSameName));
    }

    private Stream<Candidate> own() {
        String section = isWhole() ? Settings.section(group) + "." : "";
        return candidates(settings, "").filter(one -> one.key.startsWith(section));
    }

    /** The overrides of a profile repeat the names of more common settings. */
    private boolean isUsual(Candidate one) {
        return !one.key.contains("profile_limits.") || group.contains("profile_limits.");
    }

    private boolean isWhole() {
        return settings.typeAt("") == Configuration.class;
    }

    /** Most files have only bridges and remotes. */
    private static int rank(Candidate one) {
        return WITH_ITEMS.contains(Settings.section(one.key)) ? 0 : 1;
    }

    private boolean hasSameName(Candidate one) {
        return ("." + NearestName.uniform(one.key)).endsWith("." + NearestName.uniform(sought));
    }

    /** Such as {@code retain} for {@code remote_retain}. */
    private boolean isShortened(Candidate one) {
        List<String> written = List.of(sought.toLowerCase(Locale.ROOT)
                .replaceFirst("_(secs?|seconds)$", "_s")
                .split("[._-]"));
        return List.of(one.key.split("[._]")).containsAll(written);
    }

    private Optional<String> typo() {
        List<String> keys = settings.byKey().keySet().stream()
                .filter(key -> key.startsWith(group))
                .map(key -> key.substring(group.length()))
                .toList();
        return NearestName.of(sought, keys)
                .filter(key -> NearestName.isTypo(sought, key))
                .map(key -> Findings.unknown(sought, List.of(key))
                        + requirement(new Candidate(
                                key, Objects.requireNonNull(settings.byKey().get(group + key)))));
    }

    private String similar() {
        // For a mistyped section, suggest a section and not one of its settings.
        UnaryOperator<String> part = isWhole() && group.isEmpty() ? Settings::section : key -> key;
        return Findings.unknown(
                part.apply(sought),
                settings.byKey().keySet().stream()
                        .filter(key -> key.startsWith(group))
                        .map(key -> part.apply(key.substring(group.length())))
                        .toList());
    }

    private boolean accepts(Candidate one) {
        SettingType type = one.setting.type();
        return type == null
                || value == null
                || type.accepts(value)
                || (type.takesVariables() && value.toString().contains("${"));
    }

    private Optional<String> places(List<Candidate> candidates, Predicate<Candidate> matches) {
        return Optional.of(candidates.stream().filter(matches).limit(MAX_PLACES).toList())
                .filter(found -> !found.isEmpty())
                .map(this::belongsAt);
    }

    private String belongsAt(List<Candidate> places) {
        return places.stream()
                .map(this::described)
                .collect(Collectors.joining(" or ", "unknown key here; it belongs at ", ""));
    }

    private String described(Candidate one) {
        boolean onlyProperty = Settings.ALL.byKey().containsKey(one.key)
                && !Settings.OF_FILE.byKey().containsKey(one.key);
        return (onlyProperty ? property(one.key) : "'" + one.key + "'")
                + (one.key.contains("profile_limits.") ? " (requires a profile)" : "")
                + requirement(one);
    }

    private String requirement(Candidate one) {
        return accepts(one)
                ? ""
                : " (" + Objects.requireNonNull(one.setting.type()).allowed() + ")";
    }

    private static String property(String key) {
        return "the Spring property 'mqtt-dq." + key + "'";
    }

    /** Elsewhere, the templates of auto-created queues would only repeat the keys of a declared queue. */
    private Stream<Candidate> candidates(Settings<?> section, String prefix) {
        return section.byKey().values().stream()
                .filter(setting -> !setting.key().matches(".*auto_create\\.\\w+\\..*")
                        || (group.contains("auto_create") && setting.key().startsWith(group)))
                .flatMap(setting -> setting.hasItems() && setting.below() != null
                        ? candidates(setting.below(), prefix + setting.key() + (setting.isList() ? "[]." : ".<name>."))
                        : Stream.of(new Candidate(prefix + setting.key(), setting)));
    }
}
