package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.fleet.Timeline.Span;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Compares random timelines with sets of seconds. */
class TimelineTest {

    private static final long START = 1_800_000_000;
    private static final List<String> KINDS = List.of("NEW", "OTHER");

    @Test
    void coversExactlyWhatWasAdded() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            List<Span> added = random.ints(30).mapToObj(unused -> span(random)).toList();
            Timeline timeline = Timeline.EMPTY;
            for (Span span : added) {
                timeline = timeline.with(span, 0);
            }

            assertThat(seconds(timeline.spans())).as("seed %d", seed).isEqualTo(seconds(added));
        }
    }

    @Test
    void subtractionLeavesTheUncoveredSeconds() {
        forRandomTimelines((timeline, random) -> {
            Span range = new Span(START + random.nextInt(500), START + random.nextInt(1_100));
            BitSet expected = seconds(List.of(range));
            expected.andNot(seconds(timeline.spans()));

            assertThat(seconds(range.minus(timeline.spans()))).isEqualTo(expected);
            assertThat(seconds(range.minus(timeline.overlapping(range.from(), range.until()))))
                    .isEqualTo(expected);
        });
    }

    @Test
    void aCutRemovesOnlyEarlierSeconds() {
        forRandomTimelines((timeline, random) -> {
            int cut = random.nextInt(1_100);
            BitSet expected = seconds(timeline.spans());
            expected.clear(0, cut);

            assertThat(seconds(timeline.since(START + cut).spans())).isEqualTo(expected);
        });
    }

    @Test
    void shrinkingAddsNoSecond() {
        forRandomTimelines((timeline, random) -> {
            List<Span> spans = timeline.spans();

            assertThat(timeline.shrunkTo(4).spans())
                    .hasSize(4)
                    .isSubsetOf(spans)
                    .endsWith(spans.get(spans.size() - 1));
        });
    }

    @Test
    void joiningLosesNoSecondOfAnyKind() {
        forRandomTimelines((timeline, random) -> {
            List<Span> joined = timeline.joinedTo(4).spans();

            assertThat(joined).hasSize(4);
            for (Span span : timeline.spans()) {
                assertThat(span.minus(joined.stream()
                                .filter(other -> other.kind().equals(span.kind()))
                                .toList()))
                        .isEmpty();
            }
        });
    }

    @Test
    void isReadBackFromJson() {
        JsonMapper json = JsonMapper.shared();
        forRandomTimelines(
                (timeline, random) -> assertThat(json.readValue(json.writeValueAsString(timeline), Timeline.class))
                        .isEqualTo(timeline));
    }

    private static void forRandomTimelines(BiConsumer<Timeline, Random> check) {
        Random random = new Random(191);
        for (int round = 0; round < 100; round++) {
            Timeline timeline = Timeline.EMPTY;
            for (int i = 0; i < 30; i++) {
                timeline = timeline.with(span(random), 0);
            }
            check.accept(timeline, random);
        }
    }

    /** Some are empty or inverted. */
    private static Span span(Random random) {
        long from = START + random.nextInt(1_000);
        return new Span(from, from + random.nextInt(-3, 40), KINDS.get(random.nextInt(KINDS.size())));
    }

    private static BitSet seconds(List<Span> spans) {
        BitSet seconds = new BitSet();
        spans.stream()
                .filter(span -> span.length() > 0)
                .forEach(span -> seconds.set((int) (span.from() - START), (int) (span.until() - START)));
        return seconds;
    }
}
