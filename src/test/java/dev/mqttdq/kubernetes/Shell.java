package dev.mqttdq.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

/**
 * Commands and files inside the {@link Sandbox}. Commands get a clean environment, so they cannot find a real cluster.
 */
final class Shell {

    static final Path PROJECT = Path.of("").toAbsolutePath();
    static final Path LOGS = PROJECT.resolve("target/kubernetes/logs");
    /** A tmpfs that only the sandbox sees. */
    static final Path WORK = PROJECT.resolve("target/kubernetes/work");

    static final String JAVA_HOME = System.getProperty("java.home");

    private Shell() {}

    static void mountWorkDirectory() throws IOException {
        Files.createDirectories(WORK);
        run("mount -t tmpfs tmpfs \"$HOME\"; ln -s \"$1/helm\" \"$1/k8s\" \"$HOME\"", PROJECT.toString());
    }

    /** Runs a script that must succeed, and returns its output. */
    static String run(String script, String... arguments) {
        return run(true, script, arguments);
    }

    /** Runs a script that must fail, and returns its output. */
    static String runFailing(String script) {
        return run(false, script);
    }

    private static String run(boolean success, String script, String... arguments) {
        System.out.println(Instant.now() + " $ " + script.lines().findFirst().orElse(""));
        try {
            Process process = builder(script, List.of(arguments)).start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.onExit().join().exitValue() == 0)
                    .as("success of %s%n%s", script, output)
                    .isEqualTo(success);
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a script and appends its output to the log of this name. */
    static Process start(String log, String script, List<String> arguments) {
        try {
            return builder(script, arguments)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log(log).toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Path log(String name) {
        return LOGS.resolve(name + ".log");
    }

    private static ProcessBuilder builder(String script, List<String> arguments) {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", "umask 022\n" + script, "sh");
        builder.command().addAll(arguments);
        builder.environment().clear();
        builder.environment().put("PATH", JAVA_HOME + "/bin:" + System.getenv("PATH") + ":/usr/sbin:/sbin");
        builder.environment().put("HOME", WORK.toString());
        builder.environment().put("KUBECONFIG", WORK.resolve("kubeconfig").toString());
        return builder.directory(WORK.toFile()).redirectErrorStream(true);
    }

    /** Replaces a file atomically, and creates its directory. */
    static void write(Path file, String text) {
        try {
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            Files.move(Files.writeString(file.resolveSibling(".new"), text), file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
