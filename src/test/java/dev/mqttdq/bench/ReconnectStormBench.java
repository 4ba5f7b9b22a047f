package dev.mqttdq.bench;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.EmulatedLink;
import dev.mqttdq.testkit.LoadClient;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * Counts the connections of one site in situations that make a bridge reconnect without end, for this service and for
 * mosquitto's bridge. Each has two sites, and a link with a round trip of 100 ms for each row.
 */
final class ReconnectStormBench {

    /** Uses up the connects that a client ID has saved. */
    private static final int WARM_UP_SECONDS = Scale.of(90, 1);

    /** The remote closes the connection of an MQTT 3.1.1 client on a larger packet. */
    private static final int MAX_PACKET_BYTES = 1_000;

    private enum Situation {
        SAME_ID("Two sites with one client ID", true, ""),
        SAME_ID_V1(
                "The same with v1's settings: four client IDs, MQTT 3.1.1",
                true,
                "proto_ver = v4, connect_on_demand = false"),
        SAME_ID_INBOUND("Two subscribers with one client ID", true, "source = NAME, remote = local"),
        SAME_STATUS_ID("Only their status messages share an ID", true, null),
        AFTER_CONNACK("The remote closes after CONNACK (no TLS)", false, ""),
        ON_200_TOPICS("It closes on every publish, with 200 topics", false, "proto_ver = v4"),
        ON_NEW_TOPICS("It closes on every publish, with ever new topics", false, "proto_ver = v4");

        final String label;
        final boolean twoSites;

        /** Of the bridge; null if there is none. */
        final String settings;

        Situation(String label, boolean twoSites, String settings) {
            this.label = label;
            this.twoSites = twoSites;
            this.settings = settings;
        }

        Map.Entry<String, byte[]> message(int second) {
            int topic = twoSites ? 0 : this == ON_200_TOPICS ? second % 200 : second;
            return Map.entry(name() + "/" + topic, new byte[twoSites ? 256 : 2 * MAX_PACKET_BYTES]);
        }
    }

    private record Uplink(Situation situation, boolean ours, int site, EmulatedLink link) {}

    private final Path directory;
    private final CertificateAuthority authority;
    private final List<Uplink> uplinks = new ArrayList<>();

    private ReconnectStormBench(Path directory) {
        this.directory = directory;
        authority = CertificateAuthority.create(directory, "bench");
    }

