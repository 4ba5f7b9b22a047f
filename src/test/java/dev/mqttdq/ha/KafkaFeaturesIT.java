package dev.mqttdq.ha;

import static dev.mqttdq.ha.Site.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ha.Site.Instance;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Commands;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Two instances on one Kafka node. Requests and consumers go to the instance that is not the owner. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("kafka")
class KafkaFeaturesIT {
    private static final String BASE = Site.bridge("a", "a/#", "") + Site.bridge("b", "b/#", "")
            + "queues.auto_create.regular {}\nqueues.auto_create.lastvalue = false\nqueues.enable = true\n";

    private Site site;

    @BeforeAll
    void start(@TempDir Path directory) {
        site = new Site(KafkaCluster.shared(), "features", directory, 2, BASE);
        site.startAll();
        site.awaitBalanced(2);
    }

    @AfterAll
    void stop() {
        if (site != null) {
            site.close();
        }
    }

    @AfterEach
    void noBugIsLogged() {
        site.assertNoBugIsLogged();
    }

    private void configure(String more) {
        site.instances.forEach(one -> one.configure(BASE + more));
    }

    private void awaitOk(String bridge) {
        eventually(() -> site.running()
                .forEach(one -> assertThat(one.bridge(bridge).path("status").asString())
                        .as("%s", one.bridge(bridge))
                        .isEqualTo("ok")));
    }

    /** Retries as a client would, because a new slot can cause a takeover at any time. */
    private void expect(int status, String method, String path) {
        eventually(() -> {
            HttpResponse<String> response = site.any().send(method, path, "");
            assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        });
    }

    private void fill(String bridge, String topic, int count) {
        awaitOk(bridge);
        expect(204, "POST", "/bridges/" + bridge + "/pause");
        Publisher.publishAll(site.local, count, 1, topic);
        eventually(() -> assertThat(site.any()
                        .process()
                        .json("/bridges/" + bridge + "/messages")
                        .path("messages"))
                .hasSize(count));
    }

    @Test
    void aBacklogGetsItsArrivalTimes() {
        long before = System.currentTimeMillis();
        fill("b", "b/late", 20);
        long stored = System.currentTimeMillis();
        configure("bridges.b { arrival_field = ts, arrival_format = unix_ms, arrival_wrap = v }");
        eventually(() -> assertThat(site.ownerOfBridge("b").process().log()).contains("b: applied the new settings"));

        try (Subscriber subscriber = Subscriber.to(site.remote, "b/late")) {
            expect(204, "POST", "/bridges/b/resume");

            assertThat(subscriber.awaitSize(20).arrivals())
                    .extracting(arrival -> JsonMapper.shared()
                            .readTree(arrival.payload())
                            .path("ts")
                            .asLong())
                    .allSatisfy(time -> assertThat(time).isBetween(before, stored));
        }
        configure("");
    }

    @Test
    @Tag("ci")
    void bridgeOperationsWorkAtAnyInstanceAndCountersSurviveAHandover() {
        fill("a", "a/1", 60);
        Instance owner = site.ownerOfBridge("a");
        Instance other = site.other(owner);
        assertThat(other.process().get("/bridges/a/messages/export").body().lines())
                .hasSize(60);
        String last = other.process()
                .json("/bridges/a/messages")
                .at("/messages/59/id")
                .asString();
        long deleted = ServiceProcess.parse(other.send("DELETE", "/bridges/a/messages?id=" + last, ""))
                .path("deleted")
                .asLong();
        assertThat(deleted).isOne();
        assertThat(other.send("POST", "/bridges/a/resume", "").statusCode()).isEqualTo(204);
        assertThat(other.send("POST", "/bridges/a/verify?topic=a/probe&count=1", "")
                        .body())
                .contains("\"verified\"");
        eventually(() -> assertThat(other.bridge("a").path("publish").asLong()).isEqualTo(60));
        eventually(() -> assertThat(owner.process().get("/audit").body()).containsOnlyOnce("/bridges/a/resume"));
        assertThat(other.send("PUT", "/config", "{\"bridges\": {}}").statusCode())
                .isEqualTo(409);
        assertThat(other.process().management("/actuator/prometheus").body())
                .contains("mqtt_dq_engine_available 1", "mqtt_dq_engine_commit_seconds_count");
        assertThat(owner.process().managementPost("/actuator/drain", "{}").body())
                .contains("\"state\":\"drained\"");

        owner.process().terminate();
        awaitOk("a");
        JsonNode moved = other.bridge("a");
        assertThat(List.of(
                        moved.path("enqueue").asInt(),
                        moved.path("publish").asInt(),
                        moved.at("/drop_by_reason/deleted").asInt()))
                .containsExactly(61, 60, 1);
        // Only the polls of the broker's drop counter may unsubscribe.
        assertThat(site.local.log()).doesNotContainPattern("UNSUBSCRIBE from mqtt-dq-a\n(?!\\d+: \t\\$SYS/)");
        assertThat(owner.dataDir.toFile().list()).isSubsetOf("site-id", "last-good-file.json");
        site.startAll();
        eventually(() -> assertThat(
                        owner.process().management("/actuator/prometheus").body())
                .doesNotContain("mqtt_dq_engine_owned_slots 0"));
    }

