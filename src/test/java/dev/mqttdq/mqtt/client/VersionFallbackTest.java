package dev.mqttdq.mqtt.client;

import static dev.mqttdq.config.value.ProtocolVersion.V4;
import static dev.mqttdq.config.value.ProtocolVersion.V5;
import static dev.mqttdq.simulation.ConnectFilter.Response.CLOSE;
import static dev.mqttdq.simulation.ConnectFilter.Response.FORWARD;
import static dev.mqttdq.simulation.ConnectFilter.Response.REFUSE_VERSION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.simulation.ConnectFilter.Response;
import dev.mqttdq.simulation.SimulatedRemote;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When a connection falls back to MQTT 3.1.1 and when it returns to MQTT 5, in virtual time. */
class VersionFallbackTest implements ConnectionListener<PublishingConnection> {

    private final SimulatedRemote remote = new SimulatedRemote();
    private final List<ProtocolVersion> versions = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    @AfterEach
    void close() {
        remote.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSE", "IGNORE"})
    void keepsMqtt5BehindALoadBalancerWithOneOfTwoNodesDown(Response deadNode) {
        AtomicInteger turn = new AtomicInteger();
        remote.filterConnects(version -> turn.getAndIncrement() % 2 == 0 ? deadNode : FORWARD);

        connect();

        assertThat(versions).containsExactly(V5);
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSE", "IGNORE", "REFUSE_VERSION"})
    void fallsBackAndReturnsToMqtt5WhenTheServerAcceptsIt(Response toMqtt5) {
        rejectMqtt5(toMqtt5);
        connect();
        remote.runFor(Duration.ofMinutes(3));
        assertThat(versions).as("a failed check leaves the connection alone").containsExactly(V4);

        remote.filterConnects(version -> FORWARD);

        awaitConnections(2);
        assertThat(versions).containsExactly(V4, V5);
    }

    @Test
    void aBriefFaultDoesNotDowngradeAServerThatSupportedMqtt5() {
        connect();
        rejectMqtt5(CLOSE);
        dropConnection();
        remote.runUntil(
                "three attempts have ended", () -> failures.size() + versions.size() > 4 || versions.contains(V4));

        remote.filterConnects(version -> FORWARD);

        awaitConnections(2);
        assertThat(versions).containsExactly(V5, V5);
        assertThat(failures).isNotEmpty().noneMatch(failure -> failure.contains("proto_ver"));
    }

    @ParameterizedTest
    @EnumSource(names = {"CLOSE", "IGNORE"})
    void aServerThatSupportedMqtt5IsNeverDowngradedWithoutARefusal(Response toMqtt5) {
        connect();
        rejectMqtt5(toMqtt5);

        dropConnection();

        for (int minute = 0; minute < 60 && versions.size() < 2; minute++) {
            remote.runFor(Duration.ofMinutes(1));
        }

        assertThat(versions).containsExactly(V5);
        assertThat(failures).last().asString().contains("set proto_ver = v4");
    }

    @Test
    void anExplicitRefusalDowngradesAtOnce() {
        connect();
        rejectMqtt5(REFUSE_VERSION);

        dropConnection();

        awaitConnections(2);
        assertThat(versions).containsExactly(V5, V4);
        assertThat(failures).hasSize(1);
    }

    private void rejectMqtt5(Response how) {
        remote.filterConnects(version -> version == 5 ? how : FORWARD);
    }

    private void dropConnection() {
        remote.beginOutage();
        remote.repairLink();
    }

    private void connect() {
        SerialLoop loop = remote.runtime().loop();
        ConnectionSettings settings = ConnectionSettings.ofPublisher(
                        SimulatedRemote.bridge().build(Path.of("")).remote(), V5, "client", Duration.ofSeconds(60))
                .negotiatingVersion();
        loop.execute(SupervisedConnection.publishing(
                new ConnectionLog("b", loop::nanoTime),
                loop,
                remote.network().nextIoThread(),
                () -> settings,
                new BackOff(remote.network().random()),
                this)::start);
        awaitConnections(1);
    }

    private void awaitConnections(int count) {
        remote.runUntil("connection " + count + " is open", () -> versions.size() >= count);
    }

    @Override
    public void connected(PublishingConnection connection, Connack connack) {
        versions.add(connack.features().version());
    }

    @Override
    public void disconnected(RemoteException reason) {
        failures.add(String.valueOf(reason.getMessage()));
    }
}
