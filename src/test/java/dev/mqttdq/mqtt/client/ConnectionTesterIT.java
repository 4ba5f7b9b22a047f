package dev.mqttdq.mqtt.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.TestSessions;
import dev.mqttdq.mqtt.client.ConnectionTester.Step;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ScriptedPeer;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("ci")
class ConnectionTesterIT {

    private final Network network = new Network();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        network.close();
    }

    @Test
    void passesAllStepsWithAHealthyBroker() {
        CertificateAuthority authority = CertificateAuthority.create(directory, "good");
        try (Mosquitto broker = started(Mosquitto.builder().tls(authority.issue("127.0.0.1")))) {
            List<Step> steps = run(broker.tlsPort(), peer(authority), "a/b");

            assertThat(steps).extracting(Step::step).containsExactly("name", "tcp", "tls", "mqtt", "publish");
            assertThat(steps).allMatch(Step::ok);
            assertThat(steps.get(2).detail()).contains("certificate for 127.0.0.1, valid from");
        }
    }

    @Test
    void showsTheCertificateThatIsNotTrusted() {
        CertificateAuthority authority = CertificateAuthority.create(directory, "good");
        try (Mosquitto broker = started(Mosquitto.builder().tls(authority.issueExpired("127.0.0.1")))) {
            Step last = last(run(broker.tlsPort(), peer(authority), null));

            assertThat(last.step()).isEqualTo("tls");
            assertThat(last.detail()).contains("the certificate expired on", "certificate for 127.0.0.1, valid from");
            assertThat(last.advice()).isNotNull();
        }
    }

    @Test
    void reportsTheFailingStep() {
        assertThat(last(run(1, SslSettings.OFF, null)).step()).isEqualTo("tcp");
        try (Mosquitto broker = started(Mosquitto.builder().user("u", "p"))) {
            Step last = last(run(broker.port(), SslSettings.OFF, null));

            assertThat(last.step()).isEqualTo("mqtt");
            assertThat(last.detail()).contains("135");
        }
        try (Mosquitto broker = started(Mosquitto.builder().acl("topic readwrite allowed/#"))) {
            assertThat(run(broker.port(), SslSettings.OFF, "allowed/a")).allMatch(Step::ok);
            Step last = last(run(broker.port(), SslSettings.OFF, "denied/a"));

            assertThat(last.step()).isEqualTo("publish");
            assertThat(last.ok()).isFalse();
        }
    }

    @Test
    void namesTheFailureOfEachStandby() {
        try (Mosquitto primary = Mosquitto.started();
                Mosquitto refusing = started(Mosquitto.builder().user("u", "p"));
                ScriptedPeer working = ScriptedPeer.started()) {
            List<Step> steps =
                    runAtEachServer("", primary.address(), "127.0.0.1:1", refusing.address(), working.address());

            assertThat(steps)
                    .extracting(step -> step.step() + " " + step.ok())
                    .containsExactly(
                            "name true",
                            "tcp true",
                            "mqtt true",
                            "publish true",
                            "fallback false",
                            "fallback false",
                            "fallback true");
            assertThat(steps.get(4).detail()).startsWith("127.0.0.1:1: ").contains("refused");
            assertThat(steps.get(4).advice()).contains("listens on this port");
            assertThat(steps.get(5).detail())
                    .startsWith(refusing.address() + ": ")
                    .contains("135");
            assertThat(steps.get(5).advice()).contains("username and password");
            assertThat(working.received(MqttMessageType.CONNECT)).hasSize(1);
            assertThat(working.received(MqttMessageType.PUBLISH)).isEmpty();
        }
    }

    @Test
    void testsTheStandbyAlthoughThePrimaryIsDown() {
        try (ScriptedPeer standby = ScriptedPeer.started()) {
            assertThat(runAtEachServer("", "127.0.0.1:1", standby.address()))
                    .extracting(step -> step.step() + " " + step.ok())
                    .containsExactly("name true", "tcp false", "fallback true");
        }
    }

    @Test
    void doesNotLogInAtAStandbyWithAnExactClientId() {
        try (ScriptedPeer primary = ScriptedPeer.started();
                ScriptedPeer standby = ScriptedPeer.started()) {
            Step last = last(runAtEachServer("clientid = site", primary.address(), standby.address()));

            assertThat(last.step()).isEqualTo("fallback");
            assertThat(last.ok()).isTrue();
            assertThat(last.detail()).endsWith("the login is not tested");
            assertThat(standby.received()).isEmpty();
        }
    }

    @Test
    void aSuccessfulTestEndsTheBackOff() throws InterruptedException {
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        try (Mosquitto broker = Mosquitto.builder().build();
                SerialLoop loop = new SerialLoop("test", System::nanoTime)) {
            SupervisedConnection waiting = SupervisedConnection.publishing(
                    new ConnectionLog("test", loop::nanoTime),
                    loop,
                    network.nextIoThread(),
                    () -> TestSessions.at(broker.port(), SslSettings.OFF, ProtocolVersion.V5, 0),
                    new BackOff(Duration.ofHours(1), Duration.ofHours(1), () -> 0),
                    new ConnectionListener<>() {
                        @Override
                        public void connected(PublishingConnection connection, Connack connack) {
                            events.add("connected");
                        }

                        @Override
                        public void disconnected(RemoteException reason) {
                            events.add("disconnected");
                        }
                    });
            loop.execute(waiting::start);
            assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("disconnected");
            broker.start();

            run(broker.port(), SslSettings.OFF, null);

            assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("connected");
        }
    }

    private static Mosquitto started(Mosquitto.Builder builder) {
        Mosquitto broker = builder.build();
        broker.start();
        return broker;
    }

    private List<Step> run(int port, SslSettings ssl, @Nullable String topic) {
        return ConnectionTester.run(
                network, TestSessions.at(port, ssl, ProtocolVersion.V5, 0), topic, new byte[0], System::nanoTime);
    }

    private List<Step> runAtEachServer(String settings, String primary, String... standbys) {
        String remote = "remotes.cloud { server = \"%s\", fallback_servers = [\"%s\"]\n%s }"
                .formatted(primary, String.join("\", \"", standbys), settings);
        ConnectionSettings connection = TestSessions.at(1, SslSettings.OFF, ProtocolVersion.V5, 0)
                .withBroker(ConfigurationSources.hocon(remote).load().broker("cloud"));
        return ConnectionTester.runAtEachServer(network, connection, "a/b", new byte[0], System::nanoTime);
    }

    private static Step last(List<Step> steps) {
        return steps.get(steps.size() - 1);
    }

    private static SslSettings peer(CertificateAuthority authority) {
        return new SslSettings(true, Verify.VERIFY_PEER, null, authority.certificate(), null, null, null, null, null);
    }
}
