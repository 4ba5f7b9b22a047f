package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;

/**
 * Fills a data directory through a release's public interface, and verifies that a later version finds exactly that
 * state.
 */
final class StoredState implements AutoCloseable {

    /** Published to each topic. The first {@link #SETTLED} are delivered before the upgrade. */
    static final int MESSAGES = 60;

    private static final int SETTLED = 20;
    private static final int PAYLOAD_BYTES = 2_000;
    private static final int UPDATES = 3_000;

    /** Consumed out of order, so that the settled offsets have a gap. */
    private static final long CONSUMED_EARLY = SETTLED + 2;

    final ServiceProcess.Builder service;
    private final TestBroker local;
    private final TestBroker remote;
    private final TcpProxy link;
    private final Publisher publisher;
    private final int listener = Ports.free();
    private final boolean hasDeadLetters;
    private final boolean sharesJournal;

    private String defaults = "";

    StoredState(String release, String name, Path dataDir, TestBroker local, TestBroker remote) {
        this.local = local;
        this.remote = remote;
        hasDeadLetters = !release.equals("9966f4f");
        sharesJournal = name.contains("format-5") || Releases.ALL.indexOf(release) >= Releases.ALL.indexOf("691928e9");
        link = TcpProxy.to(remote);
        publisher = Publisher.to(local).payloadBytes(PAYLOAD_BYTES);
        service = ServiceProcess.builder(name, dataDir).property("mqtt-dq.node-name", "gateway");
        configure(1, bridge("old", "old", ""));
    }

    /** A remote that rejects the oversized message of {@link #fill}. */
    static Mosquitto strictRemote() {
        Mosquitto remote = Mosquitto.builder().lines("max_packet_size 10000").build();
        remote.start();
        return remote;
    }

    private void configure(int partitions, String more) {
        service.config(defaults
                + """
                local.server = "%s"
                remotes.cloud.server = "%s"
                queues.listener { port = %d, allow_anonymous = true, rules = [{ allow = true, topics = ["$queue/#"] }] }
                """.formatted(local.address(), link.address(), listener)
                + bridge("up", "up", sharesJournal ? "queue.commit_interval = 100ms" : "")
                + bridge("drained", "drained", "")
                + bridge("resized", "resized", "buffer_pool_size = " + partitions)
                + more);
    }

    private static String bridge(String name, String topic, String more) {
        return """
                bridges.%s { remote = cloud, proto_ver = v5, filter_topic = "%s/#", remote_topic = "${topic}"
                  pool_size = 1, buffer_pool_size = 1, %s }
                """.formatted(name, topic, more);
    }

    /** Leaves a backlog, a drained bridge, an earlier generation, an orphan, two queues and dead letters. */
    void fill(ServiceProcess old) {
        // Fixtures must outlive the default retention.
        String kept = "\"data_retention_period\": \"36500d\"";
        old.queues().createRegular("jobs", "up/#", kept);
        old.queues()
                .create("values", "values/#", kept + ", \"is_lastvalue\": true, \"key_expression\": \"message.topic\"");
        List<String> bridges = List.of("up", "drained", "resized", "old");
        bridges.forEach(old.status()::awaitOk);
        publish(SETTLED, "up/a", "drained/a", "resized/a", "old/a");
        bridges.forEach(name -> old.status().await(name, stats -> stats.publish() == SETTLED));
        if (hasDeadLetters) {
            publisher.publish("drained/large", new byte[20_000], 1, false, new MqttProperties());
            old.status().await("drained", stats -> stats.drop() == 1);
        }
        link.refuse();
        publish(MESSAGES - SETTLED - 1, "up/a", "resized/a", "old/a");
        publish(1, "old/a");
        old.status().await("old", stats -> stats.enqueue() == MESSAGES);
        old.status().await("resized", stats -> stats.enqueue() == MESSAGES - 1);
        configure(2, "");
        await().until(() -> old.get("/stats/old").statusCode() == 404);
        // One old key among many updates leads to a compacted segment.
        publish(1, "values/rare");
        publish(UPDATES, "values/busy");
        old.queues().await("values", counts -> counts.replaced() == UPDATES - 1);
        // A small last batch stays in the journal.
        publish(1, "up/a", "resized/a");
        List.of("up", "resized").forEach(name -> old.status().await(name, stats -> stats.enqueue() == MESSAGES));
        try (WireClient consumer = consumer("jobs")) {
            for (int i = 0; i <= CONSUMED_EARLY; i++) {
                MqttPublishMessage message = consumer.nextPublish();
                if (i < SETTLED || i == CONSUMED_EARLY) {
                    consumer.puback(message, 0);
                }
            }
            old.queues().await("jobs", counts -> counts.acked() == SETTLED + 1 && counts.enqueued() == MESSAGES);
        }
    }

