package dev.mqttdq.bench;

import dev.mqttdq.deployment.Dockerfile;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The ways in which users start the packaged jar, or that of the last release, for benchmarks. */
enum Launch {
    JAR("`java -jar`"),
    LAUNCHER("Launcher"),
    LOW_MEMORY("Launcher, at most 2 GB"),
    /** The Dockerfile's archive and options with the chart's options and memory limit, but without a container. */
    IMAGE("Image"),
    RELEASED_LAUNCHER("Last release: launcher"),
    RELEASED_LOW_MEMORY("Last release: launcher, at most 2 GB"),
    RELEASED_IMAGE("Last release: image");

    static final List<Launch> CURRENT = List.of(JAR, LAUNCHER, LOW_MEMORY, IMAGE);

    static final Path PACKAGED = Path.of(System.getProperty("service.jar", "target/mqtt-dq.jar"));
    private static final String JAVA_HOME = System.getProperty("java.home");
    private static final String JAVA = Path.of(JAVA_HOME, "bin", "java").toString();

    final String title;

    Launch(String title) {
        this.title = title;
    }

    /** The launches that the arguments name from the index {@code first} on. */
    static List<Launch> parse(String[] args, int first, List<Launch> defaults) {
        return args.length > first
                ? Stream.of(args).skip(first).map(Launch::valueOf).toList()
                : defaults;
    }

    static List<String> java(List<String> options) {
        return java(PACKAGED, options);
    }

    static List<String> java(Path jar, List<String> options) {
        List<String> line = new ArrayList<>(List.of(JAVA));
        line.addAll(options);
        line.addAll(List.of("-jar", jar.toString()));
        return line;
    }

    ServiceProcess.Builder applyTo(ServiceProcess.Builder service) throws IOException {
        return switch (this) {
            case JAR -> service.program(java(List.of()));
            case LAUNCHER, RELEASED_LAUNCHER -> launcher(service).env("MQTT_DQ_LOW_MEMORY", "false");
            case LOW_MEMORY, RELEASED_LOW_MEMORY -> launcher(service).env("MQTT_DQ_LOW_MEMORY", "true");
            case IMAGE, RELEASED_IMAGE -> image(service);
        };
    }

    private ServiceProcess.Builder launcher(ServiceProcess.Builder service) throws IOException {
        return service.program(List.of(install().toString()))
                .env("JAVA_HOME", JAVA_HOME)
                .env("MQTT_DQ_CACHE_DIR", home().resolve("cache").toString());
    }

    /** The command {@code mqtt-dq} of the packages. */
    List<String> command() throws IOException {
        return List.of(
                "env",
                "JAVA_HOME=" + JAVA_HOME,
                "MQTT_DQ_CACHE_DIR=" + home().resolve("cache"),
                install().toString());
    }

    /** The launcher's cache has the same content as the image's {@code /app}. */
    private ServiceProcess.Builder image(ServiceProcess.Builder service) throws IOException {
        install();
        Path app;
        try (Stream<Path> caches = Files.list(home().resolve("cache"))) {
            app = caches.findFirst().orElseThrow().resolve("app");
        }
        List<String> line = new ArrayList<>(List.of("env"));
        Dockerfile dockerfile = Dockerfile.parse(Files.readString(source().resolve("Dockerfile")));
        dockerfile.last("ENV").words().stream()
                .filter(word -> word.startsWith("MALLOC"))
                .forEach(line::add);
        line.add(JAVA);
        line.add("-XX:MaxRAM=" + find("k8s/base/statefulset.yaml", "limits:\\s+memory: (\\d+)Mi") + "m");
        line.addAll(List.of(
                find("helm/mqtt-dq/values.yaml", "^jvmOptions: \"(.*)\"").split(" ")));
        dockerfile.last("ENTRYPOINT").array().stream()
                .skip(1)
                .filter(word -> !word.startsWith("-Dimage."))
                .forEach(word -> line.add(word.replace("mqtt-dq.j", app + "/mqtt-dq.j")));
        return service.program(line);
    }

    private String find(String file, String regex) throws IOException {
        return Pattern.compile(regex, Pattern.MULTILINE)
                .matcher(Files.readString(source().resolve(file)))
                .results()
                .findFirst()
                .orElseThrow(() -> new IOException(file + " has no " + regex))
                .group(1);
    }

    /** Returns the launcher, whose archive is then current. */
    private Path install() throws IOException {
        Path launcher = Files.createDirectories(home().resolve("bin")).resolve("mqtt-dq");
        Files.copy(
                source().resolve("packaging/mqtt-dq"),
                launcher,
                StandardCopyOption.REPLACE_EXISTING,
                StandardCopyOption.COPY_ATTRIBUTES);
        Path jar = isReleased() ? Releases.jar(Releases.LATEST) : PACKAGED;
        Files.copy(jar, home().resolve("mqtt-dq.jar"), StandardCopyOption.REPLACE_EXISTING);
        ProcessBuilder build = new ProcessBuilder(launcher.toString(), "build-archive").inheritIO();
        build.environment().put("JAVA_HOME", JAVA_HOME);
        build.environment().put("MQTT_DQ_CACHE_DIR", home().resolve("cache").toString());
        if (build.start().onExit().join().exitValue() != 0) {
            throw new IOException("the launcher built no class-data archive");
        }
        return launcher;
    }

    private boolean isReleased() {
        return !CURRENT.contains(this);
    }

    private Path source() {
        return isReleased() ? Releases.source(Releases.LATEST) : Path.of("");
    }

    private Path home() {
        return Path.of("target", isReleased() ? "bench-release" : "bench-launcher")
                .toAbsolutePath();
    }
}
