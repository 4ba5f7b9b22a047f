package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.queue.QueueFinding;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random queue settings with random workers, which are replaced one by one while they work. Some seeds add a job that
 * is rejected, or crashes its worker. Each job must succeed once, only the bad one may become a dead letter, no old
 * value may follow an acknowledged newer one, and each group must keep its order. {@code -Dsimulation.seeds} and
 * {@code -Dsimulation.first-seed} select the seeds.
 */
class WorkerSeedsTest extends WorkQueueScenario {

    private static final int JOBS = 80;

    private enum BadJob {
        NONE,
        REJECTED,
        CRASHES
    }

    static LongStream seeds() {
        long first = Long.getLong("simulation.first-seed", 1);
        return LongStream.range(first, first + Long.getLong("simulation.seeds", 6));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void workersFinishTheirJobs(long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        BadJob fault = pick(random, List.of(BadJob.values()));
        boolean grouped = random.nextBoolean();
        boolean lastValue = random.nextInt(4) == 0;
        int devices = random.nextInt(1, 20);
        boolean limited = grouped && random.nextInt(3) == 0;
        start(
                "group_levels = %d, is_lastvalue = %s, max_deliveries = %d, ack_timeout = %s, consumer_max_inflight = %d, dispatch_strategy = %s, unsubscribe_grace = 5s, limits.max_group_message_count = %s"
                        .formatted(
                                grouped ? 2 : 0,
                                lastValue,
                                random.nextInt(1, 5),
                                pick(random, List.of("0", "3s")),
                                pick(random, List.of(1, 3, 10, 50)),
                                pick(random, List.of("random", "round_robin", "least_inflight")),
                                limited ? Integer.toString(random.nextInt(1, 5)) : "infinity"));
        String bad = fault == BadJob.NONE ? "" : Integer.toString(random.nextInt(JOBS));
        workers.jobTime = job -> ofMillis(random.nextInt(1, 2_900));
        workers.rejects = bad::equals;
        workers.crashes = job -> fault == BadJob.CRASHES && job.equals(bad);

        work(random, devices, lastValue);

        assertThat(stats().messages()).as("the backlog").isZero();
        assertThat(workers.succeeded).doesNotHaveDuplicates();
        // A value counts as replaced if a newer one is acknowledged first.
        assertThat(workers.succeeded.size() - stats().acked()).isBetween(0L, grouped ? 0 : stats().replaced());
        assertThat(stats().acked() + stats().replaced() + stats().dropped()).isEqualTo(JOBS);
        assertThat(stats().dropped() - stats().deadLetters()).isBetween(0L, limited ? JOBS - (long) devices : 0);
        assertThat(stats().deadLetters()).isLessThanOrEqualTo(workers.started.contains(bad) ? 1 : 0);
        assertThat(stats().findings())
                .extracting(QueueFinding::kind)
                .filteredOn(kind -> !(limited && kind.equals("group_limit")))
                .isEqualTo(stats().deadLetters() == 0 ? List.of() : List.of("dead_letters"));
        if (fault != BadJob.CRASHES) {
            assertThat(workers.started).filteredOn(job -> !job.equals(bad)).doesNotHaveDuplicates();
        }
        List<String> required = IntStream.range(lastValue || limited ? JOBS - devices : 0, JOBS)
                .mapToObj(Integer::toString)
                .toList();
        assertThat(required).filteredOn(job -> !job.equals(bad)).isSubsetOf(workers.succeeded);
        if (grouped) {
            for (List<String> runs : List.of(workers.started, workers.succeeded)) {
                assertThat(runs.stream().map(Integer::valueOf).collect(Collectors.groupingBy(job -> job % devices)))
                        .allSatisfy((device, jobs) -> assertThat(jobs).isSorted());
            }
        }
    }

    private void work(RandomGenerator random, int devices, boolean lastValue) {
        List<String> stale = new ArrayList<>();
        workers.onReceived = job -> {
            int number = Integer.parseInt(job);
            if (lastValue
                    && workers.succeeded.stream()
                            .map(Integer::valueOf)
                            .anyMatch(done -> done > number && (done - number) % devices == 0)) {
                stale.add(job);
            }
        };
        Deque<ModelWorkers.Worker> pods = new ArrayDeque<>();
        IntStream.rangeClosed(0, random.nextInt(3))
                .forEach(any -> pods.add(workers.start(pick(random, List.of(1, 4)))));
        for (int job = 0; job < JOBS; job++) {
            site.local.publish("d/" + job % devices + "/cmd", Integer.toString(job));
            site.run(ofMillis(random.nextInt(300)));
            if (random.nextInt(15) == 0) {
                pods.add(workers.start(pick(random, List.of(1, 4))));
                pods.remove().leave();
            }
        }
        site.run(ofMinutes(6));
        assertThat(stale).as("values that followed an acknowledged newer one").isEmpty();
    }

    private static <T> T pick(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
