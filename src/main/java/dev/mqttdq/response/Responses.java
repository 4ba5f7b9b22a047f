package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Reads responses that an older or newer release may have written. A missing field is 0, false, empty or null. */
public final class Responses {

    /** The only mapper that a command-line command uses, because creating one is a large part of its run time. */
    public static final JsonMapper JSON = JsonMapper.builder()
            .disable(
                    DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                    DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .withConfigOverride(
                    List.class, lists -> lists.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)))
            .build();

    /** JSON allows DEL, the C1 controls and the bidirectional controls, but a terminal or editor would act on them. */
    private static final Pattern UNESCAPED_CONTROL =
            Pattern.compile("[\\x7F-\\x9F\\x{202A}-\\x{202E}\\x{2066}-\\x{2069}]");

    private Responses() {}

    /** The same JSON value, in a form that is safe to display. */
    public static String escapeForTerminal(String json) {
        return UNESCAPED_CONTROL
                .matcher(json)
                .replaceAll(control -> String.format(
                        Locale.ROOT, "\\\\u%04X", (int) control.group().charAt(0)));
    }

    public static <T> T read(JsonNode json, Class<T> type) {
        return JSON.treeToValue(json, type);
    }

    public static <T> List<T> readAll(JsonNode array, Class<T> type) {
        return array.valueStream().map(json -> read(json, type)).toList();
    }
}
