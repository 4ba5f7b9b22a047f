package dev.mqttdq.store.disk.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each fsync takes an hour on a virtual clock, so no wait ends by its timeout. */
class GroupCommitTest {

    private final AtomicLong nanos = new AtomicLong();
    private final GroupCommit commits = new GroupCommit(Duration.ofHours(1), nanos::get);
    private final Set<String> written = ConcurrentHashMap.newKeySet();
    private final List<Set<String>> fsyncs = new CopyOnWriteArrayList<>();
    private final Semaphore device = new Semaphore(2);

    @BeforeEach
    void learnThatTheDeviceIsSlow() {
        commit("a", "first");
        commit("b", "second");
        fsyncs.clear();
    }

    private void commit(String partition, String write) {
        written.add(write);
        commits.commit(partition, () -> !written.contains(write), () -> {
            Set<String> covered = Set.copyOf(written);
            device.acquireUninterruptibly();
            nanos.addAndGet(Duration.ofHours(1).toNanos());
            fsyncs.add(covered);
            written.removeAll(covered);
        });
    }

    private static Thread runUntilBlocked(Runnable action) {
        Thread thread = new Thread(action);
        thread.setDaemon(true);
        thread.start();
        await().until(() ->
                Set.of(Thread.State.WAITING, Thread.State.TIMED_WAITING).contains(thread.getState()));
        return thread;
    }

    @Test
    void allThatArrivesDuringAnFsyncSharesTheNextOne() {
        Thread first = runUntilBlocked(() -> commit("a", "a1"));
        Thread early = runUntilBlocked(() -> commit("b", "b1"));

        device.release(10);
        await().until(() -> !first.isAlive());
        assertThat(early.isAlive()).as("its write is not durable yet").isTrue();
        commit("a", "a2");

        await().until(() -> !early.isAlive());
        assertThat(fsyncs).containsExactly(Set.of("a1"), Set.of("a2", "b1"));
    }

    @Test
    void aPartitionFormsItsBatchAfterTheFsyncInProgress() {
        assertThat(commits.awaitFlush("a")).as("a single publisher waits").isFalse();
        runUntilBlocked(() -> commit("a", "a1"));
        Thread collecting = runUntilBlocked(() -> commits.awaitFlush("b"));

        // This fsync turns out to be fast, so no pause follows.
        nanos.addAndGet(-Duration.ofHours(1).toNanos());
        device.release();

        await().until(() -> !collecting.isAlive());
        assertThat(fsyncs).containsExactly(Set.of("a1"));
    }

    @Test
    void aFailedFsyncCompletesNoOtherCommit() {
        AtomicInteger failures = new AtomicInteger();
        for (String partition : List.of("a", "b")) {
            runUntilBlocked(() -> {
                assertThatThrownBy(() -> commits.commit(partition, () -> false, () -> {
                            device.acquireUninterruptibly();
                            throw new IllegalStateException("failed");
                        }))
                        .hasMessage("failed");
                failures.incrementAndGet();
            });
        }

        device.release(2);

        await().until(() -> failures.get() == 2);
    }
}
