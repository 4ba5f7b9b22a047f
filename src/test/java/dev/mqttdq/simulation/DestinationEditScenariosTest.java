package dev.mqttdq.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.config.binding.ReloadEffect;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.simulation.ModelBroker.Publication;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An edit of the destination keeps the source connected, because a stock broker queues no QoS 0 message. */
@Tag("slow")
@Tag("ci")
class DestinationEditScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
            """;
    private static final String ROTATED = "remotes.cloud { username = site, password = rotated }\n";
    private static final String BATCHED = "bridges.up.batch { topic = batches, receipts = false }\n";

    /** A change of each outbound setting. */
    private static final Map<String, String> EDITS = new TreeMap<>(Map.ofEntries(
            Map.entry("remote", ROTATED),
            Map.entry("proto_ver", "bridges.up.proto_ver = v4"),
            Map.entry("proto_fallback", "bridges.up.proto_fallback = false"),
            Map.entry("clientid_prefix", "bridges.up.clientid_prefix = other-"),
            Map.entry("keepalive_s", "bridges.up.keepalive_s = 15"),
            Map.entry("pool_size", "bridges.up.pool_size = 2"),
            Map.entry("max_inflight", "bridges.up.max_inflight = 5"),
            Map.entry("priority", "bridges.up.priority = 3"),
            Map.entry("remote_session", "bridges.up.remote_session = persistent"),
            Map.entry("connect_on_demand", "bridges.up.connect_on_demand = false"),
            Map.entry("subscriber_wait_s", "bridges.up.subscriber_wait_s = 60"),
            Map.entry("ack_timeout_s", "bridges.up.ack_timeout_s = 10"),
            Map.entry("batch.topic", "bridges.up.batch { topic = other, receipts = false }"),
            Map.entry("batch.receipts", "bridges.up.batch.receipts = true")));

    private final List<String> sent = new ArrayList<>();
    private ScriptedSite site;
    private boolean publishing;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    static List<String> outboundSettings() {
        return new Settings<>(BridgeSettings.class)
                .byKey().values().stream()
                        .filter(setting -> setting.onReload() == ReloadEffect.OUTBOUND)
                        .map(setting -> setting.key())
                        .toList();
    }

    /** Publishes 200 QoS 0 messages a second until {@link #stopTraffic}. */
    private void startTraffic() {
        publishing = true;
        publishNext();
    }

    private void publishNext() {
        if (publishing) {
            String value = Integer.toString(sent.size());
            sent.add(value);
            site.local.model.route(Publication.of("data/a", value, 0, false), null);
            site.scheduler.after(ofMillis(5), this::publishNext);
        }
    }

    private void stopTraffic() {
        publishing = false;
        site.run();
    }

    private void editUnderTraffic(String settings) {
        startTraffic();
        site.run(ofSeconds(1));
        site.reload(settings);
        stopTraffic();
    }

    @ParameterizedTest
    @MethodSource("outboundSettings")
    void anEditKeepsTheSourceConnected(String setting) {
        assertThat(EDITS).containsKey(setting);
        String base = setting.startsWith("batch.") ? UP + BATCHED : UP;
        site.start(base);
        List<Link.Connection> toSource = new ArrayList<>();
        List<Link.Connection> toDestination = new ArrayList<>();
        site.loopback.onConnect = toSource::add;
        site.uplink.onConnect = toDestination::add;

        site.reload(base + EDITS.get(setting));

        assertThat(toDestination).isNotEmpty();
        assertThat(toSource).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "remotes.cloud.connections = 1",
                "remotes.cloud.clientid = device",
                "bridges.up.queue.store_qos0 = false",
                "bridges.up.queue.keep_delivered = 1h"
            })
    void aRotatedPasswordNeitherLosesNorDuplicates(String settings) {
        site.start(UP + settings);

        editUnderTraffic(UP + ROTATED + settings);

        assertThat(site.cloud.values("data/a")).isEqualTo(sent);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void thirtyEditsAmidOutagesLoseNothing(long seed) {
        Random random = new Random(seed);
        List<String> edits =
                EDITS.values().stream().filter(edit -> !edit.contains("batch")).toList();
        List<Link.State> states = List.of(Link.State.values());
        site.start(UP);
        startTraffic();

        for (int i = 0; i < 30; i++) {
            site.uplink.setState(random.nextBoolean() ? Link.State.UP : states.get(random.nextInt(states.size())));
            site.run(ofMillis(random.nextInt(500)));
            site.reload(UP + edits.get(random.nextInt(edits.size())));
        }
        site.uplink.setState(Link.State.UP);
        stopTraffic();

        assertThat(site.cloud.values("data/a").stream().distinct().toList()).isEqualTo(sent);
        assertThat(site.bridge("up").counts().publish()).isEqualTo(sent.size());
    }

    @Test
    void withoutStoreQos0AnEditThatFailsToConnectIsAnOutage() {
        String settings = UP + "bridges.up.queue.store_qos0 = false\n";
        site.start(settings);
        site.cloud.model.policies.add(new BrokerPolicy() {
            @Override
            public Verdict onConnect(ModelConnection connection) {
                return Verdict.CLOSE;
            }
        });
        site.reload(settings + ROTATED);
        site.run(ofSeconds(10));

        site.local.model.route(Publication.of("data/a", "late", 0, false), null);
        site.run(ofSeconds(1));

        assertThat(site.bridge("up").counts().dropByReason()).containsEntry("offline", 1L);
    }

    @Test
    void aPauseOutlastsTheEdit() {
        site.start(UP);
        site.pause("up", true);

        editUnderTraffic(UP + ROTATED);
        assertThat(site.cloud.values("data/a")).isEmpty();

        site.pause("up", false);
        assertThat(site.cloud.values("data/a")).isEqualTo(sent);
    }

    @Test
    void formerPartitionsStayAheadOfNewMessages() {
        String resized = UP + "bridges.up.buffer_pool_size = 8\n";
        site.uplink.setState(Link.State.REFUSING);
        site.start(UP);
        editUnderTraffic(UP);
        site.reload(resized);
        editUnderTraffic(resized + ROTATED);

        site.uplink.setState(Link.State.UP);
        site.run();

        assertThat(site.cloud.values("data/a")).isEqualTo(sent);
        assertThat(site.bridge("up").buffers()).hasSize(8);
    }

    @Test
    void aNewDestinationGetsTheRetainedMessages() {
        String settings = UP + "bridges.up.restore_retained = true\n";
        site.start(settings);
        site.local.retain(1, "data/state", "on");
        site.run();
        site.cloud.model.retained.clear();

        site.reload(settings + "remotes.cloud.server = \"127.0.0.1:9\"");
        site.run();

        assertThat(site.cloud.model.retained).containsKey("data/state");
    }

    @Test
    void aBridgeFromTheSameRemoteReconnectsWithoutDisturbingTheSharedConnection() {
        String settings = UP + """
                remotes.cloud.clientid = device
                bridges.down { source = cloud, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
                """;
        site.start(settings);
        List<Link.Connection> toCloud = new ArrayList<>();
        site.uplink.onConnect = toCloud::add;
        List<String> commands =
                IntStream.range(0, 50).mapToObj(Integer::toString).toList();
        for (int i = 0; i < commands.size(); i++) {
            String command = commands.get(i);
            site.scheduler.after(ofMillis(40L * i), () -> site.cloud.publish("cmd/a", command));
        }

        editUnderTraffic(settings + ROTATED);

        assertThat(site.cloud.values("data/a")).isEqualTo(sent);
        assertThat(site.local.values("cmd/a").stream().distinct().toList()).isEqualTo(commands);
        assertThat(toCloud).hasSize(1);
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }
}
