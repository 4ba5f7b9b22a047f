package dev.mqttdq.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.response.queue.QueueFinding;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A device that is awake on a good link gets its next command, or the status names it and a remedy that works. */
@Tag("slow")
@Tag("ci")
class DeviceScenariosTest extends DeviceQueueScenario {

    private static final String GROUPS = "group_levels = 2";
    private static final String SETTINGS_QUEUE = "queues.declare.s { topic_filter = \"d/+/set\", consumers = devices }";

    private ModelFirmware pump;

    @BeforeEach
    void createDevice() {
        pump = device(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 15})
    void returnsWithARandomClientIdAfterAPowerFailure(int keepAlive) {
        start(DEVICES);
        pump.randomClientId = true;
        pump.keepAliveSeconds = keepAlive;
        pump.cycle(3, 1);
        List<String> commands = publish(10, 1);

        pump.cycle(1, 0);

        assertThat(pump.received).isEqualTo(commands);
        assertThat(stats().subscribers()).isOne();
    }

    @Test
    void deepSleepDelaysNoCommandAndIsNormal() {
        start(DEVICES);
        pump.randomClientId = true;
        for (int wake = 1; wake <= 10; wake++) {
            publish(2, 1);
            pump.cycle(2, 3);
            assertThat(pump.received).hasSize(2 * wake);
            assertThat(stats().findings()).isEmpty();
        }
    }

    @Test
    void badWakesCauseNoBackOff() {
        start(DEVICES + ", redispatch_interval = 10s");
        List<String> commands = publish(3, 1);
        pump.ignores = any -> true;
        IntStream.range(0, 5).forEach(any -> pump.cycle(1, 4));
        assertThat(stats().problem()).contains("d/0", "pump-0");

        pump.ignores = any -> false;
        pump.cycle(1, 4);

        assertThat(pump.received).isEqualTo(commands);
        assertThat(stats().findings()).isEmpty();
    }

    @Test
    void aCommandThatRestartsItsDeviceBecomesADeadLetter() {
        start(DEVICES);
        pump.randomClientId = true;
        pump.restartsOn = "0"::equals;
        publish(3, 1);
        pump.wake();
        site.run(ofSeconds(12));
        assertThat(stats().problem()).contains("group d/0 has failed one message 3 times", "pump-0-3");

        site.run(ofSeconds(30));

        assertThat(pump.connects).isEqualTo(11);
        assertThat(pump.acknowledged).containsExactly("1", "2");
        assertThat(stats().findings()).extracting(QueueFinding::kind).containsExactly("dead_letters");
    }

    @Test
    void ignoredCommandsBecomeDeadLettersAndCannotFillTheWindow() {
        start(DEVICES + ", ack_timeout = 5s, max_deliveries = 3");
        pump.ignores = command -> Integer.parseInt(command) < 5;
        publish(7, 1);
        pump.wake();
        site.run(ofMinutes(3));

        assertThat(pump.received).containsExactly("5", "6");
        assertThat(deadLetters()).isEqualTo(5);
        assertThat(pump.connects).isEqualTo(16);
    }

    @Test
    void namesADeviceThatIgnoresAValueWhichKeepsBeingReplaced() {
        start(DEVICES + ", is_lastvalue = true");
        pump.ignores = any -> true;
        pump.wake();
        for (int update = 0; update < 4; update++) {
            publish(1, 1);
            site.run(ofSeconds(90));
        }

        assertThat(stats().problem()).contains("d/0", "deliveries in a row");
    }

    @Test
    void aFailingDeviceIsNoProblemOnceItsCommandsAreGone() {
        start(DEVICES + ", data_retention_period = 1m");
        pump.ignores = any -> true;
        publish(1, 1);
        IntStream.range(0, 4).forEach(any -> pump.cycle(1, 4));
        assertThat(stats().problem()).contains("d/0");

        site.run(ofMinutes(1));
        assertThat(stats().problem()).isNull();
    }

    @Test
    void reportsADeadLetterThatAFullDiskHoldsUp() {
        start(DEVICES + ", max_deliveries = 1");
        pump.ignores = "0"::equals;
        publish(2, 1);
        site.disk.setFull(true);
        pump.wake();
        site.run();
        assertThat(stats().problem()).contains("dead letters cannot be stored");

        site.disk.setFull(false);
        site.run();
        assertThat(pump.received).containsExactly("1");
    }

    @Test
    void aDeadLinkCostsOneDelivery() {
        start(DEVICES + ", max_deliveries = 2");
        pump.keepAliveSeconds = 0;
        pump.cycle(1, 0);
        publish(1, 1);
        site.run(ofMinutes(20));
        assertThat(stats().delivered()).isOne();
        assertThat(stats().findings()).isEmpty();

        pump.cycle(1, 0);
        assertThat(pump.received).containsExactly("0");
    }

