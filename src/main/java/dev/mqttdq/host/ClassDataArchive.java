package dev.mqttdq.host;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.util.FileSystemUtils;

/**
 * Builds the CDS archive {@code mqtt-dq.jsa} beside an extracted jar, which must be the whole class path. The launcher
 * and the Dockerfile run it.
 *
 * <p>The archive has the classes of a training run that forwards a message. That run has an empty environment, its own
 * directory and its own broker, and listens only on loopback. It therefore cannot find a user's configuration or data.
 */
record ClassDataArchive(Path jar, Path directory) {

    /**
     * The timeout for each child process. It is long, because the launcher runs them at the lowest priority, possibly
     * on a slow and busy machine.
     */
    private static final long TIMEOUT_MINUTES = 60;

    /** The last line that the service logs during its start. */
    private static final String STARTED = "Web UI and REST API at";

    private static final String CONFIG = """
            local.server = "%1$s"
            remotes.training.server = "%1$s"
            bridges.training { remote = training, filter_topic = "a/#", remote_topic = "b/${topic}" }
            """;

    public static void main(String[] args) throws IOException, InterruptedException {
        Path jar = Path.of(System.getProperty("java.class.path")).toAbsolutePath();
        Path directory = Files.createDirectory(jar.resolveSibling("training"));
        try {
            ClassDataArchive archive = new ClassDataArchive(jar, directory);
            archive.train();
            archive.dump();
        } finally {
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private void train() throws IOException, InterruptedException {
        try (TrainingBroker broker = new TrainingBroker()) {
            Files.writeString(directory.resolve("training.conf"), CONFIG.formatted(broker.address()));
            Process service = start(java(
                            "-XX:TieredStopAtLevel=1",
                            "-XX:DumpLoadedClassList=classes.txt",
                            "-Djava.io.tmpdir=" + directory,
                            "-jar",
                            jar.toString(),
                            "--config=training.conf",
                            "--server.address=127.0.0.1",
                            "--server.port=0",
                            "--management.server.address=127.0.0.1",
                            "--management.server.port=0")
                    .redirectErrorStream(true));
            try (BufferedReader log = service.inputReader(StandardCharsets.UTF_8)) {
                for (String line = log.readLine(); line != null; line = log.readLine()) {
                    System.out.println(line);
                    if (line.contains(STARTED)) {
                        // Stop the service once it has forwarded a message. Use its handle for that, because
                        // Process.destroy would also close the log that is being read.
                        broker.forwarded()
                                .whenComplete(
                                        (any, failure) -> service.toHandle().destroy());
                    }
                }
            }
            int status = service.waitFor();
            if (!broker.forwarded().getNow(false)) {
                throw new IOException("the training run forwarded no message, and exited with " + status);
            }
        }
    }

    private void dump() throws IOException, InterruptedException {
        int status = start(java(
                                "-Xshare:dump",
                                "-Xlog:cds=error",
                                "-XX:SharedClassListFile=classes.txt",
                                "-XX:SharedArchiveFile=" + jar.resolveSibling("mqtt-dq.jsa"),
                                "-cp",
                                jar.toString())
                        .inheritIO())
                .waitFor();
        if (status != 0) {
            throw new IOException("java -Xshare:dump exited with " + status);
        }
    }

    private ProcessBuilder java(String... arguments) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-Xms16m", "-Xmx128m", "-XX:+UseSerialGC"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment().clear();
        builder.environment().put("MALLOC_ARENA_MAX", "1");
        builder.environment()
                .put("SPRING_SECURITY_USER_PASSWORD", UUID.randomUUID().toString());
        return builder;
    }

    private static Process start(ProcessBuilder builder) throws IOException {
        Process process = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        CompletableFuture.delayedExecutor(TIMEOUT_MINUTES, TimeUnit.MINUTES).execute(process::destroyForcibly);
        return process;
    }
}
