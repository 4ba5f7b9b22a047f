package dev.mqttdq.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Earlier releases, built from the Git history on first use. {@code -Dreleases.dir} keeps the builds outside {@code target}. */
public final class Releases {

    /** Oldest first. */
    public static final List<String> ALL = List.of("9966f4f", "a2d9aea");

    private static final Path DIRECTORY =
            Path.of(System.getProperty("releases.dir", "target/releases")).toAbsolutePath();

    private Releases() {}

    /** The source tree of a release. */
    public static Path source(String commit) {
        return jar(commit).resolve("../..").normalize();
    }

    /** The packaged jar of a release. */
    public static synchronized Path jar(String commit) {
        Path tree = DIRECTORY.resolve(commit);
        try (FileChannel lock = FileChannel.open(
                Files.createDirectories(DIRECTORY).resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE)) {
            // Other test JVMs may need the same release.
            lock.lock();
            if (!Files.exists(tree.resolve("target/mqtt-dq.jar.original"))) {
                build(commit, Files.createDirectories(tree));
            }
            return tree.resolve("target/mqtt-dq.jar");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void build(String commit, Path tree) throws IOException {
        Programs.require("git");
        Path log = DIRECTORY.resolve(commit + ".log");
        String script = """
                git archive "$0" | tar -x -C "$1"
                cd "$1"
                ./mvnw -B -q package -Dmaven.test.skip=true -Dspotless.check.skip=true
                """;
        Process build = new ProcessBuilder("sh", "-ec", script, commit, tree.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        if (build.onExit().join().exitValue() != 0) {
            throw new IOException(
                    "Cannot build release " + commit + " (this needs the full Git history):\n" + Files.readString(log));
        }
    }
}
