package dev.mqttdq.cli;

import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.ClientList;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "disconnect", description = "Close a client's connection to the listener, at any instance.")
final class DisconnectCommand implements Runnable {

    private final Terminal terminal;

    @Parameters(paramLabel = "CLIENT", description = "Its client ID.")
    String clientId = "";

    @Option(names = "--username", paramLabel = "NAME", description = "Its user, if several have this client ID.")
    @Nullable
    String username;

    @Mixin
    ServiceClient.Address address = new ServiceClient.Address();

    DisconnectCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        String path = ServiceClient.API + "/clients?clientid=" + ServiceClient.encode(clientId);
        if (username != null) {
            path += "&username=" + ServiceClient.encode(username);
        }
        ClientList closed = Responses.read(address.client(terminal).send("DELETE", path, null), ClientList.class);
        terminal.warnOfFailedNodes(closed.failedNodes());
        for (ClientList.Client client : closed.data()) {
            terminal.out()
                    .println(Terminal.printable("Disconnected " + client.clientid() + " (" + client.address()
                            + ") from " + client.node() + "."));
        }
    }
}
