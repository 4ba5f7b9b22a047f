package dev.mqttdq.config.advice.hints;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.NearestName;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says what an unknown key most likely meant: a name from another program, a block at the wrong level, a typo, the same
 * key in another group of its section, a shortened key, or a key of another section, in this order. It prefers the
 * settings that accept the written value, and never quotes that value, which may be a secret.
 */
final class KeyAdvice {

    private static final int MAX_PLACES = 4;
    private static final List<String> OF_SERVICE = List.of(
            "config-file",
            "data-dir",
            "node-name",
            "require-valid-config",
            "native-crypto",
            "operator.password-file",
            "viewer.password-file",
            "viewer.username",
            "viewer.password",
            "viewer.payloads");
    private static final List<String> WITH_ITEMS = List.of("bridges", "remotes");

    /** The words of all keys. */
    private static final Set<String> WORDS = Stream.of(
                    Settings.ALL, Settings.QUEUE, new Settings<>(BridgeSettings.class))
            .flatMap(section -> section.byKey().keySet().stream())
            .flatMap(KeyAdvice::words)
            .collect(Collectors.toUnmodifiableSet());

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
        return meaning().orElseGet(this::similar);
    }

    private Optional<String> meaning() {
        return ofService()
                .or(this::inEmqxQueueSection)
                .or(this::foreign)
                .or(this::misplacedBlock)
                .or(this::typo)
                .or(this::foreignInOtherGroup)
                .or(this::inOwnSection)
                .or(() -> likeliest(this::accepts))
                .or(() -> likeliest(any -> true))
                .or(this::inUnknownBlock);
    }

    private Optional<String> ofService() {
        return OF_SERVICE.stream()
                .filter(key -> plain(key).equals(plain(sought)))
                .findFirst()
                .map(key -> "unknown key here; it belongs at " + property(key));
    }

    /** EMQX's section {@code mq} is {@code queues} here. */
    private Optional<String> inEmqxQueueSection() {
        if (!isWhole() || !name.startsWith("mq.")) {
            return Optional.empty();
        }
        String key = settings.key("queues" + name.substring("mq".length()));
        if (settings.byKey().containsKey(key) || settings.isGroup(key)) {
            return Optional.of("unknown key here; it belongs at '" + key + "'");
        }
        return Optional.of(new KeyAdvice(settings, key, value).text());
    }

    private Optional<String> foreign() {
        return foreign(name::substring);
    }

    /**
     * Looks up the last part of the name as another program's option, as if it were outside its group, such as
     * {@code port} in {@code ssl.port}. It skips {@code profile_limits}, whose keys resemble too many others.
     */
    private Optional<String> foreignInOtherGroup() {
        return group.contains("profile_limits.")
                ? Optional.empty()
                : foreign(end -> end == 0 && isWhole() ? "" : sought);
    }

    /**
     * Looks the name up among the options of other programs. It tries the innermost group first, because
     * {@code batch.enabled} does not mean the {@code enable} of the bridge.
     *
     * @param nameIn the name to look up in the group that ends at an index
     */
    private Optional<String> foreign(IntFunction<String> nameIn) {
        for (int end = group.length(); end >= 0; end--) {
            if (end == 0 || group.charAt(end - 1) == '.') {
                String prefix = group.substring(0, end);
                // The templates of auto-created queues lack some keys of a queue.
                List<String> meanings = ForeignKeys.meanings(settings.typeAt(prefix), nameIn.apply(end)).stream()
                        .filter(one ->
                                one.contains(" ") || candidate(prefix + one).isPresent())
                        .toList();
                if (!meanings.isEmpty()) {
                    return Optional.of(bestOf(meanings, prefix));
                }
            }
        }
        return Optional.empty();
    }

    private String bestOf(List<String> meanings, String prefix) {
        String meaning = meanings.stream()
                .filter(one -> candidate(prefix + one).map(this::accepts).orElse(true))
                .findFirst()
                .orElse(meanings.get(0));
        return candidate(prefix + meaning).map(one -> belongsAt(List.of(one))).orElse("unknown key here; " + meaning);
    }

    private Optional<Candidate> candidate(String key) {
        return Optional.ofNullable(settings.byKey().get(key)).map(setting -> new Candidate(key, setting));
    }

    /** A block of named items or of the listener that is at the wrong level. */
    private Optional<String> misplacedBlock() {
        String block = Settings.section(sought);
        boolean isBlock = sought.contains(".");
        if (isBlock && WITH_ITEMS.contains(block)) {
            return Optional.of(
                    "unknown key here; '" + block + "' belongs at the top level; check the braces or the indentation");
        }
        if (!isWhole() || !(group.isEmpty() || group.equals("queues."))) {
            return Optional.empty();
        }
        if (block.matches("users|rules|acl")) {
            return Optional.of(
                    "unknown key here; it belongs at 'queues.listener." + block.replace("acl", "rules") + "'");
        }
        if (group.isEmpty()) {
            return NearestName.isTypo(block, BrokerSettings.LISTENER)
                    ? Optional.of(ValidationReport.unknown(block, List.of(BrokerSettings.LISTENER)))
                    : ForeignKeys.section(block)
                            .filter(any -> isBlock)
                            .map(section -> "unknown key; that section is called '" + section + "'");
        }
        if (isBlock && NearestName.isTypo(block, "declare")) {
            return Optional.of(ValidationReport.unknown(block, List.of("declare")));
        }
        String ofQueue = Settings.QUEUE.key(sought.substring(sought.indexOf('.') + 1));
        return isBlock && Settings.QUEUE.byKey().containsKey(ofQueue) && !Settings.QUEUE.isGroup(block)
                ? Optional.of("unknown key here; it belongs at 'queues.declare.<name>." + ofQueue + "'")
                : Optional.empty();
    }

    private Optional<String> inOwnSection() {
        return places(own().toList(), one -> isUsual(one) && hasSameName(one));
    }

    /**
     * Looks for the setting inside an unknown block, such as {@code user} in {@code auth.user}. It searches only this
     * section, because another one is no likely place then.
     */
    private Optional<String> inUnknownBlock() {
        if (!sought.contains(".") || (isWhole() && group.isEmpty())) {
            return Optional.empty();
        }
        String inner = group + sought.substring(sought.indexOf('.') + 1);
        KeyAdvice advice = new KeyAdvice(settings, inner, value);
        // Never suggest "enable" for the switch of an unknown block. That would disable the whole bridge, and set its
        // backlog aside.
        return inner.matches("(?i).*abled?")
                ? Optional.empty()
                : candidate(settings.key(inner))
                        .map(one -> belongsAt(List.of(one)))
                        .or(advice::foreign)
                        .or(advice::inOwnSection);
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

    /**
     * False for a key of {@code profile_limits}, unless the user is in that group, because those keys repeat the names
     * of more common settings.
     */
    private boolean isUsual(Candidate one) {
        return !one.key.contains("profile_limits.") || group.contains("profile_limits.");
    }

    private boolean isWhole() {
        return settings.typeAt("") == Configuration.class;
    }

    /** Ranks the settings of bridges and remotes first, because most files have only those sections. */
    private static int rank(Candidate one) {
        return WITH_ITEMS.contains(Settings.section(one.key)) ? 0 : 1;
    }

    private boolean hasSameName(Candidate one) {
        return ("." + NearestName.uniform(one.key)).endsWith("." + NearestName.uniform(sought));
    }

    /** Whether the unknown name is a shortened form of this key, such as {@code retain} for {@code remote_retain}. */
    private boolean isShortened(Candidate one) {
        List<String> written = List.of(sought.toLowerCase(Locale.ROOT)
                .replaceFirst("_(secs?|seconds)$", "_s")
                .split("[._-]"));
        return List.of(one.key.split("[._]")).containsAll(written);
    }

    private Optional<String> typo() {
        return NearestName.of(sought, keysOfGroup().filter(this::hasItsWords).toList())
                .filter(key -> NearestName.isTypo(sought, key))
                .map(key -> ValidationReport.unknown(sought, List.of(key))
                        + requirement(candidate(group + key).orElseThrow()));
    }

    private String similar() {
        if (isWhole() && group.isEmpty()) {
            // For a mistyped section, suggest a section and not one of its settings.
            return ValidationReport.unknown(
                    Settings.section(sought),
                    keysOfGroup().map(Settings::section).toList());
        }
        List<String> keys = keysOfGroup()
                .filter(key -> !key.matches(".*auto_create\\.\\w+\\..*"))
                .toList();
        return ValidationReport.unknown(
                sought, keys.stream().filter(this::hasItsWords).toList(), keys);
    }

    private Stream<String> keysOfGroup() {
        return settings.byKey().keySet().stream()
                .filter(key -> key.startsWith(group))
                .map(key -> key.substring(group.length()));
    }

    /**
     * Whether the key has every correctly spelled word of the unknown name. Such a word is no typo: {@code max_qos}
     * does not mean {@code max_hops}.
     */
    private boolean hasItsWords(String key) {
        return words(sought)
                .filter(WORDS::contains)
                .allMatch(word -> plain(group + key).contains(word)
                        || words(key).anyMatch(other -> NearestName.isTypo(word, other)));
    }

    /** Returns the words of a key in the singular. */
    private static Stream<String> words(String key) {
        return Stream.of(key.replaceAll("(?<=[a-z])(?=[A-Z])", "_")
                        .toLowerCase(Locale.ROOT)
                        .split("[^a-z0-9]+"))
                .map(word -> word.replaceFirst("(?<=\\w{3})s$", ""))
                .filter(word -> word.length() > 2);
    }

    private static String plain(String key) {
        return NearestName.uniform(key).replace(".", "");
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

    /**
     * All settings of a section, including those of its items. It omits the templates of auto-created queues unless the
     * unknown key is in one, because they only repeat the keys of a declared queue.
     */
    private Stream<Candidate> candidates(Settings<?> section, String prefix) {
        return section.byKey().values().stream()
                .filter(setting -> !setting.key().matches(".*auto_create\\.\\w+\\..*")
                        || (group.contains("auto_create") && setting.key().startsWith(group)))
                .flatMap(setting -> setting.hasItems() && setting.below() != null
                        ? candidates(setting.below(), prefix + setting.key() + (setting.isList() ? "[]." : ".<name>."))
                        : Stream.of(new Candidate(prefix + setting.key(), setting)));
    }
}
