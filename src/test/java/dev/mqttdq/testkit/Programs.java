package dev.mqttdq.testkit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the optional programs that tests use. A missing program skips the test by default. With
 * {@code -Dprograms=required} it fails the test, so that CI skips nothing unnoticed. {@code -Dprograms=hidden} hides
 * all programs to check the skip paths.
 */
public final class Programs {

    private static final String MODE = System.getProperty("programs", "optional");

    private Programs() {}

    /** Searches the PATH, and the directories that are only on root's PATH. */
    public static Optional<Path> find(String program) {
        if (MODE.equals("hidden")) {
            return Optional.empty();
        }
        return Stream.concat(
                        Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)),
                        Stream.of("/usr/sbin", "/usr/local/sbin", "/opt/homebrew/sbin"))
                .map(directory -> Path.of(directory).resolve(program))
                .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
                .findFirst();
    }

    /**
     * JUnit runs teardown methods after an aborted setup method, so classes with a teardown use
     * {@link RequiresPrograms}.
     */
    public static Path require(String program) {
        Optional<Path> found = find(program);
        assumeInstalled(found.isPresent(), program);
        return found.orElseThrow();
    }

    /** For a prerequisite that is not a program on the PATH. */
    public static void assumeInstalled(boolean installed, String name) {
        assumeTrue(installed && !MODE.equals("hidden"), () -> skipReason(name));
    }

    /** Runs a system command such as {@code mount}; false if it is missing or fails, as it may for a non-root user. */
    public static boolean succeeds(String... command) throws IOException, InterruptedException {
        return find(command[0]).isPresent()
                && new ProcessBuilder(command)
                                .redirectErrorStream(true)
                                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                                .start()
                                .waitFor()
                        == 0;
    }

    static String skipReason(String name) {
        String reason = name + " is not installed";
        if (MODE.equals("required")) {
            throw new AssertionError(reason + ", and -Dprograms=required does not allow skipping");
        }
        return reason;
    }

    /** A Python with paho-mqtt 2: that of {@code .ci/install}, or the one on the PATH. */
    public static Path pythonWithPaho() throws IOException, InterruptedException {
        Path python = find("/opt/mqtt-dq-ci/python/bin/python3").orElseGet(() -> require("python3"));
        assumeInstalled(succeeds(python.toString(), "-c", "import paho.mqtt.enums"), "paho-mqtt 2");
        return python;
    }

    /** The directory {@code node_modules} with MQTT.js. */
    public static Path mqttJsModules() {
        require("node");
        Path modules = Path.of("src/test/ui/node_modules").toAbsolutePath();
        assumeInstalled(Files.isDirectory(modules.resolve("mqtt")), "MQTT.js");
        return modules;
    }
}
