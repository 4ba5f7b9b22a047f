package dev.mqttdq.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.engine.SettledOffsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IndexPropertiesTest {

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void groupsBehaveLikeAListEachAndReturnTheirMemory(long seed) {
        Random random = new Random(seed);
        IndexBudget budget = new IndexBudget(1 << 20);
        GroupIndex index = new GroupIndex(budget, Set.of());
        TreeMap<Long, String> queued = new TreeMap<>();
        Map<String, TreeSet<Long>> groups = new HashMap<>();
        Map<String, Long> inflight = new HashMap<>();
        for (long step = 0; step < 10_000; step++) {
            String group = "g" + random.nextInt(40);
            int choice = random.nextInt(10);
            if (choice < (step < 4_000 ? 6 : 1)) {
                index.add(step, group, 0, 0);
                queued.put(step, group);
                groups.computeIfAbsent(group, any -> new TreeSet<>()).add(step);
            } else if (choice < 7) {
                Long offset = queued.ceilingKey(random.nextLong(step + 1));
                if (offset != null) {
                    index.remove(offset);
                    groups.get(queued.remove(offset)).remove(offset);
                }
            } else if (choice == 7 && inflight.containsKey(group)) {
                index.returned(inflight.remove(group));
            } else if (index.next() == GroupIndex.NONE) {
                assertThat(groups)
                        .allSatisfy((name, offsets) -> assertThat(offsets.isEmpty() || inflight.containsKey(name))
                                .isTrue());
            } else {
                long next = index.next();
                assertThat(groups.get(queued.get(next)).first()).isEqualTo(next);
                assertThat(inflight.put(queued.get(next), next)).isNull();
                index.dispatched(next);
            }
        }
        assertThat(index.messages()).isEqualTo(queued.size());
        queued.keySet().forEach(index::remove);
        inflight.values().forEach(index::returned);
        assertThat(index.list(new GroupQuery("", "", GroupQuery.Order.NAME, 1))).isEmpty();
        assertThat(budget.new Account().hasRoom(1 << 20)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void eachMessageExpiresOnTimeAfterAFewReads(long seed) {
        long[] deadlines = new Random(seed).longs(5_000, 1, 1_000).toArray();
        SettledOffsets settled = new SettledOffsets(0);
        ExpiryIndex index = new ExpiryIndex(settled);
        IntStream.range(0, deadlines.length).forEach(offset -> index.add(offset, deadlines[offset]));
        int[] reads = new int[deadlines.length];
        for (long now = 0; now < 1_000; now++) {
            for (ExpiryIndex.Range due = index.takeDue(now); due != null; due = index.takeDue(now)) {
                for (long offset = settled.next(due.from()); offset < due.to(); offset = settled.next(offset + 1)) {
                    reads[(int) offset]++;
                    if (deadlines[(int) offset] == now) {
                        settled.add(offset, offset + 1);
                    } else {
                        assertThat(deadlines[(int) offset]).isGreaterThan(now);
                        index.addAgain(due, offset, deadlines[(int) offset]);
                    }
                }
                index.endRange();
            }
        }
        assertThat(settled.low()).isEqualTo(deadlines.length);
        assertThat(IntStream.of(reads).max()).hasValue(3);
    }
}
