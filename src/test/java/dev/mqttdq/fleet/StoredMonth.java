package dev.mqttdq.fleet;

import dev.mqttdq.store.disk.file.DiskCatalog;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import tools.jackson.databind.json.JsonMapper;

/**
 * The data directory of a headquarters that has monitored a fleet for 37 days. Each site has four bridges, and is off
 * each night. All of its bridges lose their sessions then, and each loses a message about once a week.
 */
public final class StoredMonth {

    private static final long HOUR = 3_600;
    private static final long DAY = 24 * HOUR;
    private static final int DAYS = 37;
    private static final List<String> BRIDGES = List.of("receipts", "stock", "prices", "commands");

    /** Further sites repeat these months. That saves time here, and no memory at headquarters. */
    private static final int DIFFERENT_MONTHS = 499;

    private final boolean claims;
    private final List<Month> months;

    /** @param claims false for sites that make no claim */
    public StoredMonth(boolean claims) {
        this.claims = claims;
        long now = Instant.now().getEpochSecond();
        months = IntStream.range(0, DIFFERENT_MONTHS)
                .mapToObj(seed -> new Month(new Random(seed), now))
                .toList();
    }

    public static String name(int site) {
        return "shop-" + site;
    }

    /** @param origin the name of {@code fleet.source}, a space, and {@code fleet.topic} */
    public void store(Path dataDirectory, String origin, int sites) {
        Histories histories = new Histories(Long.MAX_VALUE);
        List<Site> all = new ArrayList<>();
        for (int site = 0; site < sites; site++) {
            Month month = months.get(site % DIFFERENT_MONTHS);
            Report report = parse(month.message(month.history.siteTime()));
            histories.put(name(site), month.history);
            histories.addLive(name(site), report, report.time());
            all.add(new Site(name(site), true, report.time(), report, false));
        }
        new SiteStore(new DiskCatalog(dataDirectory), origin).save(all);
        if (claims) {
            new HistoryStore(new DiskCatalog(dataDirectory), origin).saveAll(histories);
        }
    }

    /** The status message that the site would publish now. */
    public String message(int site) {
        return months.get(site % DIFFERENT_MONTHS).message(Instant.now().getEpochSecond());
    }

    private static Report parse(String message) {
        return Report.of(JsonMapper.shared().readTree(message));
    }

    private final class Month {

        private final long[] starts = new long[BRIDGES.size()];
        private long sessionLost;
        private SiteHistory history = SiteHistory.EMPTY;

        Month(Random random, long now) {
            for (long opening = now - DAYS * DAY + 8 * HOUR; opening < now; opening += DAY) {
                sessionLost = opening + random.nextLong(HOUR);
                report(sessionLost + 5);
                for (int bridge = 0; bridge < starts.length; bridge++) {
                    if (random.nextInt(7) == 0) {
                        starts[bridge] = sessionLost + HOUR + random.nextLong(HOUR);
                    }
                }
                report(opening + 14 * HOUR + random.nextLong(HOUR));
            }
        }

        private void report(long time) {
            history = history.with(parse(message(time)), Instant.ofEpochSecond(time));
        }

        String message(long time) {
            String start = """
                    {"state":"online","version":"0.18.0","time":"%s","instance":"1f0c9a2e","config_hash":"9c1d04e7",\
                    "free_bytes":8400000000,"link_bytes":%d,"bridges":[""".formatted(Instant.ofEpochSecond(time), sessionLost % 99_991);
            return IntStream.range(0, starts.length)
                    .mapToObj(bridge -> bridge(bridge, time))
                    .collect(Collectors.joining(",", start, "]}"));
        }

        private String bridge(int bridge, long time) {
            String claim =
                    ",\"complete\":{\"from\":%d,\"until\":%d,\"reason\":\"dead\",\"doubts\":{\"session_lost\":%d}}"
                            .formatted(starts[bridge], time, sessionLost);
            return "{\"name\":\"%s\",\"status\":\"ok\",\"waiting\":%d,\"disk_bytes\":49152,\"publish\":%d%s}"
                    .formatted(BRIDGES.get(bridge), sessionLost % 3, time % 9_973, claims ? claim : "");
        }
    }
}
