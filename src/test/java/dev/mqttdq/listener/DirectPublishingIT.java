package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.Browser;
import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The whole service with the listener as a source. */
class DirectPublishingIT {

    @TempDir
    Path directory;

    private static ServiceProcess start(DirectSite site) {
        return site.builder.start().awaitReady();
    }

    static String run(ServiceProcess service, String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(output, true, StandardCharsets.UTF_8);
        Map<String, String> variables = Map.of(
                "SERVER_PORT",
                "" + service.port(),
                "SPRING_SECURITY_USER_NAME",
                StatusApi.USERNAME,
                "SPRING_SECURITY_USER_PASSWORD",
                StatusApi.PASSWORD);
        new CommandLine(InputStream.nullInputStream(), print, print, variables::get).run(arguments);
        return output.toString(StandardCharsets.UTF_8);
    }

    @Test
    void forwardsWithoutALocalBrokerAndShowsWhatItRefuses() {
        try (DirectSite site = new DirectSite("plain", directory, "");
                ServiceProcess service = site.builder.inside().start().awaitReady();
                Publisher device = site.publisher();
                WireClient stray = WireClient.mqtt5(site.port, "stray")) {
            service.status().awaitOk("up");
            assertThat(service.management("/actuator/health").statusCode()).isEqualTo(200);
            var properties = new org.eclipse.paho.mqttv5.common.packet.MqttProperties();
            properties.setUserProperties(List.of(new UserProperty("unit", "K")));
            for (int qos = 0; qos <= 2; qos++) {
                device.publish("devices/" + qos, qos, true, properties);
            }

            assertThat(site.cloud.awaitSize(3).arrivals()).allSatisfy(arrival -> {
                assertThat(arrival.topic()).isEqualTo("devices/" + arrival.qos());
                assertThat(arrival.retain()).isTrue();
                assertThat(arrival.properties().getUserProperties()).isEqualTo(properties.getUserProperties());
            });
            assertThat(service.json("/route?topic=devices/1").findValuesAsString("source"))
                    .containsExactly("listener");
            assertThat(service.status()
                            .post("/bridges/up/test?topic=devices/test", "")
                            .path("ok")
                            .asBoolean())
                    .isTrue();

            stray.publish("device/1", "typo", 1, 1);
            assertThat(stray.nextReply(MqttMessageType.PUBACK, 1)).isEqualTo(0x90);
            assertThat(stray.subscribe("devices/#", "$queue/x").payload().reasonCodes())
                    .containsExactly(0x8f, 1);
            await().untilAsserted(() ->
                    assertThat(run(service, "status")).contains("degraded", "refused a message for device/1"));
            assertThat(run(service, "connections", "stray"))
                    .contains("Refused messages: 1")
                    .containsPattern("stray .* \\$queue/x +devices/#: ");
        }
    }

    @Test
    @Tag("slow")
    void aFullQueueDropsItsOldestMessagesAndCountsThem() {
        String queue = "queues.declare.few { source = listener, topic_filter = \"devices/#\", is_lastvalue = false,"
                + " limits.max_message_count = 5 }";
        try (DirectSite site = new DirectSite("overflow", directory, queue);
                ServiceProcess service = start(site);
                WireClient device = WireClient.mqtt5(site.port, "device");
                WireClient consumer = WireClient.mqtt5(site.port, "consumer")) {
            for (int id = 1; id <= 20; id++) {
                device.publish("devices/1", "reading " + id, 1, id);
                assertThat(device.nextReply(MqttMessageType.PUBACK, id)).isZero();
            }

            service.queues().await("few", counts -> counts.messages() == 5 && counts.dropped() == 15);
            consumer.subscribe("$queue/few");
            assertThat(WireClient.text(consumer.nextPublish())).isEqualTo("reading 16");
        }
    }

