package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.message.OrderKey;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The packaged jar's drain between two mosquittos. Each payload is the number of its message. */
@Tag("system")
@RequiresPrograms("mosquitto")
class AfterAnOutageIT {

    private static final IntFunction<String> SENSORS = number -> "plant/" + number % 10;

    private final Mosquitto local = Mosquitto.builder().build();
    private final Mosquitto remote = Mosquitto.builder().build();

    @TempDir
    private Path data;

    private TcpProxy link;
    private ServiceProcess.Builder builder;
    private ServiceProcess service;
    private Publisher device;
    private int published;
    private Long expirySeconds;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable part : new AutoCloseable[] {device, service, link, local, remote}) {
            if (part != null) {
                part.close();
            }
        }
    }

    @Test
    void aBacklogLeavesAsItCame() {
        start("");
        try (Subscriber subscriber = Subscriber.to(remote, "#")) {
            link.refuse();
            publish(6_000, 0, SENSORS);
            publish(1, 1, any -> "plant/end");
            awaitPaceOfAnOldBacklog();

            link.accept();

            MessageLog log = subscriber.awaitSize(published);
            List<Integer> ofPartition = numbers(log).stream()
                    .filter(number -> number == 6_000
                            || OrderKey.partition(SENSORS.apply(number), 4) == OrderKey.partition("plant/end", 4))
                    .toList();
            assertThat(ofPartition).hasSizeGreaterThan(500).isSorted();
            assertThat(log.arrivals("plant/1")).allMatch(arrival -> arrival.qos() == 0);
        }
    }

    @Test
    void thePaceLetsNoMessageExpire() {
        start("");
        try (Subscriber subscriber = Subscriber.to(remote, "#")) {
            link.refuse();
            expirySeconds = 60L;
            publish(10_000, 1, SENSORS);
            await().atMost(Duration.ofMinutes(1)).until(() -> oldestAgeMillis() > 45_000);

            link.accept();

            service.status().await("up", stats -> stats.queued() == 0);
            assertThat(service.status().bridge("up").drop()).isZero();
            subscriber.awaitSize(published / 2);
        }
    }

    @Test
    void aScaleDownMeetsItsDeadline() {
        start("");
        link.refuse();
        publish(6_000, 1, SENSORS);
        awaitPaceOfAnOldBacklog();
        link.accept();
        service.status().await("up", stats -> stats.publish() > 0);

        service.managementPost("/actuator/drain", "{\"deadline_s\": 12}");

        await().until(() ->
                service.log().contains("Drain complete") || service.log().contains("not drained in time"));
        assertThat(service.log()).doesNotContain("not drained in time");
    }

    @Test
    void theBacklogOfTheLocalBrokerIsPaced() {
        start("");
        service.terminate();
        IntStream.range(0, 6_000).forEach(number -> device.publish(SENSORS.apply(number), 1));
        device.awaitAcknowledged();

        service = builder.start().awaitReady();

        await().pollInterval(Duration.ofMillis(50))
                .until(() -> service.bridge("up").path("pace").asInt() > 0);
    }

    @ParameterizedTest
    @CsvSource({"plant/reading, 1, 4", "plant/request/%d, 1, 1", "spBv1.0/plant/DDATA/edge/%d, 1, 4"})
    void aLateSubscriberGetsTheBacklogInOrder(String topic, int qos, int partitions) {
        start("buffer_pool_size = " + partitions);
        IntFunction<String> topics = number -> topic.replace("%d", Integer.toString(number));
        try (Subscriber earlier = Subscriber.to(remote, "#")) {
            publish(1, qos, topics);
            earlier.awaitSize(1);
            service.status().await("up", stats -> stats.queued() == 0);
            link.refuse();
        }
        publish(500, qos, topics);
        link.accept();
        await().until(() -> service.bridge("up").toString().contains("awaiting_subscriber"));

        try (Subscriber late = Subscriber.to(remote, "#")) {
            assertThat(numbers(late.awaitSize(500)))
                    .isEqualTo(IntStream.rangeClosed(1, 500).boxed().toList());
        }
    }

    private void start(String settings) {
        local.start();
        remote.start();
        link = TcpProxy.to(remote);
        builder = ServiceProcess.builder("after-an-outage", data).packaged().config("""
                local.server = "%s"
                remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                bridges.up { remote = cloud, filter_topic = ["plant/#", "spBv1.0/#"], %s }
                """.formatted(
                        local.address(), link.address(), settings));
        service = builder.start().awaitReady();
        service.status().awaitOk("up");
        device = Publisher.to(local);
    }

    private void publish(int count, int qos, IntFunction<String> topics) {
        for (int i = 0; i < count; i++) {
            byte[] payload = Integer.toString(published).getBytes(StandardCharsets.UTF_8);
            MqttProperties properties = new MqttProperties();
            properties.setMessageExpiryInterval(expirySeconds);
            device.publish(topics.apply(published++), payload, qos, false, properties);
        }
        service.status().await("up", stats -> stats.enqueue() >= published);
    }

    /** The pace follows the rate at which the backlog has arrived. */
    private void awaitPaceOfAnOldBacklog() {
        await().atMost(Duration.ofMinutes(1)).until(() -> oldestAgeMillis() > 30_000);
    }

    private long oldestAgeMillis() {
        return service.bridge("up").path("oldest_age_ms").asLong();
    }

    private static List<Integer> numbers(MessageLog log) {
        return log.arrivals().stream().map(Arrival::text).map(Integer::valueOf).toList();
    }
}
