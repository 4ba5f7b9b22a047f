package dev.mqttdq.store.partition;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requests of other threads to a partition's thread, in order. Callers bound its size, by limiting their
 * outstanding requests. Thread-safe.
 */
final class Inbox {

    private static final Logger LOG = LoggerFactory.getLogger(Inbox.class);

    private List<Runnable> requests = new ArrayList<>();
    private boolean closed;
    /** Schedules the partition on a thread; null unless it is <i>parked</i>, which means idle and without a thread. */
    private @Nullable Runnable unpark;

    /** Adds a request; false if the inbox is closed. */
    synchronized boolean offer(Runnable request) {
        if (!closed) {
            requests.add(request);
            wake();
        }
        return !closed;
    }

    /** Adds the completion of a write. Accepted after closing too, because the final writes need it. */
    synchronized void complete(Runnable completion) {
        requests.add(completion);
        wake();
    }

    /**
     * Adds a request that is not urgent. It wakes a parked partition, but otherwise waits for the next request or for
     * the timeout of {@link #take}.
     */
    synchronized void offerLazily(Runnable request) {
        if (!closed) {
            requests.add(request);
            if (unpark != null) {
                wake();
            }
        }
    }

    /** Removes all requests. If there are none, waits for one up to the timeout, and may return early. */
    synchronized List<Runnable> take(long nanos) {
        if (requests.isEmpty()) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, nanos);
            } catch (InterruptedException e) {
                // The interrupt flag is not restored, because it would close the files at the next write.
                LOG.debug("an interrupt of a partition's thread is ignored", e);
            }
        }
        List<Runnable> taken = requests;
        requests = new ArrayList<>();
        return taken;
    }

    /** Adds a last request and refuses later ones. */
    synchronized void close(Runnable last) {
        offer(last);
        closed = true;
    }

    /**
     * Marks the partition as parked, unless there are requests. Returns whether it did.
     *
     * @param onRequest runs once, with the next request
     */
    synchronized boolean tryPark(Runnable onRequest) {
        if (!requests.isEmpty()) {
            return false;
        }
        unpark = onRequest;
        return true;
    }

    private synchronized void wake() {
        Runnable onRequest = unpark;
        unpark = null;
        if (onRequest == null) {
            notifyAll();
        } else {
            onRequest.run();
        }
    }
}
