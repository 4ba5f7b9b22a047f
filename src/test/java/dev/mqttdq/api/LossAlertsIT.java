package dev.mqttdq.api;

import dev.mqttdq.store.DropReason;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One burst on a loss counter fires an alert, which ends by itself. */
@Tag("slow")
class LossAlertsIT {

    /** Drops that an operator or a setting has asked for. */
    private static final Set<String> INTENDED =
            Set.of("deleted", "exported", "replaced", "too_old", "offline", "topic_interval", "late");

    /** Each story has its burst in minute 21. */
    private static final String STORY = """
      - name: %s
        interval: 1m
        input_series:
          - {series: '%s', values: %s}
          - {series: 'emqx_bridge_mqtt_dq_uptime_seconds{job="dq", instance="a"}', values: %s}
        promql_expr_test:
          - {eval_time: 20m, expr: 'ALERTS{alertname!="MqttDqDown"}', exp_samples: []}
          - eval_time: 23m
            expr: count by (alertname) (ALERTS{alertstate="firing"})
            exp_samples: [{labels: '{alertname="%s"}', value: 1}]
          - {eval_time: 35m, expr: ALERTS, exp_samples: []}
    """;

    @Test
    void oneBurstFiresAnAlert(@TempDir Path directory) throws Exception {
        StringBuilder tests = new StringBuilder("rule_files: [%s]\ntests:\n"
                .formatted(Path.of("grafana/alerts.yaml").toAbsolutePath()));
        alertsByCounter().forEach((counter, alert) -> {
            String series = counter.replace("{", "{job=\"dq\", instance=\"a\", ");
            tests.append(STORY.formatted("while scraped", series, "0x20 4000x20", "9000+60x41", alert));
            tests.append(STORY.formatted("before the first scrape", series, "_x21 4000x20", "_x21 9000+60x20", alert));
            tests.append(
                    STORY.formatted("the same again at a restart", series, "4000x41", "9000+60x20 30+60x20", alert));
        });

        AlertStory.assertRules(Files.writeString(directory.resolve("loss.yaml"), tests));
    }

    private static Map<String, String> alertsByCounter() {
        Map<String, String> alerts = new TreeMap<>(Map.of(
                "mqtt_dq_bridge_source_dropped_total{bridge=\"b\"}",
                "MqttDqSourceDropped",
                "mqtt_dq_bridge_sessions_lost_total{bridge=\"b\"}",
                "MqttDqSourceSessionLost",
                "mqtt_dq_queue_dropped_total{queue=\"q\"}",
                "MqttDqQueueDropped",
                "mqtt_dq_queue_too_old_total{queue=\"q\"}",
                "MqttDqQueueRetention",
                "mqtt_dq_listener_unintended_refusals_total{}",
                "MqttDqPublishRefused"));
        for (DropReason reason : DropReason.ofBridges()) {
            if (!INTENDED.contains(reason.label())) {
                alerts.put(
                        "mqtt_dq_bridge_drop_reason_total{bridge=\"b\", reason=\"%s\"}".formatted(reason.label()),
                        reason == DropReason.OVERFLOW ? "MqttDqOverflow" : "MqttDqDropped");
            }
        }
        return alerts;
    }
}
