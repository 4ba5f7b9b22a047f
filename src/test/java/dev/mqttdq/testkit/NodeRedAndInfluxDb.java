package dev.mqttdq.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A real Node-RED and InfluxDB with the database {@code site}. Both stay on loopback, and send no usage reports. */
public final class NodeRedAndInfluxDb implements AutoCloseable {

    private static final Path MODULES =
            Path.of("src/test/node-red/node_modules").toAbsolutePath();

    private final Path directory;
    private final List<Integer> ports = Ports.free(2);
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Process> processes = new ArrayList<>();

    public NodeRedAndInfluxDb(Path directory) {
        Programs.assumeInstalled(Files.isDirectory(MODULES.resolve("node-red")), "Node-RED");
        this.directory = directory;
    }

    public int databasePort() {
        return ports.get(0);
    }

    /** Returns when the flow is connected to its broker. */
    public void start(String flow) throws IOException, InterruptedException {
        Files.writeString(directory.resolve("influxdb.conf"), """
                reporting-enabled = false
                reporting-disabled = true
                bind-address = "127.0.0.1:%d"
                [meta]
                  dir = "meta"
                [data]
                  dir = "data"
                  wal-dir = "wal"
                  query-log-enabled = false
                [monitor]
                  store-enabled = false
                [http]
                  bind-address = "127.0.0.1:%d"
                  log-enabled = false
                """.formatted(ports.get(1), databasePort()));
        launch("influxdb", Programs.require("influxd").toString(), "run", "-config", "influxdb.conf");
        await("InfluxDB listens").until(() -> Ports.accepts(databasePort()));
        query("CREATE DATABASE site");

        Files.writeString(directory.resolve("flows.json"), flow);
        // Without the editor and HTTP nodes, Node-RED opens no port.
        Files.writeString(directory.resolve("settings.js"), """
                module.exports = {
                  flowFile: 'flows.json', httpAdminRoot: false, httpNodeRoot: false, uiHost: '127.0.0.1',
                  telemetry: {enabled: false}, credentialSecret: false,
                };
                """);
        launch(
                "node-red",
                Programs.require("node").toString(),
                MODULES.resolve("node-red/red.js").toString(),
                "--no-telemetry",
                "--userDir",
                directory.toString());
        await("Node-RED is connected").untilAsserted(() -> assertThat(flowLog()).contains("Connected to broker"));
    }

    private void launch(String name, String... command) throws IOException {
        processes.add(new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name + ".log").toFile())
                .start());
    }

    public String flowLog() throws IOException {
        return Files.readString(directory.resolve("node-red.log"));
    }

    /** The rows of an InfluxQL statement. Each begins with its time in epoch milliseconds. */
    public JsonNode query(String statement) throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:%d/query?db=site&epoch=ms&q=%s"
                .formatted(databasePort(), URLEncoder.encode(statement, UTF_8)));
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(uri)
                        .POST(HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonMapper.shared().readTree(response.body()).at("/results/0/series/0/values");
    }

    @Override
    public void close() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }
}
