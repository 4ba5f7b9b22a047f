package dev.mqttdq.bench;

import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The ways in which users start the packaged jar, for benchmarks. */
enum Launch {
    JAR("`java -jar`"),
    LAUNCHER("Launcher"),
    LOW_MEMORY("Launcher, at most 2 GB");

    private static final Path PACKAGED = Path.of(System.getProperty("service.jar", "target/mqtt-dq.jar"));
    private static final Path INSTALLED = Path.of("target", "bench-launcher").toAbsolutePath();

    final String title;

    Launch(String title) {
        this.title = title;
    }

    static List<String> java(List<String> options) {
        return java(PACKAGED, options);
    }

    static List<String> java(Path jar, List<String> options) {
        List<String> line = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        line.addAll(options);
        line.addAll(List.of("-jar", jar.toString()));
        return line;
    }

    /** The launcher's next start is then like the first after an upgrade. */
    static void invalidateArchive() throws IOException {
        try (Stream<Path> caches = Files.list(INSTALLED.resolve("cache"))) {
            for (Path cache : caches.toList()) {
                Files.delete(cache.resolve("stamp"));
            }
        }
    }

    ServiceProcess.Builder applyTo(ServiceProcess.Builder service) throws IOException {
        if (this == JAR) {
            return service.program(java(List.of()));
        }
        Path launcher = Files.createDirectories(INSTALLED.resolve("bin")).resolve("mqtt-dq");
        Files.copy(
                Path.of("packaging", "mqtt-dq"),
                launcher,
                StandardCopyOption.REPLACE_EXISTING,
                StandardCopyOption.COPY_ATTRIBUTES);
        Files.copy(PACKAGED, INSTALLED.resolve("mqtt-dq.jar"), StandardCopyOption.REPLACE_EXISTING);
        ProcessBuilder build = new ProcessBuilder(launcher.toString(), "build-archive").inheritIO();
        build.environment().put("JAVA_HOME", System.getProperty("java.home"));
        build.environment().put("MQTT_DQ_CACHE_DIR", INSTALLED.resolve("cache").toString());
        if (build.start().onExit().join().exitValue() != 0) {
            throw new IOException("the launcher built no class-data archive");
        }
        return service.program(List.of(launcher.toString()))
                .env("JAVA_HOME", System.getProperty("java.home"))
                .env("MQTT_DQ_CACHE_DIR", INSTALLED.resolve("cache").toString())
                .env("MQTT_DQ_LOW_MEMORY", Boolean.toString(this == LOW_MEMORY));
    }
}
