package dev.mqttdq.mqtt.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.connection.PublishWindow.Sender;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits of a connection and the confirmation of QoS 0, in virtual time and without a socket. */
class PublishWindowTest {

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final EmbeddedChannel broker = new EmbeddedChannel(new MqttDecoder(1 << 20));
    private final OutboundHandler outbound = new OutboundHandler(channel, 2_000);
    private final Deque<MqttMessage> unanswered = new ArrayDeque<>();
    private final List<String> sent = new ArrayList<>();
    private final List<String> succeeded = new ArrayList<>();
    private int pings;

    PublishWindowTest() {
        channel.freezeTime();
        channel.pipeline().addLast(outbound.byteCounter(), MqttEncoder.INSTANCE, outbound);
        channel.pipeline().addLast(new SimpleChannelInboundHandler<Runnable>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, Runnable task) {
                task.run();
            }
        });
    }

    private PublishWindow window(int receiveMaximum, int perSecond) {
        Connack.Features v4 = new Connack.Features(ProtocolVersion.V4, false, false, null);
        Connack limits = new Connack(false, receiveMaximum, 1 << 20, Qos.EXACTLY_ONCE, true, v4);
        return new PublishWindow(outbound, channel.eventLoop(), limits, perSecond, null);
    }

    private void publish(PublishWindow window, Sender sender, String topic, Qos qos, boolean alone) {
        publish(window, sender, new OutboundPublish(topic, new byte[1], qos, false, MessageProperties.NONE), alone);
    }

    private void publishToEventGrid(Qos qos, int... sizes) {
        PublishWindow window =
                new PublishWindow(outbound, channel.eventLoop(), Connack.UNLIMITED, 0, Profile.AZURE_EVENT_GRID);
        Sender sender = new Sender();
        for (int size : sizes) {
            publish(
                    window,
                    sender,
                    new OutboundPublish("t", new byte[size], qos, false, MessageProperties.NONE),
                    false);
        }
    }

    private void publish(PublishWindow window, Sender sender, OutboundPublish publish, boolean alone) {
        String topic = publish.topic();
        // Inside a pipeline call, the channel defers its pending tasks as a real event loop does.
        channel.writeInbound((Runnable) () -> window.publish(
                sender,
                publish,
                new PublishExchange(() -> {}),
                alone,
                failure -> succeeded.add(failure == null ? topic : "failed " + topic)));
        elapse(0);
    }

    private void elapse(long millis) {
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        channel.runPendingTasks();
        for (Object bytes; (bytes = channel.readOutbound()) != null; ) {
            broker.writeInbound(bytes);
        }
        for (MqttMessage packet; (packet = broker.readInbound()) != null; ) {
            if (packet instanceof MqttPublishMessage publish) {
                sent.add(publish.variableHeader().topicName());
                publish.release();
            }
            pings += packet.fixedHeader().messageType() == MqttMessageType.PINGREQ ? 1 : 0;
            unanswered.add(packet);
        }
    }

    private void answerNext() {
        MqttMessage packet = unanswered.remove();
        if (packet instanceof MqttPublishMessage publish) {
            int qos = publish.fixedHeader().qosLevel().value();
            if (qos > 0) {
                MqttMessageType type = qos == 1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC;
                channel.writeInbound(
                        Packets.reply(type, publish.variableHeader().packetId()));
            }
        } else if (packet.fixedHeader().messageType() == MqttMessageType.PUBREL) {
            channel.writeInbound(Packets.reply(MqttMessageType.PUBCOMP, Packets.packetId(packet)));
        } else {
            channel.writeInbound(MqttMessage.PINGRESP);
        }
        elapse(0);
    }

    private void answerAll() {
        while (!unanswered.isEmpty()) {
            answerNext();
        }
    }

    @Test
    void qos1WaitsWhileTwentyQos2ExchangesOfAnotherSenderAreOpen() {
        PublishWindow window = window(65_535, 0);
        Sender first = new Sender();
        IntStream.range(0, 20).forEach(i -> publish(window, first, "two", Qos.EXACTLY_ONCE, false));
        publish(window, new Sender(), "one", Qos.AT_LEAST_ONCE, false);

        assertThat(sent).hasSize(20).doesNotContain("one");
        answerAll();
        assertThat(succeeded).hasSize(21).endsWith("one");
    }

    @Test
    void eventGridHasAtMost64KbInFlightOrOneLargerMessage() {
        publishToEventGrid(Qos.AT_LEAST_ONCE, 30_000, 30_000, 30_000, 100_000, 10);

        List<Integer> sentBeforeEachResponse = new ArrayList<>();
        while (succeeded.size() < 5) {
            elapse(1_000);
            sentBeforeEachResponse.add(sent.size());
            answerNext();
        }

        assertThat(sentBeforeEachResponse).containsExactly(2, 3, 3, 4, 5);
    }

    @Test
    void eventGridGetsOneMegabytePerSecond() {
        publishToEventGrid(
                Qos.AT_MOST_ONCE, IntStream.generate(() -> 10_000).limit(300).toArray());
        sent.clear();

        IntStream.range(0, 1_000).forEach(i -> elapse(1));

        assertThat(sent).hasSizeBetween(99, 100);
    }

    @Test
    void theRateAppliesToAllSendersTogetherAndTheyTakeTurns() {
        PublishWindow window = window(65_535, 100);
        for (String topic : List.of("a", "b", "c")) {
            Sender sender = new Sender();
            IntStream.range(0, 400).forEach(i -> publish(window, sender, topic, Qos.AT_LEAST_ONCE, false));
        }
        assertThat(window.isRateLimited()).isTrue();
        sent.clear();

        IntStream.range(0, 3_000).forEach(i -> elapse(1));

        assertThat(sent).hasSize(300).filteredOn("c"::equals).hasSize(100);
    }

    @Test
    void qos0SucceedsOnlyWithALaterResponse() {
        PublishWindow window = window(65_535, 0);
        Sender sender = new Sender();
        publish(window, sender, "before the ping", Qos.AT_MOST_ONCE, false);
        publish(window, sender, "after the ping", Qos.AT_MOST_ONCE, false);
        assertThat(succeeded).isEmpty();

        answerAll();
        assertThat(succeeded).containsExactly("before the ping");

        publish(window, sender, "acknowledged", Qos.AT_LEAST_ONCE, false);
        answerAll();
        assertThat(succeeded).containsExactly("before the ping", "after the ping", "acknowledged");
        assertThat(pings).isOne();
    }

    @Test
    void aTrickleOfQos0CostsOnePingASecondAndAnIdleConnectionNone() {
        PublishWindow window = window(65_535, 0);
        Sender sender = new Sender();
        for (int i = 0; i < 1_000; i++) {
            publish(window, sender, "t", Qos.AT_MOST_ONCE, false);
            elapse(10);
            answerAll();
        }
        IntStream.range(0, 60).forEach(i -> elapse(1_000));
        answerAll();

        assertThat(succeeded).hasSize(1_000);
        assertThat(pings).isEqualTo(11);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void randomTrafficKeepsTheLimitsAndEachSendersOrder(int seed) {
        Random random = new Random(seed);
        int receiveMaximum = 1 + random.nextInt(40);
        PublishWindow window = window(receiveMaximum, 0);
        List<Sender> senders = List.of(new Sender(), new Sender(), new Sender());
        List<String> published = new ArrayList<>();
        for (int step = 0; step < 600; step++) {
            if (random.nextInt(5) < 3 || unanswered.isEmpty()) {
                int sender = random.nextInt(senders.size());
                Qos qos = Qos.of(random.nextInt(3));
                boolean alone = random.nextInt(40) == 0;
                published.add("%d/%d/qos%d%s".formatted(sender, step, qos.value(), alone ? "/alone" : ""));
                publish(window, senders.get(sender), published.get(published.size() - 1), qos, alone);
            } else {
                answerNext();
            }
            List<String> inflight = new ArrayList<>(sent);
            inflight.removeAll(succeeded);
            assertThat(inflight).filteredOn(topic -> !topic.contains("qos0")).hasSizeLessThanOrEqualTo(receiveMaximum);
            assertThat(inflight).filteredOn(topic -> topic.contains("qos2")).hasSizeLessThanOrEqualTo(20);
            assertThat(inflight.size() <= 1 || inflight.stream().noneMatch(topic -> topic.endsWith("alone")))
                    .as("in flight: %s", inflight)
                    .isTrue();
        }
        answerAll();
        elapse(1_000);
        answerAll();

        assertThat(succeeded).containsExactlyInAnyOrderElementsOf(published);
        for (String sender : List.of("0/", "1/", "2/")) {
            assertThat(sent.stream().filter(topic -> topic.startsWith(sender)))
                    .containsExactlyElementsOf(published.stream()
                            .filter(topic -> topic.startsWith(sender))
                            .toList());
        }
    }

    @Test
    void aRequestWaitsForTheMessagesInFlightAndAsksForTheirConfirmation() {
        PublishWindow window = window(65_535, 0);
        Sender sender = new Sender();
        publish(window, sender, "first", Qos.AT_MOST_ONCE, false);
        publish(window, sender, "unconfirmed", Qos.AT_MOST_ONCE, false);
        window.request(() -> sent.add("request"));
        elapse(0);
        assertThat(sent).hasSize(2);
        assertThat(List.of(window.inflight(), sender.inflight())).containsOnly(2);

        answerAll();
        assertThat(sent).endsWith("request");
        publish(window, sender, "alone", Qos.AT_MOST_ONCE, true);
        answerAll();
        assertThat(succeeded).endsWith("alone");
    }

    @Test
    void aSenderThatLeavesNoLongerHoldsUpTheOthers() {
        PublishWindow window = window(65_535, 0);
        Sender leaving = new Sender();
        publish(window, leaving, "in flight", Qos.AT_LEAST_ONCE, false);
        publish(window, leaving, "alone", Qos.AT_LEAST_ONCE, true);
        publish(window, new Sender(), "other", Qos.AT_LEAST_ONCE, false);

        window.withdraw(leaving);
        elapse(0);

        assertThat(sent).containsExactly("in flight", "other");
        assertThat(window.isRateLimited()).isFalse();
    }

    @Test
    void aRequestOnAnIdleConnectionIsSentAtOnce() {
        window(65_535, 0).request(() -> sent.add("request"));

        assertThat(sent).containsExactly("request");
    }
}
