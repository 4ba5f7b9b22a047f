package dev.mqttdq.testkit;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.springframework.util.FileSystemUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * The arguments of {@code java} that start the service. As in the packages and the container image, a jar is extracted
 * and gets a class-data archive, which cuts the processor time of a start to a third. With {@code -Dservice.jar} or
 * {@code -Dservice.archive.skip}, jars run as they are.
 */
final class ServiceCommand {

    static final Path PACKAGED = Path.of("target", "mqtt-dq.jar");

    private static final String PLAIN_JAR = System.getProperty("service.jar", "");
    private static final String MAIN = "dev.mqttdq.MqttDqApplication";

    /** A start then touches less new memory, which saves a tenth of its processor time. */
    private static final String SMALL_YOUNG_GENERATION = "-Xmn32m";

    /** Fills a directory, and returns the arguments that run its content. */
    private interface Unpacker {
        List<String> into(Path directory) throws IOException;
    }

    private ServiceCommand() {}

    /** The code under test: the packaged jar if this build has made it, and otherwise the compiled classes. */
    static List<String> current() {
        if (!PLAIN_JAR.isEmpty()) {
            return plain(Path.of(PLAIN_JAR));
        }
        return Boolean.getBoolean("service.packaged") ? of(PACKAGED) : compiled();
    }

    static List<String> plain(Path jar) {
        return List.of("-jar", jar.toAbsolutePath().toString());
    }

    static List<String> of(Path jar) {
        if (!PLAIN_JAR.isEmpty() || Boolean.getBoolean("service.archive.skip")) {
            return plain(jar);
        }
        return archived(jar.resolveSibling("service-start"), jar, directory -> {
            List<String> command = new ArrayList<>(ServiceProcess.java());
            Path app = directory.resolve("app");
            command.addAll(
                    List.of("-Djarmode=tools", "-jar", jar.toString(), "extract", "--destination", app.toString()));
            File log = directory.resolve("extract.log").toFile();
            Process extract = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(log)
                    .start();
            if (extract.onExit().join().exitValue() != 0) {
                throw new IOException("cannot extract " + jar + "; see " + log);
            }
            return plain(app.resolve(jar.getFileName()));
        });
    }

    private static List<String> compiled() {
        List<Path> entries = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of)
                .toList();
        Path classes = entries.stream()
                .filter(entry -> Files.exists(entry.resolve("dev/mqttdq/MqttDqApplication.class")))
                .findFirst()
                .orElseThrow();
        return archived(Path.of("target", "service-start-classes"), classes, directory -> {
            // An archive can hold only the classes of jars.
            String jar = directory.resolve("classes.jar").toString();
            ToolProvider.findFirst("jar")
                    .orElseThrow()
                    .run(System.out, System.err, "--create", "--file", jar, "-C", classes.toString(), ".");
            Predicate<String> delivered = delivered(classes);
            String libraries = entries.stream()
                    .filter(entry -> delivered.test(String.valueOf(entry.getFileName())))
                    .map(Path::toString)
                    .collect(Collectors.joining(File.pathSeparator));
            return List.of("-cp", jar + File.pathSeparator + libraries, MAIN);
        });
    }

    /** Matches the file names of the libraries that are packaged. */
    private static Predicate<String> delivered(Path classes) {
        Path list = classes.resolve("META-INF/sbom/application.cdx.json");
        if (!Files.exists(list)) {
            // The default build writes no SBOM. The embedded broker would bring its own logging.
            return file -> file.endsWith(".jar") && !file.startsWith("hivemq-community-edition");
        }
        // Versions are ignored, because the list may be left from a build before an update.
        Set<String> names = JsonMapper.shared()
                .readTree(list)
                .path("components")
                .valueStream()
                .map(library -> library.path("name").asString())
                .collect(Collectors.toSet());
        return file -> file.endsWith(".jar") && names.contains(file.replaceFirst("-\\d.*", ""));
    }

    /** Reuses the archive in {@code cache} until {@code source} changes. */
    private static List<String> archived(Path cache, Path source, Unpacker unpacker) {
        return ProcessLock.holding(cache.resolveSibling(cache.getFileName() + ".lock"), () -> {
            // Absolute, because an archive is valid only for the class path that it was made with.
            Path directory = cache.toAbsolutePath().resolve(fingerprint(source));
            Path arguments = directory.resolve("arguments");
            if (Files.notExists(arguments)) {
                FileSystemUtils.deleteRecursively(cache);
                List<String> start = unpacker.into(Files.createDirectories(directory));
                Path archive = directory.resolve("classes.jsa");
                train(start, archive);
                Path written = Files.write(
                        directory.resolve("arguments.new"),
                        Stream.concat(
                                        Stream.of("-XX:SharedArchiveFile=" + archive, SMALL_YOUNG_GENERATION),
                                        start.stream())
                                .toList());
                Files.move(written, arguments, StandardCopyOption.ATOMIC_MOVE);
            }
            return Files.readAllLines(arguments);
        });
    }

    /** Depends on the content, because a reproducible build gives every jar the same modification time. */
    static String fingerprint(Path source) throws IOException {
        CRC32C checksum = new CRC32C();
        try (Stream<Path> files = Files.walk(source);
                OutputStream content = new CheckedOutputStream(OutputStream.nullOutputStream(), checksum)) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                content.write(file.toAbsolutePath().toString().getBytes(StandardCharsets.UTF_8));
                Files.copy(file, content);
            }
        }
        return Integer.toHexString(Objects.hash(checksum.getValue(), System.getProperty("java.vm.version")));
    }

    /** Runs a bridge, a queue and both HTTP ports, so that the archive has the classes that most tests load. */
    private static void train(List<String> start, Path archive) throws IOException {
        String name = "training-" + Integer.toHexString(archive.hashCode());
        try (ScriptedPeer broker = ScriptedPeer.started();
                ServiceProcess service = ServiceProcess.builder(name, archive.resolveSibling("data"))
                        .command(start)
                        .jvmOption("-XX:ArchiveClassesAtExit=" + archive)
                        .config("""
                                local.server = "%1$s"
                                remotes.cloud.server = "%1$s"
                                bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "b/${topic}" }
                                queues { declare.jobs.topic_filter = "a/#", listener.port = %2$d }
                                """.formatted(broker.address(), Ports.free()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");
            service.json("/bridges");
            service.management("/actuator/prometheus");
            // Java writes the archive as it exits, which can take over a minute beside other tests.
            service.terminate(Duration.ofMinutes(5));
        }
        if (Files.notExists(archive)) {
            throw new IOException("Java wrote no class-data archive; see target/service-logs/" + name + ".log");
        }
    }
}
