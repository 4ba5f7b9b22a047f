package dev.mqttdq.egress.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecentTopicsTest {

    private static final int TOTAL = 4_000;

    private final SharedLimit limit = new SharedLimit(TOTAL, Integer.MAX_VALUE);

    private RecentTopics table() {
        return new RecentTopics(TOTAL, limit);
    }

    private static RecentTopics fill(RecentTopics table, int topics) {
        IntStream.range(0, topics).forEach(index -> table.put("t/" + index, 1));
        return table;
    }

    private static long known(RecentTopics table) {
        return IntStream.range(0, TOTAL)
                .filter(index -> table.get("t/" + index) != RecentTopics.MISSING)
                .count();
    }

    @Test
    void manyTablesTogetherStayNearTheSharedLimit() {
        List<RecentTopics> tables = Stream.generate(this::table).limit(20).toList();

        for (int index = 0; index < TOTAL; index++) {
            for (RecentTopics table : tables) {
                table.put("t/" + index, 1);
            }
        }

        assertThat(tables.stream().mapToLong(RecentTopicsTest::known).sum()).isLessThanOrEqualTo(TOTAL * 3 / 2);
    }

    @Test
    void aTableUsesWhatTheOthersLeaveFree() {
        IntStream.range(0, 20).forEach(index -> fill(table(), 10));

        assertThat(known(fill(table(), TOTAL - 200))).isEqualTo(TOTAL - 200);
    }

    @Test
    void aFullTableLeavesAnotherItsGuaranteedPartHoweverManyAreUnused() {
        IntStream.range(0, 20).forEach(index -> table());
        fill(table(), TOTAL);

        assertThat(known(fill(table(), TOTAL / 4))).isEqualTo(TOTAL / 4);
    }

    @Test
    void aClearedOrClosedTableLeavesItsPartToTheOthers() {
        fill(table(), TOTAL).clear();
        fill(table(), TOTAL).close();

        assertThat(known(fill(table(), TOTAL))).isEqualTo(TOTAL);
    }
}
