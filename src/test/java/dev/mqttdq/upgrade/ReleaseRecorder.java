package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.SortedSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes the fixtures and the interface of a release; {@code src/test/upgrade/record} runs it. */
@EnabledIfSystemProperty(named = "record.release", matches = ".+")
@Execution(ExecutionMode.CONCURRENT)
class ReleaseRecorder {

    static final Path DIRECTORY = Path.of("src/test/upgrade");

    static final Path INTERFACE = DIRECTORY.resolve("interface.txt");

    static final Path SESSIONS_AND_COPIES = DIRECTORY.resolve("sessions-and-copies");

    static final Path BATCHES_AND_REPLAY = DIRECTORY.resolve("batches-and-replay");

    static final Path SITE_AND_FLEET = DIRECTORY.resolve("site-and-fleet");

    static final Path GAP_AND_LIMIT = DIRECTORY.resolve("gap-and-limit");
    static final Path UNNAMED_CONTAINER = DIRECTORY.resolve("unnamed-container");
    static final Path SHARED_JOURNAL = DIRECTORY.resolve("shared-journal");
    static final Path LISTENER_SESSIONS = DIRECTORY.resolve("listener-sessions");
    static final Path COMPRESSED_BACKLOG = DIRECTORY.resolve("compressed-backlog");

    private static final Set<String> RELEASES_BEFORE_FORMAT_4 = Set.of("9966f4f", "a2d9aea", "423ecbbd");

    /** A commit, or {@code format-<n>} for the packaged jar of the working tree. */
    private final String release = System.getProperty("record.release");

    private final boolean released = !release.startsWith("format-");

