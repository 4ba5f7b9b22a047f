package dev.mqttdq.ingress.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.PositionRange;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StreamPositionsTest {

    private final StreamPositions positions = new StreamPositions();

    private static BatchHeader.Section section(@Nullable Long after, long first, long last) {
        return new BatchHeader.Section("s", after, List.of(new PositionRange(first, last)));
    }

    @Test
    void aRecoveredMessageIsADuplicateButContinuesNothing() {
        StreamPositions.Stream stream = positions.stream("t", "s", 0);
        stream.recovered(9);

        assertThat(stream.isStored(9)).isTrue();
        assertThat(stream.isStored(8)).isFalse();
        assertThat(stream.isContinuedBy(section(9L, 10, 12))).isFalse();
    }

    @Test
    void aLateBatchFillsItsGap() {
        StreamPositions.Stream stream = positions.stream("t", "s", 0);
        stream.add(section(null, 0, 4));

        assertThat(stream.add(section(9L, 12, 14))).isEqualTo(new PositionRange(10, 14));
        assertThat(stream.isStored(7)).isFalse();
        assertThat(stream.add(section(4L, 5, 9))).isEqualTo(new PositionRange(0, 14));
    }

    @Test
    void streamsAreScopedByTopicAndOneTopicEvictsOnlyItsOwn() {
        positions.stream("quiet", "s", 0).add(section(null, 0, 4));
        assertThat(positions.stream("busy", "s", 0).isStored(0)).isFalse();

        IntStream.range(0, 2 * StreamPositions.MAX_STREAMS).forEach(index -> positions.stream("busy", "s" + index, 0));

        assertThat(positions.stream("quiet", "s", 0).isStored(0)).isTrue();
        assertThat(saved(0)).hasSize(StreamPositions.MAX_STREAMS_PER_TOPIC + 1);
    }

    @Test
    void theNumberAndAgeOfStreamsAreBounded() {
        IntStream.range(0, StreamPositions.MAX_STREAMS + 50).forEach(index -> positions.stream("t" + index, "s", 0));

        assertThat(saved(0)).hasSize(StreamPositions.MAX_STREAMS);
        assertThat(saved(Duration.ofDays(31).toMillis())).isEmpty();
    }

    private List<PositionDocument.SavedStream> saved(long nowMillis) {
        return positions.takeAll(nowMillis);
    }

    @Test
    void anOfflineSiteOutlivesTheStreamsThatOtherSitesHaveLeftBehind() {
        List<String> offline = List.of("a", "b", "c", "d");
        offline.forEach(id -> positions.stream("offline", id, 0).add(section(null, 0, 4)));
        StreamPositions current = positions;

        for (int restart = 0; restart < 15; restart++) {
            for (int stream = 0; stream < 200 * 4; stream++) {
                current.stream("site-" + stream / 4, restart + "-" + stream % 4, restart);
            }
            List<PositionDocument.SavedStream> saved = current.takeAll(restart);
            current = new StreamPositions();
            current.restore(saved);
        }

        assertThat(current.takeAll(0))
                .hasSize(StreamPositions.MAX_STREAMS)
                .filteredOn(stream -> stream.topic().equals("offline"))
                .extracting(PositionDocument.SavedStream::id)
                .isEqualTo(offline);
    }

    @Test
    void longTopicsCannotFillTheHeapOrEvictOthers() {
        positions.stream("quiet", "s", 0).add(section(null, 0, 4));

        IntStream.range(0, 200).forEach(index -> positions.stream(index + "x".repeat(60_000), "s", 0));

        assertThat(saved(0).stream().mapToInt(stream -> stream.topic().length()).sum())
                .isLessThanOrEqualTo(StreamPositions.MAX_TOPIC_CHARS);
        assertThat(positions.stream("quiet", "s", 0).isStored(0)).isTrue();
    }
}
