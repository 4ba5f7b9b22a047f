package dev.mqttdq.cli;

import dev.mqttdq.cli.support.BridgeOrQueue;
import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.Confirmation;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.Seconds;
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
import tools.jackson.databind.node.ObjectNode;

@Command(name = "messages", description = "List, export, send, delete, resend or replay a running service's messages.")
final class MessagesCommand {

    /** The IDs of one page must fit into a request line. */
    private static final int PAGE_SIZE = 200;

    private static final int PROGRESS_STEP = 10_000;

    private final Terminal terminal;

    static final class Selection {
        @Mixin
        ServiceClient.Address address = new ServiceClient.Address();

        @Mixin
        BridgeOrQueue target = new BridgeOrQueue();

        @Option(
                names = "--topic",
                paramLabel = "FILTER",
                description = "Topic filter (default, except for delete: all).")
        @Nullable
        String topic;

        String filter() {
            return Objects.requireNonNullElse(topic, "#");
        }

        String path(ServiceClient service) {
            return target.path(service) + "/messages";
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
        ServiceClient service = selection.address.client(terminal);
        if (kept && (dead || selection.target.isQueue(service))) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--delivered, --from and --to cannot be combined with --dead or --queue.");
        }
        String path = kept
                ? selection.path(service).replaceFirst("/messages$", "/replay/export") + range.query(selection.filter())
                : selection.path(service) + "/export" + selection.query(dead);
        long count = 0;
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(service.open(path, null), StandardCharsets.UTF_8))) {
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
            resent += Responses.read(
                            service.post(selection.path(service) + "/resend?" + idPage(ids, start), ""), Resent.class)
                    .resent();
        }
        terminal.out().println("Resent " + resent + " of " + ids.size() + " messages.");
    }

    @Command(name = "delete", description = "Delete queued messages or dead letters.")
    void delete(
            @Mixin Selection selection,
            @Option(names = "--dead", description = "Select dead letters.") boolean dead,
            @Option(names = "--id", paramLabel = "ID", description = "Delete this message; can be repeated.") @Nullable
                    List<String> ids,
            @Option(names = "--inflight", description = "Also cancel a queue's messages in flight.") boolean inflight,
            @Option(names = "--yes", description = "Do not ask if a queued message and a dead letter share an ID.")
                    boolean yes) {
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
        String path = selection.path(service);
        if (ids != null && !yes && Confirmation.isPossible(terminal)) {
            confirmSharedIds(service, path, ids, dead);
        }
        long deleted = 0;
        for (String query : queries) {
            Deleted result = Responses.read(
                    service.send("DELETE", path + query + (inflight ? "&inflight=true" : ""), null), Deleted.class);
            deleted += result.deleted();
            printDetails(result, selection.target.isQueue(service));
        }
        terminal.out().println("Deleted " + deleted + (ids == null ? "" : " of " + ids.size()) + " messages.");
    }

    /** Uses standard error, so that the result stays the only line for scripts. */
    private void printDetails(Deleted result, boolean queue) {
        if (result.topics() != null) {
            result.topics()
                    .forEach((id, topic) -> terminal.err().println(Terminal.printable("Deleted " + id + ": " + topic)));
        }
        if (result.inflight() > 0) {
            terminal.err()
                    .println("Cancelled in flight: " + result.inflight() + ". The consumer may already have them.");
        }
        if (result.skipped() > 0) {
            String remedy = queue ? "Pass --inflight" : "Pause the bridge";
            terminal.err().println("Skipped in flight: " + result.skipped() + ". " + remedy + " to delete them too.");
        }
    }

    /** Dead letters are numbered separately, so a forgotten {@code --dead} selects another message. */
    private void confirmSharedIds(ServiceClient service, String path, List<String> ids, boolean dead) {
        boolean shared = false;
        for (String id : ids) {
            String letter = topicOf(service, path + state(true), id);
            String queued = letter == null ? null : topicOf(service, path + state(false), id);
            if (queued != null) {
                terminal.err()
                        .println(Terminal.printable(
                                id + " is a queued message (" + queued + ") and a dead letter (" + letter + ")."));
                shared = true;
            }
        }
        if (shared) {
            Confirmation.require(terminal, dead ? "Delete the dead letters?" : "Delete the queued messages?");
        }
    }

    private static @Nullable String topicOf(ServiceClient service, String list, String id) {
        JsonNode first = service.get(list + "&limit=1&cursor=" + ServiceClient.encode(id))
                .at("/messages/0");
        return first.path("id").asString("").equals(id) ? read(first).topic() : null;
    }

    @Command(name = "send", description = "Store a message in a queue.")
    void send(
            @Mixin ServiceClient.Address address,
            @Parameters(index = "0", paramLabel = "QUEUE", description = "Name of the queue.") String queue,
            @Parameters(index = "1", paramLabel = "TOPIC", description = "A topic that matches its filter.")
                    String topic,
            @Parameters(index = "2", paramLabel = "PAYLOAD", description = "The message.") String payload,
            @Option(names = "--base64", description = "PAYLOAD is binary, in Base64.") boolean base64,
            @Option(
                            names = "--expiry",
                            paramLabel = "SECONDS",
                            converter = Seconds.class,
                            description = "Drop it unless it is delivered in this time.")
                    @Nullable
                    Integer expiry) {
        ObjectNode message =
                Json.object().put("topic", topic).put("payload", payload).put("encoding", base64 ? "base64" : "text");
        if (expiry != null) {
            message.putObject("properties").put("message_expiry_interval", expiry);
        }
        address.client(terminal)
                .post(ServiceClient.API + "/queue/" + ServiceClient.encode(queue) + "/messages", Json.line(message));
        terminal.out().println("Stored the message in queue " + queue + ".");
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
        String path = selection.path(service) + selection.query(dead) + "&limit=" + PAGE_SIZE;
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
