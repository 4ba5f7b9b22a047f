package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.status.Completeness;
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

class SiteStoreTest {

    private static final Instant TIME = Instant.parse("2026-01-15T10:00:00Z");
    private static final Site SITE = new Site(
            "a",
            false,
            TIME,
            new Report(
                    TIME,
                    "0.4.0",
                    List.of(new Report.Bridge("up", "ok", null, 1, 2, 3, 4, 5, 6, null, null)),
                    Report.Instance.UNKNOWN),
            false);

    private static final Site SHARED = new Site(
            "c",
            true,
            TIME,
            new Report(
                    TIME,
                    "0.5.0",
                    List.of(),
                    new Report.Instance("1f", "rejected", "9c", 7L, TIME, null, null, null, null, null)),
            true);

    @TempDir
    Path directory;

    @Test
    void restoresTheSitesOfTheSameOriginOnly() {
        Site silent = new Site("b", false, null, null, false);
        SiteStore store = store("cloud s/+");
        store.load();
        store.save(List.of(SITE, SHARED, silent));
        assertThat(store("cloud s/+").load()).containsExactlyInAnyOrder(SITE, SHARED, silent);
        assertThat(store("cloud other/+").load()).isEmpty();

        store.save(List.of(silent));

        assertThat(store("cloud s/+").load()).containsExactly(silent);
    }

    @Test
    void writesOnlyTheDocumentsThatHaveChanged() throws IOException {
        SiteStore store = store("cloud s/+");
        store.load();
        store.save(List.of(SITE, SHARED));
        Files.delete(directory.resolve("fleet/sites-1.json.gz"));
        Site offline = new Site(SHARED.name(), false, TIME, SHARED.report(), true);

        store.save(List.of(SITE, offline));

        assertThat(store("cloud s/+").load()).containsExactly(offline);
    }

