package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.util.List;

/**
 * The additions of disk format 5 and Kafka format 3: stream IDs, unpacked messages, stream positions and kept messages.
 */
public final class BatchesAndReplay {

    /**
     * Both ends of a batched link. The broker {@code far} is between them, and {@code hq/} is the destination at the
     * local one.
     */
    public static final String BRIDGES = """
            remotes.far.clientid_prefix = mqtt-dq-
            bridges.up {
              remote = far, filter_topic = "a/#", remote_topic = "${topic}", queue.keep_delivered = 36500d, ack_timeout_s = 3
              batch { topic = "batches/site", max_delay = 100ms, receipts = true }
            }
            bridges.sites {
              source = far, remote = local, unbatch = true, filter_topic = "batches/+", strip_prefix = "batches/+/", remote_topic = "hq/${topic}"
            }
            """;

    private BatchesAndReplay() {}

    static ServiceProcess.Builder service(String name, Path data, TestBroker local, TestBroker far) {
        return ServiceProcess.builder(name, data)
                .config("local.server = \"%s\"\nremotes.far.server = \"%s\"\n".formatted(local.address(), far.address())
                        + BRIDGES);
    }

    /** Leaves 20 messages at the receiver and as kept ones, and 10 at the sender. */
    public static void fill(ServiceProcess service, TestBroker local) {
        List.of("up", "sites").forEach(service.status()::awaitOk);
        service.status().operate("sites", "pause");
        try (Publisher publisher = Publisher.to(local)) {
            publisher.publishEach(10, 1, "a/1", "a/2");
            service.status().await("up", stats -> stats.publish() == 20);
            awaitKept(service, 20);
            service.status().operate("up", "pause");
            publisher.publishEach(5, 1, "a/1", "a/2");
            service.status().await("up", stats -> stats.enqueue() == 30);
        }
    }

    /** @param destination has subscribed to {@code hq/#} at the local broker before the service started */
    public static void verify(ServiceProcess service, Subscriber destination) {
        List.of("up", "sites").forEach(bridge -> service.status().operate(bridge, "resume"));
        MessageLog log = destination.awaitDistinct(30);
        awaitKept(service, 30);
        assertThat(log.outOfOrder()).isEmpty();
        assertThat(log.duplicates()).isZero();

        service.status().post("/bridges/up/replay?from=2020-01-01T00:00:00Z", "");

        await().until(() -> log.duplicates() == 30);
        assertThat(log.arrivals("hq/a/1").subList(15, 30))
                .extracting(Arrival::seq)
                .isSorted()
                .doesNotHaveDuplicates();
    }

    private static void awaitKept(ServiceProcess service, int messages) {
        await().until(() ->
                service.json("/bridges/up/replay").path("kept_messages").asInt() == messages);
    }
}
