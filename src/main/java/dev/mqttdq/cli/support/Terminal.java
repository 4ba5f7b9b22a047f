package dev.mqttdq.cli.support;

import dev.mqttdq.response.FailedNode;
import dev.mqttdq.response.MessageView;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The standard streams and environment variables of a command. */
public record Terminal(InputStream in, PrintStream out, PrintStream err, Function<String, @Nullable String> variables) {

    private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\x{202A}-\\x{202E}\\x{2066}-\\x{2069}]");

    public String variable(String name, String fallback) {
        return Objects.requireNonNullElse(variables.apply(name), fallback);
    }

    /**
     * Prints a line of the result to standard output. The line may hold untrusted text, because control characters are
     * replaced.
     */
    public void print(String line) {
        out.println(printable(line));
    }

    /** Prints a line that is not part of the result to standard error, with control characters replaced. */
    public void inform(String line) {
        err.println(printable(line));
    }

    public void warn(String text) {
        inform("warning: " + text);
    }

    public void printJson(JsonNode result) {
        out.println(Json.pretty(result));
    }

    /** Prints aligned columns. */
    public void table(List<String> header, Stream<List<String>> body) {
        printRows(Stream.concat(Stream.of(header), body).toList(), new int[header.size()]);
    }

    /**
     * Prints rows in aligned columns.
     *
     * @param widths the widths of the columns so far. They grow to fit these rows, so that a later call can continue
     *     the table.
     */
    public void printRows(List<List<String>> rows, int[] widths) {
        rows.forEach(row -> Arrays.setAll(
                widths, column -> Math.max(widths[column], row.get(column).length())));
        // A format string would be parsed again for each row, which takes seconds for a large fleet.
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int column = 0; column < widths.length; column++) {
                String cell = row.get(column);
                line.append(cell).append(" ".repeat(widths[column] - cell.length() + 2));
            }
            out.println(printable(line.toString()).stripTrailing());
        }
    }

    /** Names the instances whose part of a cluster-wide result is missing. */
    public void warnOfFailedNodes(List<FailedNode> failed) {
        failed.forEach(node -> warn("the result lacks node " + node.node() + ": " + node.reason()));
    }

    /** Replaces the characters with which untrusted text could control the terminal or reorder a line. */
    public static String printable(String text) {
        return UNSAFE.matcher(text).replaceAll("?");
    }

    public void warnIfRedacted(MessageView message) {
        if (message.redacted()) {
            warn("this account may not read payloads, user properties or correlation data, so they are"
                    + " omitted. Use the operator account, or set mqtt-dq.viewer.payloads=true.");
        }
    }
}
