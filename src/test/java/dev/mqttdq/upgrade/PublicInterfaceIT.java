package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails when something that the last release offered disappears, or changes its type or default. */
class PublicInterfaceIT {

    @Test
    @Tag("slow")
    @Tag("ci")
    void everyRecordedEntryStillExists(@TempDir Path directory) throws IOException {
        Set<String> missing = recorded();
        missing.removeIf(entry -> entry.startsWith("cli "));
        missing.removeAll(PublicInterface.of(
                Path.of(""),
                ServiceProcess.builder("interface", directory.resolve("data")).packaged()));
        Files.write(Path.of("target", "interface-changes.txt"), missing);

        assertThat(missing)
                .containsExactlyInAnyOrderElementsOf(
                        Files.readAllLines(ReleaseRecorder.DIRECTORY.resolve("accepted-changes.txt")).stream()
                                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                                .toList());
    }

    @Test
    void everyRecordedCommandKeepsItsFlags() throws IOException {
        assertThat(recorded())
                .filteredOn(entry -> entry.startsWith("cli "))
                .isNotEmpty()
                .allSatisfy(entry -> {
                    String[] words = entry.substring("cli ".length()).split(" ");
                    String[] arguments = Stream.concat(
                                    Stream.of(words).takeWhile(word -> !word.startsWith("--")), Stream.of("--help"))
                            .toArray(String[]::new);
                    ByteArrayOutputStream help = new ByteArrayOutputStream();
                    PrintStream print = new PrintStream(help, true, StandardCharsets.UTF_8);

                    assertThat(new CommandLine(InputStream.nullInputStream(), print, print, name -> null)
                                    .run(arguments))
                            .isZero();
                    assertThat(help.toString(StandardCharsets.UTF_8)).contains(words);
                });
    }

    private static Set<String> recorded() throws IOException {
        return new TreeSet<>(Files.readAllLines(ReleaseRecorder.INTERFACE));
    }
}
