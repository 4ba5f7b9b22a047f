package dev.mqttdq.config.advice.hints;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.SiteValues;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.value.ClientPlaceholders;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.message.TopicTemplate;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds text that other programs would expand, and says how to write it here. Never quotes more of a secret than a
 * variable's name.
 */
final class StrayPlaceholders {

    static final String NO_VARIABLES = "numbers and booleans cannot use variables";

    private static final String NOT_REPLACED = "has a placeholder that is not replaced; ";

    /**
     * Matches the placeholders of Spring, shells, Kubernetes and template engines and, as the whole value, those of
     * shells and Windows.
     */
    private static final Pattern PLACEHOLDER = Pattern.compile(
            "\\$\\{\\??([A-Za-z_][\\w.-]{0,99})(?::[^}]{0,200})?}|\\$\\(([A-Z_]\\w{0,99})\\)|\\{\\{ *\\.?([\\w.]{1,99}) *}}"
                    + "|^\\$([A-Z][A-Z0-9_]{3,99})$|^%([A-Z][A-Z0-9_]{2,99})%$"
                    + "|(?i:^(?:[$<{]|env:)([a-z_-]{0,40}(?:pass|pw|secret|token)[a-z_-]{0,40})[>}]?$)");

    /** Matches the environment prefixes of Log4j, Terraform and PowerShell. */
    private static final Pattern ENV_NAMESPACE = Pattern.compile("(?i)(?<=\\$|\\$\\{)env[:.](?=[a-z_])");

    /**
     * Matches further forms of placeholders. It is not applied to passwords and key expressions, in which these forms
     * would occur by chance too often.
     */
    private static final Pattern LOOSE = Pattern.compile(
            "(?<![$])\\{ *([A-Za-z_][\\w.-]{0,99}) *}|<([A-Za-z_][\\w.-]{0,99})>|%([A-Za-z_]\\w{2,99})%|%([hucn])\\b"
                    + "|\\$[{(\\[]? *([A-Za-z_]\\w{0,99})}?"
                    // These marks are common in plain text, so they count only around the names of our placeholders.
                    + "|(?i:(?:%\\(?|`|(?<!^)\\[|(?<![^/])[:@\\[]|__)(node|hostname|site_?id)(?![a-z0-9.-]))");

    private static final Pattern BARE_VARIABLE = Pattern.compile("\\b(EMQXDQ_\\w{1,99})");

    /** Matches the levels with a {@code $} that brokers and cloud providers define, which are not placeholders. */
    private static final Pattern RESERVED_LEVEL = Pattern.compile(
            "\\$(SYS|CONTROL|EDC|sys|share|queue|q|stream|delayed|exclusive|oshare|local|events|file|aws|iothub|edgehub|dps|az|rid|version|oc|thing|sparkplug"
                    + "|stats|fw|implementation|broadcast|alert|log)");

    /** The attributes of the Homie convention. Anywhere but in a topic's last level, they are names of variables. */
    private static final Pattern HOMIE_ATTRIBUTE =
            Pattern.compile("/\\$(homie|state|name|nodes|mac|localip|online|type|properties|datatype|unit|format"
                    + "|settable|retained|target|description|extensions)(?![\\w/])");

    private static final Pattern HOST =
            Pattern.compile("(?i)h|n|host_?name|host|computername|(mqtt[_-]?dq[_.])?node([_-]?name)?|site(_?name)?");

    private static final Pattern CERTIFICATE_NAME = Pattern.compile(
            "(?i)((cert(ificate)?|client|peer|ssl|tls|x509|subject)[_.-]?)*(cn|dn|common[_-]?name|subject)");

    private StrayPlaceholders() {}

    /**
     * A phrase that follows the key, for the first placeholder that stays in a value.
     *
     * @param fromVariable whether the value is that of a variable, which may be a secret
     */
    static Optional<String> in(Setting setting, Object value, boolean fromVariable) {
        SettingType.Kind kind = Objects.requireNonNull(setting.type()).kind();
        String text = ENV_NAMESPACE.matcher(value.toString()).replaceAll("");
        if (fromVariable) {
            return inVariable(setting, text);
        }
        boolean isFreeText =
                kind == SettingType.Kind.SECRET || setting.component().getType() == KeyExpression.class;
        if (setting.component().getType() == Path.class && text.startsWith("~/")) {
            return Optional.of("starts with ~, which is not replaced; write the absolute path");
        }
        String rest = isTemplate(setting) ? withoutTopicPlaceholders(text) : text;
        String unreserved = HOMIE_ATTRIBUTE.matcher(rest).replaceAll("/");
        return first(PLACEHOLDER, setting, text)
                .or(() -> first(BARE_VARIABLE, setting, withoutSecretFileName(setting, text)))
                .or(() -> isFreeText ? Optional.empty() : first(LOOSE, setting, unreserved))
                .or(() ->
                        foreignInTemplate(setting, text).map(found -> NOT_REPLACED + TemplateAdvice.insteadOf(found)));
    }

    private static Optional<String> inVariable(Setting setting, String text) {
        if (SiteValues.appliesTo(setting) && !setting.key().startsWith("notify.") && SitePlaceholders.occurIn(text)) {
            return Optional.of(
                    "has ${node} or ${site_id} in its variable, which is used verbatim; write the value in the configuration");
        }
        boolean isUnset = VariableReference.nameIn(text).isPresent();
        return foreignInTemplate(setting, isUnset ? "" : text).map(found -> NOT_REPLACED + TemplateAdvice.PLACEHOLDERS);
    }

