package dev.mqttdq.key;

import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * The function {@code json_value}. Reads the document once as a stream, without building it, and to its end: what
 * follows the value must be JSON too. If a name is repeated, the first one wins.
 *
 * <pre>
 * path  = ( name | index ) { '.' name | index }
 * name  = characters other than . [ ] ' "  |  quoted
 * index = '[' digits ']'
 * </pre>
 *
 * A name that consists of digits also works as an array index.
 */
final class JsonValue {

    static final int MAX_DEPTH = 100;

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxDocumentLength(Evaluation.MAX_LENGTH)
                    .maxStringLength(Evaluation.MAX_LENGTH)
                    .build())
            .build();

    private static final Pattern STEP =
            Pattern.compile("\\[([0-9]{1,9})\\]|\\.(?:([^.\\[\\]'\"]+)|(['\"])(.*?)\\3)", Pattern.DOTALL);
    private static final Pattern INDEX = Pattern.compile("[0-9]{1,9}");

    private JsonValue() {}

    static Node.Text call(List<Argument> arguments) {
        Node.Text document = arguments.get(0).text();
        List<String> path = path(arguments.get(1));
        return evaluation -> find(path, document.text(evaluation));
    }

    private static List<String> path(Argument argument) {
        String written = argument.literal("the path");
        // Prepend a dot, so that every name in the path is preceded by one.
        String path = written.startsWith("[") ? written : "." + written;
        // The column of the path's first character in the expression, for error messages: after the opening quote, and
        // corrected for the dot that was added.
        int column = argument.position() + 1 - (path.length() - written.length());
        List<String> steps = new ArrayList<>();
        Matcher step = STEP.matcher(path);
        for (int at = 0; at < path.length(); at = step.end()) {
            if (!step.region(at, path.length()).lookingAt()) {
                throw invalidPath(path, at, column);
            }
            String name = step.group(1) == null ? step.group(2) : step.group(1);
            steps.add(name == null ? step.group(4) : name);
        }
        return steps;
    }

    private static KeyExpressionException invalidPath(String path, int at, int column) {
        if (path.charAt(at) == '[') {
            return new KeyExpressionException(column + at, "expected an array index in the path, such as [0]");
        }
        if (path.charAt(at) != '.') {
            return new KeyExpressionException(column + at, "'.' or '[' is expected in the path");
        }
        boolean quoted = path.startsWith("'", at + 1) || path.startsWith("\"", at + 1);
        return new KeyExpressionException(
                column + at + 1, quoted ? "unterminated quote in the path" : "a name is expected in the path");
    }

    private static String find(List<String> path, String document) {
        try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), document)) {
            json.nextToken();
            for (String step : path) {
                descend(json, step);
            }
            String value = value(json);
            readToEnd(json);
            return value;
        } catch (JacksonException invalid) {
            throw new KeyEvaluationException("the input of json_value is not valid JSON or exceeds the limits");
        }
    }

    private static void descend(JsonParser json, String step) {
        if (json.currentToken() == JsonToken.START_OBJECT) {
            while (json.nextToken() == JsonToken.PROPERTY_NAME) {
                boolean found = step.equals(json.currentName());
                json.nextToken();
                if (found) {
                    return;
                }
                json.skipChildren();
            }
        } else if (json.currentToken() == JsonToken.START_ARRAY
                && INDEX.matcher(step).matches()) {
            int wanted = Integer.parseInt(step);
            for (int index = 0; json.nextToken() != JsonToken.END_ARRAY; index++) {
                if (index == wanted) {
                    return;
                }
                json.skipChildren();
            }
        }
        throw new KeyEvaluationException("the JSON has no '" + step + "' at the path given to json_value");
    }

    private static String value(JsonParser json) {
        if (json.currentToken() == JsonToken.VALUE_NULL) {
            throw new KeyEvaluationException("the value selected by json_value is null");
        }
        if (json.currentToken().isScalarValue()) {
            return json.getString();
        }
        StringWriter compact = new StringWriter();
        try (JsonGenerator copy = JSON.createGenerator(ObjectWriteContext.empty(), compact)) {
            copy.copyCurrentStructureExact(json);
        }
        return compact.toString();
    }

    private static void readToEnd(JsonParser json) {
        while (!json.streamReadContext().inRoot()) {
            json.nextToken();
        }
        if (json.nextToken() != null) {
            throw new KeyEvaluationException("the input of json_value has trailing content");
        }
    }
}
