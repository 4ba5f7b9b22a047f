package dev.mqttdq.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/** A change does to stored messages what its preview has said, and nothing else. */
@Tag("slow")
class AnnouncedChangesIT {

    private static final int BRIDGES = 13;
    private static final int PAYLOAD = 1_000;

    /** A count says "about": it assumes equal sizes, and an interval can end between two messages of each topic. */
    private static final int ESTIMATE_ERROR = 4;

    private static final String HASH = "{bcrypt}$2a$10$0123456789012345678901uSEbUF0fL7xhEVH3l2W4Zd5kM3hJ5bC";

    @TempDir
    Path directory;

    private final TestBroker site = TestBroker.started();
    private final TestBroker cloud = TestBroker.started();
    private final TcpProxy uplink = TcpProxy.to(cloud);
    private final int listenerPort = Ports.free();

    @AfterEach
    void close() {
        uplink.close();
        cloud.close();
        site.close();
    }

    /** {@code -Dpreview.seeds} sets how many. */
    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("preview.seeds", 2));
    }

    /** @param settings of the bridge afterwards; null removes it */
    private record Edit(
            String bridge, int messages, @Nullable String settings) {}

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void thePreviewOfRandomEditsAgreesWithTheResult(long seed) {
        Random random = new Random(new Random(seed).nextLong());
        List<String> names =
                IntStream.range(0, BRIDGES).mapToObj(index -> "b" + index).toList();
        uplink.refuse();
        try (ServiceProcess service =
                        start(names.stream().map(name -> bridge(name, "")).collect(Collectors.joining()));
                Publisher publisher = Publisher.to(site)) {
            List<Edit> edits = new ArrayList<>();
            for (String name : names) {
                service.status()
                        .await(
                                name,
                                any -> service.bridge(name)
                                        .path("local_connected")
                                        .asBoolean());
                int topics = 2 + random.nextInt(3);
                int each = 30 + random.nextInt(120);
                publisher
                        .payloadBytes(PAYLOAD)
                        .publishEach(
                                each,
                                1,
                                IntStream.range(0, topics)
                                        .mapToObj(index -> name + "/" + index)
                                        .toArray(String[]::new));
                service.status().await(name, stats -> stats.enqueue() == (long) topics * each);
                edits.add(new Edit(name, topics * each, randomSettings(name, edits.size(), random)));
            }
            String next = edits.stream()
                    .filter(edit -> edit.settings != null)
                    .map(edit -> bridge(edit.bridge, edit.settings))
                    .collect(Collectors.joining());

            List<String> losses = put(service, "?dry_run=true", config(next))
                    .path("losses")
                    .valueStream()
                    .map(JsonNode::asString)
                    .toList();
            put(service, "", config(next));
            // A connector would hold the oldest messages, and a limit spares those.
            edits.stream().filter(edit -> edit.settings != null).forEach(edit -> awaitLimit(service, edit, losses));
            uplink.accept();

            assertThat(service.log()).contains(losses);
            edits.forEach(edit -> assertAgreement(service, edit, losses));
        }
    }

    /** Each kind of edit occurs in every run, with a random value and random harmless company. */
    private @Nullable String randomSettings(String name, int kind, Random random) {
        String limit = "queue.max_total_bytes = " + (32 + random.nextInt(400)) + "KB";
        String settings = switch (kind) {
            case 0 -> null;
            case 1 -> "enable = false";
            case 2 -> "queue.base_dir = elsewhere";
            case 3, 4 -> limit;
            case 5 -> limit + ", buffer_pool_size = 2";
            case 6 -> "queue.keep = latest";
            case 7 -> "queue.max_age = " + (random.nextBoolean() ? "1ms" : "1h");
            case 8 -> "topic_interval_ms = 3000";
            case 9 -> "topic_interval_ms = " + (5 + random.nextInt(2_000));
            case 10 -> "exclude_topic = \"" + name + "/" + random.nextInt(3) + "\"";
            case 11 -> "remote = other";
            default -> "queue.max_total_bytes = 1GB";
        };
        List<String> harmless = List.of("", ", keepalive_s = 50", ", queue.seg_bytes = 50MB", ", max_hops = 5");
        return settings == null ? null : settings + harmless.get(random.nextInt(harmless.size()));
    }

    private static void awaitLimit(ServiceProcess service, Edit edit, List<String> losses) {
        if (edit.settings.contains("max_total_bytes") && announced(edit, losses, "drops about") > 0) {
            service.status().await(edit.bridge, stats -> stats.drop() > 0);
        }
    }

    private static void assertAgreement(ServiceProcess service, Edit edit, List<String> losses) {
        await().atMost(Duration.ofSeconds(40)).untilAsserted(() -> {
            long orphaned = service.json("/bridges")
                    .path("orphans")
                    .valueStream()
                    .map(orphan -> orphan.path("bridge").asString())
                    .filter(name -> name.equals(edit.bridge) || name.startsWith(edit.bridge + "-disabled-"))
                    .mapToLong(name ->
                            service.json("/orphans/" + name).path("messages").asLong())
                    .sum();
            assertThat(orphaned)
                    .as("orphaned by %s: %s", edit, losses)
                    .isEqualTo(announced(edit, losses, "leaves its"));
            if (orphaned == edit.messages) {
                return;
            }
            JsonNode bridge = service.bridge(edit.bridge);
            long delivered = bridge.path("publish").asLong();
            long dropped = bridge.path("drop").asLong();
            long excluded = announced(edit, losses, "excludes about");
            long expected = announced(edit, losses, "drops about") + excluded;
            // Closing a partition moves its journal into a file, whose overhead counts towards the limit.
            long tolerance = edit.settings.contains("seg_bytes") && edit.settings.contains("KB") ? 30 : ESTIMATE_ERROR;
            assertThat(delivered + dropped).as("settled after %s", edit).isEqualTo(edit.messages);
            boolean isWarned = announced(edit, losses, "no room beside about") > 0;
            assertThat(dropped)
                    .as("dropped by %s: %s", edit, losses)
                    .isBetween(expected - tolerance, expected == 0 && !isWarned ? 0 : expected + tolerance);
            assertThat(bridge.path("dead_letters").asLong())
                    .as("dead after %s", edit)
                    .isEqualTo(excluded);
            assertThat(announced(edit, losses, "redirects about"))
                    .isEqualTo(edit.settings.contains("remote = other") ? delivered : 0);
        });
    }

    private static long announced(Edit edit, List<String> losses, String words) {
        Matcher number = Pattern.compile("Bridge " + edit.bridge + ": .*" + words + " (\\d+) ")
                .matcher(String.join("\n", losses));
        return number.find() ? Long.parseLong(number.group(1)) : 0;
    }

    @Test
    void aDisabledBridgeStartsEmptyAndItsQueueCanBeRecovered() {
        uplink.refuse();
        try (ServiceProcess service = start(bridge("up", "") + bridge("idle", ""));
                Publisher publisher = Publisher.to(site)) {
            service.status()
                    .await(
                            "up",
                            any -> service.bridge("up").path("local_connected").asBoolean());
            publisher.publishEach(100, 1, "up/1");
            service.status().await("up", stats -> stats.enqueue() == 100);

            put(service, "", config(bridge("up", "enable = false") + bridge("idle", "enable = false")));
            put(service, "", config(bridge("up", "")));

            // The idle bridge's queue is deleted once its broker session has turned out to be empty.
            await().until(() -> service.json("/bridges").path("orphans").size() == 1);
            JsonNode orphans = service.json("/bridges").path("orphans");
            String orphan = orphans.get(0).path("bridge").asString();
            assertThat(orphan).matches("up-disabled-\\d{8}-\\d{6}");
            assertThat(service.status().bridge("up").buffered()).isZero();
            assertThat(service.log()).contains("its 100 queued messages and 0 dead letters are set aside");
            try (Subscriber subscriber = Subscriber.to(cloud, "up/#")) {
                uplink.accept();
                put(service, "", config(bridge("up", "renamed_from = " + orphan)));

                assertThat(subscriber.awaitDistinct(100).outOfOrder()).isEmpty();
                assertThat(service.json("/bridges").path("orphans")).isEmpty();
            }
        }
    }

    @Test
    void aNewAddressOfTheSourceLosesNothingAndTheSameBrokerResumesTheSession() {
        String direct = config(bridge("up", ""));
        try (TcpProxy oldAddress = TcpProxy.to(site);
                Subscriber subscriber = Subscriber.to(cloud, "up/#");
                ServiceProcess service =
                        start(bridge("up", "") + "local.server = \"%s\"".formatted(oldAddress.address()))) {
            service.status().awaitOk("up");
            oldAddress.refuse();
            await().until(() -> !service.bridge("up").path("local_connected").asBoolean());
            Publisher.publishAll(site, 50, 1, "up/1");

            JsonNode losses = put(service, "?dry_run=true", direct).path("losses");
            put(service, "", direct);

            assertThat(losses).isEmpty();
            assertThat(subscriber.awaitDistinct(50).outOfOrder()).isEmpty();
            service.status().awaitOk("up");
        }
    }

    @Test
    void aMergeKeepsEachSectionThatItOmits() {
        try (ServiceProcess service = start(bridge("up", ""))) {
            JsonNode omitted = put(service, "?merge=true", "{\"listener\": {\"users\": {\"anna\": \"" + HASH + "\"}}}");
            JsonNode emptied = put(service, "?merge=true&dry_run=true", "{\"bridges\": {}}");

            assertThat(omitted.path("removed")).isEmpty();
            assertThat(omitted.path("users_added")).hasSize(1);
            assertThat(service.json("/config").path("remotes").propertyNames()).contains("cloud", "other");
            assertThat(emptied.path("removed")).hasSize(1);
            assertThat(emptied.path("removed_settings")).isEmpty();
        }
    }

    private static String bridge(String name, String settings) {
        return """
                bridges.%1$s { remote = cloud, filter_topic = "%1$s/#", remote_topic = "${topic}", pool_size = 1, buffer_pool_size = 1 }
                bridges.%1$s { %2$s }
                """.formatted(name, settings);
    }

    private String config(String bridges) {
        return """
                local.server = "%s"
                listener.port = %d
                remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                remotes.other.server = "%s"
                """.formatted(site.address(), listenerPort, uplink.address(), cloud.address()) + bridges;
    }

    private ServiceProcess start(String bridges) {
        return ServiceProcess.builder("announced", directory.resolve("data"))
                .config(config(bridges))
                .start()
                .awaitReady();
    }

    private static JsonNode put(ServiceProcess service, String query, String text) {
        HttpResponse<String> response = service.exchange(
                service.authorized(service.restRequest("/config" + query)).PUT(BodyPublishers.ofString(text)));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return ServiceProcess.parse(response);
    }
}
