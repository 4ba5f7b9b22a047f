package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.BatchSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.message.TopicTemplate;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Replaces {@link SitePlaceholders} in topics, prefixes, client IDs, user names and {@code site}. Those settings are
 * recognized by their key, so that a new setting inherits the rule.
 *
 * @param siteId called only if a value needs it
 * @param recordedPrefix returns the default client ID prefix at the local broker; it records the argument if there is
 *     none yet
 */
public record SiteValues(String node, Supplier<String> siteId, UnaryOperator<String> recordedPrefix) {

    private static final Pattern TOPIC = Pattern.compile("(.*[._])?(topics?|topic_filter|strip_prefix)");
    private static final Pattern IDENTITY = Pattern.compile("(.*\\.)?(clientid|\\w+_prefix|username|site)");
    private static final Set<SettingType.Kind> TEXTUAL =
            Set.of(SettingType.Kind.TEXT, SettingType.Kind.TEXTS, SettingType.Kind.LIST);

    public static boolean appliesTo(Setting setting) {
        return TEXTUAL.contains(Objects.requireNonNull(setting.type()).kind())
                && (isTopic(setting) || IDENTITY.matcher(setting.key()).matches());
    }

    public static boolean isTopic(Setting setting) {
        return TOPIC.matcher(setting.key()).matches();
    }

    /**
     * The written value with the placeholders replaced. If that would be wrong, the setting is refused.
     *
     * @param clustered whether other instances must arrive at the same value
     */
    Object replaceIn(Setting setting, String key, Object written, boolean clustered, ValidationReport findings) {
        String text = written.toString();
        if (!appliesTo(setting) || !SitePlaceholders.occurIn(text)) {
            return written;
        }
        String obstacle = obstacle(setting, text, clustered);
        if (obstacle == null) {
            return replaced(written);
        }
        if (setting.component().getType() == TopicTemplate.class
                || setting.component().getDeclaringRecord() == BatchSettings.class) {
            findings.refuse(key, text, "must not contain " + obstacle);
            return "refused";
        }
        findings.mistake(key, "must not contain " + obstacle);
        return written;
    }

    private @Nullable String obstacle(Setting setting, String text, boolean clustered) {
        if (clustered && setting.component().getDeclaringRecord() != NotifySettings.class) {
            return "${node} or ${site_id} in a cluster or with Kafka, because they differ between the instances; use an"
                    + " EMQXDQ_ variable";
        }
        if (!text.contains(SitePlaceholders.NODE)) {
            return null;
        }
        boolean splitsList =
                Objects.requireNonNull(setting.type()).kind() == SettingType.Kind.LIST && node.contains(",");
        return splitsList || (isTopic(setting) && !SitePlaceholders.fitsTopic(node))
                ? "${node} while the node name '" + ValidationReport.shown(node)
                        + "' has a wildcard, a placeholder or a list separator; change mqtt-dq.node-name"
                : null;
    }

    private Object replaced(Object written) {
        if (written instanceof List<?> several) {
            return several.stream()
                    .map(one -> one == null ? null : replaced(one))
                    .toList();
        }
        if (!(written instanceof String text)) {
            return written;
        }
        // Replace the node name last, so that the name itself is not scanned for placeholders.
        return (text.contains(SitePlaceholders.SITE_ID) ? text.replace(SitePlaceholders.SITE_ID, siteId.get()) : text)
                .replace(SitePlaceholders.NODE, node);
    }
}
