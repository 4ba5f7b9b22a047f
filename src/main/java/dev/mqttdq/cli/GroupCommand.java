package dev.mqttdq.cli;

import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.ClientActivity;
import dev.mqttdq.response.queue.DeliveryView;
import dev.mqttdq.response.queue.GroupView;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "group", description = "Show one group: a device's connection, backlog, dead letters and outcomes.")
final class GroupCommand implements Runnable {

    private static final int PAYLOAD_LENGTH = 40;

    private final Terminal terminal;

    @Parameters(index = "0", paramLabel = "NAME", description = "Name of the queue.")
    String queue = "";

    @Parameters(index = "1", paramLabel = "GROUP", description = "Such as devices/pump-3, or only pump-3.")
    String group = "";

    @Mixin
    QueuesCommand.Options options = new QueuesCommand.Options();

    GroupCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        JsonNode response = options.address
                .client(terminal)
                .get(ServiceClient.queuePath(queue) + "/group?group=" + ServiceClient.encode(group));
        GroupView view = Responses.read(response, GroupView.class);
        if (options.json) {
            terminal.printJson(response);
        } else {
            print(view);
        }
        view.warnings().forEach(terminal::warn);
    }

    private void print(GroupView view) {
        terminal.print(
                "Group: " + view.group() + ". Backlog: " + view.backlog() + ". Consumers: " + view.consumers() + ".");
        if (view.queueProblem() != null) {
            terminal.print("Problem of the queue: " + view.queueProblem());
        }
        if (view.activity() != null) {
            printActivity(view.activity());
        }
        section(
                "Connections",
                List.of("CLIENT", "USER", "ADDRESS", "NODE", "SINCE"),
                view.connections(),
                client -> Formats.cells(
                        client.clientid(), client.username(), client.address(), client.node(), time(client.since())));
        section(
                "Backlog",
                List.of("ID", "STORED", "TOPIC", "PAYLOAD", "ATTEMPTS", "STATE"),
                view.messages(),
                message -> backlogRow(message, view.deliveries()));
        List<String> letterColumns = List.of("ID", "STORED", "TOPIC", "PAYLOAD", "REASON");
        section("Dead letters", letterColumns, view.deadLetters(), GroupCommand::letterRow);
        if (view.deadLetterQueue() != null) {
            section(
                    "Dead letters in queue " + view.deadLetterQueue(),
                    letterColumns,
                    view.forwardedDeadLetters(),
                    GroupCommand::letterRow);
        }
        if (view.outcomeQueue() == null) {
            terminal.out().printf("%nOutcomes are not recorded. Set the queue's outcome_queue to keep them.%n");
        } else {
            section(
                    "Outcomes",
                    List.of(
                            "SETTLED",
                            "TOPIC",
                            "PAYLOAD",
                            "OUTCOME",
                            "DELIVERIES",
                            "CLIENT",
                            "USER",
                            "CODE",
                            "CORRELATION"),
                    view.outcomes(),
                    outcome -> Formats.cells(
                            time(outcome.settledAt()),
                            outcome.topic(),
                            shortened(outcome.payload()),
                            outcome.outcome(),
                            outcome.deliveries(),
                            outcome.clientid(),
                            outcome.username(),
                            outcome.reasonCode(),
                            correlation(outcome.correlationData())));
        }
    }

    private void printActivity(ClientActivity activity) {
        Instant login = activity.lastLogin();
        Instant disconnect = activity.lastDisconnect();
        terminal.print("Last login: " + (login == null ? "none on record" : time(login))
                + (disconnect == null ? "" : ". Last disconnect: " + time(disconnect)) + ".");
        section(
                "Refusals",
                List.of("TIME", "ACTION", "USER", "CLIENT", "TOPIC", "REASON"),
                activity.refusals(),
                refusal -> Formats.cells(
                        time(refusal.at()),
                        refusal.action(),
                        refusal.username(),
                        refusal.clientid(),
                        refusal.topic(),
                        refusal.reason()));
    }

    /** Formats correlation data as text if it is printable ASCII, and otherwise as Base64. */
    private static String correlation(@Nullable String base64) {
        if (base64 == null) {
            return "";
        }
        String text = new String(Base64.getDecoder().decode(base64), StandardCharsets.ISO_8859_1);
        return shortened(text.matches("\\p{Print}*") ? text : "base64:" + base64);
    }

    private <T> void section(String title, List<String> columns, List<T> items, Function<T, List<String>> row) {
        terminal.out().println();
        if (items.isEmpty()) {
            terminal.print(title + ": none");
        } else {
            terminal.print(title + ":");
            terminal.table(columns, items.stream().map(row));
        }
    }

    private static List<String> backlogRow(MessageView message, List<DeliveryView> deliveries) {
        DeliveryView delivery = deliveries.stream()
                .filter(one -> one.id().equals(message.id()))
                .findFirst()
                .orElse(null);
        String state = "waiting";
        if (delivery != null && delivery.clientid() != null) {
            state = "in flight to " + delivery.clientid() + " for "
                    + Formats.duration(Duration.ofMillis(delivery.inflightMs()));
        }
        return Formats.cells(
                message.id(),
                time(message.time()),
                message.topic(),
                payload(message),
                delivery == null ? 0 : delivery.attempts(),
                state);
    }

    private static List<String> letterRow(MessageView letter) {
        return Formats.cells(letter.id(), time(letter.time()), letter.topic(), payload(letter), letter.reason());
    }

    private static String payload(MessageView message) {
        return message.encoding().equals("text") ? shortened(message.payload()) : Formats.NONE;
    }

    private static String shortened(@Nullable String text) {
        if (text == null || text.isEmpty()) {
            return Formats.NONE;
        }
        return text.length() <= PAYLOAD_LENGTH ? text : text.substring(0, PAYLOAD_LENGTH) + "…";
    }

    private static Instant time(Instant exact) {
        return exact.truncatedTo(ChronoUnit.SECONDS);
    }
}
