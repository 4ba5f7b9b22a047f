package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.mqtt.MqttVersion;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A device gets the commands that its ordinary filters match, and no others. */
@Tag("slow")
@Tag("ci")
class DeviceFilterScenariosTest extends DeviceQueueScenario {

    private static final String SETTINGS = "queues.declare.s { topic_filter = \"d/+/set\", consumers = devices }";

    private ModelFirmware pump(String... filters) {
        return new ModelFirmware(site, "pump", filters);
    }

    private void send(String... commands) {
        for (String command : commands) {
            site.local.publish("d/0/cmd/" + command, command);
        }
        site.run(ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"d/0/cmd/+", "d/0/cmd/c d/0/cmd/b d/0/cmd/a", "d/0/cmd/b d/0/+/+ d/0/#"})
    void theFiltersOfAGroupFormOneConsumer(String filters) {
        start(DEVICES);
        send("a", "b", "c");
        ModelFirmware pump = pump(filters.split(" "));
        pump.cycle(1, 0);
        assertThat(pump.received).containsExactly("a", "b", "c");
        assertThat(stats().subscribers()).isOne();
        assertThat(stats().findings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            d/0/cmd/+ d/0/cmd/a       | [[1, 2], [1]]
            d/0/cmd/a d/0/cmd/#       | [[1, 2], [2]]
            d/0/# d/0/cmd/# d/0/cmd/b | [[1, 2], [1, 2, 3]]
            """)
    void aCommandCarriesTheIdentifiersOfAllFiltersThatMatch(String filters, String identifiers) {
        start(DEVICES);
        ModelFirmware pump = pump(filters.split(" "));
        pump.version = MqttVersion.MQTT_5;
        pump.wake();
        site.run(ofSeconds(1));
        send("a", "b");
        assertThat(pump.identifiers).hasToString(identifiers);
    }

    @Test
    void aPlainFilterFollowsARenamedQueueWhoseRuleHasTheFormerName() {
        allowed = "$queue/q/d/0/#";
        start(DEVICES);
        ModelFirmware connected = pump("d/0/cmd/#");
        connected.wake();
        send("a");

        site.reload(queue(DEVICES + ", renamed_from = q").replace("declare.q ", "declare.commands "));
        site.run(ofSeconds(5));
        send("b");
        assertThat(connected.received).containsExactly("a", "b");

        connected.disconnect();
        ModelFirmware returning = pump("d/0/cmd/+");
        returning.wake();
        site.run(ofSeconds(1));
        send("c");
        assertThat(returning.received).containsExactly("c");
    }

    @Test
    void aRefusalNamesItsDenyRule() {
        more = "listener.rules = [{ allow = true, topics = [x] }, { allow = false, topics = [\"$queue/q/d/0/#\"] }]";
        start(DEVICES);

        pump("d/0/cmd/#").cycle(1, 0);

        assertThat(site.listener.clientProblems()).contains("refused the subscription", "listener.rules[1]");
    }

    @Test
    void aRefusalLeavesTheStatusWhenItsSubscriptionIsGranted() {
        start(DEVICES);
        ModelFirmware pump = pump("d/0/set");
        pump.cycle(1, 0);
        assertThat(site.listener.clientProblems()).contains("refused the subscription");

        more = SETTINGS;
        site.reload(queue(DEVICES));
        pump.cycle(1, 0);

        assertThat(site.listener.clientProblems()).doesNotContain("refused the subscription");
    }

    @Test
    void theGroupWaitsForALaterSubscription() {
        start(DEVICES);
        send("a", "b");
        ModelFirmware pump = pump("d/0/cmd/b");
        pump.wake();
        site.run(ofSeconds(2));
        assertThat(stats().findings()).isEmpty();
        site.run(ofSeconds(3));
        assertThat(stats().problem()).contains("d/0/cmd/a matches no filter of pump: d/0/cmd/b");
        assertThat(stats().delivered()).isZero();

        pump.subscribe("d/0/cmd/a");
        site.run(ofSeconds(2));
        assertThat(pump.received).containsExactly("a", "b");
        assertThat(stats().findings()).isEmpty();
    }

    @Test
    void aCommandWithoutAFilterBecomesADeadLetterAfterTheTimeout() {
        start(DEVICES);
        ModelFirmware pump = pump("d/0/cmd/#", "d/0/cmd/b");
        pump.wake();
        site.run(ofSeconds(1));
        pump.unsubscribe("d/0/cmd/#");
        site.run(ofSeconds(1));
        send("a", "b");
        site.run(ofSeconds(57));
        assertThat(deadLetters()).isZero();
        site.run(ofSeconds(4));
        assertThat(deadLetters()).isOne();
        assertThat(pump.received).containsExactly("b");
        assertThat(pump.connects).isOne();
    }

    /** The half-open connection ends at its keep-alive, or at the next wake. */
    @ParameterizedTest
    @ValueSource(ints = {5, 60})
    void aSleepingDeviceIsFreeAtItsEleventhWake(int asleepSeconds) {
        start(DEVICES);
        send("a", "b");
        ModelFirmware pump = pump("d/0/cmd/b");
        pump.randomClientId = true;
        IntStream.range(0, 10).forEach(any -> pump.cycle(1, asleepSeconds));
        assertThat(pump.received).isEmpty();

        pump.cycle(1, 0);
        assertThat(pump.received).containsExactly("b");
        assertThat(deadLetters()).isOne();
    }

    @Test
    void aDisconnectCountsHoweverShortTheConnectionWas() {
        start(DEVICES);
        send("a", "b");
        ModelFirmware pump = pump("d/0/cmd/b");
        for (int wake = 0; wake < 11; wake++) {
            pump.wake();
            site.run(ofMillis(500));
            pump.disconnect();
            site.run(ofSeconds(10));
        }
        assertThat(pump.received).containsExactly("b");
        assertThat(deadLetters()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConnectionThatEndsBeforeFurtherSubscriptionsIsOnlyReported(boolean closedByUs) {
        start(DEVICES);
        send("a");
        ModelFirmware pump = pump("d/0/cmd/b");
        if (closedByUs) {
            pump.onConnect = () -> pump.publish("$denied", 1, 100);
        }
        for (int wake = 0; wake < 20; wake++) {
            pump.cycle(closedByUs ? 2 : 1, 0);
        }
        assertThat(stats().problem()).contains("matches no filter");
        assertThat(deadLetters()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ack_timeout = 0", "max_deliveries = -1"})
    void withoutALimitTheCommandWaitsUntilItExpires(String setting) {
        start(DEVICES + ", data_retention_period = 20m, " + setting);
        send("a");
        ModelFirmware pump = pump("d/0/cmd/b");
        pump.wake();
        site.run(ofMinutes(15));
        send("b");
        assertThat(stats().problem()).contains("matches no filter");
        site.run(ofMinutes(6));
        assertThat(pump.received).containsExactly("b");
        assertThat(deadLetters()).isZero();
    }

    @Test
    void aPartOfAGroupNeedsThePermissionForAllOfIt() {
        allowed = "$queue/q/d/0/cmd/a";
        start(DEVICES);
        send("a");
        ModelFirmware pump = pump("d/0/cmd/a");
        pump.cycle(1, 0);
        assertThat(pump.codes).containsExactly(0x80);
        assertThat(pump.received).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFilterReadsAnAddedQueueIfItMay(boolean may) {
        allowed = may ? "$queue/+/d/0/#" : "$queue/q/d/0/#";
        start(DEVICES);
        ModelFirmware pump = pump("d/0/#");
        pump.cleanSession = false;
        pump.wake();
        site.run(ofSeconds(1));
        more = SETTINGS;
        site.reload(queue(DEVICES));
        site.local.publish("d/0/set", "setting");
        site.run(ofSeconds(1));
        pump.sleep();
        pump.topics = List.of();
        send("a");
        pump.cycle(1, 0);
        assertThat(pump.received).isEqualTo(may ? List.of("setting", "a") : List.of("a"));
    }

    @Test
    void aFilterThatCoversOneQueueLeavesAWiderOneAlone() {
        more = SETTINGS.replace("/set", "/#");
        start(DEVICES);
        ModelFirmware pump = pump("d/0/cmd/#");
        pump.wake();
        send("a");
        assertThat(pump.received).containsExactly("a");
    }

    @Test
    void aFilterWithoutAQueueIsReportedUntilAnotherServesIt() {
        more = SETTINGS;
        start(DEVICES);
        ModelFirmware pump = pump("d/0/set");
        pump.wake();
        more = "";
        site.reload(queue(DEVICES));
        site.queues.operations().delete("s");
        site.run(ofSeconds(1));
        assertThat(site.listener.clientProblems()).contains("pump to d/0/set no longer has a queue");

        more = SETTINGS.replace("declare.s", "declare.other");
        site.reload(queue(DEVICES));
        site.local.publish("d/0/set", "setting");
        site.run(ofSeconds(1));
        assertThat(pump.received).containsExactly("setting");
        assertThat(site.listener.clientProblems()).isEqualTo("[]");
    }
}
