package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Seconds;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.loop.Polling;
import dev.mqttdq.response.BridgeSummary;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.TopResponse;
import dev.mqttdq.response.TopicCounts;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "top", description = "List the topics that make up most of a bridge's traffic.")
final class TopCommand extends ServiceCommand implements Runnable {

    /**
     * The interval between requests. The service stops counting a minute after the last request, so it must be shorter
     * than that.
     */
    private static final long POLL_SECONDS = 20;

    @Parameters(
            arity = "0..1",
            paramLabel = "BRIDGE",
            description = "Name of the bridge; optional if there is only one.")
    @Nullable
    String bridge;

    @Option(names = "--by", paramLabel = "ORDER", description = "bytes (default) or messages.")
    String by = "bytes";

    @Option(names = "--limit", paramLabel = "N", description = "Number of topics (default: 20).")
    int limit = 20;

    @Option(
            names = "--seconds",
            converter = Seconds.class,
            paramLabel = "N",
            description = "Minimum time to count, unless traffic.count_topics is set (default: 10).")
    int seconds = 10;

    @Option(names = "--json", description = "Print JSON.")
    boolean json;

    TopCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        if (seconds < 0) {
            throw new CommandFailure(ExitCode.USAGE, "--seconds must not be negative.");
        }
        ServiceClient service = service();
        String path = ServiceClient.bridgePath(bridge != null ? bridge : onlyBridge(service)) + "/top?limit=" + limit
                + "&by=" + ServiceClient.encode(by);
        JsonNode body = service.get(path);
        TopResponse top = Responses.read(body, TopResponse.class);
        long remaining = top.continuous() ? 0 : seconds - top.seconds();
        if (remaining > 0) {
            terminal.inform("Counting for " + remaining + " s. Set traffic.count_topics = true to count all the time.");
        }
        for (; remaining > 0; remaining -= POLL_SECONDS) {
            Polling.pause(Duration.ofSeconds(Math.min(remaining, POLL_SECONDS)));
            body = service.get(path);
            top = Responses.read(body, TopResponse.class);
        }
        terminal.warnOfFailedNodes(top.failedNodes());
        if (json) {
            terminal.printJson(body);
        } else {
            print(top.counts(), Math.max(1, top.seconds()));
        }
    }

    private static String onlyBridge(ServiceClient service) {
        List<String> names = Responses.readAll(
                        service.get(ServiceClient.BRIDGE_API + "/bridges").path("bridges"), BridgeSummary.class)
                .stream()
                .filter(one -> one.configState().equals("enabled"))
                .map(BridgeSummary::name)
                .toList();
        if (names.size() != 1) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    names.isEmpty()
                            ? "The service has no enabled bridge."
                            : "Name one of the bridges: " + String.join(", ", names));
        }
        return names.get(0);
    }

    private void print(TopicCounts top, long elapsed) {
        long bytes = top.bytes();
        terminal.out()
                .printf(
                        Locale.ROOT,
                        "Delivered %d messages (%s) in %s.%n%n",
                        top.messages(),
                        Formats.bytes(bytes),
                        Formats.duration(Duration.ofSeconds(elapsed)));
        terminal.table(
                List.of("BYTES", "SHARE", "PER-DAY", "MESSAGES", "TOPIC"),
                top.topics().stream().map(topic -> {
                    double own = topic.bytes();
                    return Formats.cells(
                            Formats.bytes(own),
                            Math.round(100 * own / bytes) + "%",
                            Formats.bytes(own * Duration.ofDays(1).toSeconds() / elapsed),
                            topic.messages(),
                            topic.topic());
                }));
        if (top.errorMessages() > 0) {
            terminal.out()
                    .printf(
                            Locale.ROOT,
                            "%nThere are too many topics to count exactly. Each may have up to %s and %d messages more.%n",
                            Formats.bytes(top.errorBytes()),
                            top.errorMessages());
        }
    }
}
