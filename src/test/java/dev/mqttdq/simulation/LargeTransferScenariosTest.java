package dev.mqttdq.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.message.OrderKey;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A message of 2 MB on a link that needs 80 s for it. */
@Tag("slow")
@Tag("ci")
class LargeTransferScenariosTest {

    private static final String UP =
            "bridges.up { remote = cloud, filter_topic = \"d/#\", remote_topic = \"${topic}\" }\n";
    private static final int BYTES_PER_SECOND = 25_000;
    private static final String PICTURE = "x".repeat(2_000_000);

    private ScriptedSite site;
    private long carriedBytes;
    private Duration lifetime;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.uplink = new Link(
                site.scheduler, transport -> new SlowEndpoint(site.cloud.accept(transport)), Duration.ofMillis(20));
        site.uplink.onConnect = connection -> {
            if (lifetime != null) {
                site.scheduler.after(lifetime, connection::reset);
            }
        };
    }

    @AfterEach
    void close() {
        site.close();
    }

    /** Passes bytes on at the rate of the link, and counts them. */
    private final class SlowEndpoint implements Link.Endpoint {
        private final Link.Endpoint broker;
        private long busyUntilNanos;
        private boolean closed;

        SlowEndpoint(Link.Endpoint broker) {
            this.broker = broker;
        }

        @Override
        public void receive(byte[] bytes) {
            for (int from = 0; from < bytes.length; from += BYTES_PER_SECOND) {
                byte[] part = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + BYTES_PER_SECOND));
                long now = site.scheduler.nanoTime();
                busyUntilNanos = Math.max(busyUntilNanos, now) + part.length * (1_000_000_000L / BYTES_PER_SECOND);
                site.scheduler.after(Duration.ofNanos(busyUntilNanos - now), () -> {
                    if (!closed) {
                        carriedBytes += part.length;
                        broker.receive(part);
                    }
                });
            }
        }

        @Override
        public void closedByPeer(boolean reset) {
            closed = true;
            broker.closedByPeer(reset);
        }
    }

    private void sendOnALinkThatIsCutAfter(Duration time, String settings) {
        lifetime = time;
        site.start(UP + settings);
        site.local.publish("d/picture", PICTURE);
    }

    @Test
    void aDayOfCutsCostsLittleAndTheMessageArrivesAfterwards() {
        sendOnALinkThatIsCutAfter(ofSeconds(30), "");
        site.run(ofHours(24));
        assertThat(carriedBytes).isLessThan(50_000_000);

        lifetime = null;
        site.run(ofMinutes(10));

        assertThat(site.cloud.published("d/picture")).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "bridges.up.remote_qos = 2", "bridges.up.remote_qos = 0"})
    void theMessageWaitsAfterTwoInterruptions(String settings) {
        sendOnALinkThatIsCutAfter(ofSeconds(30), settings);

        site.run(ofMinutes(20));

        assertThat(carriedBytes).isLessThan(2_500_000);
        assertThat(site.bridge("up").statusReason()).contains("d/picture");
    }

    @Test
    void otherTopicsContinue() {
        sendOnALinkThatIsCutAfter(ofSeconds(30), "");
        site.run(ofMinutes(5));

        for (int topic = 0; topic < 20; topic++) {
            site.local.publish("d/reading/" + topic, "21.5");
        }
        site.run();

        assertThat(site.cloud.published("d/reading/#")).hasSizeGreaterThanOrEqualTo(20);
    }

    @Test
    void onOnePartitionNoMessageOvertakesIt() {
        sendOnALinkThatIsCutAfter(ofSeconds(30), "bridges.up.buffer_pool_size = 1");
        site.local.publish("d/apply", "now");
        site.run(ofMinutes(5));
        assertThat(site.cloud.published("d/#")).isEmpty();
        assertThat(site.bridge("up").statusReason()).contains("d/picture", "all later messages wait");

        lifetime = null;
        site.run(ofMinutes(10));

        assertThat(site.cloud.published("d/#"))
                .map(ModelBroker.Publication::topic)
                .containsExactly("d/picture", "d/apply");
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }

    @Test
    void onOnePartitionItDelaysNothingOnceItHasExpired() {
        lifetime = ofSeconds(30);
        site.start(UP + "bridges.up.buffer_pool_size = 1");
        MqttProperties expiry = new MqttProperties();
        expiry.add(new MqttProperties.IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, 180));
        site.local.model.route(
                new ModelBroker.Publication("d/picture", new byte[2_000_000], 1, false, expiry, null), null);
        site.local.publish("d/reading", "21.5");

        site.run(ofMinutes(4));

        assertThat(site.cloud.values("d/reading")).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, d/reading", "2, d/picture"})
    void itDelaysNothingOnceItIsDeletedBehindADeniedMessage(int partitions, String laterTopic) {
        String denied = IntStream.range(0, 20)
                .mapToObj(index -> "d/denied/" + index)
                .filter(topic -> OrderKey.partition(topic, partitions) == OrderKey.partition("d/picture", partitions))
                .findFirst()
                .orElseThrow();
        Restrictions acl = new Restrictions(site.scheduler);
        acl.denies = denied::equals;
        site.cloud.model.policies.add(acl);
        lifetime = ofSeconds(30);
        site.start(UP + "bridges.up { pool_size = 1, buffer_pool_size = %d }".formatted(partitions));
        site.local.publish(denied, "1");
        site.local.publish("d/picture", PICTURE);
        site.local.publish(laterTopic, "later");
        site.run(ofMinutes(5));

        site.pause("up", true);
        assertThat(site.delete("up", stored -> stored.message().payload().length == PICTURE.length()))
                .isOne();
        site.pause("up", false);

        assertThat(site.cloud.values(laterTopic)).contains("later");
    }

    @Test
    void itArrivesOnceConnectionsLastJustLongEnough() {
        sendOnALinkThatIsCutAfter(ofSeconds(30), "");
        site.run(ofMinutes(5));

        lifetime = ofSeconds(90);
        site.run(ofMinutes(75));

        assertThat(site.cloud.published("d/picture")).hasSize(1);
    }

    @Test
    void aLongTransferOnAHealthyLinkIsOk() {
        site.start(UP);
        site.local.publish("d/picture", PICTURE);

        site.run(ofSeconds(70));

        assertThat(site.cloud.published("d/picture")).isEmpty();
        assertThat(site.bridge("up").status()).isEqualTo(BridgeStatus.OK);
    }
}
