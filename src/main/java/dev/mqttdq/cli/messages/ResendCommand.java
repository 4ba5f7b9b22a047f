package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.messages.Counted;
import dev.mqttdq.response.messages.Resent;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

@Command(name = "resend", description = "Move dead letters to the end of the queue.")
final class ResendCommand implements Callable<Integer> {

    private final Terminal terminal;

    @Mixin
    MessageSelection selection = new MessageSelection();

    @Option(names = "--id", paramLabel = "ID", description = "Resend only this message; can be repeated.")
    @Nullable
    List<String> ids;

    @Option(names = "--forwarded", description = "Return the backlog of a dead_letter_queue to its original queues.")
    boolean forwarded;

    private long resent;
    private long refused;
    private @Nullable String problem;

    ResendCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        ServiceClient service = selection.address.client(terminal);
        String path = selection.path(service) + "/resend";
        String state = forwarded ? "&state=waiting" : "&state=dead";
        long selected;
        if (ids != null) {
            selected = ids.size();
            MessageSelection.idPages(ids).forEach(page -> add(service.post(path + "?" + page + state, "")));
        } else {
            // The snapshot limits all steps to the counted dead letters, so that one which fails again is not resent a
            // second time.
            String query = "?topic=" + ServiceClient.encode(selection.filter()) + state;
            Counted counted = selection.count(service, query);
            selected = counted.count();
            String counts = path + query + "&snapshot=" + counted.snapshot() + MessageSelection.STEP;
            Progress progress = new Progress(terminal, "Resending");
            MessageSelection.inSteps(cursor -> service.post(counts + cursor, ""), step -> {
                add(step);
                progress.report(resent);
            });
        }
        terminal.print("Resent " + resent + " of " + selected + " messages.");
        if (refused == 0) {
            return ExitCode.OK;
        }
        terminal.inform(refused + " stay dead letters: " + problem + ".");
        return ExitCode.REMAINS;
    }

    private void add(JsonNode response) {
        Resent step = Responses.read(response, Resent.class);
        resent += step.resent();
        refused += step.refused();
        problem = problem == null ? step.problem() : problem;
    }
}