    @Test
    void theTimeoutWaitsWhileTheListenerDoesNotRead() {
        more =
                "queues.declare.full { topic_filter = full, source = listener, is_lastvalue = false, when_full = wait, limits.max_message_count = 1 }";
        start(DEVICES + ", ack_timeout = 5s, max_deliveries = 1");
        pump.ignores = any -> true;
        pump.wake();
        site.run(ofSeconds(1));
        IntStream.rangeClosed(1, 400).forEach(packetId -> pump.publish("full", 15_000, packetId));
        publish(1, 1);
        site.run(ofSeconds(25));
        assertThat(pump.connects).isOne();
        assertThat(deadLetters()).isZero();

        workers.jobTime = any -> Duration.ZERO;
        workers.start("$queue/full", 1);
        site.runUntil(() -> deadLetters() == 1);
    }

    @Test
    void aCloseCountsOnlyAgainstTheOldestCommandOfItsConnection() {
        more = SETTINGS_QUEUE.replace("}", ", max_deliveries = 1 }");
        start(DEVICES + ", ack_timeout = 5s, max_deliveries = 1");
        pump.topics = List.of("d/0/cmd/#", "d/0/set");
        pump.ignores = any -> pump.connects == 1;
        pump.wake();
        publish(1, 1);
        site.local.publish("d/0/set", "setting");
        site.run(ofSeconds(10));

        assertThat(pump.received).containsExactly("setting");
        assertThat(deadLetters()).isOne();
    }

    @Test
    void aCommandAboveTheMaximumPacketSizeBecomesADeadLetter() {
        start(DEVICES);
        pump.version = MqttVersion.MQTT_5;
        pump.connectProperties.add(new MqttProperties.IntegerProperty(MqttProperties.MAXIMUM_PACKET_SIZE, 256));
        site.local.publish("d/0/cmd", "x".repeat(300));
        publish(1, 1);
        pump.wake();
        site.run(ofSeconds(5));
        assertThat(stats().problem()).contains("d/0", "Maximum Packet Size");
        site.run();

        assertThat(pump.received).containsExactly("0");
        assertThat(deadLetters()).isOne();
    }

    @Test
    void aRejectionCausesABackOffThatANewConnectionEnds() {
        start(DEVICES + ", redispatch_interval = 1h");
        pump.version = MqttVersion.MQTT_5;
        pump.rejects = any -> pump.connects == 1;
        publish(2, 1);
        pump.cycle(100, 0);
        assertThat(pump.received).containsExactly("0");

        pump.cycle(1, 0);
        assertThat(pump.acknowledged).containsExactly("0", "1");
    }

