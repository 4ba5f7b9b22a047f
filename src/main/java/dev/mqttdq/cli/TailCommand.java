package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.loop.Polling;
import dev.mqttdq.response.FailedNode;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.TailResponse;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "tail", description = "Print a bridge's messages as they are delivered.")
final class TailCommand extends ServiceCommand implements Runnable {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    @Parameters(paramLabel = "BRIDGE", description = "Name of the bridge.")
    String bridge = "";

    @Option(names = "--topic", paramLabel = "FILTER", description = "Topic filter (default: all messages).")
    String topic = "#";

    @Option(names = "--count", paramLabel = "N", description = "Exit after this many messages.")
    long count = Long.MAX_VALUE;

    @Option(names = "--json", description = "Print one JSON object per line.")
    boolean json;

    TailCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        if (count < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--count must be at least 1.");
        }
        ServiceClient service = service();
        String path = ServiceClient.bridgePath(bridge) + "/tail?topic=" + ServiceClient.encode(topic) + "&cursor=";
        String cursor = "";
        List<FailedNode> failed = List.of();
        long printed = 0;
        // Stop if the output fails, which means that the reader of a pipe has exited.
        while (!terminal.out().checkError()) {
            JsonNode body = service.get(path + cursor);
            TailResponse page = Responses.read(body, TailResponse.class);
            cursor = page.cursor();
            if (!page.failedNodes().equals(failed)) {
                failed = page.failedNodes();
                terminal.warnOfFailedNodes(failed);
            }
            reportMissed(page);
            for (int i = 0; i < page.messages().size(); i++) {
                MessageView message = page.messages().get(i);
                if (printed == 0) {
                    terminal.warnIfRedacted(message);
                }
                terminal.out().println(json ? Json.line(body.path("messages").path(i)) : line(message));
                if (++printed == count) {
                    return;
                }
            }
            Polling.pause(POLL_INTERVAL);
        }
    }

    private void reportMissed(TailResponse page) {
        long missed = page.missed();
        if (missed > 0) {
            terminal.warn(
                    "missed " + missed + " messages, because the bridge is faster than this viewer. Narrow --topic.");
        }
        if (page.gap()) {
            terminal.warn("the tail was interrupted, so an unknown number of messages is missing.");
        }
    }

    private static String line(MessageView message) {
        String size = message.size() + " bytes";
        String payload = message.payload();
        if (message.redacted()) {
            payload = "(" + size + ")";
        } else if (message.encoding().equals("base64")) {
            payload = "(binary, " + size + ")";
        } else if (message.truncated()) {
            payload += "... (" + size + ")";
        }
        return Terminal.printable(message.time() + " " + message.topic() + " " + payload);
    }
}
