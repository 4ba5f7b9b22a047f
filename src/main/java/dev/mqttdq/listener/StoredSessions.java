package dev.mqttdq.listener;

import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link SessionFile} up to date. It collects changes for one second, and then hands them to another thread,
 * one write at a time. A crash loses the changes since the last write. A fault of the file is reported, and affects no
 * client until the next start. Confined to the listener's thread, except for {@link #warnings}.
 */
final class StoredSessions {

    static final Duration FLUSH_DELAY = Duration.ofSeconds(1);

    /**
     * The stored sessions may take this many bytes for each session that the limit allows. Without this bound, very
     * large sessions could fill the heap when they are restored at each start.
     */
    static final int BYTES_PER_SESSION = 1024;

    /** The file is rewritten when it exceeds twice the size of its sessions by this much. */
    static final int SPARE_BYTES = 64 * 1024;

    private static final Logger log = LoggerFactory.getLogger(StoredSessions.class);

    private record Storage(SessionFile file, Executor writer, Predicate<ClientName> isConnected) {}

    private record Loss(String warning, long atNanos) {}

    private final TaskLoop loop;
    private final IntSupplier maxSessions;
    private final RepeatedWarning lossLog;
    private final RepeatedWarning failureLog;

    /** What the file should contain, the least recently used session first. */
    private final Map<ClientName, StoredSession> sessions = new LinkedHashMap<>();

    /**
     * The lines for the next append. This map stays empty once a rewrite is due, so it cannot grow without limit while
     * a write hangs.
     */
    private final Map<ClientName, StoredSession> changes = new LinkedHashMap<>();

    /** Null while sessions are only kept in memory. */
    private @Nullable Storage storage;

    private long sessionBytes;

    /** The size that the file would have if each change were appended. */
    private long fileBytes;

    /** The sessions that were added since the last rewrite, and so follow those of connected clients in the file. */
    private int appendedSessions;

    private boolean dirty;

    /** The first write replaces the file, because the last process may have left a partial line. */
    private boolean needsRewrite = true;

    private boolean flushScheduled;
    private CompletableFuture<Void> lastFlush = CompletableFuture.completedFuture(null);
    private volatile @Nullable String failure;
    private volatile @Nullable Loss lastLoss;

    StoredSessions(TaskLoop loop, IntSupplier maxSessions) {
        this.loop = loop;
        this.maxSessions = maxSessions;
        lossLog = new RepeatedWarning(loop::nanoTime);
        failureLog = new RepeatedWarning(loop::nanoTime);
    }

    /**
     * Starts storing. Call it before the first connection.
     *
     * @param writer runs the blocking writes
     */
    void open(SessionFile file, SessionFile.Content content, Executor writer, Predicate<ClientName> isConnected) {
        if (content.newer()) {
            reportFailure(content.problem() + ". Until then, sessions do not survive a restart");
            return;
        }
        storage = new Storage(file, writer, isConnected);
        content.sessions().forEach(this::add);
        if (content.problem() != null) {
            reportLoss("could not restore all sessions: " + content.problem()
                    + ". Their clients must subscribe again; no message is affected");
            markDirty();
        }
    }

    /** Records the present state of a session. An unchanged one causes no write. */
    void update(StoredSession session) {
        if (storage == null) {
            return;
        }
        StoredSession before = sessions.remove(session.name());
        if (before != null) {
            sessionBytes -= before.bytes();
        }
        if (session.isResumable() && fits(session)) {
            add(session);
            if (before == null && ++appendedSessions > maxSessions.getAsInt() / 4) {
                // After a crash, the first sessions in the file are evicted first. Appending has put many new sessions
                // behind those of clients that are still connected, so rewrite the file with the connected clients
                // last.
                needsRewrite = true;
            }
            if (!session.equals(before)) {
                changed(session);
            }
        } else if (before != null) {
            changed(StoredSession.ended(session.name()));
        }
    }

    void remove(ClientName name) {
        update(StoredSession.ended(name));
    }

    /** Removes a session to make room for another, and reports it if its client could have resumed it. */
    void evict(ClientName name, boolean resumable) {
        remove(name);
        if (resumable) {
            reportLoss("evicted the session of " + Printable.of(name.toString())
                    + ", which was offline longest of over "
                    + maxSessions.getAsInt() + ". Its client must subscribe again. Give clients fixed IDs or clean"
                    + " sessions, or raise the heap size (-Xmx)");
        }
    }