    @Test
    @Tag("slow")
    void queuesTakeMessagesFromTheListenerAndFromARemote() {
        try (DirectSite site = new DirectSite(
                "queues",
                directory,
                "queues { from_property = from, declare.commands { source = cloud, topic_filter = \"commands/#\" } }")) {
            try (ServiceProcess service = start(site);
                    WireClient first = WireClient.mqtt5(site.port, "first");
                    WireClient second = WireClient.mqtt5(site.port, "second")) {
                service.queues().create("latest", "devices/#", "\"is_lastvalue\": true");
                service.queues().awaitConnected("commands");
                Publisher.publishAll(site.remote, 1, 1, "commands/7");
                first.publish("devices/1", "replaced", 1, 1);
                first.publish("devices/2", "of first", 1, 2);
                first.nextReply(MqttMessageType.PUBACK, 1);
                first.nextReply(MqttMessageType.PUBACK, 2);
                second.publish("devices/2", "of second", 1, 1);
                second.nextReply(MqttMessageType.PUBACK, 1);
                assertThat(service.queues()
                                .send("PATCH", "/queue/latest", "{\"source\": \"clod\"}")
                                .body())
                        .contains("must be local, listener, or a name in remotes");
                service.queues().await("commands", counts -> counts.messages() == 1);
            }
            site.link.refuse();
            try (ServiceProcess service = start(site);
                    WireClient first = WireClient.mqtt5(site.port, "first");
                    WireClient other = WireClient.mqtt5(site.port, "other")) {
                first.subscribe(
                        MqttProperties.NO_PROPERTIES,
                        new MqttSubscriptionOption(
                                MqttQoS.AT_LEAST_ONCE,
                                true,
                                false,
                                MqttSubscriptionOption.RetainedHandlingPolicy.SEND_AT_SUBSCRIBE),
                        "$queue/latest");
                assertThat(WireClient.text(first.nextPublish())).as("No Local").isEqualTo("of second");
                other.subscribe("$queue/latest");
                assertThat(WireClient.text(other.nextPublish())).isEqualTo("of first");
                other.subscribe("$queue/commands");
                assertThat(other.nextPublish().variableHeader().topicName()).isEqualTo("commands/7");

                assertThat(service.queues()
                                .send("PATCH", "/queue/latest", "{\"source\": \"cloud\"}")
                                .statusCode())
                        .isEqualTo(200);
                service.queues().await("latest", counts -> !counts.localConnected());
                assertThat(service.log()).doesNotContain("localhost:1883", "bug");
            }
        }
    }

    @Test
    @Tag("slow")
    void reloadsAndAShutdownLoseNothingAndStoreTheWills() {
        try (DirectSite site = new DirectSite("reload", directory, "")) {
            Map<String, Set<Long>> acknowledged;
            try (ServiceProcess service = start(site);
                    Publisher device = site.publisher();
                    WireClient leaving = WireClient.connected(
                            site.port,
                            connect -> connect.clientId("leaving")
                                    .keepAlive(0)
                                    .willFlag(true)
                                    .willTopic("devices/will")
                                    .willMessage(new byte[1]))) {
                for (String change : List.of("buffer_pool_size = 8", "priority = 9", "queue.commit_interval = 100ms")) {
                    long generation = service.json("/config").path("generation").asLong();
                    site.configure("bridges.up." + change);
                    await().pollInterval(Duration.ofMillis(1)).until(() -> {
                        device.publishEach(10, 1, "devices/1", "devices/2");
                        return service.json("/config").path("generation").asLong() > generation;
                    });
                    device.publishEach(200, 1, "devices/1", "devices/2");
                    if (device.awaitAcknowledged() > 0) {
                        device.reconnect();
                    }
                }
                site.link.refuse();
                leaving.ping();
                device.publishEach(100, 1, "devices/1", "devices/2");
                service.terminate();
                acknowledged = device.acknowledged();
            }
            site.link.accept();
            try (ServiceProcess service = start(site)) {
                site.awaitDelivered(acknowledged);
                await().until(() -> site.cloud.log().arrivals("devices/will").size() == 1);
                assertThat(service.log()).doesNotContain("bug", "Exception");
            }
        }
    }

    /** The service is also the remote of its own batching bridge. */
    @Test
    @Tag("slow")
    void sendsAndUnpacksBatchesOverTlsAndVerifiesThem() {
        KeyPairFiles keys = CertificateAuthority.create(directory, "ca").issue("localhost");
        try (DirectSite site = new DirectSite("batches", directory, "")) {
            site.configure("""
                    listener.ssl.bundle = own
                    remotes.self { server = "localhost:%d", ssl { enable = true, verify = verify_none } }
                    bridges.pack { source = listener, remote = self, filter_topic = "in/#", remote_topic = "${topic}"
                      batch { topic = "batches/site", receipts = false, max_delay = 10ms } }
                    bridges.unpack { source = listener, remote = cloud, unbatch = true, filter_topic = "batches/+"
                      strip_prefix = "batches/+/", remote_topic = "devices/${topic}" }
                    """.formatted(site.port));
            site.builder
                    .property(
                            "spring.ssl.bundle.pem.own.keystore.certificate",
                            keys.certificate().toString())
                    .property(
                            "spring.ssl.bundle.pem.own.keystore.private-key",
                            keys.key().toString());
            try (ServiceProcess service = start(site)) {
                service.status().awaitOk("pack");
                String cursor =
                        service.json("/bridges/unpack/tail").path("cursor").asString();

                service.status().post("/bridges/pack/test?topic=in/1", "");

                assertThat(site.cloud.awaitSize(1).arrivals("devices/in/1")).hasSize(1);
                await().untilAsserted(() -> assertThat(service.json("/bridges/unpack/tail?cursor=" + cursor)
                                .path("messages"))
                        .hasSize(1));
                assertThat(run(service, "verify", "up", "--topic", "devices/probe"))
                        .contains("Verified");
            }
        }
    }

