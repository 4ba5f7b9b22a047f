package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.ModelBroker.Queueing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A remote's password file is renewed under traffic, over a link with a round trip of 100 ms. */
@Tag("slow")
@Tag("ci")
class RenewalScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
            """;
    private static final String DOWN = """
            bridges.down { source = cloud, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
            """;
    private static final int TOPICS = 8;

    /** Few enough messages that no connector wants a connection of its own. */
    private static final int GAP_MILLIS = 20;

    private final List<Link.Connection> connections = new ArrayList<>();
    private ScriptedSite site;
    private Path password;
    private int renewals;
    private boolean publishing = true;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        site = new ScriptedSite(directory);
        site.uplink = new Link(site.scheduler, site.cloud, ofMillis(50));
        site.uplink.onConnect = connections::add;
        site.cloud.model.queueing.add(Queueing.QUEUES_QOS_0);
        password = Files.writeString(directory.resolve("password"), "first");
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aSourceLosesAndRepeatsNothing(int qos) throws IOException {
        // The interval keeps some messages unacknowledged at any time.
        start(DOWN + "bridges.down.queue.commit_interval = 200ms");
        List<String> sent = startTraffic(site.cloud, "cmd", qos);

        renewThreeTimes();

        assertArrivedOnceInOrder(site.local, "cmd", sent);
        assertThat(connections).hasSizeGreaterThanOrEqualTo(3);
    }

    @Test
    void aSourceLosesNothingOfTopicsWithMixedQos() throws IOException {
        start(DOWN);
        List<String> sent = startTraffic(site.cloud, "cmd", 0, 1, 2);

        renewThreeTimes();

        assertThat(site.local.values("cmd/#")).containsExactlyInAnyOrderElementsOf(sent);
    }

    @Test
    void aSourceWithoutSessionStoresTheMessagesInTransit() throws IOException {
        start(DOWN + "remotes.cloud.session_expiry_s = 0");
        List<String> dispatched = new ArrayList<>();
        site.cloud.loses = (clientId, message) -> !dispatched.add(message.text());
        startTraffic(site.cloud, "cmd", 1);

        renewThreeTimes();

        assertThat(site.local.values("cmd/#")).containsExactlyInAnyOrderElementsOf(dispatched);
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, true", "2, true", "0, false", "1, false", "2, false"})
    void aDestinationLosesAndRepeatsNothing(int qos, boolean onDemand) throws IOException {
        start(UP + "bridges.up.connect_on_demand = " + onDemand);
        List<String> sent = startTraffic(site.local, "data", qos);

        renewThreeTimes();

        assertArrivedOnceInOrder(site.cloud, "data", sent);
        assertThat(connections).hasSizeGreaterThanOrEqualTo(3);
    }

    @Test
    void connectorsThatShareAConnectionReconnectOnce() throws IOException {
        start(UP);

        renew();

        assertThat(connections).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aConnectionForBothDirectionsLosesAndRepeatsNothing(int qos) throws IOException {
        start(UP + DOWN + "remotes.cloud.clientid = device");
        List<String> readings = startTraffic(site.local, "data", qos);
        List<String> commands = startTraffic(site.cloud, "cmd", qos);

        renewThreeTimes();

        assertArrivedOnceInOrder(site.cloud, "data", readings);
        assertArrivedOnceInOrder(site.local, "cmd", commands);
        assertThat(connections).hasSize(3);
    }

    @Test
    void aMissingAcknowledgementDelaysTheOtherConnectorsOnlyForAWhile() throws IOException {
        start(UP + "bridges.up.ack_timeout_s = 600");
        site.uplink.setState(Link.State.ONE_WAY);
        site.uplink.setState(Link.State.UP);
        // This topic does not belong to the connector that reconnects first.
        site.local.publish("data/1", "unacknowledged");

        renew();
        site.local.publish("data/1", "later");
        site.run(ofSeconds(5));

        assertThat(site.cloud.values("data/1")).contains("later");
    }

    @Test
    void allConnectorsResumeAfterARefusedRenewal() throws IOException {
        start(UP);
        List<String> sent = startTraffic(site.local, "data", 1);
        BrokerPolicy refusal = new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                return Verdict.CLOSE;
            }
        };
        site.cloud.model.policies.add(refusal);
        renew();

        site.cloud.model.policies.remove(refusal);
        stopTraffic();

        assertArrivedOnceInOrder(site.cloud, "data", sent);
    }

    private void start(String settings) {
        site.start("""
                remotes.cloud { username = site, password_file = "%s" }
                """.formatted(password) + settings);
        connections.clear();
    }

    /** Returns the growing list of payloads. Message n has the topic n mod {@link #TOPICS}. */
    private List<String> startTraffic(ScriptedBroker broker, String prefix, int... qosLevels) {
        List<String> sent = new ArrayList<>();
        publishNext(broker, prefix, qosLevels, sent);
        return sent;
    }

    private void publishNext(ScriptedBroker broker, String prefix, int[] qosLevels, List<String> sent) {
        if (publishing) {
            int number = sent.size();
            sent.add(Integer.toString(number));
            String topic = prefix + "/" + number % TOPICS;
            broker.model.route(
                    Publication.of(topic, sent.get(number), qosLevels[number % qosLevels.length], false), null);
            site.scheduler.after(ofMillis(GAP_MILLIS), () -> publishNext(broker, prefix, qosLevels, sent));
        }
    }

    private void stopTraffic() {
        publishing = false;
        site.run();
    }

    private void renew() throws IOException {
        Files.writeString(password, "renewal " + ++renewals);
        site.run(ofSeconds(10));
    }

    private void renewThreeTimes() throws IOException {
        for (int i = 0; i < 3; i++) {
            renew();
        }
        stopTraffic();
    }

    private static void assertArrivedOnceInOrder(ScriptedBroker broker, String prefix, List<String> sent) {
        for (int topic = 0; topic < TOPICS; topic++) {
            List<String> expected = IntStream.iterate(topic, n -> n < sent.size(), n -> n + TOPICS)
                    .mapToObj(sent::get)
                    .toList();
            assertThat(broker.values(prefix + "/" + topic)).isEqualTo(expected);
        }
    }
}
