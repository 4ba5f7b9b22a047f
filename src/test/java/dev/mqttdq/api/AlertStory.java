package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** What a service says of itself in the course of an hour, for Prometheus to judge by the alert rules. */
final class AlertStory {

    private static final Path RULES = Path.of("grafana/alerts.yaml");
    private static final Pattern SCRAPED =
            Pattern.compile("(?m)^((?:emqx_bridge_mqtt_dq|mqtt_dq)_[a-z_]+)(?:\\{(.*)})? (\\S+)$");

    /** It measures the machine that runs the test, so {@code grafana/alerts.test.yaml} supplies its own values. */
    private static final String WRITE_LATENCY = "mqtt_dq_enqueue_latency_seconds_bucket";

    private static final String STORY = """
            rule_files: [%s]
            evaluation_interval: 1m
            tests:
              - interval: 1m
                input_series:
            %s
                promql_expr_test:
            %s
            """;
    private static final String CHECK = "      - {eval_time: %sm, expr: '%s', exp_samples: [%s]}";
    private static final String FIRED =
            "group by (alertname, of) (label_join(max_over_time(ALERTS{alertstate=\"firing\"}[1d]), \"of\", \"\", \"bridge\", \"queue\"))";

    private final List<String> checks = new ArrayList<>();
    private final Http management;
    private final Map<String, List<String>> series = new TreeMap<>();
    private int minutes;

    /**
     * What it says at a moment.
     *
     * @param values by name and labels, without the closing brace
     */
    record Look(Map<String, Double> values) {

        /** NaN where it does not say so. */
        double at(String name) {
            return values.getOrDefault(name, Double.NaN);
        }
    }

    AlertStory(Http management) {
        this.management = management;
    }

    /** Waits until the service says what makes this true; for so many minutes it goes on saying so. */
    void lasts(int more, Predicate<Look> state) {
        Look said = await().atMost(Duration.ofMinutes(1)).until(this::scrape, state);
        add("up{job=\"dq\"", more, "1");
        said.values().forEach((name, value) -> add(name, more, value.toString()));
        minutes += more;
    }

    /** Nobody answers for so many minutes. */
    void isGone(int more) {
        // Prometheus marks the series of a failed scrape.
        List.copyOf(series.keySet()).stream()
                .filter(name -> !name.startsWith("up{"))
                .forEach(name -> add(name, 1, "stale"));
        add("up{job=\"dq\"", more, "0");
        minutes += more;
    }

    /** Has {@link #assertFired} check the present values of the dashboard's tiles with this title, from the top. */
    void expectTiles(String title, long... values) throws IOException {
        List<String> queries = tiles().filter(
                        tile -> tile.path("title").asString().equals(title))
                .map(AlertStory::query)
                .toList();
        assertThat(queries).hasSameSizeAs(values);
        for (int i = 0; i < values.length; i++) {
            checks.add(CHECK.formatted(minutes - 1, "round(" + queries.get(i) + ")", "{value: " + values[i] + "}"));
        }
    }

    /** Only a tile about the past, or about the scrapes, may have a value while the service is down. */
    void expectTilesWithoutData() throws IOException {
        tiles().filter(tile -> !tile.path("title").asString().matches(".* in the last hour|Instances down"))
                .forEach(tile -> checks.add(CHECK.formatted(minutes - 1, query(tile), "")));
    }

    /** Without those of the fleet, which no story has. */
    private static Stream<JsonNode> tiles() throws IOException {
        return JsonMapper.shared()
                .readTree(Files.readString(RULES.resolveSibling("dashboard.json")))
                .path("panels")
                .findParents("targets")
                .stream()
                .filter(panel -> panel.path("type").asString().equals("stat"))
                .filter(tile -> !query(tile).contains("mqtt_dq_site_"));
    }

    private static String query(JsonNode tile) {
        return tile.at("/targets/0/expr")
                .asString()
                .replace("$__rate_interval", "4m")
                .replaceAll("\\$\\w+", ".*");
    }

    private void add(String name, int more, String value) {
        List<String> values = series.computeIfAbsent(name, any -> new ArrayList<>());
        values.addAll(Collections.nCopies(minutes - values.size(), "_"));
        values.addAll(Collections.nCopies(more, value));
    }

    private Look scrape() throws IOException, InterruptedException {
        return new Look(SCRAPED.matcher(management.get("/actuator/prometheus").body())
                .results()
                .filter(line -> !line.group(1).equals(WRITE_LATENCY))
                .collect(Collectors.toMap(
                        line -> line.group(1) + "{job=\"dq\""
                                + (line.group(2) == null
                                        ? ""
                                        : "," + line.group(2).replaceAll(",$", "")),
                        line -> Double.valueOf(line.group(3)),
                        (one, other) -> one,
                        TreeMap::new)));
    }

    /** @param alerts all that fired at any time, and behind a blank the bridge or queue that each was about */
    void assertFired(String... alerts) throws IOException, InterruptedException {
        String told = series.entrySet().stream()
                .map(one -> "      - {series: '%s, instance=\"a\"}', values: %s}"
                        .formatted(one.getKey(), String.join(" ", one.getValue())))
                .collect(Collectors.joining("\n"));
        String expected = Arrays.stream(alerts)
                .map(alert -> alert.split(" "))
                .map(alert -> "{labels: '{alertname=\"%s\"%s}', value: 1}"
                        .formatted(alert[0], alert.length == 1 ? "" : ", of=\"" + alert[1] + "\""))
                .collect(Collectors.joining(", "));
        checks.add(CHECK.formatted(minutes - 1, FIRED, expected));
        Path story = Files.createTempFile("story", ".yaml");
        try {
            Files.writeString(story, STORY.formatted(RULES.toAbsolutePath(), told, String.join("\n", checks)));
            assertRules(story);
        } finally {
            Files.delete(story);
        }
    }

    /** Has promtool judge a file of tests. */
    static void assertRules(Path test) throws IOException, InterruptedException {
        Process promtool = new ProcessBuilder(Programs.require("promtool").toString(), "test", "rules", test.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(promtool.waitFor()).as(output).isZero();
    }
}
