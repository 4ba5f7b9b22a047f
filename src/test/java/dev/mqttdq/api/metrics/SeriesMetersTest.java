package dev.mqttdq.api.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.api.metrics.Series.Line;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SeriesMetersTest {

    @Test
    void refreshesManyLinesRarelyButBeforeEachScrape() {
        Map<Line, Double> lines = IntStream.range(0, 2_000)
                .boxed()
                .collect(Collectors.toMap(i -> new Line(Series.ALL.get(0), Tags.of("queue", "q" + i)), i -> 1.0));
        AtomicInteger snapshots = new AtomicInteger();
        SeriesMeters meters = new SeriesMeters(new SimpleMeterRegistry(), () -> {
            snapshots.incrementAndGet();
            return lines;
        });

        IntStream.range(0, 10).forEach(second -> meters.tick());
        assertThat(snapshots).hasValue(2);

        meters.refreshIfStale();
        meters.refreshIfStale();
        assertThat(snapshots).hasValue(3);
    }

    @Test
    void escapesLabelValues() {
        Series<?> enqueue = Series.ALL.get(1);

        assertThat(SeriesMeters.text(Map.of(new Line(enqueue, Tags.of("bridge", "a\"b\\c\nd")), 1.0)))
                .contains("emqx_bridge_mqtt_dq_bridge_enqueue_total{bridge=\"a\\\"b\\\\c\\nd\"} 1.0\n");
    }

    @Test
    void namesEverySeriesAsTheCatalogueDoes() {
        for (Series<?> series : Series.ALL) {
            String text = SeriesMeters.text(Map.of(new Line(series, Tags.empty()), 1.0));

            assertThat(text.lines())
                    .containsExactly(
                            "# HELP " + series.name() + " " + series.help(),
                            "# TYPE " + series.name() + " " + (series.isCounter() ? "counter" : "gauge"),
                            series.name() + " 1.0");
        }
    }
}