    @Test
    @Tag("slow")
    void aLocalBrokerGetsWhatNoSourceTakesAndWhatABridgeSendsIt() {
        try (TestBroker local = TestBroker.started();
                Subscriber subscriber = Subscriber.to(local, "#");
                DirectSite site = new DirectSite("local", directory, """
                        local.server = "%s"
                        bridges.in { source = listener, remote = local, filter_topic = "devices/1", remote_topic = "${topic}" }
                        """.formatted(local.address()));
                ServiceProcess service = start(site);
                Publisher device = site.publisher().payloadBytes(100_000)) {
            device.publishEach(1, 2, "devices/1", "devices/2", "replies/1");

            assertThat(device.awaitAcknowledged()).isZero();
            service.status().await("up", stats -> stats.publish() == 2);
            assertThat(subscriber.awaitSize(2).arrivals())
                    .extracting(arrival -> arrival.topic())
                    .containsExactlyInAnyOrder("devices/1", "replies/1");
        }
    }

    /** Their 400 MB exceed the heap of 256 MB. */
    @Test
    @Tag("slow")
    void manyClientsPublishTheLargestMessagesAtOnce() {
        String payload = "x".repeat(10_000_000);
        try (DirectSite site = new DirectSite("large", directory, "");
                ServiceProcess service = start(site)) {
            site.link.refuse();
            List<CompletableFuture<Integer>> codes = IntStream.range(0, 40)
                    .mapToObj(index -> CompletableFuture.supplyAsync(
                            () -> {
                                try (WireClient client = withoutKeepAlive(site.port, "camera" + index)) {
                                    client.publish("devices/" + index, payload, 1, 1);
                                    return client.nextReplyUnderBackpressure(MqttMessageType.PUBACK, 1);
                                }
                            },
                            task -> new Thread(task).start()))
                    .toList();

            assertThat(codes).extracting(CompletableFuture::join).containsOnly(0);
            service.status().await("up", stats -> stats.enqueue() == 40);
            assertThat(service.log()).doesNotContain("OutOfMemory");
        }
    }

    @Test
    @Tag("slow")
    void theWebUiListsTheClientsAndSavesTheConfiguration() throws Exception {
        Browser.assumeThere();
        try (DirectSite site = new DirectSite("ui", directory, "");
                ServiceProcess service = start(site);
                WireClient client = withoutKeepAlive(site.port, "<img src=x>")) {
            client.subscribe("$queue/misspelled");
            client.publish("secret/1", "x", 1, 1);
            client.nextReply(MqttMessageType.PUBACK, 1);

            Browser.run("clients.mjs", service.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> "");

            String changed = service.get("/config").body().replace("devices/#", "sensors/#");
            assertThat(service.queues()
                            .send("PUT", "/plugin_api/emqx_bridge_mqtt_dq/config", changed)
                            .body())
                    .contains("\"rebuilt\":[\"up\"]", "\"source_reconnects\":[]");
            client.publish("sensors/1", "x", 1, 2);
            client.publish("devices/1", "x", 1, 3);
            assertThat(client.nextReply(MqttMessageType.PUBACK, 2)).isZero();
            assertThat(client.nextReply(MqttMessageType.PUBACK, 3)).isEqualTo(0x90);
        }
    }

    /** These clients send no pings, and may wait long for their turn. */
    private static WireClient withoutKeepAlive(int port, String clientId) {
        return WireClient.connected(
                port,
                connect -> connect.protocolVersion(MqttVersion.MQTT_5)
                        .clientId(clientId)
                        .keepAlive(0));
    }
}