    static void print(int seconds) throws Exception {
        Path directory = Files.createTempDirectory("storm-bench");
        ReconnectStormBench bench = new ReconnectStormBench(directory);
        try (Mosquitto remote = Mosquitto.builder()
                        .tls(bench.authority.issue("127.0.0.1"))
                        .lines("max_packet_size " + MAX_PACKET_BYTES, "set_tcp_nodelay true")
                        .build();
                ScriptedPeer closing =
                        ScriptedPeer.started().on(MqttMessageType.CONNECT, Reaction.ANSWER_THEN_HANG_UP)) {
            remote.start();
            for (Situation situation : Situation.values()) {
                bench.createLinks(situation, situation == Situation.AFTER_CONNACK ? closing.port() : remote.tlsPort());
            }
            bench.run(remote, seconds);
        } finally {
            for (Uplink uplink : bench.uplinks) {
                uplink.link.close();
            }
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    private void createLinks(Situation situation, int port) throws IOException {
        for (int site = 0; site < (situation.twoSites ? 2 : 1); site++) {
            for (boolean ours : situation.settings == null ? List.of(true) : List.of(true, false)) {
                uplinks.add(new Uplink(
                        situation, ours, site, new EmulatedLink(port, 10_000_000, ofMillis(100), ofSeconds(2))));
            }
        }
    }

    private Stream<Uplink> uplinks(boolean ours, int site) {
        return uplinks.stream().filter(uplink -> uplink.ours == ours && uplink.site == site);
    }

    private String configuration(Uplink uplink) {
        Situation situation = uplink.situation;
        boolean tls = situation != Situation.AFTER_CONNACK;
        if (!uplink.ours) {
            return """
                    connection NAME
                    address 127.0.0.1:%d
                    remote_clientid peer-NAME
                    topic NAME/# %s 1
                    %s
                    """.formatted(
                            uplink.link.port(),
                            situation == Situation.SAME_ID_INBOUND ? "in" : "out",
                            tls ? "bridge_cafile " + authority.certificate() : "")
                    .replace("NAME", situation.name());
        }
        String remote = "remotes.NAME { server = \"127.0.0.1:%d\", clientid_prefix = site-%s }\n"
                .formatted(
                        uplink.link.port(),
                        tls ? ", ssl { enable = true, cacertfile = \"%s\" }".formatted(authority.certificate()) : "");
        String user = situation.settings == null
                ? "notify.at = [NAME]\n"
                : "bridges.NAME { remote = NAME, clientid_prefix = NAME-, filter_topic = \"NAME/#\", remote_topic = \"to/${topic}\", %s }\n"
                        .formatted(situation.settings);
        return (remote + user).replace("NAME", situation.name());
    }

    private Mosquitto localBroker(int site) {
        return LinkBench.broker(
                20, uplinks(false, site).map(this::configuration).collect(Collectors.joining()));
    }

    private ServiceProcess service(int site, Mosquitto local) {
        return ServiceProcess.builder("storm-bench-" + site, directory.resolve("site-" + site))
                .property("mqtt-dq.node-name", "site")
                .config("local.server = \"%s\"\n".formatted(local.address())
                        + uplinks(true, site).map(this::configuration).collect(Collectors.joining()))
                .start();
    }

    private void run(Mosquitto remote, int seconds) throws Exception {
        try (Mosquitto firstBroker = localBroker(0);
                Mosquitto secondBroker = localBroker(1);
                ServiceProcess first = service(0, firstBroker);
                ServiceProcess second = service(1, secondBroker)) {
            first.awaitReady();
            second.awaitReady();
            List<Mosquitto> brokers = List.of(firstBroker, secondBroker, remote);
            publish(brokers, 0, WARM_UP_SECONDS);
            Map<Uplink, Long> before =
                    uplinks.stream().collect(Collectors.toMap(uplink -> uplink, uplink -> uplink.link.connections()));
            publish(brokers, WARM_UP_SECONDS, seconds);
            System.out.printf(
                    "Connections a minute%n%n| Situation | mqtt-dq | %s |%n|---|--:|--:|%n",
                    LinkBench.mosquittoVersion());
            for (Situation situation : Situation.values()) {
                System.out.printf(
                        "| %s | %s | %s |%n",
                        situation.label,
                        rate(situation, true, before, seconds),
                        rate(situation, false, before, seconds));
            }
        }
    }

    /** Of the site with more connections. */
    private String rate(Situation situation, boolean ours, Map<Uplink, Long> before, int seconds) {
        return uplinks.stream()
                .filter(uplink -> uplink.situation == situation && uplink.ours == ours)
                .map(uplink -> (uplink.link.connections() - before.get(uplink)) * 60.0 / seconds)
                .max(Double::compare)
                .map("%.1f"::formatted)
                .orElse("");
    }

    /** One message a second for each row, at the two sites and at the remote. */
    private static void publish(List<Mosquitto> brokers, int from, int seconds) throws Exception {
        long start = System.nanoTime();
        try (LoadClient first = new LoadClient(brokers.get(0).port(), "source");
                LoadClient second = new LoadClient(brokers.get(1).port(), "source");
                LoadClient remote = new LoadClient(brokers.get(2).port(), "source")) {
            for (int tick = 0; tick < seconds; tick++) {
                for (Situation situation : Situation.values()) {
                    Map.Entry<String, byte[]> message = situation.message(from + tick);
                    for (LoadClient source :
                            situation == Situation.SAME_ID_INBOUND ? List.of(remote) : List.of(first, second)) {
                        source.publish(1, 1, any -> message);
                    }
                }
                TimeUnit.NANOSECONDS.sleep(start + ofSeconds(tick + 1).toNanos() - System.nanoTime());
            }
        }
    }
}