    @Test
    void aCarriedBacklogSurvivesATakeoverAndArrivesOnce(@TempDir Path stick) {
        configure(Site.bridge("carried", "carry/#", "queue.keep_delivered = 1h"));
        awaitOk("carried");
        String file = stick.resolve("backlog.ndjson.gz").toString();
        try (Subscriber subscriber = Subscriber.to(site.remote, "carry/#")) {
            Publisher.publishAll(site.local, 5, 1, "carry/early");
            subscriber.awaitSize(5);
            eventually(() -> assertThat(
                            site.any().bridge("carried").path("publish").asInt())
                    .isEqualTo(5));
            fill("carried", "carry/late", 30);
            Instance owner = site.ownerOfBridge("carried");
            ServiceProcess other = site.other(owner).process();

            String found = Commands.run(other, "messages", "find", "carried", "--topic=carry/#");
            assertThat(found.lines().filter(row -> row.matches(".* carry/early +delivered .*")))
                    .hasSize(5);
            assertThat(found.lines().filter(row -> row.matches(".* carry/late +waiting .*")))
                    .hasSize(30);
            assertThat(Commands.run(other, "messages", "export", "carried", "--output=" + file, "--remove"))
                    .contains("Exported 30 messages", "Removed 30 of 30 messages");
            assertThat(other.json("/bridges/carried/messages").path("messages")).isEmpty();
            assertThat(Commands.run(other, "messages", "import", "carried", file))
                    .contains("Imported 30 of 30 messages");

            owner.process().kill();
            expect(204, "POST", "/bridges/carried/resume");
            awaitOk("carried");
            // It follows the backlog of its topic, so a removed message that came back would arrive first.
            Publisher.publishAll(site.local, 1, 1, "carry/late");
            List<Long> expected = LongStream.concat(LongStream.range(0, 30), LongStream.of(0))
                    .boxed()
                    .toList();
            eventually(() -> assertThat(subscriber.log().arrivals("carry/late"))
                    .extracting(Arrival::seq)
                    .isEqualTo(expected));
            owner.start().awaitReady();
        }
        configure("");
        expect(200, "DELETE", "/orphans/carried");
    }

    @Test
    void renameRemovalAndPurge() {
        configure(Site.bridge("old", "r/#", ""));
        fill("old", "r/1", 30);
        configure("");
        eventually(() -> assertThat(site.any()
                        .process()
                        .json("/bridges")
                        .at("/orphans/0/disk_bytes")
                        .asLong(0))
                .isPositive());
        eventually(() -> site.running()
                .forEach(one -> assertThat(one.process()
                                .json("/orphans/old")
                                .path("messages")
                                .asInt())
                        .isEqualTo(30)));
        try (Subscriber subscriber = Subscriber.to(site.remote, "r/#")) {
            configure(Site.bridge("new", "r/#", "renamed_from = old"));
            // The pause of fill() moves with the backlog.
            eventually(() -> assertThat(site.any().bridge("new").path("paused").asBoolean())
                    .isTrue());
            expect(204, "POST", "/bridges/new/resume");
            assertThat(subscriber.awaitDistinct(30).outOfOrder()).isEmpty();
        }
        configure("");
        expect(200, "DELETE", "/orphans/new");
        eventually(() -> assertThat(KafkaCluster.shared().topics("features."))
                .noneMatch(topic -> topic.matches(".*bridge-(old|new).*")));
    }

