package dev.mqttdq.cli;

import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.ListenerView;
import dev.mqttdq.response.Responses;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "connections", description = "List the clients that are connected to the listener.")
final class ConnectionsCommand extends ServiceCommand implements Runnable {

    @Parameters(arity = "0..1", paramLabel = "TEXT", description = "Part of a user name or client ID.")
    String search = "";

    @Option(names = "--limit", paramLabel = "N", description = "Number of connections (default: 100).")
    int limit = 100;

    @Option(names = "--json", description = "Print JSON.")
    boolean json;

    ConnectionsCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        JsonNode body = service()
                .get(ServiceClient.BRIDGE_API + "/listener?limit=" + limit + "&search=" + ServiceClient.encode(search));
        ListenerView listener = Responses.read(body, ListenerView.class);
        if (json) {
            terminal.printJson(body);
        } else if (listener.port() != null) {
            print(listener);
        } else {
            terminal.print("The listener is closed: "
                    + Objects.toString(listener.problem(), "it is disabled, or no bridge or queue uses it"));
        }
    }

    private void print(ListenerView listener) {
        terminal.out()
                .printf(
                        Locale.ROOT,
                        "Port: %d. Connections: %d. Refused messages: %d.%n",
                        listener.port(),
                        listener.connectionCount(),
                        listener.refusedPublishes());
        if (listener.problem() != null) {
            terminal.print("Problem: " + listener.problem());
        }
        ListenerView.LastRefusal refusal = listener.lastRefusal();
        if (refusal != null) {
            String user = refusal.username() == null ? "" : " (user " + refusal.username() + ")";
            terminal.print("Last refusal: " + refusal.clientid() + user + ", " + describe(refusal));
        }
        terminal.out().println();
        terminal.table(
                List.of("CLIENT", "USER", "ADDRESS", "IN/S", "OUT/S", "UNSTORED", "SUBSCRIPTIONS", "LAST-REFUSAL"),
                listener.connections().stream().map(ConnectionsCommand::row));
        List<ListenerView.LastRefusal> recent = Objects.requireNonNullElse(listener.recentRefusals(), List.of());
        if (recent.size() > 1) {
            terminal.out().printf("%nRecent refusals:%n");
            terminal.table(
                    List.of("CLIENT", "USER", "REFUSAL"),
                    recent.stream().map(one -> Formats.cells(one.clientid(), one.username(), describe(one))));
        }
        List<ListenerView.RefusedLogin> refused = Objects.requireNonNullElse(listener.refusedLogins(), List.of());
        if (!refused.isEmpty()) {
            terminal.out().printf("%nRefused logins:%n");
            terminal.table(
                    List.of("USER", "ADDRESS", "ATTEMPTS", "REASON"),
                    refused.stream()
                            .map(login ->
                                    Formats.cells(login.username(), login.address(), login.count(), login.reason())));
        }
    }

    private static List<String> row(ListenerView.Connection connection) {
        return Formats.cells(
                connection.clientid(),
                connection.username(),
                connection.address(),
                connection.publishRate(),
                connection.consumeRate(),
                connection.unstored(),
                String.join(",", connection.subscriptions()),
                describe(connection.lastRefusal()));
    }

    private static String describe(ListenerView.@Nullable LastRefusal refusal) {
        if (refusal == null) {
            return "";
        }
        return refusal.topic() == null ? refusal.reason() : refusal.topic() + ": " + refusal.reason();
    }
}
