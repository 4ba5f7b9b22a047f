package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.simulation.BrokerPolicy.Verdict;
import dev.mqttdq.simulation.ModelBroker.Publication;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The messages of {@code verify} leave a bridge as they found it. */
class TestMessageScenariosTest {

    private static final int NOT_AUTHORIZED = 135;
    private static final String BRIDGE = "bridges.up { remote = cloud, filter_topic = \"a/#\" }\n";

    private ScriptedSite site;
    private Verdict verdict = Verdict.ACCEPT;

    @BeforeEach
    void createSite(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
                return verdict;
            }
        });
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    void aTestMessageWaitsForNoSubscriber() {
        site.start(BRIDGE);
        publish("21.5");
        reconnectWithoutSubscriber();

        publish(testPayload());

        assertThat(site.bridge("up").counts().noSubscribers()).isOne();
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void theProbesOwnSubscriptionMakesNoMessageWait() {
        site.start(BRIDGE);
        publish(testPayload());
        reconnectWithoutSubscriber();

        publish("21.5");

        assertThat(site.bridge("up").counts().noSubscribers()).isOne();
    }

    @Test
    void refusedTestMessagesExpireOnceTheProbeHasEnded() {
        site.start(BRIDGE);
        verdict = Verdict.reject(NOT_AUTHORIZED);
        publish(testPayload() + " 1/2");
        publish(testPayload());

        site.run(ofSeconds(45));
        assertThat(site.bridge("up").statusReason()).contains("a/1 was refused with 135");
        site.run(ofMinutes(2));

        assertThat(site.bridge("up").counts().dropByReason()).containsEntry("expired", 2L);
        assertThat(site.bridge("up").losses().deadLetters()).isZero();
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.connections = 1", "bridges.up.remote_session = persistent"})
    void onlyTheTestMessageOfARefusedTopicExpiresAlsoAfterAPowerFailure(String setting) {
        site.start(BRIDGE + setting);
        verdict = Verdict.reject(NOT_AUTHORIZED);
        publish(testPayload());
        publish("21.5");
        publish("21.6");

        site.disk.failPower();
        site.reboot();
        site.start(BRIDGE + setting);
        site.run(ofMinutes(5));
        verdict = Verdict.ACCEPT;
        site.run(ofMinutes(2));

        assertThat(site.cloud.values("a/1")).containsExactly("21.5", "21.6");
        assertThat(site.bridge("up").counts().dropByReason()).containsEntry("expired", 1L);
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void aReadingThatReplacesARefusedTestMessageDoesNotExpire() {
        site.start(BRIDGE + "bridges.up.queue.keep = latest");
        verdict = Verdict.reject(NOT_AUTHORIZED);
        publish(testPayload());
        publish("21.5");

        site.run(ofMinutes(5));
        verdict = Verdict.ACCEPT;
        site.run(ofMinutes(2));

        assertThat(site.cloud.values("a/1")).containsExactly("21.5");
    }

    @Test
    void aTestMessageThatOnlyWaitedThroughAnOutageIsDelivered() {
        site.start(BRIDGE);
        String payload = testPayload();
        site.uplink.setState(Link.State.REFUSING);
        publish(payload);

        site.run(ofMinutes(5));
        site.uplink.setState(Link.State.UP);
        site.run(ofMinutes(1));

        assertThat(site.cloud.values("a/1")).containsExactly(payload);
    }

    @Test
    void aRefusedMessageThatOnlyReadsLikeATestIsKept() {
        site.start(BRIDGE);
        verdict = Verdict.reject(NOT_AUTHORIZED);
        String text = TestMessage.PREFIX + "on the second line of the packaging hall";
        publish(text);

        site.run(ofMinutes(10));
        verdict = Verdict.ACCEPT;
        site.run(ofMinutes(2));

        assertThat(site.cloud.values("a/1")).containsExactly(text);
    }

    private void reconnectWithoutSubscriber() {
        site.uplink.setState(Link.State.REFUSING);
        site.run(ofSeconds(5));
        verdict = Verdict.NO_SUBSCRIBERS;
        site.uplink.setState(Link.State.UP);
        site.run(ofSeconds(30));
    }

    private void publish(String payload) {
        site.local.publish("a/1", payload);
        site.run(ofSeconds(2));
    }

    private static String testPayload() {
        return new String(new TestMessage().payload(), UTF_8);
    }
}
