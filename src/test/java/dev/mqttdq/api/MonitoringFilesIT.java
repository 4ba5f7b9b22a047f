package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.metrics.CertificateMetrics;
import dev.mqttdq.api.metrics.FleetMetrics;
import dev.mqttdq.api.metrics.ServersInUse;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.UserShell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds dashboard and alert rules against the metrics of a running service. */
@Tag("slow")
class MonitoringFilesIT {

    private static final Path FOLDER = Path.of("grafana");
    private static final Pattern METRIC = Pattern.compile("\\b(?:emqx_bridge_mqtt_dq|mqtt_dq)_\\w+");
    private static final Pattern LABELS = Pattern.compile("\\b([a-z_]+)(?:=~|!~|!=|=)\\\\?\"");
    private static final Pattern SCRAPED = Pattern.compile("(?m)^(\\w+)(?:\\{(.*)})? (\\S+)$");

    private static String scrape = "";
    private static String kafkaScrape = "";

    @BeforeAll
    static void scrapeService(@TempDir Path data) throws Exception {
        Path bridges = Files.createDirectories(data.resolve("emqx_bridge_mqtt_dq"));
        Files.createFile(bridges.resolve("no-directory"));
        String[] another = {
            "--mqtt-dq.canary.topics=devices/canary",
            "--mqtt-dq.canary.interval_s=1",
            "--mqtt-dq.canary.timeout_s=1",
            "--mqtt-dq.bridges.no-directory.remote=cloud",
            "--mqtt-dq.bridges.no-directory.filter_topic=a",
            "--mqtt-dq.bridges.no-directory.batch.topic=batches/a",
            "--mqtt-dq.bridges.no-directory.batch.receipts=false",
            "--mqtt-dq.bridges.no-directory.remote_topic=fwd/a"
        };
        try (RunningService service = new RunningService(data, another)) {
            await("the bridges have tried to open their partitions, and to connect")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> {
                        service.refreshMeters();
                        scrape =
                                service.management().get("/actuator/prometheus").body();
                        return scrape.contains("mqtt_dq_canary_outcome{")
                                && scrape.contains("mqtt_dq_connector_connected{")
                                && scrape.contains(
                                        "emqx_bridge_mqtt_dq_bridge_status{bridge=\"to-cloud\",status=\"disconnected\"} 1")
                                && scrape.contains(
                                        "emqx_bridge_mqtt_dq_bridge_status{bridge=\"no-directory\",status=\"error\"} 1");
                    });
        }
    }

    /** The engine reports its metrics without reaching Kafka. */
    @BeforeAll
    static void scrapeKafkaInstance(@TempDir Path data) {
        try (ServiceProcess service = ServiceProcess.builder("monitoring-kafka", data)
                .property("mqtt-dq.engine.type", "kafka")
                .property("mqtt-dq.engine.address", "127.0.0.1:" + Ports.free())
                .property("mqtt-dq.engine.kafka.bootstrap_servers", "127.0.0.1:" + Ports.free())
                .start()) {
            kafkaScrape = await().atMost(Duration.ofMinutes(2))
                    .ignoreExceptions()
                    .until(
                            () -> service.management("/actuator/prometheus").body(),
                            text -> text.contains("mqtt_dq_config_rejected"));
        }
    }

    @Test
    void kafkaInstanceReportsAnOutageAndNoLocalVolume() {
        assertThat(kafkaScrape).contains("\nmqtt_dq_engine_available 0").doesNotContain("mqtt_dq_volume_free_bytes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"dashboard.json", "alerts.yaml"})
    void referenceOnlyExistingMetricsAndLabels(String file) throws Exception {
        String text = Files.readString(FOLDER.resolve(file));
        Set<String> metrics = find(METRIC, text);
        metrics.removeIf(metric -> metric.startsWith("mqtt_dq_publish_dropped"));
        // This exists only once a remote has been reached; see LinkBytesIT.
        metrics.remove("mqtt_dq_link_month_bytes");
        // FleetIT checks that these are exported.
        FleetMetrics.names().forEach(metrics::remove);
        // These exist only with TLS; see CertificateExpiryIT.
        metrics.removeAll(Set.of(CertificateMetrics.EXPIRY, CertificateMetrics.EXPIRING, ServersInUse.METRIC));
        // These exist only in a StatefulSet; see KubernetesIT.
        metrics.removeAll(Set.of("mqtt_dq_cluster_configured_replicas", "mqtt_dq_cluster_undrained_replicas"));
        Set<String> labels = find(LABELS, text);
        // Prometheus adds them.
        labels.removeAll(Set.of("instance", "job", "namespace"));
        labels.removeAll(Set.of("section", "role"));

        assertThat(metrics).isNotEmpty().isSubsetOf(scrapedMetrics());
        assertThat(labels).isNotEmpty().isSubsetOf(scrapedLabels());
    }

    @Test
    void alertRulesFireWhenTheyShould() throws Exception {
        Programs.require("promtool");

        AlertStory.assertRules(FOLDER.resolve("alerts.test.yaml"));
    }

    /** An alert is worth nothing to whoever does not know what to do then. */
    @Test
    void everyAlertIsExplained() throws Exception {
        String rules = Files.readString(FOLDER.resolve("alerts.yaml"));
        String page = Files.readString(Path.of("docs/reference/alerts.md"));

        assertThat(find(Pattern.compile("(?m)^### (MqttDq\\w+)"), page))
                .isEqualTo(find(Pattern.compile("- alert: (\\w+)"), rules));
    }

    private static Set<String> scrapedMetrics() {
        return SCRAPED.matcher(scrape + kafkaScrape)
                .results()
                .map(line -> line.group(1))
                .collect(Collectors.toSet());
    }

    private static Set<String> scrapedLabels() {
        return SCRAPED.matcher(scrape)
                .results()
                .filter(line -> line.group(2) != null)
                .flatMap(line -> find(LABELS, line.group(2)).stream())
                .collect(Collectors.toSet());
    }

    private static Set<String> find(Pattern pattern, String text) {
        Set<String> found = new TreeSet<>();
        Matcher matcher = pattern.matcher(text);
        while (matcher.find()) {
            found.add(matcher.group(matcher.groupCount()));
        }
        return found;
    }

    @Test
    @RequiresPrograms({"bash", "promtool"})
    void prometheusLoadsTheManualsScrapeConfiguration(@TempDir Path directory) throws Exception {
        ManualPage page = ManualPage.read(Path.of("docs/operations/monitoring.md"));
        Files.writeString(
                directory.resolve("prometheus.yml"), page.blocks("yaml").get(0));
        Files.copy(FOLDER.resolve("alerts.yaml"), directory.resolve("alerts.yaml"));
        try (UserShell shell = new UserShell(directory, Map.of())) {
            assertThat(shell.run(page.blocks("sh").get(0)))
                    .contains("1 rule files found")
                    .containsPattern("\\d\\d rules found");
        }
    }
}
