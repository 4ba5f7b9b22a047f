package dev.mqttdq.store.disk.journal;

import static dev.mqttdq.store.QueueFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.store.disk.journal.JournalFile.Linger;
import dev.mqttdq.store.disk.journal.JournalFile.Member;
import dev.mqttdq.store.disk.log.FaultyDisk;
import dev.mqttdq.store.engine.SettledOffsets;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two members of a ring of 16 pages. The first has a durable entry that it still needs. */
class JournalFileTest {

    private final FaultyDisk disk = new FaultyDisk();
    private final AtomicInteger wakeUps = new AtomicInteger();

    private Path file;
    private Member first;
    private Member second;

    @BeforeEach
    void join(@TempDir Path directory) {
        file = directory.resolve(SharedJournals.FILE);
        JournalFile journal = journal(Linger.NONE);
        first = journal.join(0, wakeUps::incrementAndGet);
        second = journal.join(1, () -> {});
        assertThat(add(first)).isTrue();
        first.sync(false);
    }

    @AfterEach
    void leave() {
        first.leave();
        second.leave();
    }

    private JournalFile journal(Linger linger) {
        return new JournalFile(file, disk, JournalFile.STEP_BYTES, linger, InstantSource.system());
    }

    private static boolean add(Member member) {
        return member.add(List.of(JournalEntry.ofCheckpoint(member.partition(), new SettledOffsets(0), 1)));
    }

    private List<Integer> partitionsInFile() throws IOException {
        return JournalPages.decode(file, Files.readAllBytes(file)).stream()
                .map(JournalEntry::partition)
                .toList();
    }

    private static CompletableFuture<Void> inNewThread(Runnable action) {
        return CompletableFuture.runAsync(action, task -> new Thread(task).start());
    }

    @Test
    void anFsyncDoesNotCoverAWriteMadeDuringIt() {
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> written = new CompletableFuture<>();
        AtomicInteger fsyncs = new AtomicInteger();
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeForce(Path forced) {
                fsyncs.incrementAndGet();
                entered.complete(null);
                await(written);
            }
        });
        add(first);
        CompletableFuture<Void> synced = inNewThread(() -> first.sync(false));
        await(entered);

        assertThat(add(second)).isTrue();
        written.complete(null);
        await(synced);

        assertThat(first.isSynced()).isTrue();
        assertThat(second.isSynced()).isFalse();
        second.sync(false);
        assertThat(fsyncs).hasValue(2);
    }

    /** Linux reports a failed write only once, so the fsync itself succeeds. */
    @Test
    void anFsyncFailsIfAnotherMembersWriteFailedDuringIt() {
        add(first);
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void duringDataSync(Path synced) {
                assertThatThrownBy(() -> add(second)).hasMessageContaining("Input/output error");
            }

            @Override
            public void beforeWrite(Path written, long position, ByteBuffer bytes) throws IOException {
                throw new IOException("Input/output error");
            }
        });

        assertThatThrownBy(() -> first.sync(false)).hasMessageContaining("Input/output error");
        assertThat(first.isSynced()).isFalse();
    }

    @Test
    void theRingStopsAtAnotherMembersEntryUntilThatIsReleased() throws IOException {
        for (int page = 0; page < 40 && add(second); page++) {
            second.sync(false);
            second.releaseCheckpoints();
        }

        assertThat(partitionsInFile()).contains(0);
        assertThat(wakeUps).hasValue(1);
        assertThat(add(second)).isFalse();
        first.releaseCheckpoints();
        assertThat(add(second)).isTrue();
    }

    @Test
    void theLastMemberKeepsAFileThatAnotherStillNeeds() throws IOException {
        leave();

        assertThat(partitionsInFile()).containsExactly(0);
    }

    @Test
    void aFailedFileIsCreatedAgainOnlyWhenNoMemberNeedsIt() throws IOException {
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeWrite(Path written, long position, ByteBuffer bytes) throws IOException {
                throw new IOException("Input/output error");
            }
        });
        assertThatThrownBy(() -> add(second)).hasMessageContaining("Input/output error");
        disk.watch(new FaultyDisk.Watcher() {});

        assertThat(add(second)).isFalse();
        assertThat(partitionsInFile()).containsExactly(0);
        assertThat(first.isUnderPressure()).isTrue();

        first.releaseCheckpoints();
        assertThat(add(second)).isTrue();
        assertThat(partitionsInFile()).containsExactly(1);
    }

    @Test
    void aLockedFileIsNeitherTruncatedNorDeleted() throws IOException {
        Member intruder = journal(Linger.NONE).join(2, () -> {});

        assertThatThrownBy(() -> add(intruder)).hasMessageContaining("has locked it");
        intruder.leave();

        assertThat(partitionsInFile()).containsExactly(0);
    }

    @Test
    void aMemberDoesNotWaitForOthersWhenTooManyThreadsAreWaiting() {
        leave();
        JournalFile journal = journal(new Linger(Duration.ofHours(1), new Semaphore(0)));
        first = journal.join(0, () -> {});
        second = journal.join(1, () -> {});
        add(first);

        await(inNewThread(() -> first.sync(true)));

        assertThat(first.isSynced()).isTrue();
    }
}
