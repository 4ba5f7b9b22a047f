package dev.mqttdq.bridge;

import static io.netty.handler.codec.mqtt.MqttMessageType.PUBLISH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Reaction;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Bridges in both directions, status messages and connection tests on the one connection of an exact client ID. */
class ExactClientIdIT {

    private static final String UP =
            "bridges.up { remote = r, filter_topic = \"up/#\", remote_topic = \"${topic}\", pool_size = 1 }\n";

    @TempDir
    Path directory;

    private final TestBroker local = TestBroker.started();
    private final TestBroker remote = TestBroker.started();
    private final TcpProxy link = TcpProxy.to(remote);

    @AfterEach
    void stop() {
        link.close();
        remote.close();
        local.close();
    }

    private static String down(String name, String filter) {
        return "bridges.%s { source = r, remote = local, filter_topic = %s, remote_topic = \"%s/${topic}\", pool_size = 1 }%n"
                .formatted(name, filter, name);
    }

    private String config(String server, String more) {
        return """
                local { server = "%s", clientid_prefix = mqtt-dq- }
                remotes.r { server = "%s", clientid = device, max_reconnect_delay_s = 1 }
                """.formatted(local.address(), server) + more;
    }

    private InProcessService start(String more) {
        return InProcessService.start(directory, config(link.address(), more), "--mqtt-dq.node-name=site");
    }

    private static Set<String> storedSessions(InProcessService service) {
        return new SessionStore(service.bean(Engine.class).catalog(), "local-sessions.properties").allClientIds();
    }