    @Test
    void readsFormatOneAndSkipsADamagedDocument() throws IOException {
        Path fleet = Files.createDirectory(directory.resolve("fleet"));
        Files.writeString(fleet.resolve("sites-0.json.gz"), "damaged");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(fleet.resolve("sites-1.json.gz")))) {
            out.write("""
                    {"version":1,"origin":"cloud s/+","sites":[{"name":"a","online":false,"last_contact":"2026-01-15T10:00:00Z",
                    "report":{"time":"2026-01-15T10:00:00Z","version":"0.4.0","bridges":[{"name":"up","status":"ok","reason":null,
                    "waiting":1,"disk_bytes":2,"oldest_age_ms":3,"publish":4,"drop":5,"dead_letters":6}]}}]}
                    """.getBytes(StandardCharsets.UTF_8));
        }

        assertThat(store("cloud s/+").load()).containsExactly(SITE);
    }

    @Test
    void readsFormatTwo() throws IOException {
        Path fleet = Files.createDirectory(directory.resolve("fleet"));
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(fleet.resolve("sites-3.json.gz")))) {
            out.write("""
                    {"version":2,"origin":"cloud s/+","sites":[{"name":"c","online":true,"last_contact":"2026-01-15T10:00:00Z",
                    "name_shared":true,"report":{"time":"2026-01-15T10:00:00Z","version":"0.5.0","bridges":[],"instance":{"id":"1f",
                    "problem":"rejected","config_hash":"9c","free_bytes":7,"certificate_expiry":"2026-01-15T10:00:00Z"}}}]}
                    """.getBytes(StandardCharsets.UTF_8));
        }

        assertThat(store("cloud s/+").load()).containsExactly(SHARED);
    }

    @Test
    void readsFormatThree() throws IOException {
        Path fleet = Files.createDirectory(directory.resolve("fleet"));
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(fleet.resolve("sites-3.json.gz")))) {
            out.write("""
                    {"version":3,"origin":"cloud s/+","sites":[{"name":"c","online":true,"last_contact":"2026-01-15T10:00:00Z",
                    "name_shared":false,"report":{"time":"2026-01-15T10:00:00Z","version":"0.15.0","bridges":[],"instance":{"id":"1f",
                    "problem":null,"config_hash":"9c","free_bytes":7,"certificate_expiry":null,"queue_waiting":50}}}]}
                    """.getBytes(StandardCharsets.UTF_8));
        }

        assertThat(store("cloud s/+").load()).singleElement().returns(50L, Site::waiting);
    }

    @Test
    void readsFormatFour() throws IOException {
        Path fleet = Files.createDirectory(directory.resolve("fleet"));
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(fleet.resolve("sites-3.json.gz")))) {
            out.write("""
                    {"version":4,"origin":"cloud s/+","sites":[{"name":"c","online":true,"last_contact":"2026-01-15T10:00:00Z",
                    "name_shared":false,"report":{"time":"2026-01-15T10:00:00Z","version":"0.16.0","bridges":[],"instance":{"id":"1f",
                    "problem":null,"config_hash":"9c","free_bytes":7,"certificate_expiry":null,"queue_waiting":50,
                    "queue_oldest_age_ms":8,"link_bytes":9}}}]}
                    """.getBytes(StandardCharsets.UTF_8));
        }

        assertThat(store("cloud s/+").load())
                .singleElement()
                .returns(8L, Site::oldestAgeMs)
                .returns(9L, site -> site.instance().linkBytes());
    }

    @Test
    void readsFormatFive() throws IOException {
        Path fleet = Files.createDirectory(directory.resolve("fleet"));
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(fleet.resolve("sites-3.json.gz")))) {
            out.write("""
                    {"version":5,"origin":"cloud s/+","sites":[{"name":"c","online":true,"last_contact":"2026-01-15T10:00:00Z",
                    "name_shared":false,"report":{"time":"2026-01-15T10:00:00Z","version":"0.17.0","bridges":[],"instance":{"id":"1f",
                    "problem":null,"config_hash":"9c","free_bytes":7,"certificate_expiry":null,"queue_waiting":50,
                    "queue_oldest_age_ms":8,"queues":{"drop":3,"dead_letters":2,"oldest":"jobs"},"link_bytes":9}}}]}
                    """.getBytes(StandardCharsets.UTF_8));
        }

        assertThat(store("cloud s/+").load())
                .singleElement()
                .returns(
                        new Report.Queues(3, 2, "jobs"), site -> site.instance().queues());
    }

    @Test
    void readsFormatSix() throws IOException {
        Path fleet = Files.createDirectory(directory.resolve("fleet"));
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(fleet.resolve("sites-3.json.gz")))) {
            out.write("""
                    {"version":6,"origin":"cloud s/+","sites":[{"name":"c","online":true,"last_contact":"2026-01-15T10:00:00Z",
                    "name_shared":false,"report":{"time":"2026-01-15T10:00:00Z","version":"0.18.0","bridges":[],"instance":{"id":"1f"},
                    "orphaned":4}}]}
                    """.getBytes(StandardCharsets.UTF_8));
        }

        assertThat(store("cloud s/+").load()).singleElement().returns(4L, Site::waiting);
    }

    @Test
    void readsAndWritesTheClaimsOfFormatSix() throws IOException {
        Path fleet = Files.createDirectory(directory.resolve("fleet"));
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(fleet.resolve("sites-3.json.gz")))) {
            out.write("""
                    {"version":6,"origin":"cloud s/+","sites":[{"name":"c","online":true,"last_contact":"2026-01-15T10:00:00Z",
                    "name_shared":false,"report":{"time":"2026-01-15T10:00:00Z","version":"0.18.0","instance":{"id":"1f"},"orphaned":0,
                    "bridges":[{"name":"up","status":"ok","waiting":1,"disk_bytes":2,"oldest_age_ms":3,"publish":4,"drop":5,"dead_letters":6,
                    "complete":{"from":7,"until":8,"reason":"DEAD","doubts":{"QOS0":9}},"renamed_from":"out"}]}}]}
                    """.getBytes(StandardCharsets.UTF_8));
        }
        List<Site> sites = store("cloud s/+").load();
        store("cloud s/+").save(sites);

        Claim claim = new Claim(7, 8, Completeness.Reason.DEAD, Map.of(Completeness.Doubt.QOS0, 9L));
        assertThat(sites.get(0).bridges())
                .containsExactly(new Report.Bridge("up", "ok", null, 1, 2, 3, 4, 5, 6, claim, "out"));
        assertThat(store("cloud s/+").load()).isEqualTo(sites);
    }

    private SiteStore store(String origin) {
        return new SiteStore(new DiskCatalog(directory), origin);
    }
}
