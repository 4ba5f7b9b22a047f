package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The heap limits the size of a message. */
@Tag("slow")
@Tag("ci")
class LargeMessageHeapIT {

    @ParameterizedTest
    @CsvSource({"256m, 2, 0", "96m, 1, 1"})
    void aSixMegabyteMessageIsForwardedOrCounted(String heap, int forwarded, int dropped, @TempDir Path directory) {
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                Subscriber cloud = Subscriber.to(remote, "#");
                Publisher publisher = Publisher.to(local);
                ServiceProcess service = ServiceProcess.builder("heap-" + heap, directory.resolve("data"))
                        .packaged()
                        .jvmOption("-Xmx" + heap)
                        .config("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                        """.formatted(local.address(), remote.address()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");

            publisher.payloadBytes(6 << 20).publish("a/b", 1);
            publisher.payloadBytes(10).publish("a/b", 1);

            service.status().await("up", stats -> stats.publish() == forwarded && stats.drop() == dropped);
            assertThat(cloud.awaitSize(forwarded).size()).isEqualTo(forwarded);
            assertThat(service.log().contains("max_packet_size")).isEqualTo(dropped > 0);
        }
    }
}
