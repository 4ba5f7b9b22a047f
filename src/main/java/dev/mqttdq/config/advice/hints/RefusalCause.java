package dev.mqttdq.config.advice.hints;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.Spellings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Explains why a value was refused, in cases where the requirement of its type would not show it. It reports a fault,
 * such as a stray space, if removing that one fault makes the value valid.
 */
final class RefusalCause {

    private static final Pattern PADDING = Pattern.compile("^[\\s\\p{Z}\\p{Cf}]+|[\\s\\p{Z}\\p{Cf}]+$");
    private static final Pattern SHARED_SUBSCRIPTION = Pattern.compile("\\$share/([\\w.+#${}-]{1,255})");
    private static final Pattern QUOTES = Pattern.compile("^[\"'“”‘’„]|[\"'“”‘’]$");
    private static final Pattern DIGIT_SEPARATOR = Pattern.compile("(?<=\\d)[,._' ](?=\\d{3}(?!\\d))");

    /** Matches a URL with any scheme, also with too few slashes. A URL with credentials has an error of its own. */
    private static final Pattern URL = Pattern.compile("[A-Za-z][\\w+.-]*:/[^@]*");

    /** What other programs accept for no limit. */
    private static final Pattern NO_LIMIT = Pattern.compile(
            "(?i)(-1|0)(\\.0)? ?[a-z]{0,3}|inf(inity|inite)?|∞|un(limited|bounded)|no[ _-]?limit|none|never|forever|max"
                    + "|no|off|false|disabled?");

    private static final Pattern LIMIT_KEY = Pattern.compile("max|limit|timeout|expiry|retention|dead_letter_bytes");
    private static final Set<SettingType.Kind> NUMERIC =
            Set.of(SettingType.Kind.INTEGER, SettingType.Kind.RATE, SettingType.Kind.SIZE, SettingType.Kind.DURATION);

    /**
     * The settings for which 0 means no limit. They are listed by name, because elsewhere 0 means the opposite:
     * {@code dead_letter_bytes = 0} keeps nothing.
     */
    private static final Pattern UNLIMITED_AT_ZERO = Pattern.compile(
            "(.*\\.)?(max_age|deadline|max_hops|max_publish_rate|max_bytes_per_second|max_connects_per_minute|hang_up_timeout_s|ack_timeout)");

    /** The kinds of unsupported hash, by their prefix. The text is never quoted, because it may be a password. */
    private static final List<Map.Entry<String, String>> HASH_KINDS = List.of(
            Map.entry("\\$2[aby]?\\$", "it is a bcrypt hash; put {bcrypt} in front of it"),
            Map.entry("[^:$]+:\\$\\w+\\$", "it is a whole line of a password file; remove the name and the colon"),
            Map.entry("[${]argon2", "Argon2 is not supported"),
            Map.entry("\\$6\\$.*\\$[./0-9A-Za-z]{86}$", "SHA-512 crypt, as in /etc/shadow, is not supported"),
            Map.entry("\\$6\\$|\\$7\\$\\d+\\$", "this mosquitto hash is incomplete or damaged"),
            Map.entry("[${]scrypt|\\$7\\$", "scrypt is not supported"),
            Map.entry("\\$5\\$", "SHA-256 crypt is not supported"),
            Map.entry("\\$g?y\\$", "yescrypt is not supported"),
            Map.entry("\\$(1|apr1)\\$|\\{MD5}", "MD5 is not supported"),
            Map.entry("(?i)\\{S?SHA[-\\d]*}", "a plain SHA digest is not supported"),
            Map.entry("(?i)\\$?pbkdf2", "this notation of PBKDF2 is not supported"));

    /** Longer values are not examined. No value that these repairs are meant for is that long. */
    private static final int LONGEST = 1_000;

    private RefusalCause() {}

    /** The parser's message, with the likely cause. */
    static String describe(IllegalArgumentException refusal, Setting setting, Object value, boolean fromVariable) {
        String message = String.valueOf(refusal.getMessage());
        Matcher shared = SHARED_SUBSCRIPTION.matcher(value.toString());
        if (setting.component().getDeclaringRecord() == MessageQueuesSettings.Rule.class && shared.find()) {
            String queue = fromVariable ? "<name>" : shared.group(1);
            return "must name a queue as $queue/" + queue + ", which also covers its $share/ subscriptions";
        }
        if (setting.key().matches("(local\\.)?server")
                && URL.matcher(value.toString()).matches()) {
            return Spellings.SERVER_FORMS;
        }
        String cause = of(setting, value, fromVariable)
                .map(phrase -> " (" + phrase + ")")
                .orElse("");
        return NameAdvice.refusal(setting, value).orElse(message + cause);
    }

    private static Optional<String> of(Setting setting, Object value, boolean fromVariable) {
        SettingType type = Objects.requireNonNull(setting.type());
        if (value instanceof List<?> && !type.isList()) {
            return Optional.of("it takes one value, not a list");
        }
        if (value instanceof Map<?, ?>) {
            if (isPasswordHash(setting)) {
                return Optional.of(
                        "a dot in a user name starts a block of keys; quote the name, as in users.\"pump.3\"");
            }
            return Optional.of("it takes one value, not a block of keys");
        }
        if (isLimit(setting) && NO_LIMIT.matcher(value.toString()).matches()) {
            return Optional.of(withoutLimit(setting));
        }
        Optional<String> range = UnitWarnings.ofRefused(setting, value.toString());
        if (range.isPresent()) {
            return range;
        }
        Optional<String> placeholder = StrayPlaceholders.in(setting, value, fromVariable);
        if (placeholder.isPresent() || !(value instanceof String text) || text.length() > LONGEST) {
            return placeholder.map(phrase -> type.takesVariables() ? "it " + phrase : StrayPlaceholders.NO_VARIABLES);
        }
        if (repairs(type, text, PADDING)) {
            return Optional.of("it starts or ends with a space, a line end or an invisible character");
        }
        if (repairs(type, text, QUOTES)) {
            return Optional.of("the quotes are part of the value");
        }
        if (isPasswordHash(setting)) {
            return HASH_KINDS.stream()
                    .filter(kind -> text.matches("(?s)(" + kind.getKey() + ").*"))
                    .map(Map.Entry::getValue)
                    .findFirst();
        }
        if (repairs(type, text, DIGIT_SEPARATOR)) {
            return Optional.of("write the digits without separators");
        }
        return Optional.empty();
    }

    private static boolean isLimit(Setting setting) {
        return NUMERIC.contains(Objects.requireNonNull(setting.type()).kind())
                && LIMIT_KEY.matcher(setting.key()).find();
    }

    private static String withoutLimit(Setting setting) {
        String key = setting.key();
        if (setting.byDefault().equals(SettingType.INFINITY)) {
            return "write infinity for no limit";
        }
        if (key.matches(".*(max_publish_retries|max_deliveries)")) {
            return "write -1 for no limit";
        }
        if (UNLIMITED_AT_ZERO.matcher(key).matches()) {
            return "write 0 for no limit";
        }
        return "it always has a limit, so write a value that is large enough";
    }

    private static boolean isPasswordHash(Setting setting) {
        return setting.component().getDeclaringRecord() == Listener.class
                && Objects.requireNonNull(setting.type()).kind() == SettingType.Kind.SECRET;
    }

    private static boolean repairs(SettingType type, String text, Pattern fault) {
        String repaired = fault.matcher(text).replaceAll("");
        return !repaired.equals(text) && type.accepts(repaired);
    }
}
