package dev.mqttdq.mqtt.shared;

import static dev.mqttdq.simulation.SimulatedRemote.bridge;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMember;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import dev.mqttdq.mqtt.packet.Will;
import dev.mqttdq.simulation.SimulatedRemote;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Real shared connections against a model broker, in virtual time. */
class SharedConnectionTest {

    private final SimulatedRemote remote = new SimulatedRemote();
    private final Network network = remote.network();
    private final BrokerSettings device = broker(bridge().link(Map.of("clientid", "device")));

    @AfterEach
    void close() {
        remote.close();
    }

    @Test
    void testingOtherSettingsLeavesTheLiveConnectionAlone() {
        User<PublishingConnection> live = publisher(broker(bridge().sharedConnections(1)));
        live.awaitConnection();
        User<PublishingConnection> test = new User<>();
        BrokerSettings unsaved = broker(bridge().sharedConnections(1).login("other", "password"));

        network.nextIoThread().tester(settings(unsaved, "test"), test).connect();
        test.awaitConnection();

        assertThat(live.failure).isNull();
    }

    @Test
    void aSubscriberWithoutRoomDoesNotBlockTheAcknowledgementsOfAPublisher() {
        ReceiveBudget full = new ReceiveBudget(() -> 1);
        full.take(1);
        List<Suback> subscribed = new ArrayList<>();
        subscriber(full).awaitConnection().subscribe("in", 0, Qos.AT_LEAST_ONCE, 0, subscribed::add);
        PublishingConnection publisher = publisher(device).awaitConnection();
        remote.runUntil("it is subscribed", () -> !subscribed.isEmpty());
        for (int i = 0; i < 4; i++) {
            remote.publish("in", (int) SharedSession.MAX_HELD_BYTES / 2);
        }
        remote.runFor(Duration.ofSeconds(1));
        ApplicationMessage message = remote.message("t", Qos.AT_LEAST_ONCE, 10);
        List<@Nullable RemoteException> results = new ArrayList<>();

        publisher.publish(
                new OutboundPublish("out/t", message.payload(), message.qos(), false, MessageProperties.NONE),
                results::add);

        remote.runFor(Duration.ofSeconds(1));
        assertThat(results).as("reading is paused at first").isEmpty();
        remote.runUntil("it is acknowledged", () -> !results.isEmpty());
        assertThat(results).containsOnlyNulls();
    }

    @Test
    void anAttemptWithoutConnackEndsForAllUsersAlthoughNewOnesKeepJoining() {
        remote.dropEverything();
        User<PublishingConnection> first = publisher(device);
        remote.runFor(device.connectTimeout().dividedBy(2));
        User<PublishingConnection> second = publisher(device);

        remote.runFor(device.connectTimeout().dividedBy(2).plusSeconds(1));

        assertThat(first.failure).hasMessageContaining("no CONNACK");
        assertThat(second.failure).hasMessageContaining("no CONNACK");
    }

    @Test
    void theWillIsPartOfTheConnectionWhicheverUserOpensIt() {
        Will will = new Will("status", new byte[1], Qos.AT_LEAST_ONCE, true);
        User<PublishingConnection> before = publisher(device);
        before.awaitConnection();

        network.setSharedWill(device, will);

        assertThat(before.awaitFailure().isOwnReconnect()).isTrue();
        User<PublishingConnection> after = publisher(device);
        after.awaitConnection();
        // Only a connection that lacks the will is replaced.
        network.setSharedWill(device, will);
        remote.runFor(Duration.ofSeconds(1));
        assertThat(after.failure).isNull();
    }

    @Test
    void aSubscribeBehindAPoisonMessageDoesNotTakeTheBlame() {
        SubscribingConnection subscriber = subscriber(ReceiveBudget.unlimited()).awaitConnection();
        User<PublishingConnection> publisher = publisher(device);
        ApplicationMessage poison = remote.poison("t");
        publisher
                .awaitConnection()
                .publish(
                        new OutboundPublish("out/t", poison.payload(), poison.qos(), false, MessageProperties.NONE),
                        failure -> {});
        remote.runFor(SimulatedRemote.LATENCY.dividedBy(2));

        subscriber.subscribe("in", 0, Qos.AT_LEAST_ONCE, 0, suback -> {});

        assertThat(publisher.awaitFailure().isHangUp()).isTrue();
    }

    @Test
    void aCloseDuringASubscribeIsAttributedToItsFilter() {
        User<SubscribingConnection> user = subscriber(ReceiveBudget.unlimited());
        user.awaitConnection().subscribe("denied/#", 0, Qos.AT_LEAST_ONCE, 0, suback -> {});
        remote.runFor(SimulatedRemote.LATENCY.dividedBy(2));

        remote.beginOutage();

        assertThat(user.awaitFailure())
                .matches(RemoteException::mayRefuseSubscription)
                .hasMessageContaining("denied/#");
    }

    private static BrokerSettings broker(BridgeSettingsBuilder bridge) {
        return bridge.build(Path.of("")).remote();
    }

    private static ConnectionSettings settings(BrokerSettings broker, String clientId) {
        return ConnectionSettings.ofPublisher(broker, ProtocolVersion.V5, clientId, Duration.ofSeconds(60));
    }

    private User<PublishingConnection> publisher(BrokerSettings broker) {
        User<PublishingConnection> user = new User<>();
        network.nextIoThread().publisher(settings(broker, "publisher"), user).connect();
        return user;
    }

    private User<SubscribingConnection> subscriber(ReceiveBudget budget) {
        User<SubscribingConnection> user = new User<>();
        ConnectionSettings settings = ConnectionSettings.ofReceiver(device, "device", device.sessionExpiry());
        network.nextIoThread()
                .subscriber(settings, new OnlyMember(), budget, user, (connection, messages) -> {})
                .connect();
        return user;
    }

    private final class User<C extends MqttConnection> implements ConnectionListener<C> {

        private @Nullable C connection;
        private @Nullable RemoteException failure;

        @Override
        public void connected(C accepted, Connack connack) {
            connection = accepted;
        }

        @Override
        public void disconnected(RemoteException reason) {
            failure = reason;
        }

        C awaitConnection() {
            remote.runUntil("it is connected", () -> connection != null);
            return requireNonNull(connection);
        }

        RemoteException awaitFailure() {
            remote.runUntil("it is disconnected", () -> failure != null);
            return requireNonNull(failure);
        }
    }

    private static final class OnlyMember implements SessionMember {

        @Override
        public String id() {
            return "b";
        }

        @Override
        public Map<String, String> members() {
            return Map.of("b", "b");
        }

        @Override
        public Claim claim(String topic) {
            return Claim.CURRENT;
        }

        @Override
        public Collection<String> filters() {
            return List.of("#");
        }
    }
}
