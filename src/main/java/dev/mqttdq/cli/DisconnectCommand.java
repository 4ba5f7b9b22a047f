package dev.mqttdq.cli;

import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.ClientList;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "disconnect", description = "Close a client's connection to the listener, at any instance.")
final class DisconnectCommand extends ServiceCommand implements Runnable {

    @Parameters(paramLabel = "CLIENT", description = "Its client ID.")
    String clientId = "";

    @Option(names = "--username", paramLabel = "NAME", description = "Its user, if several have this client ID.")
    @Nullable
    String username;

    DisconnectCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        String path = ServiceClient.API + "/clients?clientid=" + ServiceClient.encode(clientId);
        if (username != null) {
            path += "&username=" + ServiceClient.encode(username);
        }
        ClientList closed = Responses.read(service().send("DELETE", path, null), ClientList.class);
        terminal.warnOfFailedNodes(closed.failedNodes());
        for (ClientList.Client client : closed.data()) {
            terminal.print(
                    "Disconnected " + client.clientid() + " (" + client.address() + ") from " + client.node() + ".");
        }
    }
}
