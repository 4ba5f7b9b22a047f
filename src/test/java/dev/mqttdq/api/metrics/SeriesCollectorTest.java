package dev.mqttdq.api.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.api.metrics.Series.Line;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SeriesCollectorTest {

    @Test
    void takesAtMostOneSnapshotASecond() {
        MockClock clock = new MockClock();
        AtomicInteger snapshots = new AtomicInteger();
        SeriesCollector meters = new SeriesCollector(
                () -> {
                    snapshots.incrementAndGet();
                    return Map.of();
                },
                clock::monotonicTime);

        meters.collect();
        clock.add(Duration.ofMillis(999));
        meters.collect();
        assertThat(snapshots).hasValue(1);

        clock.add(Duration.ofMillis(1));
        meters.collect();
        assertThat(snapshots).hasValue(2);
    }

    @Test
    void escapesLabelValues() {
        Series<?> enqueue = Series.ALL.get(1);

        assertThat(SeriesCollector.text(Map.of(new Line(enqueue, Tags.of("bridge", "a\"b\\c\nd")), 1.0)))
                .contains("emqx_bridge_mqtt_dq_bridge_enqueue_total{bridge=\"a\\\"b\\\\c\\nd\"} 1.0\n");
    }

    @Test
    void namesEverySeriesAsTheCatalogueDoes() {
        for (Series<?> series : Series.ALL) {
            String text = SeriesCollector.text(Map.of(new Line(series, Tags.empty()), 1.0));

            assertThat(text.lines())
                    .containsExactly(
                            "# HELP " + series.name() + " " + series.help(),
                            "# TYPE " + series.name() + " " + (series.isCounter() ? "counter" : "gauge"),
                            series.name() + " 1.0");
        }
    }
}
