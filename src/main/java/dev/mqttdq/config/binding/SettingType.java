package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.BridgeSettings.QosRule;
import dev.mqttdq.config.settings.BridgeSettings.RetainRule;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Auto;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.SecretText;
import dev.mqttdq.config.value.Syntax;
import dev.mqttdq.config.value.TimeSyntax;
import dev.mqttdq.config.value.VariableReference;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.key.KeyExpressionException;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.message.TopicPrefix;
import dev.mqttdq.message.TopicTemplate;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import javax.net.ssl.SNIHostName;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.format.annotation.DurationFormat.Style;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/**
 * The syntax of a setting's value, derived from its Java type, its constraints and the unit suffix of its key.
 *
 * @param allowed the requirement, as a phrase that follows the key
 * @param min the minimum; null if the value is not a number
 * @param max the maximum; null if the value is not a number
 * @param choices all values; empty if there are too many to list
 * @param parser converts the raw value from a file or a property source (text, number, boolean or list), or throws an
 *     {@link IllegalArgumentException} that states the requirement
 * @param formatter converts a bound value to the text, number, boolean or list that parses to it
 */
public record SettingType(
        Kind kind,
        String allowed,
        @Nullable Long min,
        @Nullable Long max,
        List<String> choices,
        Function<Object, Object> parser,
        Function<Object, Object> formatter) {

    static final String AUTO = "auto";

    /** The keyword for no limit. */
    public static final String INFINITY = "infinity";

    /** The longest accepted duration. It exceeds any real wait, and is short enough for arithmetic without overflow. */
    private static final Duration LONGEST = Duration.ofDays(36_500);

    public static final SettingType BOOLEAN = new SettingType(Kind.BOOLEAN, "must be true or false", SettingType::flag)
            .formattedBy(Boolean.class, flag -> flag);

    static final SettingType TEXT = text("must be text", SettingType::mqttText);

    /** The name by which a bridge refers to a broker. */
    static final SettingType BROKER_NAME = TEXT.formattedBy(BrokerSettings.class, BrokerSettings::name);

    private static final Map<Type, SettingType> TEXTS = Map.of(
            ProxyAddress.class,
            text("must be http://[user:password@]host:port or socks5://…", ProxyAddress::parse)
                    .formattedBy(ProxyAddress.class, ProxyAddress::written),
            String.class,
            TEXT,
            Secret.class,
            new SettingType(Kind.SECRET, "must be text", raw -> new Secret(mqttText(textIn(raw)))),
            Path.class,
            text("must be a path", SettingType::path),
            ServerAddress.class,
            text("must be text", ServerAddress::parse).formattedBy(ServerAddress.class, ServerAddress::written),
            KeyExpression.class,
            text("must be a key expression", SettingType::keyExpression),
            TopicFilter.class,
            text("must be a topic filter", TopicFilter::new).formattedBy(TopicFilter.class, TopicFilter::value),
            TopicFilters.class,
            new SettingType(Kind.TEXTS, "must be a topic filter, or a list of them", SettingType::filters)
                    .formattedBy(TopicFilters.class, SettingType::formatFilters),
            TopicPrefix.class,
            text("must be whole topic levels, such as site/+/", TopicPrefix::new)
                    .formattedBy(TopicPrefix.class, TopicPrefix::value),
            TopicTemplate.class,
            text("must be a topic, optionally containing ${topic}", SettingType::template)
                    .formattedBy(TopicTemplate.class, TopicTemplate::value));

    private static final java.util.regex.Pattern OTHER_PLACEHOLDER = java.util.regex.Pattern.compile("\\$\\{[^}]*}");

    public enum Kind {
        BOOLEAN,
        INTEGER,
        /** Messages per second, which may be a fraction. */
        RATE,
        TEXT,
        /** Text that must never be displayed. */
        SECRET,
        /** Text or an integer. */
        SIZE,
        /** Text with units or an integer. */
        DURATION,
        /** One of a few words or numbers. */
        CHOICE,
        /** A list of strings, or one comma-separated string. */
        LIST,
        /** One string, or a list of strings. */
        TEXTS
    }

    private SettingType(Kind kind, String allowed, Function<Object, Object> parser) {
        this(kind, allowed, null, null, List.of(), parser, Object::toString);
    }

    /** @throws IllegalArgumentException that states the requirement */
    public Object parse(Object raw) {
        return parser.apply(raw);
    }

    /** The inverse of {@link #parse}, except that a secret is masked. */
    Object format(Object value) {
        return formatter.apply(value);
    }

    private <T> SettingType formattedBy(Class<T> type, Function<T, Object> format) {
        return new SettingType(kind, allowed, min, max, choices, parser, value -> format.apply(type.cast(value)));
    }

    /** Whether a value may name an environment variable. */
    public boolean takesVariables() {
        return kind != Kind.BOOLEAN && kind != Kind.INTEGER && kind != Kind.RATE;
    }

    public boolean accepts(Object raw) {
        try {
            return parser.apply(raw) != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    public boolean isList() {
        return kind == Kind.LIST || kind == Kind.TEXTS;
    }

    /** A placeholder for a rejected value, so that validation can continue. */
    Object standIn() {
        List<String> candidates = List.of("", "1", "true", Secret.MASK, "1/", "http://1:1", "a:1");
        List<String> simplest = choices.isEmpty() ? candidates : choices;
        for (String simple : simplest) {
            try {
                return parser.apply(simple);
            } catch (IllegalArgumentException e) {
                // Try the next candidate: each type accepts at least one.
            }
        }
        throw new IllegalStateException(allowed);
    }

    /** The type of a setting's value; null if it is not a single value. */
    static @Nullable SettingType of(Type type, AnnotatedElement constraints, String key, String byDefault) {
        SettingType plain = plain(type, constraints, key, byDefault);
        Pattern pattern = constraints.getAnnotation(Pattern.class);
        return plain == null || pattern == null ? plain : plain.only(type, pattern);
    }

    private static @Nullable SettingType plain(Type type, AnnotatedElement constraints, String key, String byDefault) {
        Syntax syntax = constraints.getAnnotation(Syntax.class);
        if (syntax != null) {
            return switch (syntax.value()) {
                case SERVER_NAME -> text("must be a host name, or \"disable\"", SettingType::serverName);
                case BROKER_NAMES ->
                    list("must be a list of remotes, or local", true, SettingType::mqttText, Object::toString);
            };
        }
        if (type == boolean.class) {
            return BOOLEAN;
        }
        if (type == int.class) {
            SettingType number = number(constraints, "", Math::toIntExact);
            // The value for auto is one that the setting does not allow otherwise.
            Min min = constraints.getAnnotation(Min.class);
            int auto = min != null && min.value() == 0 ? -1 : 0;
            return constraints.isAnnotationPresent(Auto.class) ? number.orAuto(auto) : number;
        }
        if (type == double.class) {
            return constraints.isAnnotationPresent(Auto.class) ? rate().orAuto(-1.0) : rate();
        }
        if (type == long.class && byDefault.equals(AUTO)) {
            boolean mayBeNothing = constraints.isAnnotationPresent(Min.class);
            return size(false, false, mayBeNothing).orAuto(mayBeNothing ? -1L : 0L);
        }
        if (type == long.class) {
            return size(byDefault.equals(INFINITY), key.endsWith("_count"), constraints.isAnnotationPresent(Min.class));
        }
        if (type == Duration.class) {
            return time(constraints, key);
        }
        if (type == QosRule.class) {
            return choice(Stream.concat(
                    Stream.of(QosRule.KEEP, QosRule.AT_MOST_1),
                    Stream.of(Qos.values()).map(QosRule::new)));
        }
        if (type instanceof ParameterizedType several && several.getRawType() == List.class) {
            return listOf(several.getActualTypeArguments()[0], constraints, key);
        }
        if (type instanceof Class<?> words && words.isEnum()) {
            return choice(Stream.of(words.getEnumConstants()));
        }
        return TEXTS.get(type);
    }

    /** A duration, in the unit that the suffix of its key names. */
    private static SettingType time(AnnotatedElement constraints, String key) {
        boolean inSeconds = key.endsWith("_s");
        Function<Duration, Object> format = inSeconds ? Duration::toSeconds : Duration::toMillis;
        SettingType time = time(constraints, key, inSeconds).formattedBy(Duration.class, format);
        return constraints.isAnnotationPresent(Auto.class) ? time.orAuto(Duration.ofMillis(-1)) : time;
    }

    private static SettingType time(AnnotatedElement constraints, String key, boolean inSeconds) {
        if (inSeconds) {
            return number(constraints, " (seconds)", Duration::ofSeconds);
        }
        if (key.endsWith("_ms")) {
            return number(constraints, " (milliseconds)", Duration::ofMillis);
        }
        return duration(constraints);
    }

    /** Null if the elements are not single values. */
    private static @Nullable SettingType listOf(Type element, AnnotatedElement constraints, String key) {
        if (element == ServerAddress.class && key.endsWith(Spellings.FALLBACK_SERVERS)) {
            return list(
                    "must be a list of servers",
                    true,
                    SettingType::fallbackServer,
                    server -> ((ServerAddress) server).written());
        }
        if (element == ServerAddress.class) {
            return list(
                    "must be a list of host:port", true, SettingType::peer, peer -> ((ServerAddress) peer).written());
        }
        if (element == String.class) {
            boolean mayBeEmpty = constraints.isAnnotationPresent(DefaultValue.class);
            return list(
                    "must be a list of topic filters",
                    mayBeEmpty,
                    text -> new TopicFilter(text).value(),
                    Object::toString);
        }
        return null;
    }

    private SettingType only(Type type, Pattern pattern) {
        java.util.regex.Pattern regexp =
                java.util.regex.Pattern.compile(pattern.regexp(), java.util.regex.Pattern.DOTALL);
        List<String> left = choices.stream().filter(regexp.asMatchPredicate()).toList();
        String message = kind == Kind.CHOICE ? "must be " + sentence(left) : pattern.message();
        // A filter's constraint only says what is forbidden, so keep the general description.
        String described = type == TopicFilter.class ? allowed : message;
        Function<Object, Object> restricted = raw -> {
            String text = kind == Kind.CHOICE ? Spellings.word(raw, choices) : raw.toString();
            Object value = kind == Kind.CHOICE && !left.contains(text) ? refuse(message) : parser.apply(raw);
            return regexp.matcher(text).matches() ? value : refuse(message);
        };
        return new SettingType(kind, described, min, max, left, restricted, formatter);
    }

    private static Object refuse(String allowed) {
        throw new IllegalArgumentException(allowed);
    }

    private SettingType orAuto(Object auto) {
        String either = allowed + ", or " + AUTO;
        Function<Object, Object> parse = raw -> {
            try {
                return raw.toString().equalsIgnoreCase(AUTO) ? auto : parser.apply(raw);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(either, e);
            }
        };
        return new SettingType(
                kind, either, min, max, List.of(AUTO), parse, value -> value.equals(auto) ? AUTO : format(value));
    }

    public boolean acceptsAuto() {
        return choices.equals(List.of(AUTO));
    }

    private static SettingType number(AnnotatedElement constraints, String unit, LongFunction<Object> parser) {
        long min = constraints.getAnnotation(Min.class).value();
        Max limit = constraints.getAnnotation(Max.class);
        long max = limit == null ? Integer.MAX_VALUE : limit.value();
        String range = limit == null ? "of at least " + min : "from " + min + " to " + max;
        String allowed = "must be an integer " + range + unit;
        Function<Object, Object> parse = raw -> {
            String text = raw.toString();
            long number = text.matches("-?\\d{1,18}") ? Long.parseLong(text) : inUnits(text, parser.apply(1));
            return number < min || number > max ? refuse(allowed) : parser.apply(number);
        };
        return new SettingType(Kind.INTEGER, allowed, min, max, List.of(), parse, number -> number);
    }

    /**
     * The type of a rate in messages per second. Its lower limit keeps the interval between two messages below three
     * hours.
     */
    private static SettingType rate() {
        String allowed = "must be 0, or a number of at least 0.0001 with a decimal point, such as 0.5 or 100";
        Function<Object, Object> parse = raw -> {
            String text = raw.toString();
            // Accept an exponent, because Java prints a small number that was parsed from a file that way.
            double rate = text.matches("(\\d{1,10}|\\d{0,10}\\.\\d{1,20})(E-?\\d)?") ? Double.parseDouble(text) : -1;
            return rate == 0 || (rate >= 0.0001 && rate <= Integer.MAX_VALUE) ? (Object) rate : refuse(allowed);
        };
        return new SettingType(
                Kind.RATE, allowed, 0L, (long) Integer.MAX_VALUE, List.of(), parse, SettingType::formatRate);
    }

    /** A whole rate stays an integer in JSON. */
    private static Object formatRate(Object value) {
        Double rate = (Double) value;
        return rate % 1 == 0 ? (Object) rate.intValue() : rate;
    }

    /**
     * Converts a duration such as {@code 2m} to a whole number of the setting's unit. If that is impossible, it returns
     * {@code Long.MIN_VALUE}, which fails every range check.
     */
    private static long inUnits(String text, Object unit) {
        if (!(unit instanceof Duration step) || text.isBlank()) {
            return Long.MIN_VALUE;
        }
        return TimeSyntax.duration(text)
                .filter(duration -> duration.abs().compareTo(LONGEST) <= 0 && duration.toNanos() % step.toNanos() == 0)
                .map(duration -> duration.dividedBy(step))
                .orElse(Long.MIN_VALUE);
    }

    private static SettingType duration(AnnotatedElement constraints) {
        Duration min = Duration.ofMillis(constraints.getAnnotation(Min.class).value());
        Max limit = constraints.getAnnotation(Max.class);
        Duration max = limit == null ? LONGEST : Duration.ofMillis(limit.value());
        String allowed = "must be a duration: milliseconds, or as in 7d, 1h30m, 10s, 100ms; at least "
                + DurationFormatterUtils.print(min, Style.COMPOSITE) + " and at most "
                + DurationFormatterUtils.print(max, Style.COMPOSITE);
        return new SettingType(Kind.DURATION, allowed, raw -> {
            String text = raw.toString().strip().toLowerCase(Locale.ROOT);
            return TimeSyntax.duration(text.matches("\\d+") ? text + "ms" : text)
                    .filter(duration -> duration.compareTo(min) >= 0 && duration.compareTo(max) <= 0)
                    .orElseThrow(() -> new IllegalArgumentException(allowed));
        });
    }

    private static SettingType size(boolean mayBeInfinite, boolean isCount, boolean mayBeNothing) {
        String size = isCount ? "an integer of at least 1" : "a size: bytes, or a number with KB, MB or GB";
        String allowed = "must be " + (mayBeInfinite ? "infinity or " : "") + (mayBeNothing ? "0 or " : "") + size;
        Function<Object, Object> parse = raw -> {
            String text = raw.toString().strip();
            if (mayBeNothing && text.equals("0")) {
                return 0L;
            }
            if (mayBeInfinite && text.equals(INFINITY)) {
                return Long.MAX_VALUE;
            }
            if (isCount && !text.matches("\\d+")) {
                return refuse(allowed);
            }
            return ByteSize.parse(text).orElseThrow(() -> new IllegalArgumentException(allowed));
        };
        Function<Long, Object> format = mayBeInfinite ? SettingType::formatLimit : ByteSize::format;
        return new SettingType(Kind.SIZE, allowed, parse).formattedBy(Long.class, format);
    }

    private static Object formatLimit(Long limit) {
        return limit == Long.MAX_VALUE ? INFINITY : limit;
    }

    /** A choice among these values, in display order. */
    private static SettingType choice(Stream<?> values) {
        Map<String, Object> choices = new LinkedHashMap<>();
        values.forEach(value -> choices.put(label(value), value));
        List<String> labels = List.copyOf(choices.keySet());
        String allowed = "must be " + sentence(labels);
        Function<Object, Object> parse = raw -> {
            Object chosen = choices.get(Spellings.word(raw, labels));
            return chosen == null ? refuse(allowed) : chosen;
        };
        return new SettingType(
                Kind.CHOICE, allowed, null, null, labels, parse, value -> asNumberOrBoolean(label(value)));
    }

    /** The JSON value that a string stands for. */
    public static Object asNumberOrBoolean(String text) {
        if (text.matches("-?\\d{1,9}")) {
            return Integer.valueOf(text);
        }
        return text.equals("true") || text.equals("false") ? Boolean.valueOf(text) : text;
    }

    /** The spelling of a choice in the configuration. */
    public static String label(Object value) {
        if (value instanceof QosRule rule) {
            if (rule.equals(QosRule.KEEP)) {
                return "${qos}";
            }
            return rule.equals(QosRule.AT_MOST_1) ? "at_most_1" : label(rule.lowest());
        }
        if (value instanceof MessageQueuesSettings.Switch onOff && onOff != MessageQueuesSettings.Switch.AUTO) {
            return Boolean.toString(onOff == MessageQueuesSettings.Switch.ON);
        }
        if (value instanceof Qos qos) {
            return Integer.toString(qos.value());
        }
        return value == RetainRule.KEEP ? "${retain}" : value.toString().toLowerCase(Locale.ROOT);
    }

    private static String sentence(List<String> words) {
        return String.join(", ", words).replaceFirst(", ([^,]*)$", " or $1");
    }

    /** A list of values, written as a list or separated by commas. */
    private static SettingType list(
            String allowed, boolean mayBeEmpty, Function<String, Object> parser, Function<Object, Object> formatter) {
        Function<Object, Object> parse = raw -> {
            List<?> texts =
                    raw instanceof List<?> list ? list : List.of(textIn(raw).split(",", -1));
            if (texts.isEmpty() || texts.equals(List.of(""))) {
                return mayBeEmpty ? List.of() : refuse(allowed);
            }
            try {
                return texts.stream()
                        .map(text -> parser.apply(textIn(text).strip()))
                        .toList();
            } catch (IllegalArgumentException e) {
                return refuse(allowed + "; each " + e.getMessage());
            }
        };
        Function<Object, Object> format =
                values -> ((List<?>) values).stream().map(formatter).toList();
        return new SettingType(Kind.LIST, allowed, null, null, List.of(), parse, format);
    }

    private static SettingType text(String allowed, Function<String, Object> parser) {
        return new SettingType(Kind.TEXT, allowed, raw -> parser.apply(textIn(raw)));
    }

    /**
     * Requires a string. A number is rejected, because YAML and HOCON parse 007 or 1e3 into something other than what
     * was written.
     */
    private static String textIn(Object raw) {
        if (raw instanceof String text) {
            return text;
        }
        throw new IllegalArgumentException(
                raw instanceof Number || raw instanceof Boolean ? "must be text: put it in quotes" : "must be text");
    }

    /** Text that MQTT can carry (5.0 section 1.5.4). */
    private static String mqttText(String text) {
        if (text.indexOf('\0') >= 0) {
            throw new IllegalArgumentException("must not contain the character U+0000");
        }
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new IllegalArgumentException("must be valid UTF-8");
        }
        if (text.getBytes(StandardCharsets.UTF_8).length > TopicFilter.MAX_BYTES) {
            throw new IllegalArgumentException("must not be longer than 65535 bytes");
        }
        return text;
    }

    private static Object flag(Object raw) {
        String text = Spellings.word(raw, List.of());
        return text.equals("true") || text.equals("false") ? Boolean.valueOf(text) : refuse("must be true or false");
    }

    private static Object path(String text) {
        try {
            // Replace a private key that was pasted instead of a path with the mask, because every error about the file
            // would quote it.
            return text.isEmpty() ? refuse("must not be empty") : Path.of(SecretText.isKey(text) ? Secret.MASK : text);
        } catch (InvalidPathException e) {
            return refuse("must be a valid path");
        }
    }

    private static Object serverName(String text) {
        try {
            if (VariableReference.nameIn(text).isEmpty()) {
                new SNIHostName(text);
            }
            return text;
        } catch (IllegalArgumentException e) {
            return refuse("must be a host name, or \"disable\"");
        }
    }

    private static Object keyExpression(String text) {
        try {
            return KeyExpression.parse(mqttText(text));
        } catch (KeyExpressionException e) {
            return refuse("must be a key expression; " + e.getMessage());
        }
    }

    /** Parses one topic filter or a list of them. A string is not split at commas, which are valid in a topic. */
    private static Object filters(Object raw) {
        if (!(raw instanceof List<?> several)) {
            return TopicFilters.of(textIn(raw));
        }
        if (several.isEmpty()) {
            return refuse("must not be empty");
        }
        return new TopicFilters(
                several.stream().map(filter -> new TopicFilter(textIn(filter))).toList());
    }

    private static Object formatFilters(TopicFilters filters) {
        List<String> all = filters.all().stream().map(TopicFilter::value).toList();
        return all.size() == 1 ? all.get(0) : all;
    }

    private static Object fallbackServer(String text) {
        if (Spellings.isSwitchWord(text)) {
            return refuse("must be an address");
        }
        ServerAddress server = ServerAddress.parse(Spellings.addressOf(text));
        return server.isKnown() ? server : refuse("must be an address; a variable can stand only for the whole list");
    }

    private static Object peer(String text) {
        ServerAddress peer = ServerAddress.parse(text);
        return peer.port() == 0 ? refuse("must be host:port with a port from 1 to 65535") : peer;
    }

    private static Object template(String text) {
        if (mqttText(text).isEmpty()) {
            return refuse("must not be empty");
        }
        if (text.indexOf('+') >= 0 || text.indexOf('#') >= 0) {
            return refuse("must not contain the wildcards '+' and '#'; write ${topic} for the topic at the source, or"
                    + " ${topic.2} for its second level");
        }
        String rest = TopicTemplate.ANY_PLACEHOLDER.matcher(text).replaceAll("x");
        if (VariableReference.nameIn(text).isEmpty()
                && OTHER_PLACEHOLDER.matcher(rest).find()) {
            return refuse("must not contain placeholders other than ${topic}, ${node}, ${site_id}, and ${topic.N} or"
                    + " ${topic.N..} with a level N from 1 to 999");
        }
        return new TopicTemplate(text);
    }
}
