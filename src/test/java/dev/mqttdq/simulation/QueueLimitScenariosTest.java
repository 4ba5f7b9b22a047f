package dev.mqttdq.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.response.queue.QueueStats;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drives each limit and timeout of a message queue until it acts, whether it is set at the start or by a reload. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class QueueLimitScenariosTest implements QueueSubscriptions.Subscriber {
    private static final String QUEUE = "queues.declare.q { topic_filter = \"d/#\", is_lastvalue = false, %s }";

    private final List<Delivery> offered = new ArrayList<>();
    private final boolean reloaded;
    private ScriptedSite site;

    QueueLimitScenariosTest(boolean reloaded) {
        this.reloaded = reloaded;
    }

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Override
    public String clientId() {
        return "consumer";
    }

    @Override
    public OfferResult offer(Delivery delivery, Runnable onCapacity) {
        offered.add(delivery);
        return OfferResult.SENT;
    }

    /** Each message has 10,000 bytes. */
    private void fill(String settings, int messages) {
        site.start(QUEUE.formatted(reloaded ? "" : settings));
        if (reloaded) {
            site.reload(QUEUE.formatted(settings));
        }
        IntStream.range(0, messages).forEach(number -> site.local.publish("d/" + number, "x".repeat(10_000)));
        site.run(ofSeconds(1));
    }

    private void subscribe() {
        site.queues.subscriptions().subscribe(QueueTopic.parse("$queue/q").orElseThrow(), this);
    }

    private List<String> offeredAfter(int seconds) {
        site.run(ofSeconds(seconds));
        return offered.stream().map(delivery -> delivery.message().topic()).toList();
    }

    private QueueStats stats() {
        return site.queues.operations().find("q").orElseThrow().stats();
    }

    @ParameterizedTest
    @ValueSource(strings = {"limits.max_message_count = 2", "limits.max_message_bytes = 25000B"})
    void aSizeLimitDropsTheOldest(String limit) {
        fill(limit, 5);
        subscribe();

        assertThat(offeredAfter(1)).containsExactly("d/3", "d/4");
        assertThat(stats().dropped()).isEqualTo(3);
    }

    @Test
    void messagesExpireAfterTheRetentionPeriod() {
        fill("data_retention_period = 20s", 2);
        site.run(ofSeconds(18));
        assertThat(stats().messages()).isEqualTo(2);

        site.run(ofSeconds(2));
        subscribe();
        assertThat(offeredAfter(1)).isEmpty();
        assertThat(stats().expired()).isEqualTo(2);
    }

    @Test
    void aConsumerGetsNoMoreThanItsWindow() {
        fill("consumer_max_inflight = 2", 5);
        subscribe();
        assertThat(offeredAfter(60)).hasSize(2);

        offered.get(0).onResponse().accept(0);
        assertThat(offeredAfter(60)).containsExactly("d/0", "d/1", "d/2");
    }

    @Test
    void anUnansweredMessageIsRedeliveredAfterTheAckTimeout() {
        fill("ack_timeout = 10s", 1);
        subscribe();

        assertThat(offeredAfter(9)).hasSize(1);
        assertThat(offeredAfter(4)).hasSize(2);
    }

    @Test
    void aRejectedMessageWaitsForTheRedispatchIntervalUntilItsLastDelivery() {
        fill("redispatch_interval = 10s, max_deliveries = 2", 1);
        subscribe();
        offeredAfter(1);

        offered.get(0).onResponse().accept(0x80);
        assertThat(offeredAfter(7)).hasSize(1);
        assertThat(offeredAfter(4)).hasSize(2);
        offered.get(1).onResponse().accept(0x80);
        assertThat(offeredAfter(60)).hasSize(2);
        assertThat(site.queues.operations().contents("q").deadLetters().count()).isOne();
    }

    @Test
    void deadLettersOfALimitHaveALimitOfTheirOwn() {
        fill("limits.max_message_count = 1, dead_letter_limits = true, dead_letter_bytes = 512KB", 100);
        site.run();

        assertThat(stats().dropped()).isEqualTo(99);
        assertThat(site.queues.operations().contents("q").deadLetters().count()).isBetween(10L, 53L);
    }
}
