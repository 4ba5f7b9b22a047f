package dev.mqttdq.ingress.session;

import dev.mqttdq.message.TopicFilters;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Recognizes the duplicates that an old and a new filter cause. They were published after the edit, so the backlog has
 * probably ended when they arrive. A sensor repeats values too, but only duplicates make nearly every run of equal
 * messages even in length. Fed on the connection's thread, and read on the session's loop.
 */
public final class OverlapDuplicates {

    /** This many in a row show that the publishers do not send everything twice themselves. */
    private static final int TELLING_ODD_RUNS = 10;

    private static final int EVEN_RUNS_AFTER_ODD = 100;

    /** Otherwise the pairs must exceed a common queue limit of 1,000. */
    private static final int EVEN_RUNS_ALONE = 500;

    /** Concurrent publishers separate a few pairs, so an odd run does not reset the score. */
    private static final int ODD_RUN_PENALTY = 2;

    /** Lets a backlog that resumes outweigh the earlier duplicates soon. */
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

    /** Whether they have been arriving ever since the last call. At a high rate, a burst of backlog is soon over. */
    boolean keptArriving() {
        return !interrupted.getAndSet(false) && arriving;
    }
}
