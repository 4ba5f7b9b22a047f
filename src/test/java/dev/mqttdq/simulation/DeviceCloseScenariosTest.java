package dev.mqttdq.simulation;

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

/** A closed connection is no proof that a command is at fault, but every command ends. */
@Tag("slow")
@Tag("ci")
class DeviceCloseScenariosTest extends DeviceQueueScenario {

    @Test
    void aNormalDisconnectIsNoFailureButIsReported() {
        start(DEVICES);
        ModelFirmware pump = device(0);
        List<String> commands = publish(3, 1);
        pump.leavesOn = any -> true;
        IntStream.range(0, 3).forEach(any -> pump.cycle(1, 1));
        assertThat(stats().problem()).contains("d/0", "3 deliveries in a row", "expires or is cancelled");

        IntStream.range(0, 30).forEach(any -> pump.cycle(1, 1));
        pump.leavesOn = any -> false;
        pump.cycle(1, 1);
        assertThat(pump.received).isEqualTo(commands);
        assertThat(stats().findings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"40, 1", "240, 1", "1200, 5"})
    void aBrokenLinkCostsOneCommandInFiveMinutesAndTwoDeliveriesAMinute(int seconds, int lost) {
        start(DEVICES);
        ModelFirmware pump = device(0);
        List<String> commands = publish(7, 1);
        pump.losesLinkOn = any -> true;
        pump.wake();
        site.run(ofSeconds(seconds));
        assertThat(deadLetters()).isEqualTo(lost);
        assertThat(stats().delivered()).isLessThanOrEqualTo(10 + lost + seconds / 30);
        assertThat(findings()).contains("d/0", "is dead-lettered");

        pump.losesLinkOn = any -> false;
        site.run(ofSeconds(32));
        assertThat(pump.received).isEqualTo(commands.subList(lost, commands.size()));
    }

    @Test
    void eachCommandThatRestartsItsDeviceEndsAfterTenRuns() {
        start(DEVICES);
        ModelFirmware pump = device(0);
        pump.restartsOn = List.of("0", "1")::contains;
        publish(3, 1);
        pump.wake();
        site.run(ofMinutes(7));
        assertThat(String.join("", pump.received)).isEqualTo("0".repeat(10) + "1".repeat(10) + "2");
        assertThat(deadLetters()).isEqualTo(2);
    }

    @Test
    void afterAnAcknowledgementCrashesAreRetriedAtOnceAgain() {
        start(DEVICES);
        ModelFirmware pump = device(0);
        pump.restartsOn = List.of("0", "2")::contains;
        publish(4, 1);
        pump.wake();
        site.run(ofMinutes(2));
        assertThat(pump.acknowledged).containsExactly("1", "3");
        assertThat(deadLetters()).isEqualTo(2);
    }

    @Test
    void timeoutsAndRejectionsCountAfterACrashHasCostACommand() {
        start(DEVICES + ", max_deliveries = 2, ack_timeout = 5s");
        ModelFirmware pump = device(0);
        pump.version = MqttVersion.MQTT_5;
        pump.restartsOn = "0"::equals;
        pump.ignores = "1"::equals;
        pump.rejects = "2"::equals;
        publish(4, 1);
        pump.wake();
        site.run(ofSeconds(29));
        assertThat(pump.acknowledged).containsExactly("3");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    void aDeviceWhoseReportIsRefusedRunsEachCommandOnce(int commandSeconds) {
        start(DEVICES);
        ModelFirmware pump = device(0);
        pump.commandSeconds = commandSeconds;
        pump.onConnect = () -> pump.publish("$denied", 1, 100);
        List<String> commands = publish(3, 1);
        pump.wake();
        site.run(ofMinutes(1));
        assertThat(pump.received).isEqualTo(commands);
        assertThat(pump.connects).isGreaterThan(10);
        assertThat(stats().messages()).isZero();
    }

    @Test
    void aCloseForARefusedReportIsNoFailureAndDoesNotWaitLong() {
        start(DEVICES + ", max_deliveries = 1");
        ModelFirmware pump = device(0);
        pump.ignores = any -> true;
        pump.onConnect = () -> pump.publish("$denied", 1, 100);
        publish(1, 1);
        pump.wake();
        site.run(ofSeconds(25));
        assertThat(pump.connects).isEqualTo(4);
        assertThat(deadLetters()).isZero();
        assertThat(findings()).contains("d/0");
    }
}
