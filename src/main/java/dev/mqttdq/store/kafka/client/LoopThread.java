package dev.mqttdq.store.kafka.client;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that repeats a blocking step until it is closed. It retries failures, and keeps the last one for the status.
 */
public final class LoopThread implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(LoopThread.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final String action;
    private final Duration interval;
    private final Runnable step;
    private final Runnable cleanUp;
    private final Thread thread;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile boolean closed;
    private volatile @Nullable String problem;

    /**
     * @param action describes a failure, such as "cannot read the catalog"
     * @param cleanUp runs last, on the same thread
     */
    public LoopThread(String name, String action, Duration interval, Runnable step, Runnable cleanUp) {
        this.action = action;
        this.interval = interval;
        this.step = step;
        this.cleanUp = cleanUp;
        thread = new Thread(this::run, "kafka-" + name);
        thread.setDaemon(true);
    }

    public void start() {
        thread.start();
    }

    /** Runs the next step without waiting for the interval. */
    public void wake() {
        wakeUps.release();
    }

    /** Why the last step failed; null if it succeeded. */
    public @Nullable String problem() {
        return problem;
    }

    private void run() {
        try {
            while (!closed) {
                attempt();
                if (wakeUps.tryAcquire((problem == null ? interval : RETRY_DELAY).toNanos(), TimeUnit.NANOSECONDS)) {
                    wakeUps.drainPermits();
                }
            }
        } catch (InterruptedException e) {
            log.debug("{} was closed", thread.getName(), e);
        } finally {
            synchronized (this) {
                // Clear the interrupt flag, because Kafka clients cannot be closed on an interrupted thread.
                Thread.interrupted();
            }
            cleanUp.run();
        }
    }

    private void attempt() {
        try {
            step.run();
            problem = null;
        } catch (RuntimeException e) {
            String reason = String.valueOf(KafkaErrors.of(action, e).getMessage());
            if (!closed && !reason.equals(problem)) {
                log.error("Kafka engine: {}; retrying", reason);
            }
            problem = reason;
        }
    }

    /** Closes a producer without flushing it, also on an interrupted thread. */
    public static void closeNow(KafkaProducer<?, ?> producer) {
        try {
            producer.close(Duration.ZERO);
        } catch (InterruptException e) {
            log.debug("Not waiting for the thread of a closed producer", e);
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            if (!closed) {
                closed = true;
                thread.interrupt();
            }
        }
        try {
            thread.join(STOP_TIMEOUT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
