package dev.mqttdq.version;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Properties;

/**
 * Identifies a build. It reads the files behind {@code /actuator/info} itself, because commands run without Spring.
 *
 * @param version the version in {@code pom.xml}, or {@code development} if Maven did not build the classes
 * @param commit the abbreviated Git commit, with {@code -dirty} if files were changed, or {@code unknown} for a source
 *     archive
 */
public record BuildInfo(String version, String commit) {

    private static final Properties BUILD = load("/META-INF/build-info.properties");

    public static final BuildInfo CURRENT = of(BUILD, load("/git.properties"));

    /** The {@code project.build.outputTimestamp} of {@code pom.xml}; the epoch if Maven did not build the classes. */
    public static final Instant TIME = Instant.parse(BUILD.getProperty("build.time", Instant.EPOCH.toString()));

    static BuildInfo of(Properties build, Properties git) {
        String commit = git.getProperty("git.commit.id.abbrev", "unknown");
        return new BuildInfo(
                build.getProperty("build.version", "development"),
                Boolean.parseBoolean(git.getProperty("git.dirty")) ? commit + "-dirty" : commit);
    }

    private static Properties load(String resource) {
        Properties properties = new Properties();
        try (InputStream in = BuildInfo.class.getResourceAsStream(resource)) {
            if (in != null) {
                properties.load(in);
            }
            return properties;
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot read " + resource, e);
        }
    }

    /** Describes the build, for example {@code 0.3.0 (commit 423ecbb)}. */
    public String describe() {
        return version + " (commit " + commit + ")";
    }
}