    @Test
    void nothingIsPurgedOrUnsubscribedWhileConfigurationsDiffer() {
        String wanted = Site.bridge("kept", "k/#", "");
        configure(wanted);
        fill("kept", "k/1", 10);
        Instance owner = site.ownerOfBridge("kept");
        owner.configure(BASE + wanted + "bridges.kept.enable = false");
        eventually(() -> assertThat(site.other(owner).process().get("/status").body())
                .contains("degraded", "the configuration differs"));
        Publisher.publishAll(site.local, 10, 1, "k/2");
        owner.configure(BASE);
        eventually(() -> assertThat(
                        site.other(owner).bridge("kept").path("status_reason").asString())
                .contains("does not have it in its configuration"));
        assertThat(owner.send("DELETE", "/orphans/kept", "").body()).contains("still be configured");
        owner.configure(BASE + Site.bridge("kept", "other/#", ""));
        eventually(() -> assertThat(owner.bridge("kept").path("local_connected").asBoolean())
                .isTrue());
        Publisher.publishAll(site.local, 10, 1, "k/3");
        configure(wanted);
        eventually(
                () -> assertThat(owner.process().json("/bridges/kept/messages").path("messages"))
                        .hasSize(30));

        configure(wanted + "bridges.kept.enable = false");
        eventually(() -> assertThat(site.any().process().get("/bridges").body()).contains("kept-disabled-"));
        String aside =
                site.any().process().json("/bridges").at("/orphans/0/bridge").asString();
        eventually(() -> assertThat(site.any()
                        .process()
                        .json("/orphans/" + aside)
                        .path("messages")
                        .asInt())
                .isEqualTo(30));
        eventually(() -> assertThat(site.any()
                        .process()
                        .json("/bridges")
                        .at("/orphans/0/disk_bytes")
                        .asLong(0))
                .isPositive());
        eventually(() -> assertThat(site.local.log()).containsPattern("as mqtt-dq-kept .*c1"));
        assertThat(site.any().bridge("kept").path("status").asString()).isEqualTo("disabled");
        try (Subscriber subscriber = Subscriber.to(site.remote, "k/#")) {
            configure(Site.bridge("kept", "k/#", "renamed_from = " + aside));
            // The pause outlasts the time in which the bridge was disabled.
            awaitOk("kept");
            assertThat(site.any().bridge("kept").path("paused").asBoolean()).isTrue();
            expect(204, "POST", "/bridges/kept/resume");
            assertThat(subscriber.awaitDistinct(30).outOfOrder()).isEmpty();
        }
        awaitOk("kept");
        configure(wanted + "bridges.kept.enable = false");
        eventually(() ->
                assertThat(KafkaCluster.shared().topics("features.bridge-kept")).isEmpty());
        configure("");
    }

    @Test
    void bridgesThatShareAConnectionMoveToOneInstance() {
        String bridges =
                "remotes.one.server = \"" + site.remote.address() + "\"\n" + Site.bridge("c1", "c/1", "remote = one")
                        + Site.bridge("c2", "c/2", "remote = one") + Site.bridge("c3", "c/3", "remote = one");
        configure(bridges);
        List<String> names = List.of("c1", "c2", "c3");
        fill("c1", "c/1", 10);
        configure(bridges + "remotes.one.connections = 1");
        eventually(() ->
                assertThat(names.stream().map(site::ownerOfBridge).distinct()).hasSize(1));
        try (Subscriber subscriber = Subscriber.to(site.remote, "c/#")) {
            expect(204, "POST", "/bridges/c1/resume");
            names.forEach(this::awaitOk);
            Publisher.publishAll(site.local, 10, 1, "c/2", "c/3");
            assertThat(subscriber.awaitDistinct(30).outOfOrder()).isEmpty();
        }
        configure("");
        names.forEach(name -> expect(200, "DELETE", "/orphans/" + name));
    }

