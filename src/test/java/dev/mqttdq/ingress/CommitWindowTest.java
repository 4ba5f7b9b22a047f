package dev.mqttdq.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.loop.TaskLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the window against a model of a broker with an in-flight limit, in virtual time. */
class CommitWindowTest {

    private static final int SECONDS = 20;
    private static final int UNLIMITED = 65_535;
    private static final Duration FSYNC = Duration.ofMillis(2);

    private record Timer(long at, Runnable task) {}

    private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::at));
    private final List<Integer> commits = new ArrayList<>();
    private long now;
    private Duration fsync = FSYNC;
    private int limit = UNLIMITED;
    private int inflight;
    private int queued;
    private int longestQueue;

    private final TaskLoop loop = new TaskLoop() {
        @Override
        public void execute(Runnable task) {
            schedule(Duration.ZERO, task);
        }

        @Override
        public Future<?> schedule(Duration delay, Runnable task) {
            timers.add(new Timer(now + delay.toNanos(), task));
            return new CompletableFuture<>();
        }

        @Override
        public long nanoTime() {
            return now;
        }
    };

    private CommitWindow window = window(UNLIMITED);

    private CommitWindow window(int receiveMaximum) {
        CommitWindow created = new CommitWindow(loop, receiveMaximum, batch -> {
            commits.add(batch.size());
            loop.schedule(fsync, () -> {
                inflight -= batch.size();
                send();
            });
        });
        created.setInterval(Duration.ofSeconds(1));
        return created;
    }

    private void publish(int count) {
        queued += count;
        send();
        longestQueue = Math.max(longestQueue, queued);
    }

    @SuppressWarnings("NullAway") // The window never looks into an arrival.
    private void send() {
        int count = Math.min(queued, limit - inflight);
        queued -= count;
        inflight += count;
        window.add(Collections.<Arrival>nCopies(count, null), 200L * count, count);
    }

    private void publishEvenly(int perSecond) {
        for (int i = 1; i <= SECONDS * perSecond; i++) {
            loop.schedule(Duration.ofSeconds(i).dividedBy(perSecond), () -> publish(1));
        }
        run();
        assertThat(commits.stream().mapToInt(Integer::intValue).sum()).isEqualTo(SECONDS * perSecond);
    }

    private void run() {
        for (Timer next = timers.poll(); next != null; next = timers.poll()) {
            now = next.at();
            next.task().run();
        }
    }

    @ParameterizedTest
    @CsvSource({"10, 20", "10, 65535", "100, 65535"})
    void commitsOncePerIntervalBelowTheLimit(int perSecond, int brokerLimit) {
        limit = brokerLimit;
        publishEvenly(perSecond);

        assertThat(commits).hasSizeBetween(SECONDS - 2, SECONDS + 1);
    }

    @ParameterizedTest
    @CsvSource({"100, 20", "5000, 20", "5000, 32", "5000, 100", "500, 10", "200, 1"})
    void keepsUpWithABrokerAtItsLimit(int perSecond, int brokerLimit) {
        limit = brokerLimit;
        publishEvenly(perSecond);

        assertThat(longestQueue).as("mosquitto drops messages beyond 1,000").isLessThan(1_000);
    }

    @ParameterizedTest
    @CsvSource({"120, 10, 2", "120, 10, 150", "120, 1, 2", "3000, 10, 2"})
    void keepsUpWithALowLimitFromTheFirstLongInterval(int perSecond, int brokerLimit, int fsyncMillis) {
        limit = brokerLimit;
        fsync = Duration.ofMillis(fsyncMillis);
        window.setInterval(Duration.ofSeconds(10));
        // Only the first commit, which creates files, may be slow.
        loop.schedule(Duration.ofSeconds(1), () -> fsync = FSYNC);
        publishEvenly(perSecond);

        assertThat(longestQueue).as("mosquitto drops messages beyond 1,000").isLessThan(1_000);
    }

    @ParameterizedTest
    @CsvSource({"10", "150"})
    void aPublisherThatAwaitsEachAcknowledgementKeepsItsSpeed(int roundTripMillis) {
        limit = 1;
        fsync = Duration.ofMillis(roundTripMillis);
        publish(2_000);
        run();

        assertThat(Duration.ofNanos(now)).isLessThan(fsync.multipliedBy(2_300));
    }

    @Test
    void collectsAgainWhenALonePublisherGetsCompany() {
        limit = 1;
        publish(500);
        run();
        commits.clear();
        limit = UNLIMITED;
        publishEvenly(100);

        assertThat(commits).hasSizeLessThan(70 + SECONDS);
    }

    @Test
    void commitsOncePerLongIntervalWhileTheSourceKeepsSending() {
        window.setInterval(Duration.ofSeconds(10));
        publishEvenly(5);

        assertThat(commits).hasSize(2);
    }

    @Test
    void commitsABurstThatFillsTheLimitAtOnce() {
        limit = 20;
        publish(500);

        assertThat(commits).containsExactly(20);
    }

    @Test
    void commitsAtItsOwnReceiveMaximum() {
        window = window(3);
        publish(2);
        assertThat(commits).isEmpty();

        publish(1);
        assertThat(commits).containsExactly(3);
    }

    @Test
    void releasesItsMessagesWhenTheIntervalIsRemoved() {
        publish(2);
        window.setInterval(Duration.ZERO);
        publish(1);

        assertThat(commits).containsExactly(2, 1);
    }
}
