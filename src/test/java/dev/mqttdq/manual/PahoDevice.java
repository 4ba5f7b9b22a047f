package dev.mqttdq.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Controls one process of {@code clients/device.py}. */
final class PahoDevice implements AutoCloseable {

    private final Process process;
    private final PrintStream input;
    private final List<String> events = new CopyOnWriteArrayList<>();

    /** @param firmware the version, the session and the filters, separated by spaces */
    PahoDevice(Path python, int port, String name, String firmware) {
        List<String> command = new ArrayList<>(
                List.of(python.toString(), "src/test/resources/clients/device.py", Integer.toString(port), name));
        command.addAll(List.of(firmware.split(" ")));
        try {
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        input = new PrintStream(process.getOutputStream(), true, UTF_8);
        new Thread(() -> process.inputReader(UTF_8).lines().forEach(events::add), name).start();
    }

    void perform(String instruction) {
        int before = count("done");
        input.println(instruction);
        awaitEvent("done", before + 1);
    }

    void wake() {
        int before = count("listening");
        perform("wake");
        awaitEvent("listening", before + 1);
        assertThat(events).doesNotContain("refused");
    }

    void awaitEvent(String event, int times) {
        awaitEvent(event, times, Duration.ofMinutes(2));
    }

    void awaitEvent(String event, int times, Duration timeout) {
        await().atMost(timeout)
                .untilAsserted(() -> assertThat(count(event))
                        .as(
                                "%s, after running %s; last event: %s",
                                event, commands(), events.stream().reduce((earlier, later) -> later))
                        .isGreaterThanOrEqualTo(times));
    }

    int count(String event) {
        return Collections.frequency(events, event);
    }

    /** The commands that it has run, with their repeats. */
    List<String> commands() {
        return events.stream()
                .filter(event -> event.startsWith("ran "))
                .map(event -> event.substring("ran ".length()))
                .toList();
    }

    /** Like a power failure that resets the connection. */
    @Override
    public void close() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }
}
