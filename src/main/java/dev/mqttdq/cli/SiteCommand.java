package dev.mqttdq.cli;

import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.SiteNames;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "site", description = "Say why a running service has a new node name.")
final class SiteCommand {

    private final Terminal terminal;

    SiteCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Command(name = "renamed", description = "The former name is retired: drain and end its broker sessions.")
    void renamed(@Mixin ServiceClient.Address address) {
        answer(
                address,
                "renamed",
                "%s takes over the broker sessions of %s. If a fleet lists the former name, remove it with 'fleet --remove'.");
    }

    @Command(name = "copied", description = "The original site still exists: leave its broker sessions to it.")
    void copied(@Mixin ServiceClient.Address address) {
        answer(address, "copied", "%s is a site of its own, and leaves the broker sessions of %s alone.");
    }

    private void answer(ServiceClient.Address address, String answer, String summary) {
        SiteNames names = Responses.read(
                address.client(terminal).post(ServiceClient.BRIDGE_API + "/site/" + answer, ""), SiteNames.class);
        terminal.out().println(Terminal.printable(summary.formatted(names.node(), names.formerNode())));
    }
}
