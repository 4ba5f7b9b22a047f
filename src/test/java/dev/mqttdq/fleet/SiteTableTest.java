package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.fleet.FleetView.Skipped;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SiteTableTest {

    private static final Instant START = Instant.parse("2026-01-15T10:00:00Z");
    private static final String OFFLINE = "{\"node\":\"x\",\"state\":\"offline\"}";

    private Instant now = START;
    private final SiteTable table = new SiteTable(
            new FleetSettings("cloud", new TopicFilter("s/+"), Duration.ofMinutes(5), 6),
            new MemoryBudget(64 << 20),
            () -> now,
            () -> 0);

    static String report(Instant time, String status, long waiting, long oldestMs) {
        return """
                {"node":"impostor","state":"online","version":"0.4.0","time":"%s","later":1,"bridges":[{"name":"up","status":"%s","reason":null,\
                "waiting":%d,"disk_bytes":4096,"oldest_age_ms":%d,"publish":9,"drop":2,"dead_letters":0}]}""".formatted(time, status, waiting, oldestMs);
    }

    @Test
    void ordersSitesWorstFirstAndKeepsTheReportOfAnOfflineOne() {
        receive("s/ok", report(START, "ok", 0, 0));
        receive("s/busy", report(START, "ok", 5, 100));
        receive("s/behind", report(START, "ok", 900, 700_000));
        receive("s/degraded", report(START, "disconnected", 1, 1));
        receive("s/stale", report(START.minusSeconds(301), "ok", 0, 0));
        receive("s/offline", report(START, "ok", 42, 1));
        receive("s/offline", OFFLINE);

        FleetView view = table.view(null);

        assertThat(view.worstFirst()
                        .map(site -> site.name() + " " + view.status(site).label()))
                .containsExactly(
                        "offline offline", "stale stale", "degraded degraded", "behind behind", "busy ok", "ok ok");
        assertThat(site("offline").sum(Report.Bridge::waiting)).isEqualTo(42);
        assertThat(site("offline").lastContact()).isEqualTo(START);
    }

    static String with(String report, String fields) {
        return report.replace("\"later\":1", fields.replace('\'', '"'));
    }

    private void receiveFrom(String instance) {
        receive("s/a", with(report(START, "ok", 0, 0), "'instance':'" + instance + "'"));
    }

    private Site.Status status(String name) {
        return table.view(null).status(site(name));
    }

    @Test
    void aProblemOrDeadLettersDegradeASiteWithHealthyBridges() {
        receive("s/rejected", with(report(START, "ok", 0, 0), "'problem':'the new configuration was rejected'"));
        receive("s/dead", report(START, "ok", 0, 0).replace("letters\":0", "letters\":5000"));

        assertThat(List.of(status("rejected"), status("dead"))).containsOnly(Site.Status.DEGRADED);
        assertThat(site("rejected").reason()).isEqualTo("the new configuration was rejected");
        assertThat(site("dead").reason()).isEqualTo("5000 dead letters");
    }

    @Test
    void twoSitesWithOneNameAreDegradedUntilTheNameIsRemoved() {
        List.of("1", "1", "2", "3").forEach(this::receiveFrom);
        assertThat(status("a")).as("restarts").isEqualTo(Site.Status.OK);

        receiveFrom("2");
        receive("s/a", OFFLINE);
        List.of("2", "2", "4").forEach(this::receiveFrom);
        assertThat(status("a")).as("one of them has died").isEqualTo(Site.Status.DEGRADED);
        assertThat(site("a").reason()).startsWith("several sites report under this name");

        receive("s/a", "");
        receiveFrom("2");
        assertThat(status("a")).isEqualTo(Site.Status.OK);
    }

    @Test
    void sortsTheNumbersInNamesByValue() {
        List.of("ship-10", "ship-2", "ship-1").forEach(name -> receive("s/" + name, report(START, "ok", 0, 0)));

        for (Stream<Site> sorted : List.of(
                SiteOrder.NAME.sort(table.sites().stream(), false),
                table.view(null).worstFirst())) {
            assertThat(sorted.map(Site::name)).containsExactly("ship-1", "ship-2", "ship-10");
        }
    }

    @Test
    void sortsByAFieldWithUnknownValuesLast() {
        receive("s/old", report(START, "ok", 0, 0));
        receive(
                "s/full",
                with(report(START, "ok", 0, 0), "'free_bytes':9,'certificate_expiry':'9999-12-31T23:59:59Z'"));
        receive("s/empty", with(report(START, "ok", 0, 0), "'free_bytes':9223372036854775807"));

        assertThat(SiteOrder.FREE_BYTES.sort(table.sites().stream(), false).map(Site::name))
                .containsExactly("full", "empty", "old");
        assertThat(SiteOrder.FREE_BYTES.sort(table.sites().stream(), true).map(Site::name))
                .containsExactly("empty", "full", "old");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'instance':1",
                "'config_hash':'<b>'",
                "'free_bytes':-1",
                "'certificate_expiry':'soon'",
                "'problem':[]"
            })
    void skipsAnInvalidFieldOfTheInstance(String field) {
        receive("s/a", with(report(START, "ok", 0, 0), field));

        assertThat(table.sites()).isEmpty();
        assertThat(table.view(null).lastSkipped()).contains(field.split("'", -1)[1] + " must be");
    }

    @Test
    void aWrongSiteClockOrARetainedCopyDoesNotFalsifyTheLastContact() {
        receive("s/future", report(START.plusSeconds(9_999), "ok", 0, 0));
        assertThat(site("future").lastContact()).isEqualTo(START);
        receive("s/past", report(Instant.EPOCH, "ok", 0, 0));
        String live = report(Instant.EPOCH.plusSeconds(60), "ok", 0, 0);
        receive("s/past", live);

        now = START.plusSeconds(3_600);
        table.resubscribing();
        receive("s/past", live);

        assertThat(site("past").lastContact()).isEqualTo(START);
    }

    @Test
    void theKeptReportCountsOnlyIfItIsNewer() {
        receive("s/a", OFFLINE);
        receive("s/a/report", report(START.minusSeconds(60), "ok", 7, 0));
        receive("s/a/report", report(START.minusSeconds(120), "ok", 1, 0));

        assertThat(site("a").online()).isFalse();
        assertThat(site("a").sum(Report.Bridge::waiting)).isEqualTo(7);
        assertThat(site("a").lastContact()).isEqualTo(START.minusSeconds(60));
    }

    @Test
    void limitsSitesAndBridgesUntilOneIsRemoved() {
        String many = IntStream.range(0, 1_000)
                .mapToObj("{\"name\":\"b%d\",\"status\":\"ok\"}"::formatted)
                .collect(Collectors.joining(
                        ",", "{\"state\":\"online\",\"version\":\"1\",\"time\":\"" + START + "\",\"bridges\":[", "]}"));
        receive("s/0", many);
        receive("s/1", many);
        IntStream.rangeClosed(1, 6).forEach(number -> receive("s/" + number, OFFLINE));
        assertThat(table.view(null).skipped()).containsEntry(Skipped.LIMIT, 2L);

        receive("s/0", "");
        receive("s/6", many);

        assertThat(table.sites()).extracting(Site::name).containsExactlyInAnyOrder("1", "2", "3", "4", "5", "6");
    }

    @Test
    void limitsTheMemoryOfLongNamesUntilASiteIsRemoved() {
        String longNames = IntStream.range(0, 500)
                .mapToObj(number -> "{\"name\":\"%0200d\",\"status\":\"ok\"}".formatted(number))
                .collect(Collectors.joining(
                        ",", "{\"state\":\"online\",\"version\":\"1\",\"time\":\"" + START + "\",\"bridges\":[", "]}"));
        String first = "s/" + "€".repeat(200);
        String second = "s/" + "£".repeat(200);

        receive(first, longNames);
        receive(second, longNames);
        assertThat(table.sites()).hasSize(1);
        assertThat(table.view(null).lastSkipped()).contains("share of the heap");

        receive(first, "");
        receive(second, longNames);
        assertThat(table.sites()).extracting(Site::name).containsExactly(second.substring(2));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{|[",
                "online|up",
                "\"online\"|null",
                "2026-01-15|yesterday",
                "2026-|+999999-",
                ":42|:-1",
                ":42|:1e400",
                ":42|:99999999999999999999",
                ":42|:\"42\"",
                "\"up\"|\"a b\"",
                "\"0.4.0\"|{}",
                "[{|[3,{",
                "[{|[{\"name\":\"up\",\"status\":\"ok\"},{"
            })
    void skipsAnInvalidReportAndKeepsThePreviousOne(String valid, String invalid) {
        String report = report(START, "ok", 42, 0);
        receive("s/a", report);
        Site before = site("a");

        receive("s/a", report.replace(valid, invalid));

        assertThat(table.sites()).containsExactly(before);
        assertThat(table.view(null).skipped()).containsEntry(Skipped.INVALID, 1L);
    }

    @Test
    void limitsTextLengths() {
        receive("s/" + "x".repeat(201), OFFLINE);
        receive("s/", OFFLINE);
        receive("s/a", report(START, "\\ud83d\\n" + "x".repeat(5_000), 0, 0));

        assertThat(table.sites()).hasSize(1);
        assertThat(site("a").bridges().get(0).status()).startsWith("??x").hasSize(201);
    }

    @Test
    void survivesDamagedMessages() {
        Random random = new Random(45);
        String symbols = "{}[]\":,-.e09 nul\\";
        for (int i = 0; i < 3_000; i++) {
            StringBuilder text = new StringBuilder(report(START, "ok", 42, 1));
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(4), String.valueOf(symbols.charAt(random.nextInt(symbols.length()))));
            receive(i % 2 == 0 ? "s/a" : "s/a/report", text.toString());
        }

        assertThat(table.view(null).worstFirst()).hasSize(1);
        assertThat(table.view(null).skipped().get(Skipped.INVALID)).isBetween(1_000L, 2_999L);
    }

    private Site site(String name) {
        return table.sites().stream()
                .filter(site -> site.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private void receive(String topic, String payload) {
        table.accept(new InboundPublish(
                0,
                topic,
                payload.getBytes(StandardCharsets.UTF_8),
                Qos.AT_MOST_ONCE,
                true,
                false,
                MessageProperties.NONE,
                List.of(),
                null));
    }
}
