package dev.mqttdq.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class QueueCountersTest {

    private final QueueCounters counters = new QueueCounters();

    @Test
    void countsWhatThePartitionsFindAtTheFirstStart() {
        counters.reopening();
        counters.found(3);
        counters.enqueued(2);
        counters.found(4);

        assertThat(counters.enqueue()).isEqualTo(9);
    }

    @Test
    void countsNothingTwiceAfterARebuild() {
        counters.enqueued(10);
        counters.settled(Settlement.PUBLISHED, 3);

        counters.reopening();
        counters.found(5);
        counters.found(2);

        assertThat(counters.enqueue()).isEqualTo(10);
    }

    @Test
    void countsWhatAFailedAppendLeftInAPartitionThatOpensLate() {
        counters.enqueued(7);

        counters.reopening();
        counters.found(5);
        counters.settled(Settlement.PUBLISHED, 5);
        counters.enqueued(1);
        counters.found(2 + 10);

        assertThat(counters.enqueue() - counters.dequeue()).isEqualTo(1 + 2 + 10);
    }
}
