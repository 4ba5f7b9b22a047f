package dev.mqttdq.egress.retry;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.egress.retry.PublishFailure.Kind;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.RetryTurns;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HangUpEvidenceTest {
    private static final long SECOND = 1_000_000_000;

    private final RemoteException closed = RemoteException.disconnected(0);

    /** The monotonic clock may be negative. */
    private long now = -5_000 * SECOND;

    private final RetryTurns bridges = new RetryTurns();
    private final HangUpEvidence policy = new HangUpEvidence("b", new BackOff(() -> 0), now);
    private final Map<String, HangUp> parked = new LinkedHashMap<>();
    private Duration timeout = ofMinutes(5);
    private boolean keepsDeadLetters = true;

    private Kind hangUp(String topic, long offset, RemoteException cause) {
        OutboundPublish publish =
                new OutboundPublish(topic, new byte[0], Qos.AT_LEAST_ONCE, false, MessageProperties.NONE);
        now++;
        HangUp hangUp = policy.hungUp(
                new HangUpEvidence.Attempt(offset, publish, now - SECOND / 10, parked.get(topic), cause, false),
                timeout,
                keepsDeadLetters,
                now);
        policy.retrySlots().countParked(parked.put(topic, hangUp) == null ? 1 : 0);
        return hangUp.isConclusive() ? Kind.POISON : Kind.INTERRUPTED_ALONE;
    }

    private Kind hangUp(String topic) {
        return hangUp(topic, 0, closed);
    }

    private @Nullable String retryAfter(int seconds, String sender) {
        now += seconds * SECOND;
        return policy.retrySlots().nextRetry(sender, () -> parked, true, bridges, now);
    }

    private void close(int ownPublishes, int lifetimeSeconds) {
        policy.closed(
                closed.with(new Disconnect(
                        "c",
                        Disconnect.Closer.PEER,
                        0,
                        Duration.ZERO,
                        ofSeconds(lifetimeSeconds),
                        Duration.ZERO,
                        ownPublishes,
                        0,
                        null)),
                ++now);
    }

    /** The model adds up the time for which the link has worked, between two closes by the peer. */
    @ParameterizedTest
    @CsvSource({"1, true", "2, true", "3, true", "1, false", "2, false", "3, false"})
    void deadLettersExactlyWhenAllConditionsOfTheTimeoutHold(int topics, boolean keeps) {
        keepsDeadLetters = keeps;
        long wait = 0;
        Random random = new Random(topics);
        Map<String, Suspect> suspects = new HashMap<>();
        Map<String, Long> offsets = new HashMap<>();
        long acceptedAt = now - 1;
        long deadLetterAt = now - 2;
        long excluded = 0;
        int deadLetters = 0;
        for (int step = 0; step < 3_000; step++) {
            now += (61 + random.nextInt(40)) * SECOND;
            String topic = "t" + random.nextInt(topics);
            long offset = offsets.getOrDefault(topic, 0L);
            switch (random.nextInt(40)) {
                case 0 -> {
                    policy.retryAccepted(
                            new HangUp(0, 1, new HangUp.Evidence(now, 0, 0, 1), now, now, Long.MAX_VALUE, true, ""),
                            0,
                            now);
                    suspects.values().forEach(suspect -> suspect.unstable = true);
                }
                case 1, 2 -> {
                    policy.closed(RemoteException.disconnected(0x97), now);
                    long outage = (1 + random.nextInt(1_000)) * SECOND;
                    excluded += outage + 1;
                    now += outage + 60 * SECOND;
                    close(0, 60);
                }
                case 3 -> {
                    assertThat(hangUp(topic, offset, RemoteException.keepAliveTimeout()))
                            .isNotEqualTo(Kind.POISON);
                    suspects.computeIfAbsent(topic, any -> new Suspect(now)).lastClock = null;
                }
                case 4 -> close(0, 60);
                case 5, 6, 7, 8 -> {
                    policy.accepted(now);
                    acceptedAt = now;
                    wait = 0;
                }
                default -> {
                    close(1, 1);
                    boolean dead = hangUp(topic, offset, closed) == Kind.POISON;
                    Suspect suspect = suspects.computeIfAbsent(topic, any -> new Suspect(now));
                    suspect.failing += suspect.lastClock == null ? 0 : now - excluded - suspect.lastClock;
                    suspect.lastClock = now - excluded;
                    suspect.attempts++;
                    assertThat(dead)
                            .as("step %d", step)
                            .isEqualTo(suspect.failing >= timeout.toNanos()
                                    && (!suspect.unstable || suspect.attempts >= 10)
                                    && (keeps
                                            ? now - deadLetterAt >= wait
                                            : acceptedAt > deadLetterAt
                                                    && (acceptedAt > suspect.first || parked.size() == 1)));
                    if (dead) {
                        deadLetters++;
                        wait = Math.max(timeout.toNanos(), 2 * wait);
                        deadLetterAt = now;
                        offsets.put(topic, offset + 1);
                        suspects.remove(topic);
                    }
                }
            }
        }
        assertThat(deadLetters).isGreaterThan(20);
    }

    private static final class Suspect {
        final long first;
        Long lastClock;
        long failing;
        int attempts;
        boolean unstable;

        Suspect(long first) {
            this.first = first;
        }
    }

    /** Idle connections that last a second could have carried the acknowledgement; those that end at once could not. */
    @ParameterizedTest
    @CsvSource({"1, 16", "0, 0"})
    void aLinkThatIsCutOftenCountsOnlyIfConnectionsOutlastTheAttempts(int idleSeconds, int deadAtAttempt) {
        int attempt = 1;
        for (; attempt <= 100 && hangUp("a") != Kind.POISON; attempt++) {
            now += 10 * SECOND;
            close(0, idleSeconds);
            now += 10 * SECOND;
        }
        assertThat(attempt % 101).isEqualTo(deadAtAttempt);
    }

    @Test
    void anOperatorsPauseDoesNotCount() {
        hangUp("a");
        policy.pause(true, now + 290 * SECOND);
        policy.accepted(now + 291 * SECOND);
        policy.pause(false, now + 1_000 * SECOND);
        now += 1_005 * SECOND;
        assertThat(hangUp("a")).isEqualTo(Kind.INTERRUPTED_ALONE);
        now += 5 * SECOND;
        assertThat(hangUp("a")).isEqualTo(Kind.POISON);
    }

    @Test
    void anOutageBeforeTheFirstAttemptDoesNotCount() {
        timeout = ofSeconds(20);
        // The link is unstable, so that its next short outage counts as working time.
        close(0, 1);
        now += 10 * SECOND;
        policy.outage(now);
        now += 30 * SECOND;
        hangUp("a");
        policy.accepted(++now);

        now += 2 * SECOND;
        assertThat(hangUp("a")).isEqualTo(Kind.INTERRUPTED_ALONE);
        now += 18 * SECOND;
        assertThat(hangUp("a")).isEqualTo(Kind.POISON);
    }

    @Test
    void aTimeoutOfZeroNeverExpires() {
        timeout = Duration.ZERO;
        hangUp("a");
        now += 100_000 * SECOND;

        assertThat(hangUp("a")).isEqualTo(Kind.INTERRUPTED_ALONE);
    }

    @Test
    void eachHangUpCountsAsAnAttempt() {
        assertThat(List.of(hangUp("a"), hangUp("b"), hangUp("a"))).containsOnly(Kind.INTERRUPTED_ALONE);
    }

    @Test
    void sendersTakeTurnsEveryFiveSeconds() {
        hangUp("a");
        assertThat(retryAfter(0, "one")).isNull();
        assertThat(retryAfter(1, "one")).isEqualTo("a");
        assertThat(retryAfter(4, "two")).isNull();
        assertThat(retryAfter(1, "one")).isNull();
        assertThat(retryAfter(0, "two")).isEqualTo("a");

        // A sender with nothing left to retry gives up its place.
        now += 5 * SECOND;
        assertThat(policy.retrySlots().<String>nextRetry("one", Map::of, true, bridges, now))
                .isNull();
        assertThat(retryAfter(0, "two")).isEqualTo("a");
    }

    @Test
    void aBridgeThatHasStoppedKeepsItsPlaceForTwoSeconds() {
        hangUp("a");
        bridges.join("stopped");

        assertThat(retryAfter(1, "one")).isNull();
        assertThat(retryAfter(2, "one")).isEqualTo("a");
    }

    @Test
    void aBridgeAwaitsTheOutcomeOfAnothersRetryOnTheirConnection() {
        hangUp("a");
        now += SECOND;
        bridges.use("other", now);

        assertThat(retryAfter(0, "one")).isNull();
        assertThat(retryAfter(1, "one")).isEqualTo("a");
    }

    @Test
    void aSenderWithoutATokenKeepsItsPlaceForTwoSeconds() {
        hangUp("a");
        now += SECOND;
        assertThat(policy.retrySlots().nextRetry("one", () -> parked, false, bridges, now))
                .isNull();

        assertThat(retryAfter(0, "two")).isNull();
        assertThat(retryAfter(1, "two")).isNull();
        assertThat(retryAfter(1, "two")).isEqualTo("a");
    }

    @Test
    void theMessageBehindADeadLetterGoesBeforeAnExpiredOne() {
        List.of("b", "a").forEach(this::hangUp);
        now += timeout.toNanos();
        assertThat(hangUp("a")).isEqualTo(Kind.POISON);

        assertThat(retryAfter(5, "one")).isEqualTo("a");
    }

    @Test
    void aFirstRetryGoesBeforeTheLongestWaiting() {
        List.of("b", "a", "a", "b").forEach(this::hangUp);
        assertThat(retryAfter(4, "one")).isNull();
        assertThat(retryAfter(1, "one")).isEqualTo("a");

        hangUp("c");
        assertThat(retryAfter(5, "one")).isEqualTo("c");
    }

    @Test
    void aRecoveryReleasesAllTopicsAndSuspectsNothingForAMinute() {
        List.of("a", "b", "b", "b").forEach(this::hangUp);
        policy.retryAccepted(parked.get("a"), 1, ++now);
        assertThat(retryAfter(0, "one")).as("another message was accepted").isNull();

        policy.retryAccepted(parked.remove("a"), 0, ++now);
        assertThat(retryAfter(0, "one")).isEqualTo("b");
        assertThat(policy.hasRecentRecovery(now + 59 * SECOND)).isTrue();
        assertThat(policy.hasRecentRecovery(now + 60 * SECOND)).isFalse();
    }

    @Test
    void theBackOffEndsWithTheTimeout() {
        IntStream.range(0, 10).forEach(attempt -> hangUp("a"));
        now += 290 * SECOND;
        hangUp("a");

        assertThat(retryAfter(9, "one")).isNull();
        assertThat(retryAfter(1, "one")).isEqualTo("a");
    }

    @Test
    void aRemoteThatRefusesEverythingForAWeekendCostsTenDeadLetters() {
        int deadLetters = 0;
        for (int minute = 0; minute < 60 * 60; minute++) {
            now += 60 * SECOND;
            long sentBefore = now;
            deadLetters += hangUp("t" + minute % 2, deadLetters, closed) == Kind.POISON ? 1 : 0;
            policy.accepted(sentBefore);
        }
        assertThat(deadLetters).isEqualTo(10);
    }

    @Test
    void retriesSlowDownWhileNothingIsAccepted() {
        IntStream.range(0, 200).forEach(attempt -> hangUp("t" + attempt % 199));

        assertThat(retryAfter(19, "one")).isNull();
        assertThat(retryAfter(1, "one")).isNotNull();
    }
}
