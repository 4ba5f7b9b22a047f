package dev.mqttdq.cli.support;

import dev.mqttdq.response.Responses;
import java.io.InputStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads and prints JSON trees. Commands print these trees instead of the parsed records, because a record would drop
 * the fields that a newer service has added.
 */
public final class Json {

    private Json() {}

    public static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    public static JsonNode read(InputStream in) {
        // Unlike readTree, this rejects an empty response.
        return Responses.JSON.readValue(in, JsonNode.class);
    }

    public static String line(JsonNode node) {
        return Responses.escapeForTerminal(Responses.JSON.writeValueAsString(node));
    }

    public static String pretty(JsonNode node) {
        return Responses.escapeForTerminal(
                Responses.JSON.writerWithDefaultPrettyPrinter().writeValueAsString(node));
    }
}
