package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.file.Disk;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.queues.ScriptedLoop;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoredSessionsTest {

    private static final int MAX_SESSIONS = 10;
    private static final Options PLAIN = new Options(0, false, false);

    private final ScriptedLoop loop = new ScriptedLoop();
    private final Queue<Runnable> writes = new ArrayDeque<>();
    private Path path;
    private SessionFile file;
    private StoredSessions sessions;
    private boolean diskFull;

    @BeforeEach
    void createFile(@TempDir Path directory) {
        path = directory.resolve(SessionFile.KEY);
        file = new SessionFile(new DiskCatalog(directory, new Disk() {
            @Override
            public FileChannel create(Path created) throws IOException {
                requireSpace();
                return Disk.super.create(created);
            }

            @Override
            public FileChannel open(Path opened) throws IOException {
                requireSpace();
                return Disk.super.open(opened);
            }
        }));
        start();
    }

    private void requireSpace() throws IOException {
        if (diskFull) {
            throw new IOException("No space left on device");
        }
    }

    private void start() {
        sessions = new StoredSessions(loop, () -> MAX_SESSIONS);
        sessions.open(
                file,
                file.read(MAX_SESSIONS),
                writes::add,
                name -> name.clientId().equals("connected"));
    }

    private static StoredSession session(String client, String topic) {
        return new StoredSession(new ClientName(null, client), Duration.ofHours(1), Map.of(topic, PLAIN));
    }

    private void pass(Duration time) {
        loop.advance(time);
        while (!writes.isEmpty()) {
            writes.remove().run();
            loop.run();
        }
    }

    private void store(StoredSession session) {
        sessions.update(session);
        pass(StoredSessions.FLUSH_DELAY);
    }

    private List<StoredSession> read() {
        return file.read(MAX_SESSIONS).sessions();
    }

    @Test
    void readsAndWritesVersion1() throws IOException {
        Path fixture = Path.of("src/test/upgrade/listener-sessions-1.jsonl");
        Files.copy(fixture, path);

        SessionFile.Content content = file.read(MAX_SESSIONS);

        assertThat(content.problem()).isNull();
        assertThat(content.sessions())
                .containsExactly(
                        new StoredSession(
                                new ClientName("pump-3", "pümp \"3\""),
                                Duration.ofDays(7),
                                Map.of("devices/pump-3/cmd/#", PLAIN)),
                        new StoredSession(
                                new ClientName(null, "worker"),
                                Duration.ofMinutes(1),
                                Map.of("$share/b/b/#", new Options(7, true, true), "$queue/a", PLAIN)));
        assertThat(content.sessions().get(1).subscriptions().keySet()).containsExactly("$share/b/b/#", "$queue/a");
        file.replace(content.sessions());
        assertThat(Files.readAllLines(path)).hasSize(3).isSubsetOf(Files.readAllLines(fixture));
    }

    @Test
    void theListenersThreadWritesNothingItself() {
        sessions.update(session("a", "$queue/q"));
        loop.advance(StoredSessions.FLUSH_DELAY);

        assertThat(path).doesNotExist();
        assertThat(writes).hasSize(1);
    }

    @Test
    void theChangesOfOneSecondAppendOneLineForEachSession() throws IOException {
        store(session("a", "$queue/q"));

        sessions.update(session("a", "$queue/first"));
        store(session("a", "$queue/second"));

        assertThat(Files.readAllLines(path)).hasSize(3);
        assertThat(read()).containsExactly(session("a", "$queue/second"));
    }

    @Test
    void anUnchangedSessionIsNotWrittenAgainEvenAfterARestart() {
        store(session("a", "$queue/q"));
        start();

        sessions.update(session("a", "$queue/q"));
        loop.advance(StoredSessions.FLUSH_DELAY);

        assertThat(writes).isEmpty();
    }

    @Test
    void theFileStaysNearTheSizeOfItsSessions() throws IOException {
        String longName = "$queue/q/" + "x".repeat(5_000);
        for (int change = 0; change < 50; change++) {
            store(session("a", longName + change));
            assertThat(Files.size(path)).isLessThan(StoredSessions.SPARE_BYTES + 3L * longName.length());
        }

        assertThat(read()).containsExactly(session("a", longName + 49));
    }

    @Test
    void aHangingWriteIsFollowedByOnlyOneMore() {
        sessions.update(session("a", "$queue/first"));
        for (int second = 0; second < 5; second++) {
            loop.advance(StoredSessions.FLUSH_DELAY);
            sessions.update(session("a", "$queue/q" + second));
        }
        CompletableFuture<Void> shutdown = sessions.flush();
        assertThat(writes).hasSize(1);
        assertThat(shutdown).isNotDone();

        pass(Duration.ZERO);

        assertThat(shutdown).isCompleted();
        assertThat(read()).containsExactly(session("a", "$queue/q4"));
    }

    @Test
    void aFailedWriteLeavesNoOutdatedSubscription() {
        store(session("a", "$queue/old"));
        diskFull = true;

        store(session("a", "$queue/new"));

        assertThat(read()).isEmpty();
        assertThat(sessions.warnings()).singleElement().asString().contains("cannot store", SessionFile.KEY);
    }

    @Test
    void aRetryStoresAllSessionsAndClearsTheWarning() {
        store(session("a", "$queue/q"));
        diskFull = true;
        store(session("b", "$queue/q"));
        pass(BackOff.STEADY);

        diskFull = false;
        pass(BackOff.STEADY);

        assertThat(read()).containsExactly(session("a", "$queue/q"), session("b", "$queue/q"));
        assertThat(sessions.warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "\0\0\0",
                "null",
                "{\"client\":\"x\",\"expiry_s\":1,\"subscr",
                "{\"client\":\"a\",\"expiry_s\":1}",
                "{\"expiry_s\":1,\"subscriptions\":[{\"topic\":\"t\"}]}",
                "{\"client\":\"x\",\"expiry_s\":-1,\"subscriptions\":[{\"topic\":\"t\"}]}",
                "{\"client\":\"x\",\"expiry_s\":1,\"subscriptions\":[{\"topic\":\"a/#/b\"}]}",
                "{\"client\":\"x\",\"expiry_s\":1,\"subscriptions\":[{\"topic\":\"t\",\"id\":268435456}]}"
            })
    void aDamagedLineIsSkippedReportedAndRemoved(String line) throws IOException {
        store(session("a", "$queue/q"));
        Files.writeString(path, line + "\n", StandardOpenOption.APPEND);
        file.append(List.of(session("b", "$queue/q")));

        start();

        assertThat(sessions.warnings()).singleElement().asString().contains("damaged in 1 of 4 lines");
        pass(WarningKind.EVENT_VISIBLE);
        assertThat(sessions.warnings()).isEmpty();
        assertThat(file.read(MAX_SESSIONS))
                .isEqualTo(new SessionFile.Content(
                        List.of(session("a", "$queue/q"), session("b", "$queue/q")), null, false));
    }

    @Test
    void aLastLineWithoutItsEndDoesNotDamageTheNext() throws IOException {
        store(session("a", "$queue/q"));
        Files.writeString(path, Files.readString(path).strip());
        start();

        store(session("b", "$queue/q"));

        assertThat(read()).containsExactly(session("a", "$queue/q"), session("b", "$queue/q"));
    }

    @Test
    void anUnreadableFileIsReported() throws IOException {
        Files.createDirectory(path);

        start();

        assertThat(sessions.warnings()).singleElement().asString().contains("cannot read", SessionFile.KEY);
    }

    @Test
    void aNewerFileIsReportedAndLeftAsItIs() throws IOException {
        String newer = "{\"version\":2}\n{\"client\":\"a\",\"expiry_s\":1,\"subscriptions\":[{\"topic\":\"t\"}]}\n";
        Files.writeString(path, newer);
        start();

        store(session("b", "$queue/q"));

        assertThat(read()).isEmpty();
        assertThat(path).hasContent(newer);
        assertThat(sessions.warnings()).singleElement().asString().contains("newer version");
    }

    @Test
    void onlyTheLatestSessionsAreRead() {
        List<StoredSession> all = IntStream.range(0, MAX_SESSIONS + 2)
                .mapToObj(number -> session("c" + number, "$queue/q"))
                .toList();
        file.replace(all);

        assertThat(read()).isEqualTo(all.subList(2, all.size()));
    }

    @Test
    void sessionsBeyondTheLimitAreReportedAtTheStart() {
        file.replace(IntStream.rangeClosed(0, MAX_SESSIONS)
                .mapToObj(number -> session("c" + number, "$queue/q"))
                .toList());

        start();

        assertThat(sessions.warnings()).singleElement().asString().contains("allows only the latest 10");
    }

    @Test
    void aCrashFindsAConnectedClientAmongTheLatest() {
        store(session("connected", "$queue/q"));

        for (int number = 1; number < MAX_SESSIONS; number++) {
            store(session("random-" + number, "$queue/q"));
        }

        assertThat(read().indexOf(session("connected", "$queue/q"))).isGreaterThan(MAX_SESSIONS / 2);
    }

    @Test
    void aFullDiskAtShutdownKeepsTheStoredSessions() {
        IntStream.range(0, MAX_SESSIONS).forEach(number -> store(session("c" + number, "$queue/q")));
        diskFull = true;

        CompletableFuture<Void> closed = sessions.close();
        pass(Duration.ZERO);

        assertThat(closed).isCompleted();
        assertThat(read()).hasSize(MAX_SESSIONS);
    }

    @Test
    void aSessionThatOutgrowsTheLimitIsRemovedAndReported() {
        store(session("a", "$queue/q"));
        store(session("b", "$queue/q"));

        store(session("b", "$queue/q/" + "x".repeat(MAX_SESSIONS * StoredSessions.BYTES_PER_SESSION)));

        assertThat(read()).containsExactly(session("a", "$queue/q"));
        assertThat(sessions.warnings()).singleElement().asString().contains("did not store a session");
    }
}
