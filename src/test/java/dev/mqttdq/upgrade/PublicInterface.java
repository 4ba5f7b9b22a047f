package dev.mqttdq.upgrade;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ScriptedPeer;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Lists what users may rely on, one entry for each name and type, so that additions never invalidate an earlier list.
 */
final class PublicInterface {

    private static final JsonMapper JSON = JsonMapper.shared();
    private static final Pattern SAMPLE = Pattern.compile("(?m)^((?:emqx_bridge_)?mqtt_dq\\w+)\\{(.*)}");

    private final SortedSet<String> entries = new TreeSet<>();

    private PublicInterface() {}

    /** Reads the schemas of a built source tree, and the metrics of its running service. */
    static SortedSet<String> of(Path source, ServiceProcess.Builder service) throws IOException {
        PublicInterface found = new PublicInterface();
        Path resources = source.resolve("src/main/resources");
        JsonNode settings = JSON.readTree(resources.resolve("api/configuration.schema.json"));
        found.schema("setting ", settings, settings);
        for (JsonNode property : JSON.readTree(resources.resolve("META-INF/spring-configuration-metadata.json"))
                .path("properties")) {
            String name = "property " + property.path("name").asString();
            found.entries.add(name);
            property.optional("defaultValue").ifPresent(value -> found.entries.add(name + " = " + value.asString("")));
        }
        found.routes(JSON.readTree(resources.resolve("api/openapi.json")));
        JsonNode chart = JSON.readTree(source.resolve("helm/mqtt-dq/values.schema.json"));
        found.schema("helm ", chart, chart);
        try (JarFile jar = new JarFile(source.resolve("target/mqtt-dq.jar").toFile())) {
            found.entries.add(
                    "main-class " + jar.getManifest().getMainAttributes().getValue("Start-Class"));
        }
        found.metrics(service);
        return found.entries;
    }

    private void routes(JsonNode api) {
        api.path("paths")
                .forEachEntry((path, methods) -> resolve(methods, api).forEachEntry((method, operation) -> {
                    if (!operation.has("responses")) {
                        return;
                    }
                    // Releases before 0.11.0 have this prefix in the server's URL.
                    String relative = path.replace("/plugin_api/emqx_bridge_mqtt_dq", "");
                    String route = method.toUpperCase(Locale.ROOT) + " " + relative.replaceAll("\\{\\w+}", "{}");
                    for (JsonNode parameter : operation.path("parameters")) {
                        if (resolve(parameter, api).path("in").asString().equals("query")) {
                            entries.add("route " + route + " ?"
                                    + resolve(parameter, api).path("name").asString());
                        }
                    }
                    operation.path("responses").forEachEntry((status, response) -> {
                        if (status.startsWith("2")) {
                            entries.add("route " + route + " " + status);
                            resolve(response, api)
                                    .path("content")
                                    .forEach(body -> schema("json " + route + " ", body.path("schema"), api));
                        }
                    });
                }));
    }

    private static JsonNode resolve(JsonNode node, JsonNode document) {
        String reference = node.path("$ref").asString("");
        return reference.startsWith("#")
                ? resolve(document.at(URI.create(reference).getFragment()), document)
                : node;
    }

    private void schema(String name, JsonNode declared, JsonNode document) {
        if (!declared.isObject()) {
            return;
        }
        JsonNode schema = resolve(declared, document);
        JsonNode types = schema.path("type");
        (types.isString() ? Stream.of(types) : types.valueStream())
                .map(JsonNode::asString)
                .filter(type -> !type.equals("null"))
                .forEach(type -> entries.add(name + ": " + type));
        schema.path("enum").forEach(value -> entries.add(name + ": " + value));
        if (schema.has("default") && !name.startsWith("json")) {
            entries.add(name + " = " + schema.path("default"));
        }
        schema.path("properties").forEachEntry((key, property) -> schema(name + "." + key, property, document));
        schema(name + ".*", schema.path("additionalProperties"), document);
        schema(name + "[]", schema.path("items"), document);
        Stream.of("allOf", "anyOf", "oneOf")
                .flatMap(key -> schema.path(key).valueStream())
                .forEach(part -> schema(name, part, document));
    }

    private void metrics(ServiceProcess.Builder builder) {
        try (TestBroker local = TestBroker.started();
                ScriptedPeer remote = ScriptedPeer.started();
                ServiceProcess service = builder.config("""
                        local.server = "%s"
                        remotes.cloud.server = "%s"
                        bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
                        queues { declare.jobs { topic_filter = "a/#", is_lastvalue = false }, listener.port = %d }
                        """.formatted(local.address(), remote.address(), Ports.free()))
                        .start()
                        .awaitReady()) {
            service.status().awaitOk("up");
            service.queues().awaitConnected("jobs");
            Publisher.publishAll(local, 1, 1, "a/b");
            Pattern published = Pattern.compile("bridge_publish_total\\{.*} 1");
            String text = await().until(
                                    () -> service.management("/actuator/prometheus")
                                            .body(),
                                    published.asPredicate())
                    + service.get("/metrics").body();
            text.lines()
                    .filter(line -> line.matches("# TYPE (emqx_bridge_)?mqtt_dq.*"))
                    .forEach(line -> entries.add(line.replace("# TYPE", "metric")));
            SAMPLE.matcher(text)
                    .results()
                    .forEach(sample -> entries.add(
                            "metric " + sample.group(1) + "{" + sample.group(2).replaceAll("=\".*?\"", "") + "}"));
        }
    }

    record Result(int exitCode, String output) {}

    static Result run(Path jar, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(ServiceProcess.java());
        command.addAll(List.of("-jar", jar.toString()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(process.onExit().join().exitValue(), output);
    }
}
