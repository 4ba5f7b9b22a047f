package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.BridgeStats;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/**
 * A real SIGKILL with messages on disk and in flight: all arrive, in order per topic, and the counters of the next
 * process add up. The simulation varies the moment.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
class CrashIT {

    private static final int MAX_INFLIGHT = 32;
    private static final int CONNECTORS = 4;
    private static final String[] TOPICS = {
        "t/0", "t/a b/ü/日本", "t/$1", "t/${topic}", "t/\\1", "t//empty", "t/trailing/", "/leading", "t/{}", "t/%s%n"
    };

    private TestBroker local;
    private TestBroker remote;
    private TcpProxy toLocal;
    private TcpProxy toRemote;
    private TcpProxy toRefusing;

    @TempDir
    Path directory;

    @BeforeAll
    void start() {
        local = TestBroker.started();
        remote = TestBroker.started();
        toLocal = TcpProxy.to(local);
        toRemote = TcpProxy.to(remote);
        toRefusing = TcpProxy.to(remote);
    }

    @AfterAll
    void stop() {
        toRefusing.close();
        toRemote.close();
        toLocal.close();
        remote.close();
        local.close();
    }

    /** Two bridges of one service: the remote of the first refuses, that of the second does not answer. */
    @Test
    void unsentAndUnacknowledgedMessagesSurviveACrash(CapturedOutput output) {
        ServiceProcess.Builder builder = service("stored", bridge("stored", "refusing") + bridge("sent", "far"));
        toRefusing.refuse();
        try (Publisher toStore = Publisher.to(local);
                Publisher toSend = Publisher.to(local);
                Subscriber ofStored = Subscriber.to(remote, "fwd/stored/#");
                Subscriber ofSent = Subscriber.to(remote, "fwd/sent/#")) {
            try (ServiceProcess service = builder.start().awaitReady()) {
                service.status().await("stored", stats -> stats.status().equals("disconnected"));
                service.status().awaitOk("sent");
                toRemote.pause(TcpProxy.Direction.TO_CLIENT);
                toStore.publishEach(100, 1, topics("stored"));
                toSend.publishEach(50, 1, topics("sent"));
                assertThat(toStore.awaitAcknowledged()).isZero();
                assertThat(toSend.awaitAcknowledged()).isZero();
                service.status().await("stored", stats -> stats.queued() == 1000);
                service.status().await("sent", stats -> stats.enqueue() == 500);
                ofSent.awaitDistinct(MAX_INFLIGHT);
                assertThat(service.status().bridge("sent").dequeue()).isZero();
                service.kill();
            }
            toRemote.resume();
            try (ServiceProcess service = builder.inside().start().awaitReady()) {
                assertThat(service.status().bridge("stored").buffered()).isGreaterThanOrEqualTo(1000);
                toStore.publishEach(100, 1, topics("stored"));
                assertThat(toStore.awaitAcknowledged()).isZero();
                assertThat(ofStored.log().size()).isZero();
                ofSent.awaitDistinct(500);
                assertComplete(ofSent.log(), toSend);
                service.status().awaitClosed("sent");
                assertThat(ofSent.log().duplicates()).isBetween(MAX_INFLIGHT, CONNECTORS * MAX_INFLIGHT);

                toRefusing.accept();

                ofStored.awaitDistinct(2000);
                assertComplete(ofStored.log(), toStore);
                assertThat(ofStored.log().distinct()).isEqualTo(2000);
                BridgeStats stats = service.status().awaitClosed("stored");
                assertThat(stats.publish()).isGreaterThanOrEqualTo(2000);
                assertThat(stats.drop()).isZero();
                assertEndsCleanly(service, output);
            }
        } finally {
            toRemote.resume();
        }
    }

    private ServiceProcess.Builder service(String name, String bridges) {
        return ServiceProcess.builder("crash-" + name, directory.resolve("data"))
                .config("""
                        local { server = "%s" }
                        remotes { far { server = "%s" }, refusing { server = "%s" } }
                        bridges { %s }
                        """.formatted(toLocal.address(), toRemote.address(), toRefusing.address(), bridges));
    }

    private static String bridge(String name, String remote) {
        return """
                %s {
                  remote = %s, proto_ver = v5, pool_size = %d, max_inflight = %d, connect_on_demand = false
                  filter_topic = "%s/#", remote_topic = "fwd/${topic}"
                  # a remote that is paused is waited for
                  ack_timeout_s = 600, keepalive_s = 600
                }
                """.formatted(name, remote, CONNECTORS, MAX_INFLIGHT, name);
    }

    private static String[] topics(String prefix) {
        return IntStream.range(0, TOPICS.length)
                .mapToObj(topic -> prefix + "/" + TOPICS[topic])
                .toArray(String[]::new);
    }

    private static void assertComplete(MessageLog log, Publisher publisher) {
        assertThat(log.missing(publisher.acknowledged(), topic -> "fwd/" + topic))
                .isEmpty();
        assertThat(log.outOfOrder()).isEmpty();
    }

    /** Nothing unforeseen has happened to those that were killed, nor to the last, which nobody kills. */
    private static void assertEndsCleanly(ServiceProcess last, CapturedOutput output) {
        last.close();
        assertThat(last.log() + output).doesNotContainPattern("(?m)^\\s+at .+\\)$");
    }
}
