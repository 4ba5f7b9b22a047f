package dev.mqttdq.cli;

import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.QueueList;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.BridgeSummary;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.SiteNames;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.JsonNode;

@Command(name = "site", description = "Take over or leave the broker sessions of a former node name.")
final class SiteCommand {

    private final Terminal terminal;

    SiteCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Command(
            name = "renamed",
            description = "The former name is retired: send its backlog, and drain and end its broker sessions.")
    void renamed(@Mixin ServiceClient.Address address) {
        answer(
                address.client(terminal),
                "renamed",
                "%s takes over the broker sessions of %s. If a fleet lists the former name, remove it with 'fleet --remove'.");
    }

    @Command(
            name = "copied",
            description = "The original site still exists: leave its backlog and its broker sessions to it.")
    void copied(@Mixin ServiceClient.Address address) {
        ServiceClient service = address.client(terminal);
        answer(service, "copied", "%s is a site of its own, and leaves the broker sessions of %s alone.");
        listStoredMessages(service);
    }

    private void answer(ServiceClient service, String answer, String summary) {
        SiteNames names =
                Responses.read(service.post(ServiceClient.BRIDGE_API + "/site/" + answer, ""), SiteNames.class);
        terminal.print(summary.formatted(names.node(), names.formerNode()));
        for (JsonNode queue : QueueList.read(service, terminal)) {
            String filter = queue.path("topic_filter").asString();
            if (("/" + filter + "/").contains("/" + names.formerNode() + "/")) {
                terminal.print("Queue " + queue.path("name").asString() + " still subscribes to " + filter
                        + ". To make it follow the site, declare it with ${node} in its topic_filter.");
            }
        }
    }

    private void listStoredMessages(ServiceClient service) {
        List<List<String>> rows = new ArrayList<>();
        JsonNode overview = service.get(ServiceClient.BRIDGE_API + "/bridges");
        for (BridgeSummary bridge : Responses.readAll(overview.path("bridges"), BridgeSummary.class)) {
            addRow(rows, "bridge " + bridge.name(), bridge.enqueue() - bridge.dequeue());
            addRow(rows, "dead letters of " + bridge.name(), bridge.deadLetters());
        }
        for (JsonNode orphan : StatusCommand.orphansWithMessages(service, overview.path("orphans"))) {
            rows.add(List.of(
                    "orphaned queue " + orphan.path("bridge").asString(),
                    orphan.path("messages").asString("unknown")));
        }
        for (JsonNode queue : QueueList.read(service, terminal)) {
            addRow(
                    rows,
                    "queue " + queue.path("name").asString(),
                    QueuesCommand.stats(queue).messages());
        }
        if (!rows.isEmpty()) {
            terminal.out().println();
            terminal.table(List.of("STORED IN", "MESSAGES"), rows.stream());
            terminal.out().print("""

                    Messages from before the copy belong to the original. Those in orphaned queues are not delivered; delete these
                    queues in the web UI. This site delivers any others too. To remove them:
                      1. Run 'mqtt-dq pause NAME' and 'mqtt-dq messages export NAME > backup.jsonl', with --queue for a queue.
                      2. In the web UI, delete the messages that are older than the copy. Newer ones are this site's own.
                      3. Run 'mqtt-dq resume NAME'.
                    """);
            terminal.out().flush();
        }
    }

    private static void addRow(List<List<String>> rows, String place, long messages) {
        if (messages > 0) {
            rows.add(Formats.cells(place, messages));
        }
    }
}
