package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.NodeOption;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.reload.ConfigurationLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(name = "route", description = "Show which bridges and queues match a topic.")
final class RouteCommand implements Runnable {

    private final Terminal terminal;

    @Parameters(index = "0", paramLabel = "FILE", description = "Configuration file.")
    Path file = Path.of("");

    @Parameters(index = "1", paramLabel = "TOPIC", description = "Topic without wildcards.")
    String topic = "";

    @Parameters(
            index = "2",
            arity = "0..1",
            paramLabel = "BROKER",
            description = "Source (default: local and listener).")
    @Nullable
    String broker;

    @Mixin
    NodeOption node = new NodeOption();

    RouteCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        try {
            print(ConfigurationLoader.ofFile(file, node.name(), terminal.variables()));
        } catch (InvalidConfigurationException e) {
            throw CommandFailure.invalid(file, e);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(e.getMessage()), e);
        }
    }

    private void print(Configuration configuration) {
        CheckCommand.report(configuration.notices(), terminal);
        List<String> sources = broker == null ? configuration.deviceSources() : List.of(broker);
        List<Route> routes = Route.of(configuration, topic, sources);
        routes.forEach(route -> terminal.out().println(describe(route)));
        if (routes.isEmpty()) {
            terminal.out().println("no bridge matches " + topic);
        }

        configuration.queues().declared().values().stream()
                .filter(queue -> sources.contains(queue.sourceName())
                        && queue.topicFilter().matches(topic))
                .forEach(queue -> terminal.out()
                        .println("queue " + queue.name() + ": matched by "
                                + queue.topicFilter().value()));
    }

    private static String describe(Route route) {
        if (route.excludedBy() != null) {
            return "%s: excluded by exclude_topic %s".formatted(route.bridge(), route.excludedBy());
        }
        return String.format(
                Locale.ROOT,
                "%s%s: partition %d, connector %d, remote %s (%s), topic %s%s%s",
                route.bridge(),
                route.enabled() ? "" : " (disabled)",
                route.partition(),
                route.connector(),
                route.remote(),
                route.server(),
                route.remoteTopic(),
                route.batchTopic() == null ? "" : ", in a batch on " + route.batchTopic(),
                route.deliverable() ? "" : " (dead letter: " + route.problem() + ")");
    }
}
