package dev.mqttdq.lifecycle;

import dev.mqttdq.loop.ParallelTasks;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, starts and stops the units that its {@link LifecycleManager} selects. A unit that fails or opens slowly blocks
 * no other, and a directory is never opened while its previous user is stopping. Confined to the manager's thread,
 * except for {@link #isStopping}.
 */
final class UnitRunner<M extends ManagedUnit<?, ?>> {

    private static final Logger log = LoggerFactory.getLogger(UnitRunner.class);
    private static final int MAX_LOGGED_NAMES = 10;
    /** A request that creates a unit waits this long for it to open, so that the response usually shows it running. */
    static final Duration OPEN_TIMEOUT = Duration.ofSeconds(5);

    private final Waiter waiter;
    private final ParallelTasks parallel;
    private final LifecycleManager.Times times;
    private final Executor managerThread;
    private final BooleanSupplier isActive;
    private final Runnable scheduleRetry;
    /** The directories of units that are stopping. A stop continues on its own thread after the timeout. */
    private final Set<LogId> stopping = ConcurrentHashMap.newKeySet();
    /** Units whose start has not been logged yet. */
    private final List<M> started = new ArrayList<>();

    UnitRunner(
            Waiter waiter,
            ParallelTasks parallel,
            LifecycleManager.Times times,
            Executor managerThread,
            BooleanSupplier isActive,
            Runnable scheduleRetry) {
        this.waiter = waiter;
        this.parallel = parallel;
        this.times = times;
        this.managerThread = managerThread;
        this.isActive = isActive;
        this.scheduleRetry = scheduleRetry;
    }

    /** Starts the wanted units and retires the others. A unit that exceeds {@link #OPEN_TIMEOUT} starts later. */
    void start(List<M> units) {
        waiter.awaitAll(units.stream().map(this::open).toList(), OPEN_TIMEOUT);
        units.forEach(this::startIfOpen);
        logStarted();
    }

    private CompletableFuture<?> open(M unit) {
        try {
            if (isStopping(unit.directory())) {
                throw new StorageException(StorageException.Kind.LOCKED, "its last run has not ended yet");
            }
            CompletableFuture<?> opening = unit.begin();
            if (opening.isDone()) {
                startIfOpen(unit);
            } else {
                opening.whenComplete((open, failure) -> managerThread.execute(() -> {
                    startIfOpen(unit);
                    logStarted();
                }));
            }
            return opening;
        } catch (RuntimeException e) {
            failed(unit, e);
            return CompletableFuture.completedFuture(null);
        }
    }

    private void startIfOpen(M unit) {
        if (!isActive.getAsBoolean()) {
            return;
        }
        try {
            if (unit.startIfOpen()) {
                started.add(unit);
            }
        } catch (RuntimeException e) {
            failed(unit, e);
            scheduleRetry.run();
        }
    }

    /** Logs one line for any number of units. */
    private void logStarted() {
        if (!started.isEmpty()) {
            String names =
                    started.stream().limit(MAX_LOGGED_NAMES).map(M::toString).collect(Collectors.joining(", "));
            log.info(
                    "started with {} messages on disk: {}{}",
                    started.stream()
                            .mapToLong(unit -> unit.remains().remaining())
                            .sum(),
                    names,
                    started.size() > MAX_LOGGED_NAMES ? " and " + (started.size() - MAX_LOGGED_NAMES) + " others" : "");
            started.clear();
        }
    }

    private void failed(M unit, RuntimeException failure) {
        long seconds = times.retry().toSeconds();
        if (!(failure instanceof StorageException)) {
            if (unit.failed(failure.toString())) {
                log.error(
                        "{}: failed unexpectedly; retrying every {} s. Please report this bug", unit, seconds, failure);
            }
        } else if (unit.failed(String.valueOf(failure.getMessage()))) {
            log.error("{}: {}; retrying every {} s", unit, failure.getMessage(), seconds);
        }
    }

    void stop(Collection<M> units) {
        inParallel(units.stream().filter(unit -> stopping.add(unit.directory())).toList(), unit -> {
            LogId directory = unit.directory();
            try {
                unit.stop(waiter);
            } finally {
                stopping.remove(directory);
            }
        });
    }

    boolean isStopping(LogId directory) {
        return stopping.contains(directory);
    }

    void inParallel(Collection<M> units, Consumer<M> action) {
        parallel.forEach(units, action, times.stop());
    }
}
