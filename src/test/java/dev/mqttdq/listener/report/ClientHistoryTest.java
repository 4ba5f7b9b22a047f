package dev.mqttdq.listener.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.listener.report.ClientHistory.Action;
import dev.mqttdq.response.queue.ClientActivity;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ClientHistoryTest {

    private final AtomicLong millis = new AtomicLong();
    private final ClientHistory history =
            new ClientHistory(new MemoryBudget(8 << 20), () -> Instant.ofEpochMilli(millis.incrementAndGet()));

    @Test
    void failedLoginsAndRandomClientIdsAreBoundedAndDisplaceNoUser() {
        history.loggedIn("pump", "").run();
        history.refused(Action.SUBSCRIBE, "pump", "1", "a", "denied", null);
        history.refused(Action.PUBLISH, "pump", "1", "b", "denied", null);

        for (int i = 0; i < 1_000; i++) {
            history.refused(Action.LOGIN, "name-" + i, null, null, "bad credentials", null);
            history.loggedIn("fan", "name-" + i);
            history.refused(Action.SUBSCRIBE, "fan", "name-" + i, "a", "denied", null);
        }

        assertThat(history.of("pump", false).lastDisconnect()).isNotNull();
        assertThat(history.of("pump", false).refusals()).extracting("action").containsExactly("publish", "subscribe");
        assertThat(history.of("name-0", false)).isEqualTo(ClientActivity.NONE);
        assertThat(history.of("name-999", false).refusals()).hasSize(2);
    }

    @Test
    void theLateCloseOfAReplacedConnectionIsNoDisconnect() {
        Runnable closeFirst = history.loggedIn("pump", "pump");
        history.loggedIn("pump", "pump");

        closeFirst.run();

        assertThat(history.of("pump", false).lastLogin()).isEqualTo(Instant.ofEpochMilli(2));
        assertThat(history.of("pump", false).lastDisconnect()).isNull();
    }
}