    @Test
    void queuesAreManagedAndConsumedAtAnyInstance() {
        site.instances.get(0).process().queues().createRegular("failed", "none", "");
        JsonNode created = ServiceProcess.parse(
                site.instances
                        .get(1)
                        .process()
                        .queues()
                        .send(
                                "POST",
                                "/queues",
                                "{\"name\": \"jobs\", \"topic_filter\": \"jobs\", \"is_lastvalue\": false, \"max_deliveries\": 1, \"dead_letter_queue\": \"failed\"}"));
        assertThat(created.at("/stats/local_connected").asBoolean())
                .as("%s", created)
                .isTrue();
        Publisher.publishAll(site.local, 3, 1, "jobs");
        Instance other = site.other(site.named(created.path("node")));
        assertThat(other.process()
                        .queues()
                        .send("POST", "/queue/jobs/rename?to=tasks", "")
                        .statusCode())
                .isEqualTo(200);
        try (WireClient client = WireClient.mqtt5(other.listenerPort, "worker")) {
            client.subscribe("$queue/jobs");
            client.puback(client.nextPublish(), 0);
            client.puback(client.nextPublish(), 0x80);
            client.puback(client.nextPublish(), 0);
            eventually(
                    () -> assertThat(other.queue("failed").at("/stats/messages").asInt())
                            .isOne());
            eventually(() ->
                    assertThat(other.queue("tasks").at("/stats/acked").asInt()).isEqualTo(2));
        }
        int topics = KafkaCluster.shared().topics("features.queue").size();
        other.process().queues().delete("tasks");
        eventually(() -> site.running()
                .forEach(one ->
                        assertThat(one.process().queues().exists("tasks")).isFalse()));
        eventually(
                () -> assertThat(KafkaCluster.shared().topics("features.queue")).hasSizeLessThan(topics));
        eventually(() -> assertThat(site.local.log()).containsPattern("as mqtt-dq-queue.jobs.* c1"));
    }

    @Test
    void groupsSurviveATakeover() {
        site.any().process().queues().createRegular("fleet", "fleet/#", "\"group_levels\": 2");
        try (WireClient publisher = WireClient.mqtt5(site.local.port(), "commander")) {
            // Large enough for stored tags.
            for (int i = 0; i < 120; i++) {
                publisher.publish("fleet/" + i % 3 + "/" + i, "x".repeat(200_000), 1, 1);
                publisher.nextReply(MqttMessageType.PUBACK, 1);
            }
        }
        eventually(
                () -> assertThat(site.any().queue("fleet").at("/stats/messages").asInt())
                        .isEqualTo(120));
        Instance owner = site.named(site.any().queue("fleet").path("node"));
        Instance other = site.other(owner);
        try (WireClient device = WireClient.mqtt5(other.listenerPort, "device")) {
            device.subscribe("$queue/fleet/fleet/1/#");
            assertThat(device.nextPublish().variableHeader().topicName()).isEqualTo("fleet/1/1");
            owner.process().kill();
            eventually(
                    () -> assertThat(other.queue("fleet").at("/stats/inflight").asInt(0))
                            .isOne());

            for (int i = 1; i < 120; i += 3) {
                MqttPublishMessage command = device.nextPublish();
                assertThat(command.variableHeader().topicName()).isEqualTo("fleet/1/" + i);
                device.puback(command, 0);
            }
        }
        other.process().queues().delete("fleet");
        owner.start().awaitReady();
        awaitOk("a");
        awaitOk("b");
    }

    @Test
    void twoInstancesCreateTheSameQueueOnce() {
        List<CompletableFuture<Integer>> statuses = site.instances.stream()
                .map(one -> CompletableFuture.supplyAsync(
                        () -> one.process()
                                .queues()
                                .send("POST", "/queues", "{\"name\": \"race\", \"topic_filter\": \"race\"}")
                                .statusCode(),
                        task -> new Thread(task).start()))
                .toList();
        assertThat(statuses.stream().map(CompletableFuture::join)).containsExactlyInAnyOrder(200, 400);
    }

    @Test
    void aSubscriptionCreatesItsQueueBeforeTheSuback() {
        for (Instance instance : site.instances) {
            try (WireClient client = WireClient.mqtt5(instance.listenerPort, "creator")) {
                client.subscribe("$queue/" + instance.name + "/auto/" + instance.name);
                Publisher.publishAll(site.local, 1, 1, "auto/" + instance.name);
                assertThat(client.nextPublish().variableHeader().topicName()).isEqualTo("auto/" + instance.name);
            }
        }
    }
}
