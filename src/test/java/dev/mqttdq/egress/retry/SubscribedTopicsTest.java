package dev.mqttdq.egress.retry;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

class SubscribedTopicsTest {

    private final SubscribedTopics subscribed = new SubscribedTopics();

    @Test
    void forgettingTopicsKeepsAllOthers() {
        List<String> kept = topics("devices/%d/temperature", 2_000);
        List<String> forgotten = topics("devices/%d/debug", 2_000);
        kept.forEach(subscribed::add);
        forgotten.forEach(subscribed::add);

        forgotten.forEach(subscribed::remove);

        assertThat(kept).allMatch(subscribed::contains);
        assertThat(forgotten).noneMatch(subscribed::contains);
    }

    @Test
    void aFullTableStartsAgainAndMatchesNoOtherTopic() {
        topics("requests/%d", 70_000).forEach(subscribed::add);

        assertThat(subscribed.toBytes()).hasSize(4 * (70_000 - 65_536));
        assertThat(subscribed.contains("requests/69999")).isTrue();
        assertThat(subscribed.contains("never/subscribed")).isFalse();
    }

    @Test
    void aNewTopicWithoutASubscriberOutweighsNinetyNineWithOne() {
        subscribed.missed("debug");
        topics("requests/%d", 99).forEach(subscribed::add);

        assertThat(subscribed.newTopicsNeeded()).isOne();
    }

    @RepeatedTest(5)
    void behavesLikeASetAcrossRestarts(RepetitionInfo seed) {
        Random random = new Random(seed.getCurrentRepetition());
        List<String> topics = topics("t/%d", 200);
        Set<String> expected = new HashSet<>();
        SubscribedTopics table = subscribed;
        for (int step = 0; step < 2_000; step++) {
            String topic = topics.get(random.nextInt(topics.size()));
            long before = table.changes();
            boolean changed;
            if (random.nextBoolean()) {
                table.add(topic);
                changed = expected.add(topic);
            } else {
                table.remove(topic);
                changed = expected.remove(topic);
            }
            assertThat(table.changes() - before).isEqualTo(changed ? 1 : 0);
            if (random.nextInt(100) == 0) {
                table = new SubscribedTopics(table.toBytes());
            }
        }

        assertThat(topics.stream().filter(table::contains)).containsExactlyInAnyOrderElementsOf(expected);
    }

    private static List<String> topics(String format, int count) {
        return IntStream.range(0, count).mapToObj(format::formatted).toList();
    }
}
