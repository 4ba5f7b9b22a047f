package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.Browser;
import dev.mqttdq.api.metrics.FleetMetrics;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.UserShell;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Follows the manual's page with a real site and headquarters. */
@RequiresPrograms({"bash", "mosquitto"})
class FleetIT {

    @TempDir
    Path directory;

    private final Mosquitto broker = Mosquitto.started();
    private final ManualPage page = new ManualPage(
            Path.of("many-sites.md"),
            ManualPage.read(Path.of("docs/operations/many-sites.md"))
                    .section("Monitoring the fleet")
                    .text()
                    .replace("cloud.example.com", broker.host())
                    .replace("1883", "" + broker.port()));

    @AfterEach
    void stop() {
        broker.close();
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void anOfflineSiteKeepsItsBacklog() throws Exception {
        ServiceProcess.Builder site = ServiceProcess.builder("fleet-site", directory.resolve("site"))
                .inside()
                .property("mqtt-dq.node-name", "plant-7")
                .config(page.blocks("hocon").get(0) + """
                        notify { interval_s = 1, state_topic = "state/${node}" }
                        local.server = "%s"
                        remotes.down.server = "127.0.0.1:%d"
                        bridges.up { remote = down, filter_topic = "t/#", remote_topic = "${topic}" }
                        queues.declare.jobs { topic_filter = "jobs/#", limits.max_message_count = 50, dead_letter_limits = true }
                        listener.enabled = false
                        """.formatted(broker.address(), Ports.free()));
        try (Subscriber reports = Subscriber.to(broker, "mqtt-dq/plant-7/report");
                Subscriber states = Subscriber.to(broker, "state/plant-7")) {
            try (ServiceProcess running = site.start().awaitReady()) {
                await().until(() -> running.json("/bridges")
                        .at("/bridges/0/local_connected")
                        .asBoolean());
                running.queues().awaitConnected("jobs");
                Publisher.publishAll(broker, 57, 1, "jobs/1");
                Publisher.publishAll(broker, 3, 1, "t/1");
                await().until(() -> reports.log().arrivals().stream()
                        .anyMatch(report -> report.text().contains("\"waiting\":3")
                                && report.text()
                                        .contains("\"queue_waiting\":50,\"queue_drop\":7,\"queue_dead_letters\":7")
                                && report.text().contains("\"queue_oldest\":\"jobs\"")));
            }
            await().untilAsserted(() -> assertThat(states.log().arrivals())
                    .extracting(Arrival::text)
                    .containsExactly("1", "0"));
        }
        retain(Map.of("mqtt-dq/stray", "not JSON", "mqtt-dq/large", "x".repeat(300_000)));

        try (ServiceProcess headquarters = headquarters().start().awaitReady();
                UserShell shell = shell(headquarters)) {
            awaitFleet(headquarters, fleet -> fleet.at("/sites/0/waiting").asLong(0) == 53);

            assertThat(shell.run(page.blocks("sh").get(0)))
                    .contains("Sites: 1 offline, 0 stale", "Skipped messages: 2")
                    .containsPattern(
                            "plant-7 +offline +\\d+\\S+ +\\S+ +53 +\\S+ +7 +7 .* up: All connector slots are disconnected");
            JsonNode reported = headquarters.json("/fleet").at("/sites/0");
            assertThat(reported.path("config_hash").asString()).matches("[0-9a-f]{8}");
            assertThat(reported.path("bridges")).hasSize(1);
            assertThat(headquarters
                            .json("/fleet?bridges=false")
                            .at("/sites/0/bridges")
                            .toString())
                    .isEqualTo("[]");
            assertThat(reported.path("free_bytes").asLong()).isPositive();
            assertThat(headquarters.management("/actuator/prometheus").body())
                    .contains(FleetMetrics.names().stream()
                            .map(name -> "\n" + name)
                            .toList())
                    .contains(
                            "mqtt_dq_site_up{node=\"plant-7\"} 0",
                            "mqtt_dq_site_waiting{bridge=\"up\",node=\"plant-7\"} 3",
                            "mqtt_dq_fleet_skipped_total{reason=\"too_large\"} 1");

            shell.run(page.blocks("sh").get(1));
            awaitFleet(headquarters, fleet -> fleet.path("sites").isEmpty());
            retain(Map.of("mqtt-dq/plant-7/z", "last"));
            try (Subscriber late =
                    Subscriber.to(broker, "mqtt-dq/plant-7", "mqtt-dq/plant-7/report", "mqtt-dq/plant-7/z")) {
                late.awaitSize(1);
                assertThat(late.log().arrivals()).extracting(Arrival::text).containsExactly("last");
            }
        }
    }

    @Test
    @Tag("slow")
    void showsTwoThousandSitesAfterARestart() throws Exception {
        Browser.assumeThere();
        Instant now = Instant.now();
        Map<String, String> reports = new HashMap<>();
        for (int i = 0; i < 2_000; i++) {
            reports.put(
                    "mqtt-dq/plant-" + i,
                    SiteTableTest.report(
                            now.minusSeconds(i < 5 ? 7_200 * (i + 1) : 0),
                            i == 5 ? "disconnected" : "ok",
                            i < 8 ? 18_200 + i : i % 7,
                            i < 8 ? 2_465_000 : 0));
        }
        reports.put(
                "mqtt-dq/<img src=x onerror=alert(1)>",
                SiteTableTest.report(now, "<b>broken</b>", 1, 1).replace("0.4.0", "<i>" + "9".repeat(300)));
        reports.put(
                "mqtt-dq/plant-8",
                SiteTableTest.with(
                        SiteTableTest.report(now, "ok", 0, 0).replace("letters\":0", "letters\":5000"),
                        "'problem':'the new configuration was rejected','config_hash':'9c1d04e7','free_bytes':3221225472,"
                                + "'certificate_expiry':'2020-03-01T00:00:00Z'"));
        reports.put("mqtt-dq/plant-10", claiming(now, now, "null"));
        reports.put("mqtt-dq/plant-11", claiming(now, now.minus(Duration.ofDays(3)), "'<b>paused</b>'"));
        reports.put("mqtt-dq/stray", "1");
        retain(reports);
        ServiceProcess.Builder builder = headquarters().property("mqtt-dq.fleet.stale_after_s", "3600");
        try (ServiceProcess headquarters = builder.start().awaitReady()) {
            awaitFleet(headquarters, fleet -> fleet.path("matching").asInt() == 2_001);
            String offline = "{\"state\":\"offline\"}";
            retain(Map.of("mqtt-dq/plant-2", offline, "mqtt-dq/plant-3", offline, "mqtt-dq/plant-4", offline));
            awaitFleet(headquarters, fleet -> fleet.at("/counts/offline").asInt() == 3);
        }
        try (ServiceProcess headquarters = builder.start().awaitReady()) {
            awaitFleet(headquarters, fleet -> fleet.hasNonNull("last_skipped"));
            assertThat(headquarters
                            .management("/actuator/prometheus")
                            .body()
                            .lines()
                            .filter(line -> line.startsWith("mqtt_dq_site_waiting{")))
                    .hasSize(2_001);
            Browser.run("fleet.mjs", headquarters.port(), StatusApi.USERNAME, StatusApi.PASSWORD, stage -> {
                if (stage.equals("outage")) {
                    broker.stop();
                }
                return "";
            });
        }
    }

    @Test
    @Tag("slow")
    @RequiresPrograms({"jq", "mosquitto_sub"})
    void theScriptSkipsStrayMessages() throws Exception {
        retain(
                Map.of(
                        "mqtt-dq/a",
                                SiteTableTest.report(Instant.EPOCH, "ok", 42, 1_500)
                                        .replace("impostor", "a\\\""),
                        "mqtt-dq/b", "not JSON",
                        "mqtt-dq/c", "[1]",
                        "mqtt-dq/d",
                                "{\"node\":\"d\",\"state\":\"online\",\"time\":3,\"bridges\":[{\"name\":\"x\",\"oldest_age_ms\":\"old\"},7]}"));
        try (UserShell shell = new UserShell(directory, Map.of())) {
            assertThat(shell.run(Path.of("grafana/sites.sh").toAbsolutePath() + " -p " + broker.port()
                                    + " -t 'mqtt-dq/+' -C 4")
                            .lines())
                    .contains(
                            "mqtt_dq_site_oldest_age_seconds{node=\"a\\\"\",bridge=\"up\"} 1.5",
                            "mqtt_dq_site_up{node=\"d\"} 1")
                    .hasSize(11);
        }
    }

    /** A report with a claim that began a week ago, and a doubt. */
    private static String claiming(Instant now, Instant until, String reason) {
        String fields = "'reason':%s,'complete':{'from':%d,'until':%d,'reason':'new','doubts':{'qos0':%3$d}}"
                .formatted(reason, now.minus(Duration.ofDays(7)).getEpochSecond(), until.getEpochSecond());
        return SiteTableTest.report(now, "ok", 0, 0).replace("\"reason\":null", fields.replace('\'', '"'));
    }

    private ServiceProcess.Builder headquarters() {
        return ServiceProcess.builder("fleet-headquarters", directory.resolve("headquarters"))
                .inside()
                .config(page.blocks("hocon").get(1));
    }

    private UserShell shell(ServiceProcess service) {
        return new UserShell(
                directory,
                Map.of(
                        "SERVER_PORT",
                        "" + service.port(),
                        "SPRING_SECURITY_USER_NAME",
                        StatusApi.USERNAME,
                        "SPRING_SECURITY_USER_PASSWORD",
                        StatusApi.PASSWORD));
    }

    private static void awaitFleet(ServiceProcess service, Predicate<JsonNode> condition) {
        await().atMost(Duration.ofMinutes(1)).until(() -> service.json("/fleet?limit=1"), condition);
    }

    private void retain(Map<String, String> payloads) {
        try (Publisher publisher = Publisher.to(broker)) {
            payloads.forEach((topic, payload) ->
                    publisher.publish(topic, payload.getBytes(StandardCharsets.UTF_8), 1, true, new MqttProperties()));
            assertThat(publisher.awaitAcknowledged()).isZero();
        }
    }
}
