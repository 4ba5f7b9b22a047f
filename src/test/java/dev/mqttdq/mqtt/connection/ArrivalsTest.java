package dev.mqttdq.mqtt.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArrivalsTest {

    /** The identifiers of what came together. */
    private final List<List<Integer>> batches = new ArrayList<>();

    private final Arrivals arrivals = new Arrivals(publishes ->
            batches.add(publishes.stream().map(InboundPublish::packetId).toList()));

    @Test
    void deliversMessagesOfOneReadAsOneBatch() {
        arrivals.add(publish(1, Qos.AT_LEAST_ONCE, 1));
        arrivals.add(publish(0, Qos.AT_MOST_ONCE, 1));
        assertThat(batches).isEmpty();

        arrivals.flush();
        arrivals.flush();
        arrivals.add(publish(2, Qos.AT_LEAST_ONCE, 1));
        arrivals.flush();

        assertThat(batches).containsExactly(List.of(1, 0), List.of(2));
    }

    @Test
    void aBatchIsFullAt256Kb() {
        arrivals.add(publish(1, Qos.AT_LEAST_ONCE, 200_000));
        assertThat(arrivals.isFull()).isFalse();
        arrivals.add(publish(2, Qos.AT_LEAST_ONCE, 100_000));
        assertThat(arrivals.isFull()).isTrue();

        arrivals.flush();

        assertThat(arrivals.isFull()).isFalse();
    }

    @Test
    void deliversAQos2MessageOnceUntilItIsReleased() {
        assertThat(arrivals.add(publish(7, Qos.EXACTLY_ONCE, 1))).isTrue();
        // Not stored yet, so the PUBREC is still to come.
        assertThat(arrivals.add(publish(7, Qos.EXACTLY_ONCE, 1))).isTrue();
        arrivals.acknowledged(7);
        assertThat(arrivals.add(publish(7, Qos.EXACTLY_ONCE, 1))).isFalse();
        arrivals.flush();
        assertThat(batches).containsExactly(List.of(7));

        arrivals.released(7);
        assertThat(arrivals.add(publish(7, Qos.EXACTLY_ONCE, 1))).isTrue();
        arrivals.flush();

        assertThat(batches).containsExactly(List.of(7), List.of(7));
    }

    @Test
    void messagesOfQos1MayShareAnIdentifier() {
        arrivals.add(publish(7, Qos.AT_LEAST_ONCE, 1));
        arrivals.add(publish(7, Qos.AT_LEAST_ONCE, 1));
        arrivals.flush();

        assertThat(batches).containsExactly(List.of(7, 7));
    }

    private static InboundPublish publish(int packetId, Qos qos, int bytes) {
        return new InboundPublish(
                packetId, "t", new byte[bytes], qos, false, false, MessageProperties.NONE, List.of(), null);
    }
}
