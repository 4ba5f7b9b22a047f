package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.BridgeOrQueue;
import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.QueueList;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.cli.support.TimeRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "find", description = "Search the backlog, the dead letters and the kept messages, oldest first.")
final class FindCommand extends ServiceCommand implements Callable<Integer> {

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "NAME",
            description = "A bridge or queue (default: all of them).")
    @Nullable
    String name;

    @Option(names = "--queue", description = "Search only message queues, even if a bridge has that name.")
    boolean queue;

    @Option(names = "--topic", paramLabel = "FILTER", description = "Source topic filter (default: all).")
    String topic = "#";

    @Mixin
    TimeRange range = new TimeRange();

    @Option(names = "--contains", paramLabel = "TEXT", description = "The payload contains this text.")
    @Nullable
    String text;

    @Mixin
    MessagesCommand.Output output = new MessagesCommand.Output();

    private boolean incomplete;

    FindCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public Integer call() {
        MessagePrinter printer = new MessagePrinter(terminal, output, MessagePrinter.Columns.FIND);
        String contains = text == null ? "" : "&contains=" + ServiceClient.encode(text);
        String search = "/messages" + range.query(topic) + "&state=all" + contains;
        ServiceClient service = service();
        if (name != null) {
            printer.search(service, BridgeOrQueue.named(name, queue).path(service) + search, null);
        } else {
            for (Target target : targets(service)) {
                try {
                    printer.search(service, target.path(service) + search, target.label());
                } catch (CommandFailure e) {
                    skip(target.label(), String.valueOf(e.getMessage()));
                }
            }
        }
        printer.finish();
        return incomplete ? ExitCode.REMAINS : ExitCode.OK;
    }

    private record Target(String name, boolean isQueue) {
        String path(ServiceClient service) {
            return BridgeOrQueue.named(name, isQueue).path(service);
        }

        String label() {
            return isQueue ? "$queue/" + name : name;
        }
    }

    private List<Target> targets(ServiceClient service) {
        List<Target> targets = new ArrayList<>();
        if (!queue) {
            JsonNode overview = service.get(ServiceClient.BRIDGE_API + "/bridges");
            for (JsonNode bridge : overview.path("bridges")) {
                if (bridge.path("config_state").asString("").equals("enabled")) {
                    targets.add(new Target(bridge.path("name").asString(), false));
                }
            }
            overview.path("orphans")
                    .forEach(orphan -> skip(orphan.path("bridge").asString(), "Its queue is orphaned."));
        }
        QueueList.read(service, terminal)
                .forEach(one -> targets.add(new Target(one.path("name").asString(), true)));
        return targets;
    }

    private void skip(String label, String reason) {
        incomplete = true;
        terminal.warn(label + " was not searched. " + reason);
    }
}
