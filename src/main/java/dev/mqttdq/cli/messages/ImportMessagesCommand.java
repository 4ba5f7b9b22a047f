package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.BridgeOrQueue;
import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.Confirmation;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.messages.Imported;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sends the file twice, in parts: the service first checks all of them, and then stores them. */
@Command(name = "import", description = "Store the messages of an export in a bridge or queue.")
final class ImportMessagesCommand extends ServiceCommand implements Callable<Integer> {

    /**
     * The size of a part. It is well below the maximum, because live messages wait while a part is written, and a crash
     * of the service duplicates up to one part.
     */
    private static final int PART_BYTES = Imported.MAX_PART_BYTES / 4;

    @Mixin
    BridgeOrQueue target = new BridgeOrQueue();

    @Parameters(index = "1", paramLabel = "FILE", description = "An export; with gzip if it ends in .gz.")
    Path file = Path.of("");

    @Option(names = "--from-line", paramLabel = "N", description = "Continue an import that has stopped.")
    long fromLine = 1;

    @Option(names = "--id", paramLabel = "ID", description = "The stopped import, so that no line is stored twice.")
    String id = "";

    @Option(names = "--yes", description = "Do not ask on a terminal after a warning.")
    boolean yes;

    private long messages;
    private long imported;
    private long expired;
    private long outdated;
    private long repeated;
    private final Map<String, Imported.Warning> warnings = new LinkedHashMap<>();

    /** The first line that is not known to be stored. A shutdown hook reads it. */
    private volatile long nextLine;

    ImportMessagesCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public Integer call() {
        if (fromLine < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--from-line must be at least 1.");
        }
        if (!Files.isRegularFile(file)) {
            throw new CommandFailure(
                    ExitCode.INVALID, file + " does not exist, or is no regular file that can be read twice.");
        }
        ServiceClient service = service();
        if (id.isEmpty()) {
            id = UUID.randomUUID().toString().substring(0, 8);
        }
        String path = target.path(service) + "/messages/import?id=" + ServiceClient.encode(id) + "&first_line=";
        check(service, path);
        if (messages == 0) {
            String place = fromLine > 1 ? " from line " + fromLine + " on" : "";
            throw new CommandFailure(ExitCode.INVALID, file + " has no messages" + place + ". Nothing was imported.");
        }
        warn();
        store(service, path);
        terminal.print("Imported " + imported + " of " + messages + " messages.");
        if (repeated > 0) {
            terminal.inform("Skipped " + repeated + " that were imported before the interruption.");
        }
        if (imported + expired + outdated + repeated != messages) {
            throw new CommandFailure(ExitCode.INVALID, file + " has changed during the import.");
        }
        if (expired + outdated > 0) {
            terminal.inform(skipped());
            return ExitCode.REMAINS;
        }
        return ExitCode.OK;
    }

    private void check(ServiceClient service, String path) {
        Progress progress = new Progress(terminal, "Checking");
        try {
            // Send an empty part first, so that a wrong name or account is reported even if the file is empty.
            service.upload(path + "1&dry_run=true", new byte[0]);
            forEachPart(part -> {
                Imported checked = send(service, path + part.firstLine() + "&dry_run=true", part);
                messages += checked.imported() + checked.repeated();
                Imported.Preview preview = checked.preview();
                if (preview != null) {
                    preview.warnings()
                            .forEach(warning -> warnings.merge(
                                    warning.kind(),
                                    warning,
                                    (first, next) -> new Imported.Warning(
                                            first.kind(), first.messages() + next.messages(), first.text())));
                }
                progress.report(messages);
            });
        } catch (CommandFailure e) {
            throw new CommandFailure(e.exitCode(), e.getMessage() + "\nNothing was imported.", e);
        }
    }

    private void warn() {
        warnings.values()
                .forEach(warning -> terminal.warn(warning.messages() + " of " + messages + " messages "
                        + Terminal.printable(warning.text()) + "."));
        if (!warnings.isEmpty() && !yes && Confirmation.isPossible(terminal)) {
            Confirmation.require(terminal, "Import them anyway?");
        }
    }

    private void store(ServiceClient service, String path) {
        nextLine = fromLine;
        Thread onSignal = new Thread(() -> terminal.inform("Interrupted. " + continuation()), "import-signal");
        Runtime.getRuntime().addShutdownHook(onSignal);
        try {
            forEachPart(part -> {
                nextLine = part.firstLine();
                // Print the next line number as well, so that the user can continue even if this command is killed or
                // loses power.
                if (nextLine > fromLine) {
                    terminal.inform("Importing: " + imported + " of " + messages + " messages, next line " + nextLine);
                }
                Imported result = send(service, path + part.firstLine(), part);
                imported += result.imported();
                expired += result.expired();
                outdated += result.outdated();
                repeated += result.repeated();
                if (result.nextLine() != null) {
                    nextLine = result.nextLine();
                    throw new CommandFailure(
                            ExitCode.REMAINS,
                            "Stopped before " + target.name() + " would drop messages: "
                                    + Terminal.printable(String.valueOf(result.problem()))
                                    + ". Wait until it has delivered some, or raise the limit.");
                }
            });
        } catch (CommandFailure e) {
            String result = "\nImported " + imported + " of " + messages + " messages. "
                    + (expired + outdated > 0 ? skipped() + " " : "");
            throw new CommandFailure(e.exitCode(), e.getMessage() + result + continuation(), e);
        } finally {
            Runtime.getRuntime().removeShutdownHook(onSignal);
        }
    }

    private String continuation() {
        return "To continue, repeat the command with --id=" + id + " --from-line=" + nextLine;
    }

    private String skipped() {
        List<String> sentences = new ArrayList<>();
        if (expired > 0) {
            sentences.add("Skipped " + expired
                    + " that have expired, or are older than queue.max_age or data_retention_period.");
        }
        if (outdated > 0) {
            sentences.add("Skipped " + outdated + " whose key has a newer value in the queue.");
        }
        return String.join(" ", sentences);
    }

    private static Imported send(ServiceClient service, String path, FileParts.Part part) {
        return Responses.read(service.upload(path, part.bytes()), Imported.class);
    }

    private void forEachPart(Consumer<FileParts.Part> action) {
        FileParts parts = null;
        try (InputStream input = ExportFile.read(file)) {
            // Limit a line to an eighth of the heap, because a part is copied several times before it is sent.
            parts = new FileParts(
                    input, PART_BYTES, Math.min(1 << 29, Runtime.getRuntime().maxMemory() / 8));
            if (!parts.skipTo(fromLine)) {
                throw new CommandFailure(ExitCode.USAGE, file + " ends before line " + fromLine + ".");
            }
            for (FileParts.Part part = parts.next(); part != null; part = parts.next()) {
                action.accept(part);
            }
        } catch (IOException e) {
            long line = parts == null ? 1 : parts.line();
            throw new CommandFailure(
                    ExitCode.INVALID,
                    "Cannot read " + file + " at or after line " + line + ": " + ExportFile.cause(e) + ".",
                    e);
        }
    }
}
