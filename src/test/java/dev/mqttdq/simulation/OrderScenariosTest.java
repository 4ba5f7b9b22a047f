package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.ModelBroker.Publication;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The order in which a broker that passes QoS 2 on at PUBREL, as mosquitto does, routes a backlog. */
class OrderScenariosTest {

    private static final String PLAIN = """
            bridges.up { remote = cloud, filter_topic = "#", remote_topic = "${topic}", max_publish_rate = 0 }
            """;

    private ScriptedSite site;
    private Path layout;
    private final List<String> published = new ArrayList<>();

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        layout = directory.resolve("data-0/emqx_bridge_mqtt_dq/up/layout.properties");
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.connections = 1", "bridges.up.remote_session = persistent"})
    void aLowerQosDoesNotOvertakeQos2OnItsTopic(String more) {
        site.start(PLAIN + more);

        site.duringOutage(() -> IntStream.range(0, 30).forEach(index -> publish("a/1", 2 - index % 3)));

        assertThat(site.cloud.values("a/1")).containsExactlyElementsOf(published);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "remotes.cloud.connections = 1"})
    void onePartitionKeepsTheOrderAcrossTopicsAndQos(String more) {
        site.start(PLAIN + "bridges.up.buffer_pool_size = 1\n" + more);

        site.duringOutage(() -> IntStream.range(0, 50).forEach(device -> {
            publish("register/" + device, 2);
            publish("reading/" + device, 1);
        }));

        assertThat(site.cloud.values("#")).containsExactlyElementsOf(published);
    }

    @Test
    void onASlowLinkOnePartitionWaitsForOtherTopicsOnlyWithinABudget() {
        site.uplink = new Link(site.scheduler, site.cloud, ofMillis(150));
        site.start(PLAIN + "bridges.up.buffer_pool_size = 1");

        for (int index = 0; index < 640; index++) {
            publish("a/" + index % 2, 1 + index % 2);
            site.run(ofMillis(30));
        }
        site.run(ofSeconds(3));

        assertThat(site.cloud.values("#")).hasSize(640);
        assertThat(site.cloud.values("a/0").stream().map(Integer::valueOf)).isSorted();
    }

    @Test
    void aBridgeToTheLocalBrokerAlwaysWaitsForQos2() {
        site.start("bridges.down { source = cloud, remote = local, filter_topic = \"cmd/#\", max_publish_rate = 0 }");
        List<String> commands =
                IntStream.range(0, 6_000).mapToObj(Integer::toString).toList();

        for (int index = 0; index < commands.size(); index++) {
            site.cloud.model.route(Publication.of("cmd/" + index % 2, commands.get(index), 1 + index % 2, false), null);
        }
        site.run();

        assertThat(site.local.values("cmd/#"))
                .isEqualTo(site.cloud.values("cmd/#"))
                .hasSameSizeAs(commands);
    }

    @Test
    void aLowerQosDoesNotOvertakeQos2OfItsEdgeNode() {
        site.start(PLAIN);

        site.duringOutage(() -> {
            publish("spBv1.0/plant/NBIRTH/edge", 2);
            publish("spBv1.0/plant/NDATA/edge", 0);
        });

        assertThat(site.cloud.values("#")).containsExactlyElementsOf(published);
    }

    @Test
    void aRejectedSparkplugMessageHoldsBackItsEdgeNode() {
        Restrictions acl = new Restrictions(site.scheduler);
        site.cloud.model.policies.add(acl);
        site.start(PLAIN);
        acl.denies = topic -> topic.contains("NDEATH");
        publish("spBv1.0/plant/NDEATH/edge", 1);
        site.run(ofSeconds(1));

        publish("spBv1.0/plant/NBIRTH/edge", 0);
        site.run(ofSeconds(5));
        acl.denies = topic -> false;
        site.run();

        assertThat(site.cloud.values("#")).containsExactlyElementsOf(published);
    }

    @Test
    void aNewSinglePartitionOvertakesItsFormerPartitionsOnNoTopic() {
        String single = PLAIN + "bridges.up { buffer_pool_size = 1, max_publish_rate = 50 }\n";
        site.start(single + "bridges.up.buffer_pool_size = 2");
        site.uplink.setState(Link.State.REFUSING);
        IntStream.range(0, 500).forEach(index -> publish("a/old", 1));
        site.run(ofSeconds(5));
        site.reload(single);
        site.run();

        publish("a/new", 1);
        site.uplink.setState(Link.State.UP);
        site.run();

        assertThat(site.cloud.values("#")).containsExactlyElementsOf(published);
    }

    @Test
    void otherTopicsDoNotWaitForQos2() {
        site.uplink = new Link(site.scheduler, site.cloud, ofMillis(300));
        site.start(PLAIN + "bridges.up { pool_size = 1, max_inflight = 100 }");

        IntStream.range(0, 40).forEach(index -> publish("a/" + index, 1 + index % 2));
        site.run(ofSeconds(1));

        assertThat(site.cloud.values("#")).hasSize(40);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "site-1/"})
    void sparkplugKeepsTheSequenceOfAnEdgeNode(String prefix) {
        site.start(PLAIN);

        site.duringOutage(() -> publishSparkplug(prefix));

        assertThat(site.cloud.values("#")).containsExactlyElementsOf(published);
    }

    @ParameterizedTest
    @CsvSource({"'#', 1", "spBv1.0/plant/+/edge/#, 1", "site-1/spBv1.0/#, 1", "devices/#, 0"})
    void aBacklogOfAnEarlierReleaseBecomesAFormerGenerationIfItMayHoldSparkplug(String filter, int generations)
            throws IOException {
        String settings = PLAIN + "bridges.up.filter_topic = \"" + filter + "\"";
        site.start(settings);
        site.stop();
        Files.writeString(layout, Files.readString(layout).replace("sparkplug=edge-node", ""));

        site.start(settings);
        site.stop();
        site.start(settings);

        assertThat(layout).content().contains("generation=" + (1_000 + generations));
    }

    private void publishSparkplug(String prefix) {
        publish(prefix + "spBv1.0/plant/NBIRTH/edge", 1);
        IntStream.range(0, 10).forEach(device -> publish(prefix + "spBv1.0/plant/DBIRTH/edge/" + device, 1));
        IntStream.range(0, 200).forEach(index -> publish(prefix + "spBv1.0/plant/DDATA/edge/" + index % 10, 0));
        publish(prefix + "spBv1.0/plant/NDEATH/edge", 1);
    }

    private void publish(String topic, int qos) {
        String payload = Integer.toString(published.size());
        published.add(payload);
        site.local.model.route(Publication.of(topic, payload, qos, false), null);
    }
}
