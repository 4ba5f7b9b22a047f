package dev.mqttdq.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.host.ElasticHeap.FreeRatios;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ElasticHeapTest {

    private long seconds;
    private final List<Boolean> expansions = new ArrayList<>();
    private final ElasticHeap heap = new ElasticHeap(() -> TimeUnit.SECONDS.toNanos(seconds), expansions::add);

    @Test
    void staysSmallWhileFullCollectionsAreRare() {
        collectAt(0, 5, 10);
        checkAt(100);

        assertThat(expansions).isEmpty();
    }

    @Test
    void expandsOnceAndShrinksAfterAQuietMinute() {
        collectAt(10, 11, 12, 50);
        checkAt(100);
        assertThat(expansions).containsExactly(true);

        checkAt(110);
        // Shrinking is a full collection itself.
        collectAt(110);
        checkAt(200);
        assertThat(expansions).containsExactly(true, false);
    }

    @Test
    void restoresTheRatiosThatTheJvmWasStartedWith() {
        FreeRatios started = FreeRatios.ofJvm();
        assertThat(started).isNotEqualTo(new FreeRatios(10, 20));

        started.apply(true);
        assertThat(FreeRatios.ofJvm()).isEqualTo(new FreeRatios(65, 80));

        started.apply(false);
        assertThat(FreeRatios.ofJvm()).isEqualTo(started);
    }

    private void collectAt(long... times) {
        for (long time : times) {
            seconds = time;
            heap.fullCollectionEnded();
        }
    }

    private void checkAt(long time) {
        seconds = time;
        heap.shrinkIfQuiet();
    }
}
