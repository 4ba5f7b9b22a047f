package dev.mqttdq.cli.support;

import picocli.CommandLine.Mixin;

/** A command that calls the REST API of a running service. */
public abstract class ServiceCommand {

    protected final Terminal terminal;

    @Mixin
    ServiceClient.Address address = new ServiceClient.Address();

    protected ServiceCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    protected final ServiceClient service() {
        return address.client(terminal);
    }
}
