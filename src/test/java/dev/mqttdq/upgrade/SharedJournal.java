package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.util.stream.IntStream;

/** A killed bridge whose four partitions have their backlog and their settlements only in the shared journal. */
final class SharedJournal implements AutoCloseable {

    static final String FILE = "emqx_bridge_mqtt_dq/up/shared-journal";
    static final int PARTITIONS = 4;

    private static final int DELIVERED = 3;
    private static final int QUEUED = 5;
    private static final String[] TOPICS =
            IntStream.range(0, 16).mapToObj(i -> "up/" + i).toArray(String[]::new);

    final ServiceProcess.Builder service;

    private final TestBroker local = TestBroker.started();
    private final TestBroker remote = TestBroker.started();
    private final TcpProxy link = TcpProxy.to(remote);

    SharedJournal(String name, Path data, int partitions) {
        service = ServiceProcess.builder(name, data)
                .property("mqtt-dq.node-name", "gateway")
                .config("""
                        defaults = v2
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.up { remote = cloud, filter_topic = "up/#", remote_topic = "${topic}" }
                        bridges.up.buffer_pool_size = %d
                        """.formatted(local.address(), link.address(), partitions));
    }

    void fillAndKill(ServiceProcess old) {
        old.status().awaitOk("up");
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publishEach(DELIVERED, 1, TOPICS);
            old.status().await("up", stats -> stats.publish() == (long) DELIVERED * TOPICS.length);
            link.refuse();
            // Each partition's fsync of these messages also covers its earlier settlements.
            publisher.publishEach(QUEUED, 1, TOPICS);
            old.status().await("up", stats -> stats.enqueue() == (long) (DELIVERED + QUEUED) * TOPICS.length);
        }
        old.kill();
    }

    void startAndVerify() {
        try (Subscriber cloud = Subscriber.to(remote, "up/#");
                ServiceProcess upgraded = service.inside().start().awaitReady()) {
            MessageLog log = cloud.awaitDistinct(QUEUED * TOPICS.length);

            assertThat(upgraded.status().awaitClosed("up").drop()).isZero();
            assertThat(TOPICS)
                    .allSatisfy(topic -> assertThat(log.arrivals(topic))
                            .extracting(Arrival::text)
                            .containsExactlyElementsOf(IntStream.range(DELIVERED, DELIVERED + QUEUED)
                                    .mapToObj(number -> number + " ")
                                    .toList()));
        }
    }

    @Override
    public void close() {
        link.close();
        remote.close();
        local.close();
    }
}
