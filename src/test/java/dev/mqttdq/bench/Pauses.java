package dev.mqttdq.bench;

import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a benchmark's services with another {@link Launch}, and reports their longest garbage collections. */
final class Pauses {

    /** The cause that the log gives for the full collection with which a benchmark measures the live heap. */
    private static final String FORCED = "Heap Inspection";

    private final Path logs;
    private final @Nullable Launch launch;

    /** @param launch null to leave the services as they are, and to report nothing */
    Pauses(Path directory, @Nullable Launch launch) throws IOException {
        logs = Files.createDirectory(directory.resolve("gc"));
        this.launch = launch;
    }

    ServiceProcess.Builder record(ServiceProcess.Builder service) throws IOException {
        if (launch == null) {
            return service;
        }
        return launch.applyTo(service).env("JDK_JAVA_OPTIONS", "-Xlog:gc:file=" + logs.resolve("%p.log"));
    }

    void printRows() throws IOException {
        if (launch == null) {
            return;
        }
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.list(logs)) {
            for (Path file : files.toList()) {
                lines.addAll(Files.readAllLines(file));
            }
        }
        printLongest("Longest pause, ms", lines.stream().filter(line -> !line.contains(FORCED)));
        printLongest("Longest forced full collection, ms", lines.stream().filter(line -> line.contains(FORCED)));
    }

    private static void printLongest(String title, Stream<String> lines) {
        double millis = lines.filter(line -> line.contains(" Pause ") && line.endsWith("ms"))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1, line.length() - "ms".length()))
                .mapToDouble(number -> Double.parseDouble(number.replace(',', '.')))
                .max()
                .orElse(Double.NaN);
        System.out.printf("| %s | %.0f |%n", title, millis);
    }
}
