package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.LocalPort;
import dev.mqttdq.cli.support.Seconds;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.loop.Polling;
import dev.mqttdq.response.DrainResponse;
import dev.mqttdq.response.Responses;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Makes the local instance deliver its backlog, and waits for the result. It is suitable for a Kubernetes preStop hook,
 * because the exit code alone gives the result.
 */
@Command(name = "drain", description = "Drain the instance on this machine before removing it.")
final class DrainCommand implements Callable<Integer> {

    private static final String PATH = "/actuator/drain";
    private static final int POLL_MILLIS = 500;
    /**
     * The number of polls after the deadline. The service enforces the deadline, so this only prevents endless polling.
     */
    private static final int EXTRA_POLLS = 60;

    private final Terminal terminal;
    private final PrintStream out;

    @Option(names = "--if-leaving", description = "Drain only if this pod is being scaled away.")
    boolean ifLeaving;

    @Option(
            names = "--deadline",
            paramLabel = "SECONDS",
            converter = Seconds.class,
            description = "Maximum time to wait (default: 60).")
    int deadline = 60;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "Management port (default: MANAGEMENT_SERVER_PORT or 8081).")
    @Nullable
    String port;

    @Option(names = "--https", description = "Connect with TLS.")
    boolean https;

    @Mixin
    ServiceClient.CaCert cacert = new ServiceClient.CaCert();

    DrainCommand(Terminal terminal) {
        this.terminal = terminal;
        out = terminal.out();
    }

    @Override
    public Integer call() {
        int seconds = number("--deadline", Integer.toString(deadline), 86_400);
        int portNumber =
                number("--port", port != null ? port : terminal.variable("MANAGEMENT_SERVER_PORT", "8081"), 65_535);
        try {
            return drain(
                    LocalPort.MANAGEMENT.client(terminal, Integer.toString(portNumber), cacert.file(terminal), https),
                    seconds);
        } catch (CommandFailure e) {
            // Hooks expect this exit code for every HTTP error.
            throw new CommandFailure(ExitCode.UNREACHABLE, String.valueOf(e.getMessage()), e);
        }
    }

    private static int number(String option, String text, int max) {
        int number = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0;
        if (number < 1 || number > max) {
            throw new CommandFailure(ExitCode.USAGE, option + " must be 1 to " + max + ", not '" + text + "'");
        }
        return number;
    }

    private int drain(ServiceClient service, int seconds) {
        String request = String.format(Locale.ROOT, "{\"deadline_s\": %d, \"if_leaving\": %b}", seconds, ifLeaving);
        DrainResponse report = Responses.read(service.post(PATH, request), DrainResponse.class);
        if (ifLeaving && !Boolean.TRUE.equals(report.leaving())) {
            out.println("not leaving: " + report.leavingReason() + "; nothing is drained");
            return ExitCode.OK;
        }
        int polls = seconds * (1000 / POLL_MILLIS) + EXTRA_POLLS;
        while (report.state().equals("draining") && polls-- > 0) {
            Polling.pause(Duration.ofMillis(POLL_MILLIS));
            report = Responses.read(service.get(PATH), DrainResponse.class);
        }
        print(report);
        return report.state().equals("drained") ? ExitCode.OK : ExitCode.REMAINS;
    }

    private void print(DrainResponse report) {
        out.println(report.state());
        report.bridges().forEach(bridge -> print(bridge.bridge(), bridge));
        report.queues().forEach(queue -> print("queue " + queue.queue(), queue));
    }

    private void print(@Nullable String name, DrainResponse.Backlog left) {
        if (left.drained()) {
            out.println(name + ": drained");
        } else {
            out.printf(
                    Locale.ROOT,
                    "%s: %d messages remain in %s%s: %s%n",
                    name,
                    left.remaining(),
                    left.directory(),
                    left.sessionEnded() ? "" : ", and its session stays at the local broker",
                    Objects.toString(left.reason(), ""));
        }
    }
}
