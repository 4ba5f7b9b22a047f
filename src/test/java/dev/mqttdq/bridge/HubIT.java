package dev.mqttdq.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ScriptedSites;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fifty sites send to one receiver, whose queue is too small and which is killed twice. One site floods it, and one
 * sends rubbish.
 */
@Tag("system")
@RequiresPrograms("mosquitto")
class HubIT {

    private static final int QUIET_SITES = 48;
    private static final int QUIET_PER_PHASE = 20;
    private static final int FLOOD_PER_PHASE = 1_200;
    private static final long RESEND_NANOS = Duration.ofSeconds(3).toNanos();

    /** A sender of one stream that follows the batch format, with a short and fixed back-off. */
    private final class Site {

        final String name;
        final int batchMessages;
        final int padding;
        long queued;
        long confirmed;
        long next;
        long number;
        long rewoundAt;
        long waitingSince;
        boolean rewound = true;
        boolean probing;
        int gaps;

        Site(String name, int batchMessages, int padding) {
            this.name = name;
            this.batchMessages = batchMessages;
            this.padding = padding;
        }

        void send() {
            if (confirmed < next && System.nanoTime() - waitingSince > RESEND_NANOS) {
                rewind();
            }
            if (next < queued && next - confirmed < (probing ? 1 : 8L * batchMessages)) {
                waitingSince = confirmed == next ? System.nanoTime() : waitingSince;
                long end = Math.min(queued, next + batchMessages);
                link.publish(name, ++number, "s", rewound ? null : next - 1, new PositionRange(next, end - 1), padding);
                next = end;
                rewound = false;
            }
        }

        void receipt(Receipt.StreamReport entry) {
            if (entry.stored() != null && entry.stored().contains(confirmed)) {
                confirmed = entry.stored().last() + 1;
                next = Math.max(next, confirmed);
                waitingSince = System.nanoTime();
                probing = false;
            }
            if (entry.gap() != null && entry.gap() > rewoundAt) {
                gaps++;
                rewind();
            }
        }

        private void rewind() {
            next = confirmed;
            rewoundAt = number;
            rewound = true;
            probing = true;
        }
    }

    private final List<AutoCloseable> running = new ArrayList<>();
    private final Queue<Map.Entry<String, Receipt.StreamReport>> receipts = new ConcurrentLinkedQueue<>();
    private final Map<String, Site> sites = new TreeMap<>();
    private ScriptedSites link;

    @AfterEach
    void stop() throws Exception {
        Collections.reverse(running);
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T track(T started) {
        running.add(started);
        return started;
    }

    @Test
    void everyValidMessageIsDeliveredOnceAndInOrder(@TempDir Path directory) throws IOException {
        Mosquitto cloud = track(Mosquitto.started());
        Mosquitto headquarters = track(Mosquitto.started());
        Subscriber destination = track(Subscriber.to(headquarters, "+/s"));
        link = track(new ScriptedSites(cloud.port(), (site, entry) -> receipts.add(Map.entry(site, entry))));
        List<Site> quiet = IntStream.range(0, QUIET_SITES)
                .mapToObj(index -> new Site("site-" + index, 5, 10))
                .toList();
        Site flood = new Site("flood", 20, 4_000);
        quiet.forEach(site -> sites.put(site.name, site));
        sites.put(flood.name, flood);
        ServiceProcess.Builder receiving = ServiceProcess.builder("hub", directory.resolve("data"))
                .config("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.sites { %s, buffer_pool_size = 2, queue { max_total_bytes = 2MB, compress = false } }
                        """.formatted(headquarters.address(), cloud.address(), ScriptedSites.RECEIVER));

        for (int phase = 1; phase <= 3; phase++) {
            ServiceProcess receiver = track(receiving.start()).awaitReady();
            receiver.status().operate("sites", "resume");
            long delivered = destination.log().size();
            flood.queued += FLOOD_PER_PHASE;
            runUntil(() -> destination.log().size() > delivered);

            // The last hop may duplicate what is in flight at a kill, so nothing is.
            receiver.status().operate("sites", "pause");
            receiver.status().await("sites", stats -> stats.inflight() + stats.backlog() == 0);
            int gaps = flood.gaps;
            flood.queued = Math.max(flood.queued, flood.confirmed + FLOOD_PER_PHASE);
            runUntil(() -> flood.gaps > gaps + 1);
            assertThat(receiver.json("/bridges").at("/bridges/0/warnings").toString())
                    .contains("the queue is full");

            long before = confirmed(quiet);
            quiet.forEach(site -> site.queued += QUIET_PER_PHASE);
            sendRubbish();
            runUntil(() -> confirmed(quiet) > before);
            if (phase < 3) {
                receiver.kill();
            } else {
                receiver.status().operate("sites", "resume");
                runUntil(() -> sites.values().stream().allMatch(site -> site.confirmed == site.queued));
                receiver.status().awaitClosed("sites");
                assertThat(receiver.json("/bridges")
                                .at("/bridges/0/dead_letters")
                                .asInt())
                        .isGreaterThanOrEqualTo(300);
            }
        }

        long total = sites.values().stream().mapToLong(site -> site.queued).sum();
        MessageLog log = destination.awaitSize((int) total);
        assertThat(sites.values())
                .allSatisfy(site -> assertThat(log.arrivals(site.name + "/s").stream()
                                .map(Arrival::seq)
                                .toList())
                        .as(site.name)
                        .isEqualTo(LongStream.range(0, site.queued).boxed().toList()));
        assertThat(log.size()).isEqualTo(total);
    }

    private static long confirmed(List<Site> sites) {
        return sites.stream().mapToLong(site -> site.confirmed).sum();
    }

    private void runUntil(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(5))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    for (Map.Entry<String, Receipt.StreamReport> next; (next = receipts.poll()) != null; ) {
                        if (!next.getKey().equals("rubbish")) {
                            sites.get(next.getKey()).receipt(next.getValue());
                        }
                    }
                    sites.values().forEach(Site::send);
                    return condition.call();
                });
    }

    /** Plain messages, a truncated batch, and one that unpacks to more than a receiver accepts. */
    private void sendRubbish() {
        IntStream.range(0, 100).forEach(index -> link.publish("rubbish", "not a batch".getBytes(UTF_8)));
        ApplicationMessage message = new ApplicationMessage(
                "s", "x".repeat(100_000).getBytes(UTF_8), Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
        byte[] bomb = BatchCodec.encode(new BatchCodec.Batch(
                new BatchHeader(
                        1, true, List.of(new BatchHeader.Section("s", null, List.of(new PositionRange(0, 399))))),
                Collections.nCopies(400, message)));
        link.publish("rubbish", bomb);
        link.publish("rubbish", Arrays.copyOf(bomb, 500));
    }
}
