package dev.mqttdq.store;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What other threads ask of a partition's thread, in order. As large as those who ask let it become; they bound what they
 * have under way. Thread-safe.
 */
final class Inbox {

    private static final Logger LOG = LoggerFactory.getLogger(Inbox.class);

    private List<Runnable> requests = new ArrayList<>();
    private boolean closed;
    /** Has the partition go on; null while it does not rest. */
    private @Nullable Runnable resting;

    /** Adds a request; false where the inbox is closed. */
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

    /** Adds a request that need not be done before there are others, or the partition looks again by itself. */
    synchronized void offerWithoutHaste(Runnable request) {
        if (!closed) {
            requests.add(request);
            if (resting != null) {
                wake();
            }
        }
    }

    /** Takes what there is; waits for something, the closing or the end of the time, and sometimes less long. */
    synchronized List<Runnable> take(long nanos) {
        if (requests.isEmpty()) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, nanos);
            } catch (InterruptedException e) {
                // The partition's thread is nobody's to interrupt: an interrupt would close the files under it.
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
     * The partition lets go of its thread, where nobody has asked for anything; false where somebody has.
     *
     * @param goOn run once, when somebody asks
     */
    synchronized boolean rest(Runnable goOn) {
        if (!requests.isEmpty()) {
            return false;
        }
        resting = goOn;
        return true;
    }

    private synchronized void wake() {
        Runnable goOn = resting;
        resting = null;
        if (goOn == null) {
            notifyAll();
        } else {
            goOn.run();
        }
    }
}
