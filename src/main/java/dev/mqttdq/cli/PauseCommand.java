package dev.mqttdq.cli;

import dev.mqttdq.cli.support.BridgeOrQueue;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Pauses or resumes delivery from a bridge or message queue. */
abstract class PauseCommand extends ServiceCommand implements Runnable {

    @Command(name = "pause", description = "Pause delivery from a bridge or queue.")
    static final class Pause extends PauseCommand {
        Pause(Terminal terminal) {
            super(terminal, true);
        }
    }

    @Command(name = "resume", description = "Resume delivery from a bridge or queue.")
    static final class Resume extends PauseCommand {
        Resume(Terminal terminal) {
            super(terminal, false);
        }
    }

    private final boolean paused;

    @Mixin
    BridgeOrQueue target = new BridgeOrQueue();

    @Option(names = "--json", description = "Print JSON.")
    boolean json;

    private PauseCommand(Terminal terminal, boolean paused) {
        super(terminal);
        this.paused = paused;
    }

    @Override
    public void run() {
        ServiceClient service = service();
        service.post(target.path(service) + (paused ? "/pause" : "/resume"), "");
        String kind = target.isQueue(service) ? "queue" : "bridge";
        String name = target.name();
        if (json) {
            terminal.printJson(Json.object().put(kind, name).put("paused", paused));
        } else {
            terminal.print((paused ? "Paused " : "Resumed ") + kind + " " + name + ".");
        }
    }
}
