package dev.mqttdq.bridge;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Packet;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several bridges, and connectors of each, on one connection to a remote that counts them. */
class SharedConnectionIT {

    private static final int MESSAGES = 200;
    private static final List<String> BRIDGES = List.of("a", "b", "c");

    @TempDir
    Path directory;

    private final TestBroker local = TestBroker.started();
    private final ScriptedPeer remote = ScriptedPeer.started();
    private final Publisher publisher = Publisher.to(local);

    @AfterEach
    void stop() {
        publisher.close();
        remote.close();
        local.close();
    }

    private InProcessService start(String more) {
        return InProcessService.start(
                directory, config(BRIDGES.stream(), more), "--mqtt-dq.local.server=" + local.address());
    }

    private String config(Stream<String> bridges, String more) {
        return "remotes.r { server = \"%s\", connections = 1 }%nbridges { %s }"
                .formatted(
                        remote.address(),
                        bridges.map(name -> "%s { remote = r, proto_ver = v5, filter_topic = \"%s/#\", pool_size = 2"
                                                .formatted(name, name)
                                        + ", buffer_pool_size = 2, remote_topic = \"${topic}\", " + more + " }")
                                .collect(Collectors.joining("\n")));
    }

    @Test
    @Tag("slow")
    void onlyThePoisonMessageIsDeadLettered() {
        remote.on(
                PUBLISH, exchange -> (exchange.packet().retain() ? Reaction.HANG_UP : Reaction.ANSWER).react(exchange));
        try (InProcessService service = start("hang_up_timeout_s = 1")) {
            BRIDGES.forEach(service.status()::awaitOk);
            assertThat(remote.open()).isOne();
            publisher.publishEach(MESSAGES / 2, 1, "a/1", "a/2", "b/1", "b/2", "c/1", "c/2");
            publisher.publish("b/never", 1, true, new MqttProperties());
            publisher.publishEach(MESSAGES / 2, 1, "a/1", "a/2", "b/1", "b/2", "c/1", "c/2");

            int controls = service.status().awaitPoisonIsolated("b", () -> publisher.publish("b/control", 1));

            for (String bridge : BRIDGES) {
                int expected = 2 * MESSAGES + (bridge.equals("b") ? controls : 0);
                service.status().await(bridge, now -> now.publish() == expected);
                assertThat(service.status().awaitClosed(bridge).publish()).isEqualTo(expected);
            }
            assertThat(service.status().bridge("b").drop()).isOne();
            assertThat(service.status().bridge("a").drop()).isZero();
            assertThat(service.status().bridge("c").drop()).isZero();
            await().until(() -> remote.open() == 1);
            assertThat(firstArrivals("b/1"))
                    .hasSize(MESSAGES)
                    .isSortedAccordingTo((one, other) -> Integer.compare(number(one), number(other)));

            service.status().awaitOk("c");
            service.reconfigure(config(Stream.of("c"), ""));
            int connections = remote.connections();
            publisher.publishEach(10, 1, "c/1");
            service.status().await("c", now -> now.publish() == 2 * MESSAGES + 10);
            assertThat(remote.connections()).isEqualTo(connections);
        }
    }

    @Test
    @Tag("slow")
    void aDefaultMosquittoLosesNoQos1MessageBesideQos2() {
        try (Mosquitto cloud = Mosquitto.builder().maxInflight(20).build();
                TcpProxy link = TcpProxy.to(cloud)) {
            cloud.start();
            String config = config(Stream.of("a", "b"), "proto_ver = v4").replace(remote.address(), link.address());
            try (Subscriber subscriber = Subscriber.to(cloud, "#");
                    InProcessService service =
                            InProcessService.start(directory, config, "--mqtt-dq.local.server=" + local.address())) {
                List.of("a", "b").forEach(service.status()::awaitOk);
                link.delay(Duration.ofMillis(20));
                for (int i = 0; i < 400; i++) {
                    publisher.publishEach(1, 2, "a/1", "a/2");
                    publisher.publishEach(1, 1, "b/1", "b/2");
                }
                assertThat(subscriber.awaitDistinct(1_600).outOfOrder()).isEmpty();
            }
        }
    }

    private List<String> firstArrivals(String topic) {
        return remote.received(PUBLISH).stream()
                .filter(packet -> packet.topic().equals(topic))
                .map(Packet::text)
                .distinct()
                .toList();
    }

    private static int number(String text) {
        return Integer.parseInt(text.split(" ")[0]);
    }

    @Test
    @Tag("slow")
    void theRemotesLimitAppliesToAllBridgesTogether() {
        remote.connack(properties -> properties.receiveMaximum(3));
        remote.on(PUBLISH, Reaction.SILENCE);
        try (InProcessService service = start("ack_timeout_s = 3")) {
            BRIDGES.forEach(service.status()::awaitOk);
            publisher.publishEach(10, 1, "a/1", "b/1", "c/1");
            BRIDGES.forEach(bridge -> service.status().await(bridge, stats -> stats.enqueue() == 10));
            remote.awaitReceived(PUBLISH, 3);
            await("a new connection").atMost(Duration.ofMinutes(1)).until(() -> remote.connections() > 1);
            assertThat(remote.received(PUBLISH).stream().filter(packet -> packet.connection() == 1))
                    .hasSize(3);

            remote.on(PUBLISH, Reaction.ANSWER);

            BRIDGES.forEach(bridge ->
                    assertThat(service.status().awaitClosed(bridge).publish()).isEqualTo(10));
        }
    }
}
