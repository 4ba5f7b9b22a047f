package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs documented shell commands in a directory. {@code mqtt-dq} and {@code java -jar …} run the code under test. */
public final class UserShell implements AutoCloseable {

    private final Path directory;
    private final Map<String, String> environment;
    private final List<Process> started = new ArrayList<>();

    public UserShell(Path directory, Map<String, String> environment) {
        this.directory = directory;
        this.environment = environment;
    }

    /** Returns the output of a script, which must succeed. */
    public String run(String script) throws IOException, InterruptedException {
        Path output = Files.createTempFile(directory, "output", ".txt");
        Process process = start(script, output);
        boolean exited = process.waitFor(2, TimeUnit.MINUTES);
        assertThat(exited && process.exitValue() == 0)
                .as("%s%n%s", script, Files.readString(output))
                .isTrue();
        return Files.readString(output);
    }

    /** Runs a script whose background jobs last until {@link #close}. */
    public void startJobs(String script) throws IOException {
        start(script + "wait", Files.createTempFile(directory, "jobs", ".txt"));
    }

    private Process start(String script, Path output) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("bash", "-e", "-o", "pipefail", "-c", prelude() + script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        shell.environment().putAll(environment);
        Process process = shell.start();
        started.add(process);
        return process;
    }

    private static String prelude() {
        String command = Stream.concat(ServiceProcess.java().stream(), ServiceCommand.current().stream())
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        return "PATH=$PATH:/usr/sbin:/usr/local/sbin:/opt/homebrew/sbin\njava() { shift 2; " + command + " \"$@\"; }\n"
                + "mqtt-dq() { java -jar mqtt-dq.jar \"$@\"; }\n";
    }

    @Override
    public void close() {
        for (Process shell : started) {
            // Killing only the leaves lets each shell reap its jobs before it exits.
            await().until(() -> {
                shell.descendants()
                        .filter(job -> job.children().findAny().isEmpty())
                        .forEach(ProcessHandle::destroyForcibly);
                return !shell.isAlive();
            });
        }
    }
}
