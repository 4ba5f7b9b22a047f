package dev.mqttdq.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.Moment;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class OriginTest {

    private static final Map<String, Origin> STORED = Map.of(
            "since -7 81234 1768471200000", new Origin.Received(new Moment(-7, 81234, 1768471200000L)),
            "resent", new Origin.Resent(),
            "restored 12 3", new Origin.Restored("12 3"),
            "replayed 1768471200000", new Origin.Replayed(1768471200000L));

    @Test
    void writesTheKeysOfEarlierReleases() {
        assertThat(STORED).allSatisfy((key, origin) -> assertThat(origin.key()).isEqualTo(key));
    }

    @Test
    void readsEachKeyWithAndWithoutAStream() {
        assertThat(STORED).allSatisfy((key, origin) -> {
            assertThat(Origin.of(key)).isEqualTo(origin);
            assertThat(Origin.of(StreamKeys.withStream(key, "stream"))).isEqualTo(origin);
        });
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"", "\0stream", "pump-1", "replayed twice", "since 1", "since a b c", "since 1 2 3 4"})
    void anyOtherKeyIsThatOfAReceivedMessage(String key) {
        assertThat(Origin.of(key)).isEqualTo(new Origin.Received(null));
    }
}
