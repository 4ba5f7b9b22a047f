package dev.mqttdq.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Earlier releases, built from the Git history on first use. {@code -Dreleases.dir} keeps the builds outside
 * {@code target}.
 */
public final class Releases {

    /** The commits of versions 0.1.0 to 0.17.0. */
    public static final List<String> ALL = List.of(
            "9966f4f",
            "a2d9aea",
            "423ecbbd",
            "691928e9",
            "741382d0",
            "c08f05df",
            "a4d19e65",
            "afc57e35",
            "5de791fe",
            "5d338352",
            "c13f3419",
            "6fdeb241",
            "8abb615a",
            "6bb7d018",
            "33cf3d2f",
            "a3a22b82",
            "eda63feb");

    public static final String LATEST = ALL.get(ALL.size() - 1);

    private static final Path DIRECTORY =
            Path.of(System.getProperty("releases.dir", "target/releases")).toAbsolutePath();

    private Releases() {}

    /** The releases from this one on, without the latest. */
    public static List<String> olderFrom(String first) {
        return ALL.subList(ALL.indexOf(first), ALL.size() - 1);
    }

    /** The source tree of a release. */
    public static Path source(String commit) {
        return jar(commit).resolve("../..").normalize();
    }

    /** The packaged jar of a release. */
    public static Path jar(String commit) {
        Path tree = DIRECTORY.resolve(commit);
        return ProcessLock.holding(DIRECTORY.resolve(commit + ".lock"), () -> {
            if (!Files.exists(tree.resolve("built"))) {
                build(commit, Files.createDirectories(tree));
            }
            return tree.resolve("target/mqtt-dq.jar");
        });
    }

    private static void build(String commit, Path tree) throws IOException {
        Programs.require("git");
        Path log = DIRECTORY.resolve(commit + ".log");
        // Error Prone does not change the classes, and takes most of the build time.
        String script = """
                git archive "$0" | tar -x -C "$1"
                cd "$1"
                grep -v -e -Xplugin:ErrorProne pom.xml > pom.tmp
                mv pom.tmp pom.xml
                export MAVEN_OPTS="${MAVEN_OPTS-} -XX:TieredStopAtLevel=1"
                ./mvnw -B -q package -Dmaven.test.skip=true -Dspotless.check.skip=true -Dcyclonedx.skip=true -Denforcer.skip=true
                touch built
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
