package dev.mqttdq.cli;

import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

@Command(name = "status", description = "Show the bridges and queues of a running service.")
final class StatusCommand implements Callable<Integer> {

    private final Terminal terminal;

    @Mixin
    ServiceClient.Address address = new ServiceClient.Address();

    @Option(names = "--json", description = "Print JSON instead of tables.")
    boolean json;

    StatusCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        ServiceClient service = address.client(terminal);
        ObjectNode status = (ObjectNode) service.get(ServiceClient.BRIDGE_API + "/status");
        status.set("bridges", service.get(ServiceClient.BRIDGE_API + "/bridges").path("bridges"));
        status.set("queues", QueuesCommand.all(service, terminal));
        // The API's status covers only bridges.
        if (status.has("config_problems")
                || status.path("queues")
                        .valueStream()
                        .anyMatch(queue -> queue.path("stats").has("problem"))) {
            status.put("status", "degraded");
        }
        if (json) {
            terminal.out().println(Json.pretty(status));
        } else {
            print(status);
        }
        return status.path("status").asString().equals("ok") ? ExitCode.OK : ExitCode.REMAINS;
    }

    private void print(JsonNode status) {
        terminal.out().println("Status: " + status.path("status").asString());
        status.path("config_problems")
                .forEach(problem -> terminal.out().println("Configuration rejected: " + problem.asString()));
        status.path("config_warnings").forEach(warning -> terminal.out().println("Warning: " + warning.asString()));
        status.at("/cluster/failed_nodes")
                .forEach(node -> terminal.out()
                        .println("Unreachable node: " + String.join(": ", cells(node, "node", "reason"))));
        terminal.out().println();
        terminal.table(
                List.of(
                        "BRIDGE",
                        "STATUS",
                        "BACKLOG",
                        "PUBLISHED",
                        "DROPPED",
                        "DEAD",
                        "OLDEST",
                        "DRAINED-IN",
                        "FULL-IN",
                        "REASON"),
                status.path("bridges").valueStream().map(StatusCommand::row));
        status.path("bridges").forEach(this::printNotes);
        List<JsonNode> batched = status.path("bridges")
                .valueStream()
                .filter(bridge -> bridge.has("batches"))
                .toList();
        if (!batched.isEmpty()) {
            terminal.out().println();
            terminal.table(
                    List.of("BATCHED", "SENT", "RECEIVED", "MESSAGES", "BYTES-BEFORE", "BYTES-AFTER", "GAPS"),
                    batched.stream()
                            .map(bridge -> cells(
                                    bridge,
                                    "name",
                                    "batches/sent",
                                    "batches/received",
                                    "batches/messages",
                                    "batches/bytes_before",
                                    "batches/bytes_after",
                                    "batches/gaps")));
        }
        if (!status.path("queues").isEmpty()) {
            terminal.out().println();
            QueuesCommand.table(status.path("queues"), terminal);
        }
    }

    /** The status ok has no reason, but it may have advice and warnings. */
    private void printNotes(JsonNode bridge) {
        if (bridge.path("status").asString().equals("ok")) {
            Stream.concat(
                            Stream.of(bridge.path("advice")),
                            bridge.path("warnings").valueStream().map(warning -> warning.path("message")))
                    .filter(JsonNode::isString)
                    .forEach(note -> terminal.out()
                            .println("Note on " + bridge.path("name").asString() + ": " + note.asString()));
        }
    }

    private static List<String> row(JsonNode bridge) {
        List<String> row = new ArrayList<>(cells(bridge, "name", "status"));
        row.add(Long.toString(
                bridge.path("enqueue").asLong() - bridge.path("dequeue").asLong()));
        row.addAll(cells(bridge, "publish", "drop", "dead_letters"));
        row.add(Formats.age(bridge.path("oldest_age_ms")));
        row.add(Formats.until(bridge.path("drained_at")));
        row.add(Formats.until(bridge.path("full_at")));
        row.addAll(cells(bridge, "status_reason"));
        return row;
    }

    static List<String> cells(JsonNode row, String... fields) {
        return Stream.of(fields).map(field -> row.at("/" + field).asString("")).toList();
    }
}