    private boolean fits(StoredSession session) {
        long maxBytes = (long) BYTES_PER_SESSION * maxSessions.getAsInt();
        if (sessionBytes + session.bytes() <= maxBytes) {
            return true;
        }
        reportLoss("did not store a session, because the stored ones have reached " + maxBytes / 1024
                + " KB. Its client must subscribe again after a restart. Raise the heap size (-Xmx)");
        return false;
    }

    private void add(StoredSession session) {
        sessions.put(session.name(), session);
        sessionBytes += session.bytes();
    }

    private void changed(StoredSession line) {
        fileBytes += line.bytes();
        if (needsRewrite || fileBytes > 2 * sessionBytes + SPARE_BYTES) {
            needsRewrite = true;
            changes.clear();
        } else {
            changes.put(line.name(), line);
        }
        markDirty();
    }

    private void markDirty() {
        dirty = true;
        scheduleFlush();
    }

    private void scheduleFlush() {
        if (!dirty || flushScheduled) {
            return;
        }
        flushScheduled = true;
        loop.schedule(
                failure == null ? FLUSH_DELAY : BackOff.STEADY,
                () -> flush().thenRun(() -> {
                    flushScheduled = false;
                    scheduleFlush();
                }));
    }

    /**
     * Writes the changes so far, after any write in progress. The result completes on the listener's thread, and never
     * exceptionally.
     */
    CompletableFuture<Void> flush() {
        lastFlush = lastFlush.thenCompose(previous -> write());
        return lastFlush;
    }

    private CompletableFuture<Void> write() {
        Storage target = storage;
        if (target == null || !dirty) {
            return CompletableFuture.completedFuture(null);
        }
        Runnable write;
        if (needsRewrite) {
            List<StoredSession> all = byLastConnection(target);
            write = () -> target.file.replace(all);
            fileBytes = sessionBytes;
            appendedSessions = 0;
        } else {
            List<StoredSession> lines = List.copyOf(changes.values());
            write = () -> target.file.append(lines);
        }
        changes.clear();
        dirty = false;
        needsRewrite = false;
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture.runAsync(write, target.writer)
                .whenCompleteAsync(
                        (result, error) -> {
                            if (error == null) {
                                written();
                            } else {
                                retryLater(error);
                            }
                            done.complete(null);
                        },
                        loop::execute);
        return done;
    }

    private List<StoredSession> byLastConnection(Storage target) {
        return sessions.values().stream()
                .sorted(Comparator.comparing(session -> target.isConnected.test(session.name())))
                .toList();
    }

    /**
     * Writes the last changes at shutdown. A reconnect alone writes nothing, so the order in the file may be outdated.
     * If there are so many sessions that the next run may have to evict some, the file is therefore rewritten with the
     * most recently connected clients last. The result never completes exceptionally.
     */
    CompletableFuture<Void> close() {
        return flush().thenCompose(flushed -> {
            Storage target = storage;
            if (target == null || failure != null || sessions.size() <= maxSessions.getAsInt() / 2) {
                return CompletableFuture.completedFuture(null);
            }
            List<StoredSession> all = byLastConnection(target);
            return CompletableFuture.runAsync(() -> target.file.reorder(all), target.writer)
                    .exceptionally(error -> {
                        log.warn("Listener: cannot store the order of its sessions: {}", error.getMessage());
                        return null;
                    });
        });
    }

    private void written() {
        if (failure != null) {
            log.info("Listener: stores its sessions again");
        }
        failure = null;
    }

    private void retryLater(Throwable error) {
        String cause = error.getCause() instanceof StorageException known ? known.getMessage() : error.toString();
        reportFailure(cause + ". Check the disk. Until a retry succeeds, sessions do not survive a restart");
        needsRewrite = true;
        changes.clear();
        markDirty();
    }

    private void reportFailure(String cause) {
        failure = "the listener cannot store its sessions: " + cause;
        failureLog.warn(log, "Listener: cannot store its sessions: {}", cause);
    }

    private void reportLoss(String event) {
        lastLoss = new Loss("the listener " + event, loop.nanoTime());
        lossLog.warn(log, "Listener: {}", event);
    }

    /** The status warnings about a write failure that persists, and about a recent loss of sessions. Thread-safe. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        String lasting = failure;
        if (lasting != null) {
            warnings.add(lasting);
        }
        Loss loss = lastLoss;
        if (loss != null && loop.nanoTime() - loss.atNanos < WarningKind.EVENT_VISIBLE.toNanos()) {
            warnings.add(loss.warning);
        }
        return warnings;
    }
}
