package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.cli.support.TimeRange;
import dev.mqttdq.response.Deleted;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Resent;
import dev.mqttdq.response.Responses;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

@Command(name = "messages", description = "List, export, delete, resend or replay a running service's messages.")
final class MessagesCommand {

    /** The IDs of one page must fit into a request line. */
    private static final int PAGE_SIZE = 200;

    private static final int PROGRESS_STEP = 10_000;

    private final Terminal terminal;

    static final class Selection {
        @Mixin
        ServiceClient.Address address = new ServiceClient.Address();

        @Parameters(paramLabel = "NAME", description = "Name of a bridge, or of a queue with --queue.")
        String name = "";

        @Option(names = "--queue", description = "NAME is a message queue.")
        boolean queue;

        @Option(
                names = "--topic",
                paramLabel = "FILTER",
                description = "Topic filter (default, except for delete: all).")
        @Nullable
        String topic;

        String filter() {
            return Objects.requireNonNullElse(topic, "#");
        }

        String path() {
            return (queue ? ServiceClient.API + "/queue/" : ServiceClient.BRIDGE_API + "/bridges/")
                    + ServiceClient.encode(name) + "/messages";
        }

        String query(boolean dead) {
            return state(dead) + "&topic=" + ServiceClient.encode(filter());
        }
    }

    MessagesCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Command(name = "list", description = "List queued messages or dead letters.")
    void list(
            @Mixin Selection selection,
            @Option(names = "--dead", description = "Select dead letters.") boolean dead,
            @Option(
                            names = "--limit",
                            paramLabel = "N",
                            defaultValue = "100",
                            description = "Maximum number of messages (default: 100).")
                    int limit,
            @Option(names = "--json", description = "Print JSON, with up to 4 KB of each payload.") boolean json) {
        if (limit < 1 || limit > 10_000) {
            throw new CommandFailure(ExitCode.USAGE, "--limit must be 1 to 10000. Use 'messages export' for more.");
        }
        List<JsonNode> found = messages(selection, dead).limit(limit + 1L).toList();
        Stream<JsonNode> shown = found.stream().limit(limit);
        if (json) {
            found.stream().findFirst().map(MessagesCommand::read).ifPresent(terminal::warnIfRedacted);
            terminal.out()
                    .println(Json.pretty(JsonNodeFactory.instance.arrayNode().addAll(shown.toList())));
        } else {
            terminal.table(
                    List.of("ID", "TIME", "QOS", "BYTES", "TOPIC", "REASON"),
                    shown.map(MessagesCommand::read)
                            .map(message -> Formats.cells(
                                    message.id(),
                                    message.time(),
                                    message.qos(),
                                    message.size(),
                                    message.topic(),
                                    message.reason())));
        }
        if (found.size() > limit) {
            terminal.err().println("More messages match. Raise --limit, or use 'messages export'.");
        }
    }

