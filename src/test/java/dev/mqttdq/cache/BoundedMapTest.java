package dev.mqttdq.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BoundedMapTest {

    private final BoundedMap<String, Integer> map = new BoundedMap<>(2);

    @Test
    void evictsTheFirstKeyEvenIfItWasPutAgain() {
        List.of("a", "b", "a", "c").forEach(key -> map.put(key, 0));

        assertThat(map.keySet()).containsExactly("b", "c");
    }

    @Test
    void keepsAKeyThatWasPutLast() {
        List.of("a", "b", "a", "c").forEach(key -> map.putLast(key, 0));

        assertThat(map.keySet()).containsExactly("a", "c");
    }

    @Test
    void aSetEvictsItsOldestElement() {
        Set<String> set = BoundedMap.newSet(2);

        set.addAll(List.of("a", "b", "c"));

        assertThat(set).containsExactly("b", "c");
    }
}
