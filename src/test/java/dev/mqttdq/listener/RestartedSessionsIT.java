package dev.mqttdq.listener;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBCOMP;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREC;
import static io.netty.handler.codec.mqtt.MqttMessageType.PUBREL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.consume.PacketIds;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageBuilders.ConnectBuilder;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a client finds at a new listener on the same data directory. Each listener has new, empty queues. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
@Tag("ci")
class RestartedSessionsIT {

    private static final int HOUR = 3_600;

    private final AtomicLong skippedNanos = new AtomicLong();
    private final List<WireClient> clients = new ArrayList<>();

    @TempDir
    private Path directory;

    private ListenerFixture fixture;
    private boolean sessionPresent;

    @BeforeEach
    void start() {
        start(UnaryOperator.identity());
    }

    private void start(UnaryOperator<Listener> change) {
        fixture = ListenerFixture.storingIn(
                new DiskCatalog(directory),
                () -> System.nanoTime() + skippedNanos.get(),
                change.apply(ListenerFixture.open(Ports.free())));
    }

    @AfterEach
    void stop() {
        clients.forEach(WireClient::close);
        clients.clear();
        fixture.close();
    }

    private void restart() {
        stop();
        start();
    }

    private static MqttProperties property(int id, int value) {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.IntegerProperty(id, value));
        return properties;
    }

    private static MqttProperties expiry(int seconds) {
        return property(MqttProperties.SESSION_EXPIRY_INTERVAL, seconds);
    }

    /** By default with a session that lasts an hour. */
    private WireClient connect(UnaryOperator<ConnectBuilder> options) {
        WireClient client = WireClient.open(fixture.port());
        clients.add(client);
        sessionPresent = client.connect(connect -> options.apply(connect.protocolVersion(MqttVersion.MQTT_5)
                        .clientId("device")
                        .cleanSession(false)
                        .properties(expiry(HOUR))))
                .variableHeader()
                .isSessionPresent();
        return client;
    }

    private WireClient resume() {
        return connect(UnaryOperator.identity());
    }

    private boolean resumes() {
        resume();
        return sessionPresent;
    }

    private void cut(WireClient client) {
        client.close();
        await().until(() -> fixture.listener().view("", 1).connectionCount() == 0);
    }

    private List<StoredSession> stored() {
        return new SessionFile(new DiskCatalog(directory))
                .read(Integer.MAX_VALUE)
                .sessions();
    }

    @ParameterizedTest
    @EnumSource(names = {"MQTT_3_1_1", "MQTT_5"})
    void aClientThatSubscribedOnceReceives(MqttVersion version) {
        connect(connect -> connect.protocolVersion(version)).subscribe("$queue/jobs");
        restart();
        restart();

        WireClient after = connect(connect -> connect.protocolVersion(version));
        fixture.queues.publish("jobs", "t", "job");

        assertThat(sessionPresent).isTrue();
        assertThat(WireClient.text(after.nextPublish())).isEqualTo("job");
    }

    @Test
    void aSubscriptionKeepsItsIdentifier() {
        resume().subscribe(
                        property(MqttProperties.SUBSCRIPTION_IDENTIFIER, 7),
                        MqttSubscriptionOption.onlyFromQos(MqttQoS.AT_LEAST_ONCE),
                        "$queue/jobs");
        restart();

        WireClient after = resume();
        fixture.queues.publish("jobs", "t", "job");

        assertThat(after.nextPublish()
                        .variableHeader()
                        .properties()
                        .getProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER)
                        .value())
                .isEqualTo(7);
    }

    @Test
    void aConnectedClientIsStoredWithoutAShutdown() {
        resume().subscribe("$queue/jobs");

        await().untilAsserted(() -> assertThat(stored())
                .singleElement()
                .satisfies(session -> assertThat(session.subscriptions()).containsOnlyKeys("$queue/jobs")));
    }

    @Test
    void anotherUserDoesNotGetTheSession() {
        connect(connect -> connect.username("worker").password("secret".getBytes(StandardCharsets.UTF_8)))
                .subscribe("$queue/jobs");
        restart();

        assertThat(resumes()).isFalse();
    }

    @Test
    void anUnsubscribedTopicStaysRemoved() {
        resume().subscribe("$queue/jobs", "$queue/other");
        restart();
        resume().unsubscribe("$queue/other");
        restart();

        resume().ping();

        assertThat(fixture.queues.clients("jobs")).containsExactly("device");
        assertThat(fixture.queues.clients("other")).isEmpty();
    }

    @Test
    void aCleanStartEndsTheStoredSession() {
        resume().subscribe("$queue/jobs");
        restart();
        connect(connect -> connect.cleanSession(true));
        assertThat(sessionPresent).isFalse();
        restart();

        assertThat(resumes()).isFalse();
    }

    @Test
    void aDisconnectWithoutAnExpiryEndsTheStoredSession() {
        WireClient before = resume();
        before.subscribe("$queue/jobs");
        before.sendHex("e0 07 00 05 11 00 00 00 00");
        before.awaitClose();
        restart();

        assertThat(resumes()).isFalse();
    }

    @Test
    void aCleanSessionCreatesNoFile() {
        connect(connect -> connect.cleanSession(true).properties(expiry(0))).subscribe("$queue/jobs");
        restart();

        assertThat(directory.resolve(SessionFile.KEY)).doesNotExist();
    }

    @Test
    void aRestartDoesNotReviveAnExpiredSession() {
        WireClient before = resume();
        before.subscribe("$queue/jobs");
        cut(before);
        skippedNanos.addAndGet(Duration.ofSeconds(HOUR).toNanos());
        restart();

        assertThat(resumes()).isFalse();
    }

    @Test
    void aRestoredSessionExpiresWithinThePresentMaximum() {
        resume().subscribe("$queue/jobs");
        stop();
        start(open -> Records.copy(Listener.class, open, Map.of("maxSessionExpiry", Duration.ofMinutes(10))));
        // It runs on the listener's thread, and so after the restore.
        fixture.listener().view("", 1);
        skippedNanos.addAndGet(Duration.ofMinutes(10).toNanos());

        assertThat(resumes()).isFalse();
    }

    @Test
    void anEvictedSessionLeavesTheFile() {
        restartWithSessions(ListenerFixture.MIN_SESSION_LIMIT);
        resume().subscribe("$queue/jobs");
        restart();

        assertThat(stored())
                .extracting(session -> session.name().clientId())
                .hasSize(ListenerFixture.MIN_SESSION_LIMIT)
                .startsWith("old-1")
                .endsWith("device");
    }

    @Test
    void anEvictionIsReported() {
        restartWithSessions(ListenerFixture.MIN_SESSION_LIMIT);

        cut(resume());

        await().untilAsserted(() -> assertThat(fixture.listener().warnings())
                .singleElement()
                .asString()
                .contains("evicted the session of old-0"));
    }

    @Test
    void aRestartKeepsTheOrderOfTheLastConnections() {
        restartWithSessions(ListenerFixture.MIN_SESSION_LIMIT);
        connect(connect -> connect.clientId("old-0")).ping();
        restart();

        cut(resume());

        connect(connect -> connect.clientId("old-0"));
        assertThat(sessionPresent).isTrue();
    }

    private void restartWithSessions(int count) {
        stop();
        new SessionFile(new DiskCatalog(directory))
                .replace(IntStream.range(0, count)
                        .mapToObj(number -> new StoredSession(
                                new ClientName(null, "old-" + number),
                                Duration.ofHours(1),
                                Map.of("$queue/jobs", new Options(0, false, false))))
                        .toList());
        start();
    }

    @Test
    void aResumedSubscriptionCreatesItsQueueAgain() {
        resume().subscribe("$queue/jobs/work/#");
        restart();

        resume().ping();

        assertThat(fixture.queues.isToBeMade("jobs")).isTrue();
    }

    @Test
    void aQueueThatCannotBeCreatedAgainIsReported() {
        resume().subscribe("$queue/jobs/work/#");
        restart();
        fixture.queues.made = new CompletableFuture<>();
        resume().ping();

        fixture.queues.made.completeExceptionally(new IllegalStateException("no room"));

        await().until(() -> fixture.count("refused_subscriptions") == 1);
    }

    @Test
    void aFailedCreationIsRetried() {
        resume().subscribe("$queue/jobs/work/#");
        restart();
        fixture.queues.made = CompletableFuture.failedFuture(new IllegalStateException("no room"));
        WireClient resumed = resume();
        await().until(() -> fixture.count("refused_subscriptions") == 1);

        CompletableFuture<Void> retry = new CompletableFuture<>();
        fixture.queues.made = retry;

        await().until(() -> retry.getNumberOfDependents() > 0);
        resumed.ping();
    }

    @Test
    void aDeniedSubscriptionDeliversNothing() {
        WireClient denied = resumeUnderRulesThatDeny("$queue/jobs/work/#");

        fixture.queues.publish("jobs", "work/1", "job");
        fixture.change(open -> ListenerFixture.withRules(open, ListenerFixture.allow("$queue/another")));
        denied.ping();

        assertThat(fixture.queues.clients("jobs")).isEmpty();
        assertThat(fixture.queues.isToBeMade("jobs")).isFalse();
    }

    @Test
    void aDeniedSubscriptionWorksAfterARestartWithCorrectedRules() {
        resumeUnderRulesThatDeny("$queue/jobs");
        restart();

        WireClient after = resume();
        fixture.queues.publish("jobs", "t", "job");

        assertThat(WireClient.text(after.nextPublish())).isEqualTo("job");
    }

    @Test
    void aDeniedSubscriptionWorksAsSoonAsTheRulesAreCorrected() {
        WireClient client = resumeUnderRulesThatDeny("$queue/jobs/work/#");

        fixture.change(open -> ListenerFixture.withRules(open, ListenerFixture.allow("$queue/#", "work/#")));
        fixture.queues.publish("jobs", "work/1", "job");

        assertThat(WireClient.text(client.nextPublish())).isEqualTo("job");
        assertThat(fixture.queues.isToBeMade("jobs")).isTrue();
    }

    private WireClient resumeUnderRulesThatDeny(String topic) {
        resume().subscribe(topic);
        stop();
        start(open -> ListenerFixture.withRules(open, ListenerFixture.allow("$queue/typo")));
        WireClient client = resume();
        client.ping();
        return client;
    }

    @Test
    void aSubscriptionThatTheRulesNowDenyIsRefusedAndReported() {
        resume().subscribe("$queue/jobs", "$queue/secret");
        stop();
        start(open -> ListenerFixture.withRules(open, ListenerFixture.allow("$queue/jobs")));

        resume().ping();

        assertThat(fixture.queues.clients("jobs")).containsExactly("device");
        assertThat(fixture.queues.clients("secret")).isEmpty();
        assertThat(fixture.count("refused_subscriptions")).isOne();
        assertThat(fixture.routing
                        .sources()
                        .problems()
                        .recent(System.nanoTime())
                        .toString())
                .contains("refused the subscription of device to $queue/secret");
    }

    @Test
    void aLateAcknowledgementFromBeforeTheRestartSettlesNothing() {
        WireClient before = resume();
        before.subscribe("$queue/jobs");
        fixture.queues.publish("jobs", "t", "first");
        MqttPublishMessage working = before.nextPublish();
        restart();

        WireClient after = resume();
        // They take every packet ID of this run's range.
        int jobs = PacketIds.RANGE_SIZE;
        IntStream.range(0, jobs).forEach(any -> fixture.queues.publish("jobs", "t", "later"));
        IntStream.range(0, jobs).forEach(any -> after.nextPublish());
        after.puback(working, 0);
        after.ping();

        assertThat(sessionPresent).isTrue();
        assertThat(fixture.queues.consumed("jobs")).isEmpty();
    }

    /** The PUBREC has promised that the message is stored. */
    @Test
    void aQos2PublishIsReleasedAfterTheRestart() {
        WireClient after = restartWithAnUnreleasedPublish();

        after.send(WireClient.reply(PUBREL, 1, 0));

        assertThat(after.nextReply(PUBCOMP, 1)).isZero();
        assertThat(fixture.routing.a.texts()).isEmpty();
    }

    /** The listener cannot tell whether the earlier run has stored it, and a duplicate is better than a loss. */
    @Test
    void aQos2PublishThatIsResentAfterTheRestartIsStored() {
        WireClient after = restartWithAnUnreleasedPublish();

        after.send(WireClient.publishPacket("a/1", "reading", 2, 1, true));

        assertThat(after.nextReply(PUBREC, 1)).isZero();
        assertThat(fixture.routing.a.texts()).containsExactly("reading");
    }

    private WireClient restartWithAnUnreleasedPublish() {
        fixture.allowingPublishes();
        WireClient before = resume();
        before.subscribe("$queue/jobs");
        before.publish("a/1", "reading", 2, 1);
        before.next(PUBREC);
        restart();
        fixture.allowingPublishes();
        WireClient after = resume();
        assertThat(sessionPresent).isTrue();
        return after;
    }

    @Test
    void aDamagedFileCostsOnlyItsSessionsAndIsReported() throws IOException {
        resume().subscribe("$queue/jobs");
        stop();
        Files.write(directory.resolve(SessionFile.KEY), new byte[100]);
        start();

        WireClient after = resume();
        after.subscribe("$queue/jobs");
        fixture.queues.publish("jobs", "t", "job");

        assertThat(sessionPresent).isFalse();
        assertThat(WireClient.text(after.nextPublish())).isEqualTo("job");
        assertThat(fixture.listener().warnings()).singleElement().asString().contains(SessionFile.KEY, "damaged");
    }
}
