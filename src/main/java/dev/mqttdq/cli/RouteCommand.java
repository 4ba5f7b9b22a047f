package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.NodeOption;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.ReplyRoute;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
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

    @Option(
            names = "--response-topic",
            paramLabel = "TOPIC",
            description = "Response Topic of an MQTT 5 request; shows how its reply returns.")
    @Nullable
    String responseTopic;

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
        for (Route route : routes) {
            terminal.out().println(describe(route));
            if (responseTopic != null && route.excludedBy() == null) {
                terminal.out().println("  " + describeReply(configuration, route, responseTopic));
            }
        }
        if (routes.isEmpty()) {
            terminal.out().println("no bridge matches " + topic);
        }

        List<MessageQueueSettings> queues = matchingQueues(configuration)
                .filter(queue -> sources.contains(queue.sourceName()))
                .toList();
        queues.forEach(queue -> terminal.out()
                .println("queue " + queue.name() + ": matched by "
                        + queue.topicFilter().value()));
        if (routes.isEmpty() && queues.isEmpty()) {
            printOtherSources(configuration, sources);
        }
    }

    private Stream<MessageQueueSettings> matchingQueues(Configuration configuration) {
        return configuration.queues().declared().values().stream()
                .filter(queue -> queue.topicFilter().matches(topic));
    }

    private void printOtherSources(Configuration configuration, List<String> asked) {
        List<String> others = configuration.bridges().values().stream()
                .map(bridge -> bridge.source().name())
                .filter(source -> !asked.contains(source))
                .distinct()
                .toList();
        Route.of(configuration, topic, others).stream()
                .filter(route -> route.excludedBy() == null)
                .forEach(route -> printOtherSource("bridge " + route.bridge(), route.source()));
        matchingQueues(configuration).forEach(queue -> printOtherSource("queue " + queue.name(), queue.sourceName()));
    }

    private void printOtherSource(String subject, String source) {
        terminal.out()
                .println("%s matches it at the source %s; give %2$s as the third argument".formatted(subject, source));
    }

    private static String describeReply(Configuration configuration, Route route, String written) {
        Route.requireTopicName(written);
        BridgeSettings bridge = Objects.requireNonNull(configuration.bridges().get(route.bridge()));
        if (bridge.protoVer() != ProtocolVersion.V5 && !bridge.batch().isEnabled()) {
            return "the Response Topic is lost, because the bridge publishes with MQTT 3.1.1";
        }
        ReplyRoute reply = ReplyRoute.of(configuration, bridge, written);
        String sent = "Response Topic " + written + " (unchanged)";
        if (!reply.responseTopic().equals(written)) {
            sent = "Response Topic "
                    + configuration.shown("bridges." + bridge.name() + ".remote_topic", reply.responseTopic());
        }
        if (reply.bridge() == null || reply.replyTopic() == null) {
            return sent + "; no bridge forwards the reply";
        }
        String replyTopic = configuration.shown("bridges." + reply.bridge() + ".remote_topic", reply.replyTopic());
        return sent + "; bridge " + reply.bridge() + " delivers the reply on " + replyTopic;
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
