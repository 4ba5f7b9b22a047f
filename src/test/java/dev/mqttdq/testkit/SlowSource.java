package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.handler.codec.mqtt.MqttMessageType;
import java.util.HexFormat;
import java.util.Random;

/** A device that awaits each PUBACK of a listener, so that each of its numbered messages gets a commit of its own. */
public final class SlowSource implements AutoCloseable {

    public static final String TOPIC = "devices/1";

    private final WireClient client;
    private final int noiseBytes;
    private int next;

    /**
     * @param first the number of the first message
     * @param noiseBytes each payload has this many random bytes, as hexadecimal text
     */
    public SlowSource(int listenerPort, int first, int noiseBytes) {
        await().until(() -> Ports.accepts(listenerPort));
        client = WireClient.mqtt5(listenerPort, "slow-source");
        next = first;
        this.noiseBytes = noiseBytes;
    }

    /** Configures a listener, and the bridge {@code up} with one partition from it to a remote. */
    public static String bridgeTo(TestBroker remote, int listenerPort) {
        return """
                defaults = v2
                remotes.cloud.server = "%s"
                bridges.up { source = listener, remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}"
                  buffer_pool_size = 1, pool_size = 1, max_publish_rate = 0 }
                listener { port = %d, allow_anonymous = true, rules = [{ allow = true, publish = true, topics = ["#"] }] }
                """.formatted(remote.address(), listenerPort);
    }

    public static String payload(int number, int noiseBytes) {
        byte[] noise = new byte[noiseBytes];
        new Random(number).nextBytes(noise);
        return number + " " + HexFormat.of().formatHex(noise);
    }

    public void publish(int count) {
        for (int i = 0; i < count; i++) {
            client.publish(TOPIC, payload(next++, noiseBytes), 1, 1);
            assertThat(client.nextReply(MqttMessageType.PUBACK, 1)).isZero();
        }
    }

    /** The number of the next message. */
    public int next() {
        return next;
    }

    @Override
    public void close() {
        client.close();
    }
}
