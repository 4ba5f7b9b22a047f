package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Prints the result of a search. Rows appear as they are found, because a search can take long. Not thread-safe. */
final class MessagePrinter {

    private static final int MAX_LIMIT = 10_000;
    private static final int PAGE_SIZE = 1_000;
    private static final int SHOWN_CHARACTERS = 60;
    private static final String STORED_IN = "stored_in";

    enum Columns {
        LIST,
        FIND;

        List<String> header() {
            if (this == LIST) {
                return List.of("ID", "TIME", "QOS", "BYTES", "TOPIC", "REASON");
            }
            return List.of("TIME", "TOPIC", "STATE", "DETAIL", "PAYLOAD");
        }

        List<String> row(MessageView message) {
            if (this == LIST) {
                return Formats.cells(
                        message.id(), message.time(), message.qos(), message.size(), message.topic(), message.reason());
            }
            return Formats.cells(message.time(), message.topic(), message.state(), detail(message), preview(message));
        }
    }

    private final Terminal terminal;
    private final MessagesCommand.Output output;
    private final Columns columns;

    /**
     * The widths of the columns. They only grow, so that later rows stay aligned where they can. The array is empty
     * until the header is printed.
     */
    private int[] widths = {};

    private final List<JsonNode> shown = new ArrayList<>();
    private final Set<String> notices = new LinkedHashSet<>();
    private final Set<String> hints = new LinkedHashSet<>();
    private long found;

    MessagePrinter(Terminal terminal, MessagesCommand.Output output, Columns columns) {
        if (output.limit < 1 || output.limit > MAX_LIMIT) {
            throw new CommandFailure(ExitCode.USAGE, "--limit must be 1 to 10000. Use 'messages export' for more.");
        }
        this.terminal = terminal;
        this.output = output;
        this.columns = columns;
    }

    /**
     * Adds the messages of one bridge or queue, up to the limit.
     *
     * @param label the name of the bridge or queue if several are searched; null if it is the only one
     */
    void search(ServiceClient service, String query, @Nullable String label) {
        String path = query + "&limit=" + Math.min(PAGE_SIZE, output.limit + 1);
        String prefix = label == null ? "" : label + ": ";
        String cursor = null;
        while (found <= output.limit) {
            JsonNode page = service.get(path + MessageSelection.cursor(cursor));
            List<JsonNode> messages = page.path("messages")
                    .valueStream()
                    .limit(output.limit - found)
                    .toList();
            found += page.path("messages").size();
            if (label != null) {
                messages.forEach(message -> ((ObjectNode) message).put(STORED_IN, label));
            }
            if (output.json) {
                shown.addAll(messages);
            } else if (!messages.isEmpty()) {
                printRows(messages);
            }
            page.path("hints").forEach(hint -> hints.add(prefix + hint.asString()));
            if (page.has("notice")) {
                notices.add(prefix + page.path("notice").asString());
            }
            cursor = page.path("cursor").stringValue(null);
            if (cursor == null) {
                return;
            }
        }
    }

    /** Ends the output, and says what the searches could not find. */
    void finish() {
        if (output.json) {
            shown.stream().findFirst().map(MessagePrinter::read).ifPresent(terminal::warnIfRedacted);
            terminal.printJson(JsonNodeFactory.instance.arrayNode().addAll(shown));
        } else if (found == 0) {
            printRows(List.of());
        }
        if (found > output.limit) {
            terminal.inform("More messages match. Raise --limit, or use 'messages export'.");
        }
        if (found == 0 && columns == Columns.FIND) {
            terminal.inform("No stored message matches.");
            hints.forEach(terminal::inform);
        }
        notices.forEach(terminal.err()::println);
    }

    private void printRows(List<JsonNode> messages) {
        List<List<String>> rows = new ArrayList<>();
        if (widths.length == 0) {
            boolean named = !messages.isEmpty() && messages.get(0).has(STORED_IN);
            rows.add(withFirst(named ? "NAME" : null, columns.header()));
            widths = new int[rows.get(0).size()];
        }
        messages.forEach(
                message -> rows.add(withFirst(message.path(STORED_IN).stringValue(null), columns.row(read(message)))));
        terminal.printRows(rows, widths);
    }

    private static List<String> withFirst(@Nullable String cell, List<String> row) {
        return Stream.concat(Stream.ofNullable(cell), row.stream()).toList();
    }

    private static MessageView read(JsonNode message) {
        return Responses.read(message, MessageView.class);
    }

    /** The time of the delivery, or why the message is not delivered. */
    private static Object detail(MessageView message) {
        if (message.deliveredAt() != null) {
            return message.deliveredAt() + (message.detail() == null ? "" : " (" + message.detail() + ")");
        }
        if (message.reason() != null) {
            return message.reason();
        }
        return message.detail() == null ? Formats.NONE : message.detail();
    }

    private static String preview(MessageView message) {
        if (message.redacted()) {
            return "(hidden)";
        }
        if (message.encoding().equals("base64")) {
            return "(binary, " + message.size() + " bytes)";
        }
        String text = message.payload();
        if (text.codePointCount(0, text.length()) <= SHOWN_CHARACTERS) {
            return text;
        }
        return text.substring(0, text.offsetByCodePoints(0, SHOWN_CHARACTERS)) + "...";
    }
}
