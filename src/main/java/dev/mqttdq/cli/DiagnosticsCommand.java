package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.file.PrivateFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.ObjectNode;

@Command(name = "diagnostics", description = "Save an archive for a bug report.")
final class DiagnosticsCommand extends ServiceCommand implements Runnable {

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "New file to write (default: mqtt-dq-diagnostics-TIME.zip).")
    @Nullable
    Path output;

    @Option(names = "--json", description = "Print the file's name and contents as JSON.")
    boolean json;

    DiagnosticsCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public void run() {
        Path file = output != null
                ? output
                : defaultDirectory()
                        .resolve("mqtt-dq-diagnostics-"
                                + Instant.now().toString().replaceAll("[-:]|\\.\\d+", "") + ".zip");
        byte[] archive;
        List<String> parts = new ArrayList<>();
        // Read completely first, so that a failure leaves no damaged file.
        try (InputStream response = service().open(ServiceClient.BRIDGE_API + "/diagnostics")) {
            archive = response.readAllBytes();
            try (ZipInputStream zip = new ZipInputStream(new ByteArrayInputStream(archive))) {
                for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                    parts.add(entry.getName());
                }
            }
        } catch (IOException e) {
            throw new CommandFailure(ExitCode.INVALID, "The download is incomplete: " + e.getMessage(), e);
        }
        write(file, archive);
        if (json) {
            ObjectNode result = Json.object().put("file", file.toString()).put("bytes", archive.length);
            parts.forEach(result.putArray("contents")::add);
            terminal.printJson(result);
        } else {
            terminal.print("Wrote " + file + ": " + String.join(", ", parts));
        }
    }

    /** The working directory, or the temporary directory if that is read-only, as it is in a container. */
    private static Path defaultDirectory() {
        return Path.of(Files.isWritable(Path.of(".")) ? "" : System.getProperty("java.io.tmpdir"));
    }

    private static void write(Path file, byte[] archive) {
        try {
            Files.write(Files.createFile(file, PrivateFiles.ofFile()), archive);
        } catch (FileAlreadyExistsException e) {
            throw new CommandFailure(ExitCode.INVALID, file + " exists. Choose another name with --output.", e);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.INVALID, "Cannot write " + file + " (" + e + "). Choose another place with --output.", e);
        }
    }
}
