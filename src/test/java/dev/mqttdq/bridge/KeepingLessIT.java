package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Thin links: what a bridge does not keep or send, all of it changed while messages wait. */
class KeepingLessIT {

    private static final String[] TOPICS =
            IntStream.range(0, 500).mapToObj(topic -> "site/" + topic).toArray(String[]::new);

    @Test
    @Tag("slow")
    void dropsAndCountsMessagesThatAreNotToBeStored(@TempDir Path directory) {
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                TcpProxy link = TcpProxy.to(remote);
                Publisher publisher = Publisher.to(local);
                Subscriber subscriber = Subscriber.to(remote, "site/#")) {
            link.refuse();
            try (InProcessService service =
                    InProcessService.start(directory, config(local, link, "queue.store_qos0 = false"))) {
                await("subscribed")
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> service.bean(BridgeOperations.class).bridges().stream()
                                .allMatch(BridgeSnapshot::localConnected));
                publisher.publishEach(10, 1, TOPICS);
                service.status().await("b", stats -> stats.buffered() == 5_000);
                publisher.publishEach(1, 0, TOPICS);
                service.status().await("b", stats -> stats.enqueue() == 5_500 && stats.drop() == 500);

                service.reconfigure(config(local, link, "queue.keep = latest"));
                service.status().await("b", stats -> stats.buffered() == 500);
                publisher.publishEach(10, 1, TOPICS);
                service.status().await("b", stats -> stats.enqueue() == 10_500 && stats.buffered() == 500);
                link.accept();
                subscriber.awaitDistinct(500);

                BridgeStats sent = service.status().awaitClosed("b");
                assertThat(sent.publish()).isEqualTo(500);
                assertThat(subscriber.log().arrivals())
                        .hasSize(500)
                        .extracting(Arrival::seq)
                        .containsOnly(20L);

                // The first of each topic goes, the last when the interval is over, which is now.
                service.reconfigure(config(local, link, "topic_interval_ms = 3600000"));
                publisher.publishEach(10, 1, TOPICS);
                service.status().await("b", stats -> stats.drop() == sent.drop() + 8 * 500);
                service.reconfigure(config(local, link, ""));
                subscriber.awaitDistinct(1_500);
                assertThat(service.status().awaitClosed("b").publish()).isEqualTo(1_500);
                assertThat(subscriber.log().firstArrivals(TOPICS[7])).containsExactly(20L, 21L, 30L);

                link.refuse();
                link.cut();
                publisher.publishEach(1, 1, TOPICS);
                service.status().await("b", stats -> stats.queued() == 500);
                service.reconfigure(config(local, link, "queue.max_age = 1ms"));
                assertThat(service.status().awaitClosed("b").publish()).isEqualTo(1_500);
            }
        }
    }

    private static String config(TestBroker local, TcpProxy link, String more) {
        return """
                local { server = "%s" }
                remotes { far { server = "%s" } }
                bridges { b { remote = far, filter_topic = "site/#", remote_topic = "${topic}", %s } }
                """.formatted(local.address(), link.address(), more);
    }
}
