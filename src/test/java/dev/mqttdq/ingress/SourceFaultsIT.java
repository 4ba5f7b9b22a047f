package dev.mqttdq.ingress;

import static io.netty.handler.codec.mqtt.MqttMessageType.CONNECT;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBACK;
import static io.netty.handler.codec.mqtt.MqttMessageType.SUBSCRIBE;
import static io.netty.handler.codec.mqtt.MqttMessageType.UNSUBSCRIBE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.BrokerSettings.SourceProtocol;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.ingress.session.monitor.BrokerDropWatch;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.BridgeSettingsBuilder;
import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.LocalSide;
import dev.mqttdq.testkit.MemoryQueue;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.RemoteSide;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Source brokers that lose messages or grant less than requested: the loss is prevented, or else reported. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class SourceFaultsIT {

    @TempDir
    Path directory;

    private final ScriptedPeer broker = ScriptedPeer.started();
    private final MemoryQueue queue = new MemoryQueue();

    @AfterEach
    void stop() {
        broker.close();
    }

    private LocalSide.Builder source() {
        return LocalSide.at(broker.port())
                .sessions(new SessionStore(new DiskCatalog(directory), "local-sessions.properties"));
    }

    private void publish(String topic, String text, int packetId) {
        broker.publish(topic, text.getBytes(UTF_8), 1, false, packetId, MqttProperties.NO_PROPERTIES);
    }

    private static String filter(Packet subscribe) {
        return subscribe.subscribe().payload().topicSubscriptions().get(0).topicFilter();
    }

    @Test
    void reportsASessionLostAcrossARestartButNotANewOrResumedOne() {
        for (boolean present : List.of(false, true)) {
            broker.sessionPresent(present);
            try (LocalSide side = source().start(queue).awaitSubscribed()) {
                assertThat(side.state().warnings()).isEmpty();
            }
        }
        broker.sessionPresent(false);
        try (LocalSide side = source().start(queue).awaitSubscribed()) {
            assertThat(side.state().problemOrWarning()).contains("no longer has the session", "Enable persistence");
        }
    }

    @Test
    void reportsAReducedSessionExpiry() {
        broker.connack(properties -> properties.sessionExpiryInterval(60));
        try (LocalSide side = source().start(queue)) {
            assertThat(side.awaitWarning("session_expiry_reduced").message()).contains("from 3600 s to 60 s");
        }
    }

    @ParameterizedTest
    @CsvSource({"0,true", "1,false"})
    void reportsALowerGrantedQos(byte granted, boolean degraded) {
        broker.on(SUBSCRIBE, Reaction.bytes(new byte[] {(byte) 0x90, 4, 0, 1, 0, granted}));
        try (LocalSide side = source().start(queue)) {
            assertThat(side.awaitWarning("qos_downgraded").degraded()).isEqualTo(degraded);
        }
    }

    @Test
    void acknowledgesAndCountsUnusableMessagesAndContinues() {
        try (LocalSide side = source().filter("a/#").start(queue).awaitSubscribed()) {
            // Topic "a/+", then topic "a" with the unknown property 0x7f.
            broker.send(HexFormat.of().parseHex("32080003612f2b000100" + "32070001610002017f"));
            publish("rewritten", "", 3);
            publish("a/b", "good", 4);

            assertThat(broker.awaitReceived(PUBACK, 4))
                    .extracting(Packet::packetId)
                    .containsExactly(1, 2, 3, 4);
            assertThat(queue.texts()).containsExactly("good");
            assertThat(List.of(DropReason.INVALID_TOPIC, DropReason.MALFORMED, DropReason.UNMATCHED))
                    .allMatch(reason -> side.counters().drop(reason) == 1);
            assertThat(side.state().problemOrWarning()).contains("rewritten");
            assertThat(broker.connections()).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"20020001", "2003000100", "2003008400"})
    void fallsBackToMqtt311(String refusal) {
        Reaction refuse = Reaction.bytes(HexFormat.of().parseHex(refusal)).andThen(Reaction.HANG_UP);
        broker.on(
                CONNECT,
                exchange -> (exchange.packet().connect().variableHeader().version() == 5 ? refuse : Reaction.ANSWER)
                        .react(exchange));
        try (LocalSide side =
                source().setting("protocol", SourceProtocol.AUTO).start(queue).awaitSubscribed()) {
            broker.publish("t", "old retained".getBytes(UTF_8), 1, true, 1, MqttProperties.NO_PROPERTIES);
            publish("t", "live", 2);

            broker.awaitReceived(PUBACK, 2);
            assertThat(queue.texts()).containsExactly("live");
            assertThat(side.awaitWarning("legacy_protocol").degraded()).isFalse();
        }
    }

    @Test
    void keepsMqtt5WithABrokerThatWasOnlyStarting() {
        broker.once(CONNECT, Reaction.HANG_UP);
        try (LocalSide side =
                source().setting("protocol", SourceProtocol.AUTO).start(queue).awaitSubscribed()) {
            assertThat(broker.received(CONNECT))
                    .extracting(packet -> packet.connect().variableHeader().version())
                    .endsWith(5);
            assertThat(side.state().warnings()).isEmpty();
        }
    }

    @Test
    void namesTheSettingIfMqtt5IsRequired() {
        broker.on(CONNECT, Reaction.bytes(HexFormat.of().parseHex("20020001")));
        try (LocalSide side = source().start(queue)) {
            side.awaitProblem("set proto_ver = v4");
        }
    }

    @Test
    void sendsAPasswordWithoutAUserName() {
        source().login("", "token").start(queue).awaitSubscribed().close();
        assertThat(broker.received(CONNECT).get(0).connect().payload().passwordInBytes())
                .asString(UTF_8)
                .isEqualTo("token");
    }

    @Test
    void keepsTheEarlierFilterIfSharedSubscriptionsAreUnavailable() {
        source().start(queue).awaitSubscribed().close();
        broker.sessionPresent(true).connack(properties -> properties.sharedSubscriptionAvailable(false));
        try (LocalSide side = source().shareGroup("g").start(queue)) {
            side.awaitProblem("does not support shared subscriptions");
            publish("t", "still stored", 1);
            broker.awaitReceived(PUBACK, 1);
            assertThat(side.state().subscribed()).isFalse();
            assertThat(broker.received(UNSUBSCRIBE)).isEmpty();
        }
    }

    @Test
    void keepsTheEarlierFilterIfAnMqtt311ShareGroupDeliversNothing() {
        source().version(ProtocolVersion.V4).start(queue).awaitSubscribed().close();
        broker.sessionPresent(true);
        try (LocalSide side =
                source().version(ProtocolVersion.V4).shareGroup("g").start(queue)) {
            assertThat(side.awaitWarning("shared_subscription_unverified").degraded())
                    .isTrue();
            assertThat(broker.received(UNSUBSCRIBE)).isEmpty();
        }
    }

    @Test
    void verifiesAWorkingMqtt311ShareGroupWithoutStoringTheProbe() {
        try (Mosquitto real = Mosquitto.started();
                LocalSide side = LocalSide.at(real.port())
                        .version(ProtocolVersion.V4)
                        .shareGroup("g")
                        .start(queue)
                        .awaitSubscribed()) {
            Publisher.publishAll(real, 1, 1, "t");
            assertThat(queue.awaitSize(1)).extracting(ApplicationMessage::topic).containsExactly("t");
            assertThat(side.state().problemOrWarning()).isNull();
        }
    }

    @Test
    void reportsGrowthOfTheBrokersDropCounter() {
        try (LocalSide side = source().setting("watchDrops", true).start(queue)) {
            assertThat(filter(broker.awaitReceived(SUBSCRIBE, 2).get(1))).isEqualTo(BrokerDropWatch.TOPIC);
            publish(BrokerDropWatch.TOPIC, "40", 1);
            publish(BrokerDropWatch.TOPIC, "not a number", 2);
            publish(BrokerDropWatch.TOPIC, "47", 3);

            assertThat(side.awaitWarning("broker_drops").message()).contains("dropped 7 messages");
            assertThat(queue.messages()).isEmpty();
            assertThat(side.counters().drop()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void worksIfTheDropCounterIsDenied(boolean byDisconnect) {
        Reaction deny = byDisconnect ? Reaction.HANG_UP : Reaction.reason(0x87);
        broker.sessionPresent(true)
                .on(
                        SUBSCRIBE,
                        exchange -> (filter(exchange.packet()).startsWith("$SYS") ? deny : Reaction.ANSWER)
                                .react(exchange));
        try (LocalSide side = source().setting("watchDrops", true).start(queue)) {
            side.awaitWarning("loss_unobservable");
            assertThat(broker.received(CONNECT)).hasSize(byDisconnect ? 6 : 1);
            publish("t", "stored", 1);
            broker.awaitReceived(PUBACK, 1);
            assertThat(side.awaitSubscribed().state().problemOrWarning()).isNull();
        }
    }

    @Test
    void consumesFromAQueueOfTheBrokerWithoutTheShareGroup() {
        try (LocalSide side =
                source().filter("$queue/q/a/#").shareGroup("g").start(queue).awaitSubscribed()) {
            publish("a/b", "job", 1);

            broker.awaitReceived(PUBACK, 1);
            assertThat(filter(broker.received(SUBSCRIBE).get(0))).isEqualTo("$queue/q/a/#");
            assertThat(queue.texts()).containsExactly("job");
            assertThat(side.counters().drop()).isZero();
        }
    }

    @Test
    void pacesSubscriptionsForEventGrid() {
        broker.on(SUBSCRIBE, Reaction.reason(0x87));
        String[] filters = IntStream.range(0, 40).mapToObj(i -> "t/" + i).toArray(String[]::new);
        try (LocalSide side = source().setting("chosenProfile", Profile.AZURE_EVENT_GRID)
                .filter(filters)
                .start(queue)) {
            side.awaitProblem("refuses");
        }
        assertThat(broker.received(SUBSCRIBE)).hasSizeLessThan(filters.length);
    }

    @Test
    void eachSiteReceivesEveryMessageOfARemoteSource() {
        MemoryQueue other = new MemoryQueue();
        try (Mosquitto cloud = Mosquitto.started();
                LocalSide one = site(cloud, "one-").start(queue);
                LocalSide two = site(cloud, "two-").start(other)) {
            one.awaitSubscribed();
            two.awaitSubscribed();
            Publisher.publishAll(cloud, 20, 1, "command");
            assertThat(queue.awaitSize(20)).hasSameSizeAs(other.awaitSize(20));
        }
    }

    private static LocalSide.Builder site(Mosquitto cloud, String prefix) {
        return LocalSide.at(cloud.port())
                .setting("name", "cloud")
                .setting("clientidPrefix", prefix)
                .shareGroup("g");
    }

    @ParameterizedTest
    @ValueSource(strings = {"site7-", "loc"})
    void aChangedPrefixDrainsTheOldSessionFirst(String prefix) {
        SessionStore notes = new SessionStore(new DiskCatalog(directory), "local-sessions.properties");
        try (Mosquitto real = Mosquitto.started()) {
            String server = "127.0.0.1:" + real.port();
            LocalSide.at(real.port())
                    .sessions(notes)
                    .start(queue)
                    .awaitSubscribed()
                    .close();
            Publisher.publishAll(real, 50, 1, "before");
            try (LocalSide side = LocalSide.at(real.port())
                    .sessions(notes)
                    .setting("clientidPrefix", prefix)
                    .start(queue)) {
                queue.awaitSize(50);
                assertThat(notes.others(List.of(prefix + "b"), server)).isEmpty();
                Publisher.publishAll(real, 50, 1, "during");
                assertThat(side.awaitSubscribed().state().warnings())
                        .allMatch(warning -> warning.kind().equals("unsubscribe_pending"));
                assertThat(queue.awaitSize(100).subList(50, 100))
                        .extracting(ApplicationMessage::topic)
                        .containsOnly("during");
                await().untilAsserted(() ->
                        assertThat(notes.others(List.of(), server)).containsExactly(prefix + "b"));
                await().untilAsserted(() -> assertThat(side.state().warnings()).isEmpty());
            }
        }
    }

    @Test
    void anUnauthorizedOldClientIdDoesNotBlockTheNewOne() {
        source().start(queue).awaitSubscribed().close();
        broker.sessionPresent(true)
                .on(
                        CONNECT,
                        exchange -> exchange.answer(
                                exchange.packet()
                                                .connect()
                                                .payload()
                                                .clientIdentifier()
                                                .equals("local-b")
                                        ? 0x87
                                        : 0));
        try (LocalSide side =
                source().setting("clientidPrefix", "new-").start(queue).awaitSubscribed()) {
            assertThat(side.awaitWarning("handover_incomplete").message()).contains("local-b", "not authorized");
        }
    }

    @Test
    void reportsAnUnstableConnectionAfterClosesWithoutAReason() {
        broker.sessionPresent(true).on(SUBSCRIBE, Reaction.ANSWER_THEN_HANG_UP);
        try (LocalSide side = source().start(queue)) {
            side.awaitProblem("is unstable: it was closed");
        }
    }

    @Test
    void reportsDropsThatHappenedWhileTheServiceWasStopped() {
        broker.sessionPresent(true);
        try (LocalSide side = source().setting("watchDrops", true).start(queue).awaitSubscribed()) {
            publish(BrokerDropWatch.TOPIC, "40", 1);
            assertThat(side.awaitWarning("broker_drops").degraded()).isFalse();
        }
        try (LocalSide side = source().setting("watchDrops", true).start(queue).awaitSubscribed()) {
            publish(BrokerDropWatch.TOPIC, "45", 1);
            side.awaitWarning("broker_drops");
            assertThat(side.state().problemOrWarning()).contains("dropped 5 messages");
        }
    }

    @Test
    void countsTheFirstReadingIfTheSessionMayHaveOverflowed() {
        broker.sessionPresent(true);
        try (LocalSide side = source().setting("watchDrops", true).start(queue).awaitSubscribed()) {
            IntStream.rangeClosed(1, 1_000).forEach(id -> publish("t/1", "m", id));
            publish(BrokerDropWatch.TOPIC, "4000", 1_001);

            assertThat(side.awaitWarning("broker_drops").degraded()).isTrue();
            assertThat(side.brokerDrops()).isEqualTo(4_000);
        }
    }

    @Test
    void reportsAnOverflowAtABrokerWithoutADropCounter() {
        try (TestBroker hiveMq = EmbeddedBroker.withDefaultLimits()) {
            hiveMq.start();
            LocalSide.at(hiveMq.port()).start(queue).awaitSubscribed().close();
            Publisher.publishAll(hiveMq, 1_500, 1, "t");
            try (LocalSide side = LocalSide.at(hiveMq.port()).start(queue)) {
                assertThat(side.awaitWarning("broker_queue_full").message()).contains("about 1000 messages");
            }
        }
    }

    @Test
    void warnsOfALiveBurstThatTheBrokerHadToQueue() {
        try (TestBroker hiveMq = EmbeddedBroker.withDefaultLimits()) {
            hiveMq.start();
            try (RemoteSide disk = RemoteSide.opened(
                            BridgeSettingsBuilder.to(broker.port())
                                    .partitions(4)
                                    .build(directory),
                            InstantSource.system());
                    TcpProxy link = TcpProxy.to(hiveMq);
                    LocalSide side =
                            LocalSide.at(link.port()).start(disk.partitions()).awaitSubscribed()) {
                link.pause(TcpProxy.Direction.TO_BROKER);
                Publisher.publishAll(hiveMq, 500, 1, "a", "b", "c");
                link.resume();
                assertThat(side.awaitWarning("broker_backlog").message()).contains("may have dropped");
            }
        }
    }
}