    private static void awaitEach(Subscriber subscriber, int count, String... topics) {
        MessageLog log = subscriber.log();
        for (String topic : topics) {
            await(topic)
                    .until(() -> log.arrivals(topic).stream()
                                    .map(Arrival::text)
                                    .distinct()
                                    .count()
                            == count);
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void severalBridgesSubscribeAndEachGetsItsOwnMessagesAcrossARestart() {
        String bridges = UP + down("a", "x") + down("b", "y");
        try (Subscriber received = Subscriber.to(local, "#");
                Publisher cloud = Publisher.to(remote)) {
            try (InProcessService service = start(bridges)) {
                List.of("up", "a", "b").forEach(service.status()::awaitOk);
                cloud.publishEach(50, 1, "x", "y");
                awaitEach(received, 50, "a/x", "b/y");
                assertThat(link.connections()).isOne();
            }
            cloud.publishEach(50, 1, "x", "y");
            cloud.awaitAcknowledged();
            try (InProcessService service = start(bridges)) {
                awaitEach(received, 100, "a/x", "b/y");
                assertThat(received.log().arrivals()).extracting(Arrival::topic).containsOnly("a/x", "b/y");
                assertThat(service.status().awaitClosed("a").drop()).isZero();
                assertThat(service.status().awaitClosed("b").drop()).isZero();
            }
        }
    }

    @Test
    @Tag("slow")
    void subscribersAreAddedChangedAndRemovedWithoutLossForTheOthers() {
        try (Subscriber received = Subscriber.to(local, "#");
                Publisher cloud = Publisher.to(remote);
                InProcessService service = start(UP + down("a", "[x, z]"))) {
            service.status().awaitOk("a");
            List<String> changes = List.of(
                    down("a", "[x, z]") + down("b", "y") + down("c", "w"),
                    down("a", "x") + down("b", "[y, z]") + down("c", "w"),
                    down("b", "[y, z]") + down("c", "w") + "bridges.c.enable = false\n");
            int published = 0;
            for (String bridges : changes) {
                cloud.publishEach(50, 1, "z");
                service.reconfigure(config(link.address(), UP + bridges));
                cloud.publishEach(50, 1, "z");
                published += 100;
                service.status().awaitOk("b");
                int expected = published;
                await().until(() -> received.log().arrivals().stream()
                                .map(Arrival::text)
                                .distinct()
                                .count()
                        == expected);
            }
            await().until(() -> storedSessions(service).equals(Set.of("mqtt-dq-up", "device\0b")));

            cloud.publishEach(10, 1, "x", "w", "y");
            awaitEach(received, 10, "b/y");
            assertThat(service.status().awaitClosed("b").drop()).isZero();
            assertThat(received.log().arrivals()).extracting(Arrival::topic).containsOnly("a/z", "b/z", "b/y");
        }
    }

    @Test
    @Tag("slow")
    void severalSubscribersMoveToClientIdsOfTheirOwnWithoutLoss() {
        String bridges = down("a", "x") + down("b", "y");
        try (Subscriber received = Subscriber.to(local, "#");
                Publisher cloud = Publisher.to(remote)) {
            try (InProcessService service = start(bridges)) {
                List.of("a", "b").forEach(service.status()::awaitOk);
            }
            cloud.publishEach(100, 1, "x", "y");
            cloud.awaitAcknowledged();
            try (InProcessService service = start(bridges + "remotes.r { clientid = null, clientid_prefix = site- }")) {
                awaitEach(received, 100, "a/x", "b/y");
                List.of("a", "b").forEach(service.status()::awaitOk);
                assertThat(storedSessions(service)).containsExactlyInAnyOrder("site-r.a", "site-r.b");
            }
        }
    }

    @Test
    @Tag("slow")
    void testingAnUnsavedConfigurationKeepsTheSession() {
        String bridges = UP + down("a", "x");
        try (Subscriber received = Subscriber.to(local, "#");
                Publisher cloud = Publisher.to(remote);
                InProcessService service = start(bridges)) {
            List.of("up", "a").forEach(service.status()::awaitOk);
            String candidate =
                    "{\"remotes\": {\"r\": {\"server\": \"%s\", \"clientid\": \"device\", \"session_expiry_s\": 0}}}";

            JsonNode sameLogin = service.status().post("/remotes/r/test", candidate.formatted(link.address()));
            JsonNode otherAddress = service.status().post("/remotes/r/test", candidate.formatted(remote.address()));
            cloud.publishEach(300, 1, "x");

            awaitEach(received, 300, "a/x");
            assertThat(link.connections())
                    .as("the running connection and the test's TCP step")
                    .isEqualTo(2);
            assertThat(sameLogin.required("ok").booleanValue()).isTrue();
            assertThat(otherAddress.required("steps").get(2).required("detail").stringValue())
                    .startsWith("not tested");
        }
    }

    @Test
    @Tag("slow")
    void theWillMarksALostSiteOffline() {
        try (Subscriber watching = Subscriber.to(remote, "status");
                InProcessService service = start(UP + down("a", "x"))) {
            List.of("up", "a").forEach(service.status()::awaitOk);
            service.reconfigure(config(link.address(), UP + down("a", "x") + "notify { topic = status, at = [r] }"));
            watching.awaitSize(1);

            link.refuse();

            await().until(() -> watching.log().arrivals().stream()
                    .anyMatch(status -> status.text().contains("offline")));
        }
    }

    @Test
    @Tag("slow")
    void aPoisonMessageIsIsolatedBesideASubscriber() {
        try (ScriptedPeer peer = ScriptedPeer.started()
                        .sessionPresent(true)
                        .on(
                                PUBLISH,
                                exchange -> (exchange.packet().retain() ? Reaction.HANG_UP : Reaction.ANSWER)
                                        .react(exchange));
                Publisher site = Publisher.to(local);
                InProcessService service = InProcessService.start(
                        directory,
                        config(peer.address(), "bridges.up.hang_up_timeout_s = 1\n" + UP + down("a", "x")))) {
            List.of("up", "a").forEach(service.status()::awaitOk);
            site.publish("up/poison", 1, true, new MqttProperties());
            site.publishEach(20, 1, "up/1", "up/2");
            int controls = service.status().awaitPoisonIsolated("up", () -> site.publish("up/control", 1));

            service.status().await("up", now -> now.publish() == 40 + controls && now.drop() == 1);
            assertThat(service.status().awaitClosed("up").drop()).isOne();
            service.status().awaitOk("a");
        }
    }
}
