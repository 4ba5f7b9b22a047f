package dev.mqttdq.ingress.session;

import dev.mqttdq.message.TopicFilters;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Recognizes the duplicates that arrive while a session is subscribed to both an old filter and a new one that overlaps
 * it. They were published after the edit, so the backlog has probably ended when they arrive. A sensor repeats values
 * too, but only duplicates make nearly every <i>run</i> of equal consecutive messages even in length. Even runs raise a
 * score, and odd ones lower it. The connection's thread feeds it, and the session's loop reads it.
 */
public final class OverlapDuplicates {

    /**
     * This many odd runs in a row show that the publishers do not send everything twice themselves, so that a lower
     * score is enough.
     */
    private static final int TELLING_ODD_RUNS = 10;

    private static final int EVEN_RUNS_AFTER_ODD = 100;

    /**
     * The score that is needed without such odd runs. These pairs amount to 1,000 messages, a common limit of a
     * broker's queue, so a backlog alone cannot exceed it.
     */
    private static final int EVEN_RUNS_ALONE = 500;

    /** What an odd run subtracts. It does not reset the score, because concurrent publishers separate a few pairs. */
    private static final int ODD_RUN_PENALTY = 2;

    /** How far the score may exceed the needed one. The cap lets it fall below that soon if a backlog resumes. */
    private static final int MAX_SURPLUS = 100;

    private final TopicFilters earlier;
    private final TopicFilters current;
    private int runHash;
    private long runLength;
    private long oddRunsInARow;
    private int neededScore = EVEN_RUNS_ALONE;
    private long score;
    private volatile boolean arriving;
    private final AtomicBoolean interrupted = new AtomicBoolean();

    OverlapDuplicates(TopicFilters earlier, TopicFilters current) {
        this.earlier = earlier;
        this.current = current;
    }

    public void received(String topic, byte[] payload) {
        int hash = 31 * topic.hashCode() + Arrays.hashCode(payload);
        if (hash != runHash && runLength > 0) {
            endRun();
        }
        runHash = hash;
        if (earlier.matches(topic) && current.matches(topic)) {
            runLength++;
        }
    }

    private void endRun() {
        if (runLength % 2 == 0) {
            score++;
            oddRunsInARow = 0;
        } else {
            if (++oddRunsInARow == TELLING_ODD_RUNS) {
                neededScore = EVEN_RUNS_AFTER_ODD;
            }
            score = Math.max(0, score - ODD_RUN_PENALTY);
        }
        runLength = 0;
        score = Math.min(score, neededScore + MAX_SURPLUS);
        arriving = score >= neededScore;
        if (!arriving) {
            interrupted.set(true);
        }
    }

    boolean areArriving() {
        return arriving;
    }

    /**
     * Whether duplicates have been arriving without interruption since the last call. {@link #areArriving} alone could
     * miss a burst of backlog, which at a high rate is soon over.
     */
    boolean keptArriving() {
        return !interrupted.getAndSet(false) && arriving;
    }
}
