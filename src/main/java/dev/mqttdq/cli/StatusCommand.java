package dev.mqttdq.cli;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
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
        addQueues(service, status.putArray("queues"));
        // The API's status covers only bridges.
        if (status.has("config_problems")
                || status.path("queues")
                        .valueStream()
                        .anyMatch(queue -> queue.path("stats").has("problem"))) {
            status.put("status", "degraded");
        }
        if (json) {
            terminal.out().println(status.toPrettyString());
        } else {
            print(status);
        }
        return status.path("status").asString().equals("ok") ? CommandLine.OK : CommandLine.REMAINS;
    }

    private static void addQueues(ServiceClient service, ArrayNode queues) {
        boolean more = !service.get(ServiceClient.API + "/queues/config")
                .path("enable")
                .asString()
                .equals("false");
        String cursor = "";
        while (more) {
            JsonNode page = service.get(ServiceClient.API + "/queues?limit=1000" + cursor);
            page.path("data").forEach(queues::add);
            more = page.at("/meta/hasnext").asBoolean(false);
            cursor = "&cursor=" + page.at("/meta/cursor").asString("");
        }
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
                List.of("BRIDGE", "STATUS", "BACKLOG", "PUBLISHED", "DROPPED", "DEAD", "REASON"),
                status.path("bridges")
                        .valueStream()
                        .map(bridge -> ((ObjectNode) bridge)
                                .put(
                                        "queued",
                                        bridge.path("enqueue").asLong()
                                                - bridge.path("dequeue").asLong()))
                        .map(bridge -> cells(
                                bridge,
                                "name",
                                "status",
                                "queued",
                                "publish",
                                "drop",
                                "dead_letters",
                                "status_reason")));
        if (!status.path("queues").isEmpty()) {
            terminal.out().println();
            terminal.table(
                    List.of("QUEUE", "BACKLOG", "CONSUMERS", "ACKED", "DROPPED", "PROBLEM"),
                    status.path("queues")
                            .valueStream()
                            .map(queue -> cells(
                                    queue,
                                    "name",
                                    "stats/messages",
                                    "stats/subscribers",
                                    "stats/acked",
                                    "stats/dropped",
                                    "stats/problem")));
        }
    }

    static List<String> cells(JsonNode row, String... fields) {
        return Stream.of(fields).map(field -> row.at("/" + field).asString("")).toList();
    }
}
