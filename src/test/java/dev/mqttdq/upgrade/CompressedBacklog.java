package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.SlowSource;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A killed bridge whose backlog has a compressed segment, followed by messages that are not compressed yet. */
final class CompressedBacklog implements AutoCloseable {

    private static final int COMPRESSED = 2_000;
    private static final int PLAIN = 10;
    private static final int NOISE_BYTES = 16;

    final ServiceProcess.Builder service;

    private final TestBroker remote = TestBroker.started();
    private final TcpProxy link = TcpProxy.to(remote);
    private final int listener = Ports.free();
    private final Path partition;

    CompressedBacklog(String name, Path data) {
        partition = data.resolve("emqx_bridge_mqtt_dq/up/0");
        service = ServiceProcess.builder(name, data)
                .property("mqtt-dq.node-name", "gateway")
                .config(SlowSource.bridgeTo(remote, listener) + "remotes.cloud.server = \"" + link.address() + "\"");
    }

    void fillAndKill(Supplier<ServiceProcess> start) {
        link.refuse();
        try (ServiceProcess first = start.get();
                SlowSource source = new SlowSource(listener, 0, NOISE_BYTES)) {
            source.publish(COMPRESSED);
            first.terminate();
        }
        // A backlog that outlasts a restart is compressed.
        try (ServiceProcess second = start.get();
                SlowSource source = new SlowSource(listener, COMPRESSED, NOISE_BYTES)) {
            source.publish(PLAIN);
            await().until(this::hasCompressedSegment);
            second.kill();
        }
    }

    private boolean hasCompressedSegment() {
        return Stream.of(partition.toFile().list()).anyMatch(name -> name.matches("\\d+-\\d+\\.seg"));
    }

    void startAndVerify() {
        assertThat(hasCompressedSegment()).isTrue();
        try (Subscriber cloud = Subscriber.to(remote, "#");
                ServiceProcess upgraded = service.inside().start().awaitReady()) {
            assertThat(cloud.awaitDistinct(COMPRESSED + PLAIN).arrivals())
                    .extracting(Arrival::text)
                    .containsExactlyElementsOf(IntStream.range(0, COMPRESSED + PLAIN)
                            .mapToObj(number -> SlowSource.payload(number, NOISE_BYTES))
                            .toList());
            assertThat(upgraded.status().awaitClosed("up").drop()).isZero();
        }
    }

    @Override
    public void close() {
        link.close();
        remote.close();
    }
}
