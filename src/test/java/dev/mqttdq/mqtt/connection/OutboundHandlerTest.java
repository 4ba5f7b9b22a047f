package dev.mqttdq.mqtt.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OutboundHandlerTest {

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final OutboundHandler outbound = new OutboundHandler(channel, 1_000);
    private final Deque<Integer> unsubscribes = new ArrayDeque<>();
    private final List<String> confirmed = new ArrayList<>();

    @BeforeEach
    void connect() {
        ChannelOutboundHandlerAdapter recorder = new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext ctx, Object packet, ChannelPromise promise) {
                if (packet instanceof MqttUnsubscribeMessage unsubscribe) {
                    unsubscribes.add(unsubscribe.variableHeader().messageId());
                }
                ctx.write(packet, promise);
            }
        };
        channel.pipeline().addLast(outbound.byteCounter(), MqttEncoder.INSTANCE, recorder, outbound);
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private void publishQos0(String topic) {
        outbound.publish(
                new OutboundPublish(topic, new byte[1], Qos.AT_MOST_ONCE, false, MessageProperties.NONE),
                new PublishExchange(() -> {}),
                failure -> confirmed.add(topic));
    }

    private void acknowledgeUnsubscribes() {
        while (!unsubscribes.isEmpty()) {
            channel.writeInbound(MqttMessageBuilders.unsubAck()
                    .packetId(unsubscribes.remove())
                    .build());
        }
    }

    @Test
    void aPingResponseConfirmsTheMessagesBeforeItsPing() {
        publishQos0("first");
        outbound.confirmQos0();
        publishQos0("second");

        channel.writeInbound(MqttMessage.PINGRESP);

        assertThat(confirmed).containsExactly("first");
    }

    @Test
    void eachPingWaitsForItsOwnResponseEvenAfterAnUnrequestedOne() {
        channel.writeInbound(MqttMessage.PINGRESP);
        outbound.ping();
        outbound.ping(() -> confirmed.add("second ping"));

        channel.writeInbound(MqttMessage.PINGRESP);
        assertThat(confirmed).isEmpty();
        channel.writeInbound(MqttMessage.PINGRESP);
        assertThat(confirmed).containsExactly("second ping");
    }

    @Test
    void anIgnoredPingDoesNotDelayTheLaterOnes() {
        ignoreFirstPing();
        for (String name : List.of("second ping", "third ping")) {
            outbound.ping(() -> confirmed.add(name));
            channel.writeInbound(MqttMessage.PINGRESP);
            assertThat(confirmed).endsWith(name);
        }
    }

    private void ignoreFirstPing() {
        publishQos0("first");
        outbound.confirmQos0();
        for (int second = 0; second < 120 && unsubscribes.isEmpty(); second++) {
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
            outbound.sampleProgress();
            channel.runPendingTasks();
        }
        acknowledgeUnsubscribes();
        assertThat(outbound.confirmer.ignoresPings()).isTrue();
    }

    @Test
    void theLateResponseToAnOvertakenPingConfirmsNothing() {
        ignoreFirstPing();
        publishQos0("second");
        outbound.ping();

        channel.writeInbound(MqttMessage.PINGRESP);

        assertThat(confirmed).containsExactly("first");
        acknowledgeUnsubscribes();
        assertThat(confirmed).containsExactly("first", "second");
    }

    @ParameterizedTest
    @CsvSource({"0, true", "0x10, true", "0x80, false", "0x87, false"})
    void onlyAnAcceptedMessageEstablishesItsTopicAlias(int code, boolean established) {
        TopicAliases aliases = new TopicAliases(1, 1_000);
        outbound.useAliases(aliases);
        OutboundPublish message =
                new OutboundPublish("a/long/topic", new byte[1], Qos.AT_LEAST_ONCE, false, MessageProperties.NONE);
        outbound.publish(message, new PublishExchange(), failure -> {});

        channel.writeInbound(
                MqttMessageBuilders.pubAck().packetId(1).reasonCode((byte) code).build());

        assertThat(aliases.of(message).isEstablished()).isEqualTo(established);
    }
}
