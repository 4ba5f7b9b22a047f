package dev.mqttdq.cli;

import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "connections", description = "List the clients that are connected to the listener.")
final class ConnectionsCommand implements Runnable {

    private final Terminal terminal;

    @Parameters(arity = "0..1", paramLabel = "TEXT", description = "Part of a user name or client ID.")
    String search = "";

    @Option(names = "--limit", paramLabel = "N", description = "Number of connections (default: 100).")
    int limit = 100;

    @Option(names = "--json", description = "Print JSON.")
    boolean json;

    @Mixin
    ServiceClient.Address address = new ServiceClient.Address();

    ConnectionsCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        JsonNode listener = address.client(terminal)
                .get(ServiceClient.BRIDGE_API + "/listener?limit=" + limit + "&search=" + ServiceClient.encode(search));
        if (json) {
            terminal.out().println(Json.pretty(listener));
        } else if (listener.has("port")) {
            print(listener);
        } else {
            terminal.out()
                    .println("The listener is closed: "
                            + listener.path("problem").asString("it is disabled, or no bridge or queue uses it"));
        }
    }

    private void print(JsonNode listener) {
        terminal.out()
                .printf(
                        "Port: %d. Connections: %d. Refused messages: %d.%n",
                        listener.path("port").asInt(),
                        listener.path("connection_count").asInt(),
                        listener.path("refused_publishes").asLong());
        if (listener.has("last_refusal")) {
            terminal.out()
                    .println(Terminal.printable("Last refusal: "
                            + listener.at("/last_refusal/clientid").asString() + ", " + lastRefusal(listener)));
        }
        terminal.out().println();
        terminal.table(
                List.of("CLIENT", "USER", "ADDRESS", "IN/S", "OUT/S", "UNSTORED", "SUBSCRIPTIONS", "LAST-REFUSAL"),
                listener.path("connections").valueStream().map(ConnectionsCommand::row));
    }

    private static List<String> row(JsonNode connection) {
        List<String> row = new ArrayList<>(StatusCommand.cells(
                connection, "clientid", "username", "address", "publish_rate", "consume_rate", "unstored"));
        row.add(connection
                .path("subscriptions")
                .valueStream()
                .map(JsonNode::asString)
                .collect(Collectors.joining(",")));
        row.add(lastRefusal(connection));
        return row;
    }

    private static String lastRefusal(JsonNode owner) {
        return StatusCommand.cells(owner, "last_refusal/topic", "last_refusal/reason").stream()
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining(": "));
    }
}