    @ParameterizedTest
    @ValueSource(strings = {"sigterm", "sigkill"})
    void fixture(String stop, @TempDir Path directory) throws IOException {
        Path data = directory.resolve("data");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = StoredState.strictRemote();
                StoredState state = new StoredState(release, "record-" + release + stop, data, local, remote);
                ServiceProcess old = start(state.service)) {
            state.fill(old);
            if (!release.equals("9966f4f")) {
                await().atMost(Duration.ofMinutes(3))
                        .until(() ->
                                Files.exists(data.resolve("history")) && Files.exists(data.resolve("queue-history")));
            }
            if (stop.equals("sigterm")) {
                old.terminate();
            }
        }
        zip(data, DIRECTORY.resolve(release + "-" + stop + ".zip"));
    }

    @Test
    void sessionsAndCopies(@TempDir Path directory) throws IOException {
        assumeFalse(RELEASES_BEFORE_FORMAT_4.contains(release), "earlier formats have no such data");
        Path data = directory.resolve("data");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto remote = Mosquitto.started();
                SessionsAndCopies state = new SessionsAndCopies(local, remote, true)) {
            ServiceProcess.Builder builder = ServiceProcess.builder("record-" + release + "-sessions", data)
                    .property("mqtt-dq.node-name", "gateway")
                    .property("mqtt-dq.local.server", local.address())
                    .config(state.config());
            try (ServiceProcess old = start(builder)) {
                state.fill(old);
                old.kill();
            }
        }
        zip(data, Files.createDirectories(SESSIONS_AND_COPIES).resolve(release + ".zip"));
    }

    @Test
    void batchesAndReplay(@TempDir Path directory) throws IOException {
        assumeFalse(RELEASES_BEFORE_FORMAT_4.contains(release), "earlier formats have no such data");
        Path data = directory.resolve("data");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto far = Mosquitto.started();
                ServiceProcess old = start(BatchesAndReplay.service("record-batches", data, local, far))) {
            BatchesAndReplay.fill(old, local);
        }
        zip(data, Files.createDirectories(BATCHES_AND_REPLAY).resolve(release + ".zip"));
    }

    @Test
    void siteAndFleet(@TempDir Path directory) throws IOException {
        assumeFalse(RELEASES_BEFORE_FORMAT_4.contains(release), "earlier formats have no such data");
        Path data = directory.resolve("data");
        try (Mosquitto local = Mosquitto.started();
                Mosquitto cloud = Mosquitto.started();
                ServiceProcess old = start(SiteAndFleet.service("record-fleet", data, local, cloud))) {
            SiteAndFleet.fill(old, cloud);
            old.terminate();
        }
        zip(data, Files.createDirectories(SITE_AND_FLEET).resolve(release + ".zip"));
    }

    @Test
    void gapAndLimit(@TempDir Path directory) throws IOException {
        assumeFalse(
                RELEASES_BEFORE_FORMAT_4.contains(release) || release.equals("691928e9"),
                "earlier releases have no such data");
        Path data = directory.resolve("data");
        try (GapAndLimit state = new GapAndLimit("record-gap", data);
                ServiceProcess old = start(state.service)) {
            state.fill(old);
            old.terminate();
        }
        zip(data, Files.createDirectories(GAP_AND_LIMIT).resolve(release + ".zip"));
    }

    @Test
    void unnamedContainer(@TempDir Path directory) throws IOException, InterruptedException {
        assumeFalse(
                released && Releases.ALL.indexOf(release) < Releases.ALL.indexOf("c08f05df"),
                "earlier releases have no such data");
        Path data = directory.resolve("data");
        try (UnnamedContainer state = new UnnamedContainer("record-container", data);
                ServiceProcess old = start(state.service)) {
            state.fill(old);
            old.terminate();
        }
        zip(data, Files.createDirectories(UNNAMED_CONTAINER).resolve(release + ".zip"));
    }

    @Test
    void sharedJournal(@TempDir Path directory) throws IOException {
        assumeFalse(
                released && Releases.ALL.indexOf(release) < Releases.ALL.indexOf("a4d19e65"),
                "earlier releases share a journal only with a commit interval");
        Path data = directory.resolve("data");
        try (SharedJournal state = new SharedJournal("record-journal", data, SharedJournal.PARTITIONS);
                ServiceProcess old = start(state.service)) {
            state.fillAndKill(old);
        }
        zip(data, Files.createDirectories(SHARED_JOURNAL).resolve(release + ".zip"));
    }

    @Test
    void listenerSessions(@TempDir Path directory) throws IOException {
        assumeFalse(
                released && Releases.ALL.indexOf(release) < Releases.ALL.indexOf("8abb615a"),
                "earlier releases store no sessions");
        Path data = directory.resolve("data");
        try (ListenerSessions state = new ListenerSessions("record-listener", data);
                ServiceProcess old = start(state.service)) {
            state.fillAndKill(old);
        }
        zip(data, Files.createDirectories(LISTENER_SESSIONS).resolve(release + ".zip"));
    }

    @Test
    void compressedBacklog(@TempDir Path directory) throws IOException {
        assumeFalse(
                released && Releases.ALL.indexOf(release) < Releases.ALL.indexOf("6bb7d018"),
                "earlier releases compress nothing");
        Path data = directory.resolve("data");
        try (CompressedBacklog state = new CompressedBacklog("record-compressed", data)) {
            state.fillAndKill(() -> start(state.service));
        }
        zip(data, Files.createDirectories(COMPRESSED_BACKLOG).resolve(release + ".zip"));
    }

    private ServiceProcess start(ServiceProcess.Builder service) {
        return (released ? service.release(release) : service.packaged())
                .start()
                .awaitReady();
    }

    private static void zip(Path data, Path zip) {
        assertThat(ToolProvider.findFirst("jar")
                        .orElseThrow()
                        .run(System.out, System.err, "cMf", zip.toString(), "-C", data.toString(), "."))
                .isZero();
    }

    @Test
    void publicInterface(@TempDir Path directory) throws IOException {
        assumeTrue(release.equals(Releases.LATEST), "only the interface of the last release is promised");
        SortedSet<String> entries = PublicInterface.of(
                Releases.source(release),
                ServiceProcess.builder("record-" + release, directory.resolve("data"))
                        .release(release));
        addCommands("", entries);
        assertThat(entries).anyMatch(entry -> entry.startsWith("cli drain"));
        Files.write(INTERFACE, entries);
    }

    /** Adds a command and, recursively, the subcommands that its help lists. */
    private void addCommands(String command, SortedSet<String> entries) throws IOException {
        String[] help = PublicInterface.run(
                        Releases.jar(release), (command + " --help").strip().split(" "))
                .output()
                .split("(?m)^Commands:$");
        if (!command.isEmpty()) {
            entries.add("cli" + command + flags(help[0]));
        }
        Matcher subcommand = Pattern.compile("(?m)^  ([a-z][a-z-]+)").matcher(help.length > 1 ? help[1] : "");
        while (subcommand.find()) {
            addCommands(command + " " + subcommand.group(1), entries);
        }
    }

    private static String flags(String usage) {
        return Pattern.compile("--[a-z-]+")
                .matcher(usage)
                .results()
                .map(flag -> " " + flag.group())
                .distinct()
                .collect(Collectors.joining());
    }
}
