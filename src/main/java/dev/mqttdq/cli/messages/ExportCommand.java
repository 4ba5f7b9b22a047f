package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.cli.support.TimeRange;
import dev.mqttdq.response.Deleted;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.messages.Counted;
import java.io.BufferedReader;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.core.JacksonException;

@Command(name = "export", description = "Write messages to standard output or a file, one JSON object per line.")
final class ExportCommand implements Runnable {

    private final Terminal terminal;

    @Mixin
    MessageSelection selection = new MessageSelection();

    @Mixin
    TimeRange range = new TimeRange();

    @Option(names = "--dead", description = "Select dead letters.")
    boolean dead;

    @Option(names = "--delivered", description = "Select a bridge's kept messages, as a replay does.")
    boolean delivered;

    @Option(names = "--output", paramLabel = "FILE", description = "Write a new file; with gzip if it ends in .gz.")
    @Nullable
    Path output;

    @Option(names = "--remove", description = "Remove the exported messages once the file is on disk.")
    boolean remove;

    private long exported;
    private long removed;

    ExportCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        if (remove && (output == null || delivered)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--remove requires --output, and cannot be combined with --delivered.");
        }
        ServiceClient service = selection.address.client(terminal);
        if (delivered && (dead || selection.target.isQueue(service))) {
            throw new CommandFailure(ExitCode.USAGE, "--delivered cannot be combined with --dead, or with a queue.");
        }
        String query = range.query(selection.filter());
        if (delivered) {
            export(service, selection.target.path(service) + "/replay/export" + query);
            return;
        }
        query += MessageSelection.state(dead);
        if (remove) {
            Counted counted = selection.count(service, query);
            query += "&snapshot=" + counted.snapshot();
        }
        export(service, selection.path(service) + "/export" + query);
        if (remove) {
            remove(service, query);
        } else if (range.isSet() && !dead) {
            terminal.inform("These are the queued messages of the period. --dead and --delivered select others.");
        }
    }

    private void export(ServiceClient service, String path) {
        try {
            if (output == null) {
                copy(service, path, new StandardOutput(terminal));
            } else {
                ExportFile.write(output, file -> copy(service, path, file));
            }
        } catch (IOException | JacksonException e) {
            String consequence = remove ? " Nothing was removed." : "";
            throw new CommandFailure(
                    ExitCode.INVALID,
                    "The export is incomplete after " + exported + " messages: " + ExportFile.cause(e) + "."
                            + consequence,
                    e);
        }
        terminal.inform("Exported " + exported + " messages" + (output == null ? "." : " to " + output + "."));
    }

    private void copy(ServiceClient service, String path, OutputStream out) throws IOException {
        Progress progress = new Progress(terminal, "Exporting");
        boolean ended = false;
        // Read as ISO 8859-1, which maps each byte to one character, so that the bytes are copied unchanged.
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(service.open(path), StandardCharsets.ISO_8859_1))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                ended = line.isEmpty();
                if (!ended) {
                    byte[] bytes = (line + "\n").getBytes(StandardCharsets.ISO_8859_1);
                    if (exported == 0) {
                        terminal.warnIfRedacted(Responses.JSON.readValue(bytes, MessageView.class));
                    }
                    out.write(bytes);
                    progress.report(++exported);
                }
            }
        }
        // The service ends the export of a snapshot with an empty line. Without it, the export is incomplete.
        if (remove && !ended) {
            throw new IOException("the response ended early");
        }
    }

    private void remove(ServiceClient service, String query) {
        String path = selection.path(service) + query + "&exported=true" + MessageSelection.STEP;
        Progress progress = new Progress(terminal, "Removing");
        try {
            MessageSelection.inSteps(cursor -> service.send("DELETE", path + cursor, null), step -> {
                removed += Responses.read(step, Deleted.class).deleted();
                progress.report(removed);
            });
        } catch (CommandFailure e) {
            throw new CommandFailure(
                    e.exitCode(),
                    e.getMessage() + "\nKeep " + output + ": it is complete, and at least " + removed
                            + " of its messages were removed. The others may also be delivered from here.",
                    e);
        }
        terminal.print("Removed " + removed + " of " + exported + " messages.");
        if (removed < exported) {
            terminal.inform("The others were in flight, or had left the queue. An import may duplicate them.");
        }
    }

    /** Turns the error flag of the stream into an exception. */
    private static final class StandardOutput extends FilterOutputStream {
        private final Terminal terminal;

        StandardOutput(Terminal terminal) {
            super(terminal.out());
            this.terminal = terminal;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
            if (terminal.out().checkError()) {
                throw new IOException("cannot write to standard output");
            }
        }
    }
}
