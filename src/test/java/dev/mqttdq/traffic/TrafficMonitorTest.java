package dev.mqttdq.traffic;

import static dev.mqttdq.traffic.TopicCounterTest.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.bridge.DeliveryTap;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.response.TopicCounts;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class TrafficMonitorTest {

    private static final TopicFilter ALL = new TopicFilter("#");

    private final AtomicLong nanoTime = new AtomicLong();
    private final Set<String> always = new HashSet<>();
    private DeliveryTap tap = new DeliveryTap();
    private final TrafficMonitor monitor =
            new TrafficMonitor(bridge -> tap, () -> always, nanoTime::get, InstantSource.system());

    @Test
    void countsOnlyWhileRequested() {
        tap.delivered(message("a", 1));
        assertThat(monitor.top("up").messages()).isZero();
        tap.delivered(message("a", 1));
        assertThat(monitor.top("up").messages()).isOne();

        idle();

        assertThat(monitor.top("up").messages()).isZero();
    }

    @Test
    void countsAllTheTimeIfConfiguredAndFollowsARecreatedBridge() {
        always.add("up");
        monitor.refresh();
        tap.delivered(message("a", 1));
        idle();
        assertThat(monitor.top("up").messages()).isOne();

        tap = new DeliveryTap();
        monitor.refresh();
        tap.delivered(message("b", 1));

        assertThat(monitor.top("up").topics())
                .extracting(TopicCounts.Topic::topic)
                .containsExactly("b");
    }

    @Test
    void aSlowViewerLearnsExactlyHowManyMessagesItMissed() {
        TopicFilter rare = new TopicFilter("rare");
        String all = monitor.tail("up", ALL, List.of(), false).cursor();
        String filtered = monitor.tail("up", rare, List.of(), false).cursor();
        tap.delivered(message("rare", 1));
        for (int i = 0; i < 1_000; i++) {
            tap.delivered(message("t/" + i, 100_000));
        }

        Tail.Page page = monitor.tail("up", ALL, List.of(filtered, all), false);

        assertThat(page.entries()).hasSizeBetween(100, 128).allMatch(entry -> entry.size() == 100_000);
        assertThat(page.missed()).isEqualTo(1_001 - page.entries().size());
        assertThat(page.entries())
                .last()
                .matches(entry -> entry.message().topic().equals("t/999"));
        assertThat(monitor.tail("up", ALL, List.of(page.cursor()), false).entries())
                .isEmpty();
        assertThat(monitor.tail("up", rare, List.of(filtered), false).entries()).hasSize(1);
    }

    @Test
    void limitsTailsAndFreesUnusedOnes() {
        String cursor = monitor.tail("up", ALL, List.of(), false).cursor();
        for (int i = 1; i < TrafficMonitor.MAX_TAILS; i++) {
            monitor.tail("up", new TopicFilter("t/" + i), List.of(), false);
        }
        assertThatThrownBy(() -> monitor.tail("up", new TopicFilter("more"), List.of(), false))
                .isInstanceOf(TrafficMonitor.BusyException.class);

        idle();

        assertThat(monitor.tail("up", new TopicFilter("more"), List.of(), false).entries())
                .isEmpty();
        assertThat(monitor.tail("up", ALL, List.of(cursor), false).resumed()).isFalse();
    }

    @Test
    void viewersCannotUseUpTheTailsOfTheOperator() {
        for (int i = 0; i < TrafficMonitor.MAX_TAILS; i++) {
            monitor.tail("up", new TopicFilter("shared/" + i), List.of(), false);
        }
        nanoTime.addAndGet(TrafficMonitor.LINGER.toNanos() - 1);
        for (int i = 0; i < TrafficMonitor.MAX_TAILS; i++) {
            monitor.tail("up", new TopicFilter("shared/" + i), List.of(), true);
        }
        nanoTime.incrementAndGet();
        monitor.refresh();

        assertThatThrownBy(() -> monitor.tail("up", ALL, List.of(), true))
                .isInstanceOf(TrafficMonitor.BusyException.class);
        for (int i = 0; i < TrafficMonitor.MAX_TAILS; i++) {
            assertThat(monitor.tail("up", new TopicFilter("own/" + i), List.of(), false)
                            .cursor())
                    .isNotEmpty();
        }
    }

    private void idle() {
        nanoTime.addAndGet(TrafficMonitor.LINGER.toNanos());
        monitor.refresh();
    }
}
