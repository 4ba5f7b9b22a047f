package dev.mqttdq.simulation;

import static io.netty.handler.codec.mqtt.MqttProperties.PUBLICATION_EXPIRY_INTERVAL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The time for which a batch waits at the broker counts towards the expiry of its messages. */
class BatchExpiryScenariosTest {

    private static final String RECEIVER = "source = cloud, remote = local, filter_topic = batches, unbatch = true";
    private static final int WAIT_SECONDS = 48;

    private BatchNetwork network;
    private BatchNetwork.Node sender;
    private BatchNetwork.Node receiver;

    @BeforeEach
    void createTheReceiversSession(@TempDir Path directory) {
        network = new BatchNetwork(directory);
        receiver = network.start("site", RECEIVER);
        receiver.stop();
    }

    @AfterEach
    void close() {
        network.close();
    }

    private void startSender(String settings) {
        sender = network.start(
                "hq",
                "remote = cloud, filter_topic = \"c/#\", batch { topic = batches, receipts = false, max_delay = 1s }, "
                        + settings);
    }

    private void publishExpiring(String payload, int seconds) {
        MqttProperties properties = new MqttProperties();
        properties.add(new IntegerProperty(PUBLICATION_EXPIRY_INTERVAL, seconds));
        sender.local.model.route(
                new Publication("c/1", payload.getBytes(StandardCharsets.UTF_8), 1, false, properties, null), null);
    }

    /** The model broker has no clock, so the test changes the interval of the waiting batches. */
    private void deliverAfterWait(IntUnaryOperator remainingExpiry) {
        network.run(Duration.ofSeconds(WAIT_SECONDS));
        for (Publication batch : network.cloud.published("batches")) {
            if (batch.properties().getProperty(PUBLICATION_EXPIRY_INTERVAL) instanceof IntegerProperty expiry) {
                batch.properties()
                        .add(new IntegerProperty(
                                PUBLICATION_EXPIRY_INTERVAL, remainingExpiry.applyAsInt(expiry.value())));
            }
        }
        receiver.start("bridges.site { " + RECEIVER + " }");
    }

    @Test
    void onlyTheExpiredMessagesOfABatchAreDropped() {
        startSender("");
        publishExpiring("expired", 5);
        publishExpiring("valid", 100);
        sender.local.publish("c/1", "lasting");

        deliverAfterWait(seconds -> seconds - WAIT_SECONDS);

        assertThat(receiver.local.values("#")).containsExactly("valid", "lasting");
        assertThat((int) receiver.local
                        .published("#")
                        .get(0)
                        .properties()
                        .getProperty(PUBLICATION_EXPIRY_INTERVAL)
                        .value())
                .isBetween(100 - WAIT_SECONDS - 2, 100 - WAIT_SECONDS);
        assertThat(receiver.bridge().counts().dropByReason()).containsEntry("expired", 1L);
    }

    @Test
    void theSendersMaxAgeAppliesAtTheReceiverExceptToRetainedState() {
        startSender("queue.max_age = 30s");
        sender.local.publish("c/1", "command");
        sender.local.retain(1, "c/state", "state");

        deliverAfterWait(seconds -> seconds - WAIT_SECONDS);

        assertThat(receiver.local.values("#")).containsExactly("state");
    }

    @Test
    void aBrokersLimitOnTheIntervalIsNoWait() {
        startSender("");
        publishExpiring("valid", 100);

        deliverAfterWait(seconds -> 86_400 - WAIT_SECONDS);

        assertThat(receiver.local.values("#")).containsExactly("valid");
    }
}
