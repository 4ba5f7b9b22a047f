package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.cli.support.TimeRange;
import dev.mqttdq.loop.Polling;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.ReplayPreview;
import dev.mqttdq.response.ReplayStatus;
import dev.mqttdq.response.ReplayStatus.Replay;
import dev.mqttdq.response.Responses;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "replay", description = "Send a bridge's delivered messages again.")
final class ReplayCommand extends ServiceCommand implements Callable<Integer> {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final int POLLS_PER_LINE = 8;
    private static final String ENDED =
            "The replay has ended, because the bridge was restarted, reconfigured or moved. Start it again.";

    @Mixin
    TimeRange range = new TimeRange();

    @Parameters(paramLabel = "BRIDGE", description = "A bridge with queue.keep_delivered.")
    String bridge = "";

    @Option(names = "--topic", paramLabel = "FILTER", description = "Topic filter (default: all messages).")
    String topic = "#";

    @Option(names = "--dry-run", description = "Only show the number of messages and bytes.")
    boolean dryRun;

    @Option(names = "--cancel", description = "Cancel the active replay.")
    boolean cancel;

    @Option(names = "--json", description = "Print the result as JSON.")
    boolean json;

    ReplayCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public Integer call() {
        if (cancel ? range.isSet() || dryRun : range.from == null) {
            throw new CommandFailure(ExitCode.USAGE, "Specify either --from or --cancel.");
        }
        ServiceClient service = service();
        String path = ServiceClient.bridgePath(bridge) + "/replay";
        if (cancel) {
            report(service.send("DELETE", path, null));
            return ExitCode.OK;
        }
        String query = range.query(topic);
        if (dryRun) {
            JsonNode body = service.get(path + "/preview" + query);
            ReplayPreview size = Responses.read(body, ReplayPreview.class);
            terminal.out()
                    .println(
                            json
                                    ? Json.pretty(body)
                                    : "A replay would send " + describe(size.messages(), size.bytes()) + ".");
            if (size.incompleteBefore() != null) {
                terminal.warn("not all messages that were delivered before " + size.incompleteBefore() + " are kept.");
            }
            describeKept(service.get(path));
            return ExitCode.OK;
        }
        JsonNode last = follow(service, path, service.post(path + query, ""));
        report(last);
        if (replay(last).state().equals("done")) {
            return ExitCode.OK;
        }
        describeKept(service.get(path));
        return ExitCode.REMAINS;
    }

    private void describeKept(JsonNode body) {
        ReplayStatus status = Responses.read(body, ReplayStatus.class);
        terminal.inform(
                status.keptSince() != null
                        ? status.keptMessages() + " messages are kept since " + status.keptSince() + "."
                        : "No messages are kept.");
        long skipped = status.notKept();
        if (skipped > 0) {
            terminal.warn(skipped + " delivered messages got no copy.");
        }
        if (status.problem() != null) {
            terminal.warn(Printable.of(status.problem()));
        }
    }

    private static String describe(long messages, long bytes) {
        return messages + " messages (" + Formats.bytes(bytes) + ")";
    }

    private static Replay replay(JsonNode status) {
        Replay replay = Responses.read(status, ReplayStatus.class).replay();
        if (replay == null) {
            throw new CommandFailure(ExitCode.REMAINS, ENDED);
        }
        return replay;
    }

    private JsonNode follow(ServiceClient service, String path, JsonNode started) {
        JsonNode status = started;
        Replay replay = replay(status);
        boolean announced = false;
        for (int polls = 1; replay.state().matches("counting|sending"); polls++) {
            Polling.pause(POLL_INTERVAL);
            status = service.get(path);
            replay = replay(status);
            if (!replay.from().equals(replay(started).from())) {
                throw new CommandFailure(ExitCode.REMAINS, ENDED);
            }
            if (!announced && !replay.state().equals("counting")) {
                announced = true;
                terminal.inform("Replaying " + describe(replay.messages(), replay.bytes())
                        + ". To stop, run this command with --cancel.");
            } else if (announced && polls % POLLS_PER_LINE == 0) {
                terminal.inform("Replaying: " + replay.sent() + " of " + replay.messages() + reason(replay));
            }
        }
        return status;
    }

    private static String reason(Replay replay) {
        return replay.reason() != null ? " (" + Printable.of(replay.reason()) + ")" : "";
    }

    private void report(JsonNode body) {
        Replay replay = Responses.read(body, ReplayStatus.class).replay();
        if (json) {
            terminal.out().println(replay == null ? "null" : Json.pretty(body.path("replay")));
        } else if (replay == null) {
            terminal.print("No replay is active.");
        } else {
            String state = replay.state();

            String delivered = state.equals("done") ? "" : ", " + replay.delivered() + " delivered";
            terminal.print("Replay " + state + ": sent " + replay.sent() + " of " + replay.messages() + " messages"
                    + delivered + reason(replay) + ".");
        }
    }
}
