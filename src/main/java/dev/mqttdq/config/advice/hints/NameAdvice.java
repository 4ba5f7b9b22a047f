package dev.mqttdq.config.advice.hints;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.Spellings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds misunderstood values of the settings that turn a feature on by naming something, such as a field, a topic or a
 * file. Quotes no value, because it may come from a variable.
 */
final class NameAdvice {

    /** The notations of JSONPath, JSON Pointer, jq and SQL. */
    private static final Pattern JSON_PATH = Pattern.compile("[./\\[]|->");

    private static final Set<String> FIELD_NAMES = Set.of("arrival_field", "arrival_wrap");

    private static final Set<SettingType.Kind> NAMING =
            Set.of(SettingType.Kind.TEXT, SettingType.Kind.TEXTS, SettingType.Kind.LIST, SettingType.Kind.CHOICE);

    private NameAdvice() {}

    /** The warning about an accepted value, as a phrase that follows the key. */
    static Optional<String> warning(Setting setting, Object written) {
        if (isMistakenForSwitch(setting, written)) {
            return Optional.of("is not a switch, so this word is used as a name; " + howToTurnOff(setting));
        }
        if (FIELD_NAMES.contains(setting.key())
                && JSON_PATH.matcher(written.toString()).find()) {
            return Optional.of("looks like a path, but the whole text names one top-level field; nested fields are not"
                    + " supported, so write a plain name");
        }
        return Optional.empty();
    }

    /** The error for a refused value. It replaces the parser's, which may suggest quotes. */
    static Optional<String> refusal(Setting setting, Object written) {
        if (!isMistakenForSwitch(setting, written)) {
            return Optional.empty();
        }
        String allowed = Objects.requireNonNull(setting.type()).allowed();
        return Optional.of(allowed + " (it is not a switch; " + howToTurnOff(setting) + ")");
    }

    private static boolean isMistakenForSwitch(Setting setting, Object written) {
        String text = written.toString().strip();
        if (!isOffWhenOmitted(setting) || (isServerName(setting) && text.equals("disable"))) {
            return false;
        }
        // Treat 0 and 1 as a switch only for a field name, because a site or a client may well be called 1.
        boolean isDigitAsField = FIELD_NAMES.contains(setting.key()) && text.matches("[01]");
        return isDigitAsField || Spellings.isSwitchWord(text);
    }

    private static boolean isOffWhenOmitted(Setting setting) {
        // Never advise omitting these: without its name, an ACL rule applies to all users, and without its address, a
        // port opens on all interfaces.
        boolean omittingWidensAccess = setting.component().getDeclaringRecord() == MessageQueuesSettings.Rule.class
                || setting.key().endsWith("address");
        if (omittingWidensAccess || setting.required() || !setting.byDefault().isEmpty()) {
            return false;
        }
        return NAMING.contains(Objects.requireNonNull(setting.type()).kind());
    }

    private static String howToTurnOff(Setting setting) {
        return isServerName(setting) ? "write disable to send no name" : "omit it to turn the feature off";
    }

    private static boolean isServerName(Setting setting) {
        return setting.key().endsWith("ssl.sni");
    }
}
