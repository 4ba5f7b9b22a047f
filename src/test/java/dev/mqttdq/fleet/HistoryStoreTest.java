package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.fleet.Timeline.Span;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryStoreTest {

    private static final long TIME = 1_800_000_000;

    private final Histories histories = new Histories(1 << 20);

    @TempDir
    Path directory;

    @Test
    void restoresTheHistoriesOfTheSameOriginOnly() {
        List.of("a", "b", "c").forEach(site -> report(site, TIME));
        HistoryStore store = store("cloud s/+");
        store.saveAll(histories);
        histories.remove("b");
        store.saveAll(histories);

        assertThat(store("cloud s/+").load()).containsOnlyKeys("a", "c").isEqualTo(histories.all());
        assertThat(store("cloud other/+").load()).isEmpty();
    }

    @Test
    void writesOneDocumentAtATimeAndStarvesNone() {
        HistoryStore store = store("cloud s/+");
        for (int turn = 1; turn <= 3; turn++) {
            for (String site : List.of("a", "b", "c")) {
                report(site, TIME + turn);
            }
            store.saveNext(histories);

            assertThat(store("cloud s/+").load()).hasSize(turn);
        }
    }

    @Test
    void writesNothingWithoutAChange() {
        report("a", TIME);
        HistoryStore store = store("cloud s/+");

        assertThat(List.of(store.saveNext(histories), store.saveNext(histories)))
                .containsExactly(true, false);
    }

    @Test
    void readsFormatSixAndSkipsDamagedDocuments() throws IOException {
        String document = """
                {"version":6,"origin":"cloud s/+","sites":{"a":{"site_time":910,"reported_at":900,"forgotten_until":5,"bridges":[
                {"name":"up","former_name":"out","vanished":0,"last":{"from":300,"until":890,"reason":"DEAD","doubts":{"QOS0":409}},
                "start":300,"periods":{"NEW":[100,50],"DEAD":[300,590]},"doubts":{"QOS0":[120,10,270,10]},"absences":{"PLAIN":[5,90]}}]}}}
                """;
        write(0, document);
        write(1, document.replace("\"a\"", "\"b\"").replace("[5,90]", "[5]"));
        write(2, document.replace("\"a\"", "\"c\"").replace("PLAIN", "ODD"));

        BridgeHistory expected = new BridgeHistory(
                "up",
                "out",
                0,
                new Claim(300, 890, Reason.DEAD, Map.of(Doubt.QOS0, 409L)),
                300,
                Timeline.EMPTY.with(new Span(100, 150, "NEW"), 0).with(new Span(300, 890, "DEAD"), 0),
                Timeline.EMPTY.with(new Span(120, 130, "QOS0"), 0).with(new Span(400, 410, "QOS0"), 0),
                Timeline.EMPTY.with(new Span(5, 95), 0));
        assertThat(store("cloud s/+").load()).isEqualTo(Map.of("a", new SiteHistory(910, 900, 5, List.of(expected))));
    }

    private void write(int part, String document) throws IOException {
        Path file = Files.createDirectories(directory.resolve("fleet")).resolve("history-" + part + ".json.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            out.write(document.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void report(String site, long time) {
        Claim claim = new Claim(TIME - 500, time, Reason.NEW, Map.of(Doubt.UNHEARD, TIME - 9));
        List<Report.Bridge> bridges = List.of(
                new Report.Bridge("up", "ok", null, 0, 0, 0, 0, 0, 0, claim, null),
                new Report.Bridge("late", "ok", null, 0, 0, 0, 0, 0, 0, Claim.PENDING, null));
        Instant now = Instant.ofEpochSecond(time);
        histories.addLive(site, new Report(now, "1", bridges, Report.Instance.UNKNOWN), now);
    }

    private HistoryStore store(String origin) {
        return new HistoryStore(new DiskCatalog(directory), origin);
    }
}