    void publish(int count, String... topics) {
        for (int i = 0; i < count; i++) {
            for (String topic : topics) {
                MqttProperties properties = new MqttProperties();
                properties.setUserProperties(List.of(new UserProperty("site", "Kiel")));
                publisher.publish(topic, 1, false, properties);
            }
        }
        assertThat(publisher.awaitAcknowledged()).isZero();
    }

    /** Call it before the first start. */
    void useDefaultsV2() {
        defaults = "defaults = v2\n";
        configure(1, bridge("old", "old", ""));
    }

    /** @param atBroker messages for {@code up/a} that were published while no service ran */
    void startAndVerify(int atBroker) {
        configure(2, "");
        link.accept();
        try (Subscriber cloud = Subscriber.to(remote, "#");
                ServiceProcess upgraded = service.start().awaitReady()) {
            assertThat(upgraded.json("/bridges").path("orphans").findValuesAsString("bridge"))
                    .containsExactly("old");
            configure(2, bridge("renamed", "old", "renamed_from = old"));
            MessageLog log = cloud.awaitDistinct(3 * (MESSAGES - SETTLED) + atBroker);
            for (String bridge : List.of("up", "drained", "resized", "renamed")) {
                assertThat(upgraded.status().awaitClosed(bridge).drop())
                        .as(bridge)
                        .isZero();
            }
            Map.of("up/a", MESSAGES + atBroker, "resized/a", MESSAGES, "old/a", MESSAGES, "drained/a", SETTLED)
                    .forEach((topic, end) -> assertThat(log.arrivals(topic))
                            .as(topic)
                            .extracting(Arrival::text)
                            .containsExactlyElementsOf(payloads(LongStream.range(SETTLED, end))));
            assertThat(log.arrivals()).allSatisfy(arrival -> {
                assertThat(arrival.qos()).isOne();
                assertThat(arrival.properties().getUserProperties()).containsExactly(new UserProperty("site", "Kiel"));
            });
            assertQueue(
                    upgraded,
                    "jobs",
                    LongStream.range(SETTLED, MESSAGES + atBroker).filter(number -> number != CONSUMED_EARLY));
            assertQueue(upgraded, "values", LongStream.of(0, UPDATES - 1));
            if (hasDeadLetters) {
                assertThat(upgraded.json("/bridges/drained/messages?state=dead").findValuesAsString("topic"))
                        .containsExactly("drained/large");
                assertThat(upgraded.json("/audit").path("changes")).hasSize(2);
            }
        }
    }

    private void assertQueue(ServiceProcess upgraded, String queue, LongStream numbers) {
        List<String> expected = payloads(numbers);
        upgraded.queues().await(queue, counts -> counts.messages() == expected.size());
        try (WireClient consumer = consumer(queue)) {
            for (String payload : expected) {
                MqttPublishMessage message = consumer.nextPublish();
                assertThat(WireClient.text(message)).isEqualTo(payload);
                consumer.puback(message, 0);
            }
            assertThat(upgraded.queues()
                            .await(queue, counts -> counts.messages() == 0)
                            .dropped())
                    .isZero();
        }
    }

    private static List<String> payloads(LongStream numbers) {
        return numbers.mapToObj(number -> (number + " " + ".".repeat(PAYLOAD_BYTES)).substring(0, PAYLOAD_BYTES))
                .toList();
    }

    private WireClient consumer(String queue) {
        await().until(() -> Ports.accepts(listener));
        WireClient consumer = WireClient.mqtt5(listener, "worker-" + queue);
        consumer.subscribe("$queue/" + queue);
        return consumer;
    }

    @Override
    public void close() {
        publisher.close();
        link.close();
    }
}
