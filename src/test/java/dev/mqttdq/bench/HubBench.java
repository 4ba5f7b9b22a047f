package dev.mqttdq.bench;

import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.ScriptedSites;
import dev.mqttdq.testkit.ServiceProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.springframework.util.FileSystemUtils;

/**
 * Measures how the cost of a receiver grows with its sites, each of which has four streams. Arguments: the seconds of
 * load (default 30), then numbers of sites (default 200 and 2,000).
 */
final class HubBench {

    private static final int STREAMS_PER_SITE = 4;
    private static final int MESSAGES_PER_BATCH = 5;
    private static final int PADDING = 60;
    private static final int RATE = 200;

    /** The bytes passed to write calls, including those for sockets. */
    private static final String WRITTEN = "wchar";

    /** The page cache that became dirty. A large folio counts whole, even if one page of it was written. */
    private static final String DIRTIED = "write_bytes";

    /** Enough for the settlements to reach the disk. */
    private static final long LONE_INTERVAL_MILLIS = 1_500;

    /** When each unconfirmed batch was sent, by site and stream, then by its last position. */
    private final Map<String, NavigableMap<Long, Long>> sentAt = new ConcurrentHashMap<>();

    private final List<Long> receiptNanos = Collections.synchronizedList(new ArrayList<>());
    private final Semaphore confirmed = new Semaphore(0);
    private final int sites;
    private long batches;

    private HubBench(int sites) {
        this.sites = sites;
    }

    public static void main(String[] arguments) throws Exception {
        int seconds = arguments.length == 0 ? 30 : Integer.parseInt(arguments[0]);
        List<Integer> counts = arguments.length > 1
                ? Arrays.stream(arguments).skip(1).map(Integer::valueOf).toList()
                : List.of(200, 2_000);
        System.out.println(
                "| Sites | Lone batch, KB in write calls | Lone batch, KB of page cache | At 200 batches/s, KB of page cache per batch | Median receipt time, ms | 99th percentile, ms |");
        System.out.println("|---:|---:|---:|---:|---:|---:|");
        for (int sites : counts) {
            new HubBench(sites).run(seconds);
        }
    }

    private void run(int seconds) throws Exception {
        Path data = Files.createTempDirectory("hub-bench");
        try (Mosquitto cloud = Mosquitto.builder().lines("set_tcp_nodelay true").build();
                Mosquitto headquarters = Mosquitto.started()) {
            cloud.start();
            try (ScriptedSites link = new ScriptedSites(cloud.port(), this::receipt);
                    ServiceProcess service = ServiceProcess.builder("hub-bench", data)
                            .jvmOption("-XX:TieredStopAtLevel=4")
                            .config("""
                                    local.server = "%s"
                                    remotes.cloud.server = "%s"
                                    bridges.sites { %s }
                                    """.formatted(headquarters.address(), cloud.address(), ScriptedSites.RECEIVER))
                            .start()
                            .awaitReady()) {
                service.status().awaitOk("sites");
                measure(link, service, seconds);
            }
        } finally {
            FileSystemUtils.deleteRecursively(data);
        }
    }

    private void measure(ScriptedSites link, ServiceProcess service, int seconds) throws Exception {
        // Every stream becomes known, and each size of hub gets the same warm-up.
        while (batches < Math.max(8_000, (long) sites * STREAMS_PER_SITE)) {
            send(link, RATE, 0);
        }
        service.status().awaitClosed("sites");

        List<Long> loneWritten = new ArrayList<>();
        List<Long> loneDirtied = new ArrayList<>();
        for (int round = 0; round < Math.max(3, seconds / 2); round++) {
            long written = bytes(service, WRITTEN);
            long dirtied = bytes(service, DIRTIED);
            send(link, 1, 0);
            TimeUnit.MILLISECONDS.sleep(LONE_INTERVAL_MILLIS);
            loneWritten.add(bytes(service, WRITTEN) - written);
            loneDirtied.add(bytes(service, DIRTIED) - dirtied);
        }

        receiptNanos.clear();
        long before = bytes(service, DIRTIED);
        send(link, RATE * seconds, TimeUnit.SECONDS.toNanos(1) / RATE);
        System.out.printf(
                "| %,d | %.0f | %.0f | %.1f | %.1f | %.1f |%n",
                sites,
                percentile(loneWritten, 50) / 1024.0,
                percentile(loneDirtied, 50) / 1024.0,
                (bytes(service, DIRTIED) - before) / 1024.0 / (RATE * seconds),
                percentile(receiptNanos, 50) / 1e6,
                percentile(receiptNanos, 99) / 1e6);
    }

    /** Sends from each stream in turn, and waits for all receipts. */
    private void send(ScriptedSites link, int count, long intervalNanos) throws InterruptedException {
        long start = System.nanoTime();
        for (int index = 0; index < count; index++) {
            LockSupport.parkNanos(start + index * intervalNanos - System.nanoTime());
            String site = "site-" + batches % sites;
            String stream = "stream-" + batches / sites % STREAMS_PER_SITE;
            long first = batches / sites / STREAMS_PER_SITE * MESSAGES_PER_BATCH;
            PositionRange positions = new PositionRange(first, first + MESSAGES_PER_BATCH - 1);
            sentAt.computeIfAbsent(site + " " + stream, any -> new ConcurrentSkipListMap<>())
                    .put(positions.last(), System.nanoTime());
            link.publish(site, ++batches, stream, first == 0 ? null : first - 1, positions, PADDING);
        }
        if (!confirmed.tryAcquire(count, 2, TimeUnit.MINUTES)) {
            throw new IllegalStateException("a receipt did not arrive");
        }
    }

    private void receipt(String site, Receipt.StreamReport entry) {
        if (entry.stored() != null) {
            NavigableMap<Long, Long> covered =
                    sentAt.get(site + " " + entry.id()).headMap(entry.stored().last(), true);
            for (Map.Entry<Long, Long> batch; (batch = covered.pollFirstEntry()) != null; ) {
                receiptNanos.add(System.nanoTime() - batch.getValue());
                confirmed.release();
            }
        }
    }

    private static long bytes(ServiceProcess service, String counter) throws IOException {
        return Files.readAllLines(Path.of("/proc", String.valueOf(service.pid()), "io")).stream()
                .filter(line -> line.startsWith(counter + ": "))
                .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
                .sum();
    }

    private static long percentile(List<Long> values, int percent) {
        return values.stream().sorted().toList().get((values.size() - 1) * percent / 100);
    }
}