    private static boolean isTemplate(Setting setting) {
        return setting.component().getType() == TopicTemplate.class;
    }

    private static String withoutTopicPlaceholders(String template) {
        return TopicTemplate.ANY_PLACEHOLDER.matcher(template).replaceAll("x");
    }

    private static Optional<String> foreignInTemplate(Setting setting, String text) {
        if (!isTemplate(setting)) {
            return Optional.empty();
        }
        return TemplateAdvice.findForeign(withoutTopicPlaceholders(text)
                .replace(SitePlaceholders.NODE, "x")
                .replace(SitePlaceholders.SITE_ID, "x"));
    }

    /**
     * Removes a final {@code EMQXDQ_…} from a path. It is no stray variable, because a mounted secret is a file with
     * the name of its variable.
     */
    private static String withoutSecretFileName(Setting setting, String text) {
        return setting.component().getType() == Path.class ? text.replaceFirst("/EMQXDQ_\\w+$", "/") : text;
    }

    private static Optional<String> first(Pattern form, Setting setting, String text) {
        SettingType.Kind kind = Objects.requireNonNull(setting.type()).kind();
        for (Matcher found = form.matcher(text); found.find(); ) {
            if (!isKnown(setting, found.group())) {
                String name = name(found);
                boolean mayBeShown = kind != SettingType.Kind.SECRET
                        || (found.group().equals(text) && text.startsWith("${") && name.matches("[A-Z][A-Z0-9_]*"));
                return Optional.of(NOT_REPLACED + advice(setting, mayBeShown ? name : "NAME"));
            }
        }
        return Optional.empty();
    }

    private static boolean isKnown(Setting setting, String placeholder) {
        return (isTemplate(setting)
                        && TopicTemplate.ANY_PLACEHOLDER.matcher(placeholder).matches())
                || setting.byDefault().equals(placeholder)
                || (isOfRule(setting) && ClientPlaceholders.occurIn(placeholder))
                || RESERVED_LEVEL.matcher(placeholder).matches()
                // Kafka's configuration providers expand these.
                || (setting.component().getDeclaringRecord() == EngineSettings.Kafka.class && placeholder.contains(":"))
                || (SiteValues.appliesTo(setting) && SitePlaceholders.occurIn(placeholder));
    }

    private static boolean isOfRule(Setting setting) {
        return setting.component().getDeclaringRecord() == MessageQueuesSettings.Rule.class;
    }

    private static String name(Matcher found) {
        int group = 1;
        while (found.group(group) == null) {
            group++;
        }
        return found.group(group);
    }

    private static String advice(Setting setting, String name) {
        if (!Objects.requireNonNull(setting.type()).takesVariables()) {
            return NO_VARIABLES;
        }
        if (!isTemplate(setting) && setting.byDefault().equalsIgnoreCase("${" + name + "}")) {
            return "write " + setting.byDefault();
        }
        if (isOfRule(setting) && CERTIFICATE_NAME.matcher(name).matches()) {
            return "write ${username}, which is the common name of a client certificate";
        }
        if (name.matches("(?i)u|c|user(_?name)?|client(_?id)?")) {
            if (isOfRule(setting)) {
                return "write "
                        + (name.matches("(?i)u.*") ? ClientPlaceholders.USERNAME : ClientPlaceholders.CLIENT_ID);
            }
            if (setting.key().matches(".*(topic|topic_filter|strip_prefix)")) {
                return "only the listener's rules replace ${clientid} and ${username}; have each publisher put its name into its topics, and enforce that with such a rule"
                        + (isTemplate(setting) ? ". Then write ${topic.N} for that level" : "");
            }
        }
        if (SiteValues.appliesTo(setting) && name.matches("(?i)site[_.-]?id")) {
            return "write ${site_id}";
        }
        if (name.matches("(?i)topic(\\.\\d+\\.*)?") && !isTemplate(setting)) {
            return "only remote_topic replaces ${topic}";
        }
        if (SiteValues.appliesTo(setting) && HOST.matcher(name).matches()) {
            return "write ${node} for the node name, which is the host name by default";
        }
        if (name.matches("node|site_id")) {
            return "only topics, client IDs, user names and site replace ${%s}; write \"${EMQXDQ_NAME}\" as the whole"
                            .formatted(name)
                    + " value, and set that environment variable";
        }
        if (SiteValues.isTopic(setting) && !name.matches("(?i)(EMQX|MQTT)_?DQ_.*")) {
            return adviceInTopic(setting, name);
        }
        String variable = "EMQXDQ_"
                + name.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_").replaceFirst("^(EMQX|MQTT)_?DQ_", "");
        return "write \"${%s}\" as the whole value, and set that environment variable".formatted(variable);
    }

    /**
     * The advice for a placeholder in a topic. It suggests no environment variable, because such a name usually stands
     * for something that differs for each message.
     */
    private static String adviceInTopic(Setting setting, String name) {
        if (isTemplate(setting)) {
            return TemplateAdvice.insteadOf(name);
        }
        boolean hasWildcards = setting.key().matches(".*(filter_topic|exclude_topic|topic_filter|strip_prefix)");
        return hasWildcards ? "write the level itself, or + for any one level" : "write the level itself";
    }
}
