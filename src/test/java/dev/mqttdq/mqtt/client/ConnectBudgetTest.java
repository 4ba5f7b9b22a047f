package dev.mqttdq.mqtt.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.client.ClosePolicy.State;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectBudgetTest {

    private static final long SECOND = 1_000_000_000;

    /** The monotonic clock may be negative. */
    private long now = -100 * SECOND;

    private final Ban ban = new Ban();
    private final ConnectBudget budget = new ConnectBudget(ban, now);
    private BrokerSettings broker = remote("");

    private static BrokerSettings remote(String setting) {
        return ConfigurationSources.hocon("remotes.r { server = \"127.0.0.1:1\", %s }".formatted(setting))
                .load()
                .remotes()
                .get("r");
    }

    /** Connects as soon as it may, and is closed at once. Returns the wait. */
    private Duration connect(boolean acknowledged, State... judgements) {
        long start = now;
        now += budget.untilToken(broker, now).toNanos();
        now += budget.untilAllowed(broker, now).toNanos();
        budget.charge(broker, true, now);
        if (acknowledged) {
            budget.progressed();
        }
        budget.lost();
        List.of(judgements).forEach(budget::report);
        return Duration.ofNanos(now - start);
    }

    @Test
    void anUnansweredAttemptRefillsAtTheRateOfItsRequest() {
        BrokerSettings withDeadline = broker.withMaxReconnectDelay(Duration.ofSeconds(3));
        budget.lost();

        for (int attempt = 0; attempt < 20; attempt++) {
            assertThat(budget.untilToken(withDeadline, now)).isZero();
            now += 3 * SECOND;
            budget.charge(broker, false, now);
        }
    }

    @Test
    void aConnectInTransitCountsTowardTheLimit() {
        broker = remote("max_connects_per_minute = 2");
        connect(true, State.INTERRUPTED);

        assertThat(budget.reserve(broker, now)).isZero();
        assertThat(budget.reserve(broker, now)).isPositive();

        budget.release();
        assertThat(budget.reserve(broker, now)).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "'', true, INTERRUPTED, IDLE, 0",
        "'', true, SEARCHING, IDLE, 0",
        "'', false, SEARCHING, IDLE, 10",
        "'', false, INTERRUPTED, IDLE, 10",
        "'', true, IDLE, IDLE, 10",
        "'', true, DISMISSED, DISMISSED, 10",
        "'', true, INTERRUPTED, SUSPECTING, 10",
        "'', true, INTERRUPTED, HUNG_UP, 10",
        "max_reconnect_delay_s = 2, false, IDLE, IDLE, 2"
    })
    void onlyABadLinkThatMakesProgressReconnectsForFree(
            String setting, boolean acknowledged, State user, State otherUser, int waitSeconds) {
        broker = remote(setting);
        for (int i = 0; i < 7; i++) {
            assertThat(connect(acknowledged, user, otherUser)).isZero();
        }

        assertThat(connect(acknowledged, user, otherUser)).hasSeconds(waitSeconds);
    }

    @Test
    void oneAcknowledgementPaysForEightReconnects() {
        connect(true, State.INTERRUPTED);
        for (int i = 0; i < 8 + 6; i++) {
            assertThat(connect(false, State.INTERRUPTED)).isZero();
        }

        assertThat(connect(false, State.INTERRUPTED)).hasSeconds(10);
    }

    @ParameterizedTest
    @CsvSource({"1, 4", "4, 4", "6, 2", "8, 0", "9, 0"})
    void aSuspendedSearchKeepsUpToFourFreeReconnectsAndEarnsNone(int earlierCloses, int kept) {
        connect(true, State.INTERRUPTED);
        for (int i = 1; i < earlierCloses; i++) {
            connect(false, State.INTERRUPTED);
        }
        for (int i = 0; i < 10; i++) {
            connect(false, State.SUSPECTING, State.SUSPECTING);
        }
        assertThat(connect(false, State.SEARCHING)).hasSeconds(10);

        for (int i = 0; i < kept; i++) {
            assertThat(connect(false, State.SEARCHING)).isZero();
        }
        assertThat(connect(false, State.SUSPECTING, State.SUSPECTING)).hasSeconds(10);
        assertThat(connect(false, State.SEARCHING)).hasSeconds(10);
        assertThat(connect(false, State.SEARCHING)).hasSeconds(10);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 5, 14})
    void theHardLimitHoldsForEveryPeriodOfAMinute(int limit) {
        broker = remote("max_connects_per_minute = " + limit);
        Random random = new Random(limit);
        List<Long> gaps = new ArrayList<>();
        List<Long> times = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            now += random.nextInt(3) * random.nextLong(3 * SECOND);
            connect(random.nextBoolean(), random.nextInt(5) == 0 ? State.IDLE : State.INTERRUPTED);
            times.add(now);
            if (i >= limit) {
                gaps.add(now - times.get(i - limit));
            }
        }

        assertThat(gaps.stream().min(Long::compare)).contains(60 * SECOND);
    }

    @Test
    void onlyARefusalOrAMinuteEndsTheEvidenceOfAWorkingLogin() {
        budget.charge(broker, true, now);
        budget.charge(broker, false, now + 30 * SECOND);
        assertThat(budget.recentConnectsIfAccepted(now + 31 * SECOND)).isEqualTo(2);
        assertThat(budget.recentConnectsIfAccepted(now + 60 * SECOND)).isZero();

        budget.charge(broker, true, now + 61 * SECOND);
        budget.loginRefused();
        assertThat(budget.recentConnectsIfAccepted(now + 62 * SECOND)).isZero();
    }

    @Test
    void aFurtherHangUpHasToWaitForAToken() {
        for (int i = 0; i < 7; i++) {
            connect(false, State.HUNG_UP);
        }
        assertThat(budget.canAffordHangUp(broker, now + 9 * SECOND)).isFalse();
        assertThat(budget.canAffordHangUp(broker, now + 11 * SECOND)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0x8a, 0, 14", "5, 10, 14", "0x87, 10, 14", "5, 9, 0", "0x88, 20, 0"})
    void aBanSetsALimitForADay(int code, int recentConnects, int limit) {
        ban.refused(budget, recentConnects, RemoteException.connectRefused(code), now);

        assertThat(ban.connectsPerMinute(broker, now + 86_399 * SECOND)).isEqualTo(limit);
        assertThat(ban.connectsPerMinute(broker, now + 86_400 * SECOND)).isZero();
        assertThat(ban.connectsPerMinute(remote("max_connects_per_minute = 5"), now))
                .isEqualTo(5);
    }
}
