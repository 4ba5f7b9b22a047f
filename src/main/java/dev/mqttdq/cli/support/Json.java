package dev.mqttdq.cli.support;

import dev.mqttdq.response.Responses;
import java.io.InputStream;
import java.util.Locale;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Reads and prints JSON trees. Commands print these instead of records, which would drop a newer service's fields. */
public final class Json {

    private static final Pattern UNESCAPED_CONTROL = Pattern.compile("[\\x7F-\\x9F]");

    private Json() {}

    public static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    public static JsonNode read(InputStream in) {
        // Unlike readTree, this rejects an empty response.
        return Responses.JSON.readValue(in, JsonNode.class);
    }

    public static String line(JsonNode node) {
        return escaped(Responses.JSON.writeValueAsString(node));
    }

    public static String pretty(JsonNode node) {
        return escaped(Responses.JSON.writerWithDefaultPrettyPrinter().writeValueAsString(node));
    }

    private static String escaped(String text) {
        // JSON allows DEL and the C1 controls in strings, but a terminal would act on them.
        return UNESCAPED_CONTROL
                .matcher(text)
                .replaceAll(control -> String.format(
                        Locale.ROOT, "\\\\u%04X", (int) control.group().charAt(0)));
    }
}