    @Test
    void aNewConnectionDoesNotWaitForTheGracePeriodOfAnOldOne() {
        start(DEVICES + ", unsubscribe_grace = 1h");
        workers.jobTime = any -> Duration.ofHours(1);
        ModelWorkers.Worker previous = workers.start("$queue/q/d/0/cmd/#", 1);
        publish(1, 1);
        previous.leave();

        pump.cycle(1, 0);

        assertThat(pump.acknowledged).containsExactly("0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void namesTwoClientsThatKeepDisplacingEachOther(boolean randomIds) {
        start(DEVICES);
        ModelFirmware clone = new ModelFirmware(site, "clone", "d/0/cmd/#");
        clone.version = MqttVersion.MQTT_5;
        for (ModelFirmware device : List.of(pump, clone)) {
            device.randomClientId = randomIds;
            device.wake();
            site.run(Duration.ofMillis(500));
        }
        site.run(ofSeconds(10));
        assertThat(clone.codes).contains(0x8E);
        assertThat(stats().problem()).contains("keep displacing each other", "pump-0", "clone", "d/0");

        clone.sleep();
        site.run(ofMinutes(3));
        assertThat(stats().findings()).isEmpty();
    }

    @Test
    void aConnectionNeverDisplacesItself() {
        start(DEVICES);
        pump.topics = List.of("d/0/cmd/#", "$queue/q/d/0/#", "$share/q/d/0/cmd/#");
        List<String> commands = publish(5, 1);
        pump.cycle(5, 0);

        assertThat(pump.connects).isOne();
        assertThat(pump.received).isEqualTo(commands);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            $queue/q           | a queue with consumers = devices cannot be read as a whole
            $share/q/#         | a queue with consumers = devices cannot be read as a whole
            d/+/cmd/#          | a queue with consumers = devices cannot be read as a whole
            d/+/cmd/reboot     | the filter must name one group
            $queue/q/d/0/cmd/+ | the filter must name one group
            other              | serves only message queues
            """)
    void refusesWhatNamesNoGroup(String topic, String reason) {
        more = SETTINGS_QUEUE;
        start(DEVICES);
        publish(1, 1);
        pump.version = MqttVersion.MQTT_5;
        pump.topics = List.of(topic);
        pump.cycle(1, 0);

        assertThat(pump.codes).containsExactly(0x8F);
        assertThat(pump.received).isEmpty();
        assertThat(site.listener.clientProblems()).contains("pump-0", reason);
    }

    @Test
    void withoutTheSettingAStalledGroupRecommendsItAndThatHelps() {
        start(GROUPS);
        pump.randomClientId = true;
        pump.keepAliveSeconds = 0;
        pump.cycle(1, 0);
        List<String> commands = publish(3, 1);
        pump.wake();
        site.run(ofSeconds(15));
        assertThat(findings()).contains("d/0", "pump-0-1", DEVICES);
        site.run(ofSeconds(60));
        assertThat(findings()).contains("d/0", DEVICES, "longest job");
        assertThat(stats().problem())
                .as("two workers with a long job look the same")
                .isNull();
        assertThat(pump.received).isEmpty();

        site.reload(queue(DEVICES));
        site.run(ofSeconds(2));

        assertThat(pump.received).isEqualTo(commands);
        assertThat(stats().findings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 0", "false, 5s"})
    void withoutTheSettingABadCommandRecommendsItAndThatHelps(boolean restarts, String timeout) {
        start(GROUPS + ", ack_timeout = " + timeout);
        pump.restartsOn = "0"::equals;
        pump.ignores = command -> !restarts && command.equals("0");
        publish(2, 1);
        pump.wake();
        site.run();
        assertThat(findings()).contains("d/0", "pump-0", DEVICES);

        site.reload(queue(DEVICES));
        site.run(ofMinutes(12));

        assertThat(pump.acknowledged).containsExactly("1");
    }

    @Test
    void workersAreMissedAndAbsentDevicesAreNot() {
        start(DEVICES);
        publish(1, 1);
        assertThat(stats().findings()).isEmpty();

        site.reload(queue(GROUPS + ", consumers = workers"));
        assertThat(stats().findings()).extracting(QueueFinding::kind).containsExactly("no_consumers");
    }

    @ParameterizedTest
    @CsvSource({"$queue/#, d/pump-0", "$queue/+/d/sn-${clientid}/#, d/sn-pump-0"})
    void namesAClientThatReliesOnALostSessionWhileCommandsWait(String rule, String group) {
        allowed = rule;
        start(DEVICES);
        pump.cleanSession = false;
        pump.topics = List.of();
        pump.wake();
        site.local.publish("d/other/cmd", "other");
        site.run();
        assertThat(site.listener.clientProblems()).isEqualTo("[]");

        site.local.publish(group + "/cmd", "own");
        site.run(ofMinutes(10));
        assertThat(site.listener.clientProblems()).contains("pump-0", group, "at each connect");

        pump.sleep();
        pump.topics = List.of(group + "/cmd/#");
        pump.cycle(20, 0);
        assertThat(pump.received).containsExactly("own");
        assertThat(site.listener.clientProblems()).isEqualTo("[]");
    }

    @Test
    void aWrongSubscriptionNamesItsClientAndDegradesNoUnrelatedQueue() {
        start("max_deliveries = -1");
        publish(1, 1);
        pump.topics = List.of("$queue/q/pumps/0/#");
        pump.cycle(1, 0);

        assertThat(stats().problem()).isNull();
        assertThat(findings()).contains("pump-0", "no_consumers");
        assertThat(site.listener.clientProblems()).contains("pump-0", "$queue/q/pumps/0/#", "receives nothing");

        device(1).cycle(1, 0);
        assertThat(stats().problem()).contains("pump-1", "receive nothing");
    }

    @Test
    void namesTheRuleThatAutoCreationLacks() {
        allowed = "$queue/+/#";
        start(DEVICES);
        pump.topics = List.of("$queue/new/jobs/#");
        pump.cycle(1, 0);

        assertThat(site.listener.clientProblems())
                .contains("pump-0", "does not exist", "allow jobs/# in listener.rules");
    }

    @ParameterizedTest
    @CsvSource({
        "$queue/other, false",
        "other/+/#, false",
        "+/0/status, false",
        "d/+/cmd/#, true",
        "$queue/q $queue/other, true"
    })
    void aRefusedSubscriptionDegradesOnlyTheQueueThatItMeans(String topics, boolean degraded) {
        more = "queues.declare.other { topic_filter = \"other/+/#\", consumers = devices }";
        allowed = "$queue/q/d/0/#";
        start(DEVICES + ", source = listener");
        pump.topics = List.of(topics.split(" "));
        pump.cycle(3, 0);

        assertThat(site.listener.clientProblems()).contains("refused the subscription of pump-0");
        assertThat(stats().problem() != null).as(stats().problem()).isEqualTo(degraded);
    }

    @Test
    void halfOpenConnectionsOfOneDeviceDoNotUseUpTheConnectionLimit() {
        more = "listener.max_connections = 2";
        start(DEVICES);
        pump.randomClientId = true;
        pump.keepAliveSeconds = 0;
        for (int wake = 0; wake < 5; wake++) {
            site.local.publish("d/0/cmd", "wake " + wake);
            pump.cycle(2, 4);
            assertThat(pump.acknowledged).endsWith("wake " + wake);
        }
    }

    @Test
    void aDeviceOverTheConnectionLimitGetsItsCommandWhenThereIsRoom() {
        more = "listener.max_connections = 1";
        start(DEVICES + ", max_deliveries = 1");
        site.local.publish("d/0/cmd", "waiting");
        device(1).cycle(1, 0);
        pump.wake();
        site.run(ofSeconds(10));
        assertThat(pump.received).isEmpty();

        site.run(ofSeconds(30));
        assertThat(pump.acknowledged).containsExactly("waiting");
    }
}
