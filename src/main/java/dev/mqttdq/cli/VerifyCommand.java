package dev.mqttdq.cli;

import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Seconds;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.Verification;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
        name = "verify",
        description = "Send test messages through a running bridge and check their arrival.",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {"0:Verified", "1:Failed", "3:Acknowledged, not verified"})
final class VerifyCommand extends ServiceCommand implements Callable<Integer> {

    @Parameters(index = "0", paramLabel = "BRIDGE", description = "Name of the bridge.")
    String bridge = "";

    @Parameters(
            index = "1",
            paramLabel = "TOPIC",
            description = "Source topic. Its other subscribers get the messages too.")
    String topic = "";

    @Option(
            names = "--count",
            paramLabel = "N",
            description = "Number of messages (default: 5, or 2500 with --first-hop).")
    @Nullable
    Integer count;

    @Option(
            names = "--first-hop",
            description = "Instead, test how many messages below TOPIC the source broker keeps while mqtt-dq is down.")
    boolean firstHop;

    @Option(names = "--no-qos0", description = "With --first-hop, for a site that uses only QoS 1 and 2: skip QoS 0.")
    boolean withoutQos0;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            converter = Seconds.class,
            description = "At most 45 (default: 15).")
    int timeout = 15;

    @Option(names = "--no-observe", description = "Open no additional connection to the destination.")
    boolean unobserved;

    @Option(names = "--json", description = "Print JSON.")
    boolean json;

    VerifyCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public Integer call() {
        String path = ServiceClient.bridgePath(bridge) + "/verify?topic=" + ServiceClient.encode(topic)
                + (count == null ? "" : "&count=" + count) + (firstHop ? "&first_hop=true" : "") + "&timeout_s="
                + timeout + "&observe=" + !unobserved + (withoutQos0 ? "&qos0=false" : "");
        JsonNode body = service().post(path, "");
        Verification result = Responses.read(body, Verification.class);
        if (json) {
            terminal.printJson(body);
        } else {
            print(result);
        }
        return switch (result.outcome()) {
            case VERIFIED -> ExitCode.OK;
            case ACKNOWLEDGED_NOT_VERIFIED -> ExitCode.REMAINS;
            case FAILED -> ExitCode.INVALID;
        };
    }

    private void print(Verification result) {
        String outcome = switch (result.outcome()) {
            case VERIFIED -> "Verified";
            case ACKNOWLEDGED_NOT_VERIFIED -> firstHop ? "Not verified" : "Acknowledged, not verified";
            case FAILED -> "Failed";
        };
        if (firstHop) {
            terminal.print(outcome + ": first hop of " + bridge);
            terminal.table(
                    List.of("QOS", "SENT", "KEPT"),
                    Objects.requireNonNull(result.firstHop()).stream()
                            .map(row -> Formats.cells(row.qos(), row.sent(), row.kept())));
        } else {
            terminal.print(outcome + ": " + topic + " -> " + result.remoteTopic());
            terminal.table(
                    List.of("SENT", "DELIVERED", "MISSING", "DUPLICATES", "MEDIAN MS", "MAX MS"),
                    Stream.of(Formats.cells(
                            result.sent(),
                            result.delivered(),
                            result.missing(),
                            result.duplicates(),
                            result.medianLatencyMs(),
                            result.maxLatencyMs())));
        }
        if (result.reason() != null) {
            terminal.print(result.reason());
        }
    }
}