    @Command(name = "export", description = "Write all messages to standard output, one JSON object per line.")
    void export(
            @Mixin Selection selection,
            @Option(names = "--dead", description = "Select dead letters.") boolean dead,
            @Option(names = "--delivered", description = "Select a bridge's kept messages; implied by --from and --to.")
                    boolean delivered,
            @Mixin TimeRange range) {
        boolean kept = delivered || range.isSet();
        if (kept && (dead || selection.queue)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--delivered, --from and --to cannot be combined with --dead or --queue.");
        }
        String path = kept
                ? selection.path().replaceFirst("/messages$", "/replay/export") + range.query(selection.filter())
                : selection.path() + "/export" + selection.query(dead);
        long count = 0;
        try (BufferedReader lines = new BufferedReader(
                new InputStreamReader(selection.address.client(terminal).open(path, null), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (count == 0) {
                    terminal.warnIfRedacted(
                            read(Json.read(new ByteArrayInputStream(line.getBytes(StandardCharsets.UTF_8)))));
                }
                terminal.out().println(line);
                if (terminal.out().checkError()) {
                    throw new IOException("cannot write to standard output");
                }
                if (++count % PROGRESS_STEP == 0) {
                    terminal.err().println("Exporting: " + count + " messages");
                }
            }
        } catch (IOException | JacksonException e) {
            throw new CommandFailure(
                    ExitCode.INVALID, "The export is incomplete after " + count + " messages: " + e.getMessage(), e);
        }
        terminal.err().println("Exported " + count + " messages.");
    }

    @Command(name = "resend", description = "Move dead letters to the end of the queue.")
    void resend(
            @Mixin Selection selection,
            @Option(names = "--id", paramLabel = "ID", description = "Resend only this message; can be repeated.")
                    @Nullable
                    List<String> chosen) {
        // Collected first, so that a message that fails again is not resent in an endless loop.
        List<String> ids = chosen != null
                ? chosen
                : messages(selection, true)
                        .map(message -> Objects.requireNonNull(read(message).id()))
                        .toList();
        ServiceClient service = selection.address.client(terminal);
        long resent = 0;
        for (int start = 0; start < ids.size(); start += PAGE_SIZE) {
            if (start > 0) {
                terminal.err().println("Resending: " + start + " of " + ids.size());
            }
            resent += Responses.read(service.post(selection.path() + "/resend?" + idPage(ids, start), ""), Resent.class)
                    .resent();
        }
        terminal.out().println("Resent " + resent + " of " + ids.size() + " messages.");
    }

    @Command(name = "delete", description = "Delete queued messages that are not in flight, or dead letters.")
    void delete(
            @Mixin Selection selection,
            @Option(names = "--dead", description = "Select dead letters.") boolean dead,
            @Option(names = "--id", paramLabel = "ID", description = "Delete this message; can be repeated.") @Nullable
                    List<String> ids) {
        // An unset shell variable must not select all messages.
        if ((ids == null) == (selection.topic == null) || selection.filter().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "Specify either --topic or --id. --topic='#' deletes all messages.");
        }
        List<String> queries = new ArrayList<>();
        if (ids == null) {
            queries.add(selection.query(dead));
        } else {
            for (int start = 0; start < ids.size(); start += PAGE_SIZE) {
                queries.add(state(dead) + "&" + idPage(ids, start));
            }
        }
        ServiceClient service = selection.address.client(terminal);
        long deleted = 0;
        for (String query : queries) {
            deleted += Responses.read(service.send("DELETE", selection.path() + query, null), Deleted.class)
                    .deleted();
        }
        terminal.out().println("Deleted " + deleted + (ids == null ? "" : " of " + ids.size()) + " messages.");
    }

    @Command(name = "delete-kept", description = "Delete the copies that a bridge keeps for a replay.")
    void deleteKept(
            @Mixin ServiceClient.Address address,
            @Parameters(paramLabel = "BRIDGE", description = "A bridge with queue.keep_delivered.") String bridge,
            @Option(names = "--topic", paramLabel = "FILTER", description = "Topic filter; '#' selects all.") @Nullable
                    String topic,
            @Mixin TimeRange range) {
        if (topic == null ? !range.isSet() : topic.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "Specify --topic, --from or --to. --topic='#' deletes all copies.");
        }
        String path = ServiceClient.BRIDGE_API + "/bridges/" + ServiceClient.encode(bridge) + "/replay/messages";
        JsonNode result =
                address.client(terminal).send("DELETE", path + range.query(topic == null ? "#" : topic), null);
        terminal.out()
                .println("Deleted " + Responses.read(result, Deleted.class).deleted() + " kept messages.");
    }

    private static String state(boolean dead) {
        return dead ? "?state=dead" : "?state=waiting";
    }

    private static String idPage(List<String> ids, int start) {
        return ids.subList(start, Math.min(ids.size(), start + PAGE_SIZE)).stream()
                .map(id -> "id=" + ServiceClient.encode(id))
                .collect(Collectors.joining("&"));
    }

    private static MessageView read(JsonNode message) {
        return Responses.read(message, MessageView.class);
    }

    /** Fetches pages on demand. */
    private Stream<JsonNode> messages(Selection selection, boolean dead) {
        ServiceClient service = selection.address.client(terminal);
        String path = selection.path() + selection.query(dead) + "&limit=" + PAGE_SIZE;
        return Stream.iterate(
                        service.get(path),
                        JsonNode::isObject,
                        page -> page.hasNonNull("cursor")
                                ? service.get(
                                        path + "&cursor=" + page.path("cursor").asString())
                                : JsonNodeFactory.instance.missingNode())
                .flatMap(page -> page.path("messages").valueStream());
    }
}
