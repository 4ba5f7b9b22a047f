package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.Confirmation;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.Seconds;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.cli.support.TimeRange;
import dev.mqttdq.response.Deleted;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.messages.Counted;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

@Command(
        name = "messages",
        description = "Find, export, import, send, delete, resend or replay a running service's messages.")
public final class MessagesCommand {

    private final Terminal terminal;

    private MessagesCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    /** The command with its subcommands. */
    public static CommandLine parser(Terminal terminal) {
        return new CommandLine(new MessagesCommand(terminal))
                .addSubcommand(new FindCommand(terminal))
                .addSubcommand(new ResendCommand(terminal))
                .addSubcommand(new ExportCommand(terminal))
                .addSubcommand(new ImportMessagesCommand(terminal));
    }

    /** The options of a command that prints messages. */
    static final class Output {
        @Option(names = "--limit", paramLabel = "N", description = "Maximum number of messages (default: 100).")
        int limit = 100;

        @Option(names = "--json", description = "Print JSON, with up to 4 KB of each payload.")
        boolean json;
    }

    @Command(name = "list", description = "List queued messages, dead letters or kept messages, oldest first.")
    void list(
            @Mixin MessageSelection selection,
            @Option(names = "--dead", description = "Select dead letters.") boolean dead,
            @Option(names = "--delivered", description = "Select a bridge's kept messages.") boolean delivered,
            @Mixin TimeRange range,
            @Mixin Output output) {
        if (dead && delivered) {
            throw new CommandFailure(ExitCode.USAGE, "Specify either --dead or --delivered. 'messages find' has both.");
        }
        String state = delivered ? "&state=delivered" : MessageSelection.state(dead);
        ServiceClient service = selection.address.client(terminal);
        MessagePrinter printer = new MessagePrinter(terminal, output, MessagePrinter.Columns.LIST);
        printer.search(service, selection.path(service) + range.query(selection.filter()) + state, null);
        printer.finish();
    }

    @Command(name = "delete", description = "Delete queued messages or dead letters.")
    void delete(
            @Mixin MessageSelection selection,
            @Option(names = "--dead", description = "Select dead letters.") boolean dead,
            @Option(names = "--id", paramLabel = "ID", description = "Delete this message; can be repeated.") @Nullable
                    List<String> ids,
            @Option(names = "--inflight", description = "Also cancel a queue's messages in flight.") boolean inflight,
            @Option(names = "--yes", description = "Do not ask on a terminal.") boolean yes) {
        // Reject a missing or empty selection, so that an unset shell variable cannot delete all messages.
        if ((ids == null) == (selection.topic == null) || selection.filter().isEmpty()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "Specify either --topic or --id. --topic='#' deletes all messages.");
        }
        ServiceClient service = selection.address.client(terminal);
        String path = selection.path(service);
        boolean asks = !yes && Confirmation.isPossible(terminal);
        List<String> queries = new ArrayList<>();
        if (ids != null) {
            if (asks) {
                confirmSharedIds(service, path, ids, dead);
            }
            MessageSelection.idPages(ids).forEach(page -> queries.add("?" + page + MessageSelection.state(dead)));
        } else if (asks) {
            Counted counted = selection.count(service, selection.query(dead));
            Confirmation.require(
                    terminal, "Delete " + counted.count() + (dead ? " dead letters?" : " queued messages?"));
            queries.add(selection.query(dead) + "&snapshot=" + counted.snapshot());
        } else {
            queries.add(selection.query(dead));
        }
        long deleted = 0;
        for (String query : queries) {
            Deleted result = Responses.read(
                    service.send("DELETE", path + query + (inflight ? "&inflight=true" : ""), null), Deleted.class);
            deleted += result.deleted();
            printDetails(result, selection.target.isQueue(service));
        }
        terminal.print("Deleted " + deleted + (ids == null ? "" : " of " + ids.size()) + " messages.");
    }

    /** Prints details of a deletion to standard error, so that scripts find only the result on standard output. */
    private void printDetails(Deleted result, boolean queue) {
        if (result.topics() != null) {
            result.topics().forEach((id, topic) -> terminal.inform("Deleted " + id + ": " + topic));
        }
        if (result.inflight() > 0) {
            terminal.inform("Cancelled in flight: " + result.inflight() + ". The consumer may already have them.");
        }
        if (result.skipped() > 0) {
            String remedy = queue ? "Pass --inflight" : "Pause the bridge";
            terminal.inform("Skipped in flight: " + result.skipped() + ". " + remedy + " to delete them too.");
        }
    }

    /**
     * Asks for confirmation if an ID names both a queued message and a dead letter. The two are numbered separately, so
     * a forgotten {@code --dead} would delete another message than intended.
     */
    private void confirmSharedIds(ServiceClient service, String path, List<String> ids, boolean dead) {
        boolean shared = false;
        for (String id : ids) {
            String letter = topicOf(service, path + "?state=dead", id);
            String queued = letter == null ? null : topicOf(service, path + "?state=waiting", id);
            if (queued != null) {
                terminal.inform(id + " is a queued message (" + queued + ") and a dead letter (" + letter + ").");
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
        return first.path("id").asString("").equals(id)
                ? Responses.read(first, MessageView.class).topic()
                : null;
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
        address.client(terminal).post(ServiceClient.queuePath(queue) + "/messages", Json.line(message));
        terminal.print("Stored the message in queue " + queue + ".");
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
        String path = ServiceClient.bridgePath(bridge) + "/replay/messages";
        JsonNode result =
                address.client(terminal).send("DELETE", path + range.query(topic == null ? "#" : topic), null);
        terminal.print("Deleted " + Responses.read(result, Deleted.class).deleted() + " kept messages.");
    }
}
