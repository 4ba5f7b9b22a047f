package dev.mqttdq.api;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bridge;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.bufferRow;
import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.OrphanQueue;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Holds what the API answers against what its description says. */
@ApiTest
@Tag("slow")
@Tag("ci")
class OpenApiTest {

    private static final JsonMapper JSON = new JsonMapper();
    private static final String PLUGIN_PREFIX = PluginApi.BASE.substring(PluginApi.ROOT.length());
    private static final SchemaRegistry SCHEMAS = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);

    /** They need a file, another server, dead letters of queues, a running bridge or queue, or a client. */
    private static final Set<String> NOT_IN_FAKES = Set.of(
            "replaceConfig",
            "patchConfig",
            "siteRenamed",
            "siteCopied",
            "differences",
            "goBack",
            "testRemote",
            "resendQueueMessages",
            "sendQueueMessage",
            "queueGroup",
            "disconnectClient",
            "startReplay",
            "cancelReplay",
            "previewReplay",
            "listDelivered",
            "deleteDelivered",
            "exportDelivered");

    @Autowired
    private FakeBridges bridges;

    @Autowired
    private FakeOperations operations;

    @Autowired
    private FakeQueues queues;

    @Autowired
    private FakeConfiguration configuration;

    @Autowired
    private RequestMappingHandlerMapping requestMappingHandlerMapping;

    @LocalServerPort
    private int port;

    private JsonNode description;

    @BeforeEach
    void bridgesInEveryState() throws Exception {
        description = JSON.readTree(
                new Http(port).get(PluginApi.BASE + "/openapi.json").body());
        operations.startAnew(FakeOperations.ORPHAN);
        operations.refused(
                new ApplicationMessage(
                        "alarms/3/picture", new byte[3], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                "packet_too_large 0 1768467600000 too large");
        configuration.isFine();
        queues.startAnew();
        queues.create(FakeQueues.queue("orders", "orders/#"));
        bridges.are(
                healthy("to-cloud")
                        .counters(10, 8, 7, 1)
                        .retried(Map.of("timeout", 1L))
                        .dropped(Map.of(DropReason.OVERFLOW, 1L, DropReason.EXPIRED, 0L))
                        .build(),
                bridge("down").buffer(4).disconnected("refused").build(),
                bridge("half").buffer(4).connected(1, 2).disconnected("refused").build(),
                bridge("broken")
                        .buffer(bufferRow(0, false, true, 0, 0, 1_000, 0, "locked"))
                        .connected(0, 0)
                        .build(),
                healthy("refused").local(Local.REFUSED, "not authorized").build(),
                healthy("paused").paused().build(),
                bridge("off").disabled().build());
    }

    @ParameterizedTest
    @CsvSource({
        "GET,    /stats/{bridge},              /stats/off,                     200",
        "GET,    /stats/{bridge},              /stats/broken,                  200",
        "GET,    /stats/{bridge},              /stats/nobody,                  404",
        "GET,    /bridges/{bridge}/settings,   /bridges/nobody/settings,       404",
        "GET,    /bridges/{bridge}/history,    /bridges/nobody/history,        404",
        "POST,   /bridges/{bridge}/pause,      /bridges/nobody/pause,          404",
        "POST,   /bridges/{bridge}/resume,     /bridges/nobody/resume,         404",
        "POST,   /bridges/{bridge}/retry,      /bridges/nobody/retry,          404",
        "POST,   /bridges/{bridge}/test,       /bridges/to-cloud/test?topic=%23, 400",
        "POST,   /bridges/{bridge}/test,       /bridges/nobody/test?topic=a,   404",
        "GET,    /orphans/{bridge},            /orphans/nobody,                404",
        "DELETE, /orphans/{bridge},            /orphans/nobody,                404",
        "GET,    /route,                       /route?topic=devices/%23,       400",
        "PUT,    /config,                      /config,                        409",
        "POST,   /remotes/{remote}/test,       /remotes/nobody/test,           404",
        "GET,    /bridges/{name}/messages,   /bridges/nobody/messages,       404",
        "GET,    /bridges/{name}/messages,   /bridges/to-cloud/messages?state=x, 400",
        "DELETE, /bridges/{name}/messages,   /bridges/to-cloud/messages,     400",
        "PUT,    /config,                      /config?dry_run=true,           200",
        "DELETE, /bridges/{bridge}/replay,  /bridges/to-cloud/replay,       409",
        "GET,    /fleet,                       /fleet?sort=-free_bytes,        200",
        "GET,    /fleet,                       /fleet?sort=colour,             400",
        "GET,    /fleet/complete,              /fleet/complete?zone=Asia/Tokyo, 200",
        "GET,    /fleet/complete,              /fleet/complete?date=2020-01-01, 400",
        "DELETE, /fleet,                       /fleet?name=nobody,             404",
        "POST,   /site/renamed,                /site/renamed,                  409",
    })
    void responsesMatchTheSpecification(String method, String path, String request, int status) throws Exception {
        assertAnswer(method, path, PluginApi.BASE + request, "", status);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GET    | /queues        | /queues?limit=0     |                                       | 400",
                "POST   | /queues        | /queues             | {\"name\":\"a\"}                        | 400",
                "POST   | /queues        | /queues             | {                                     | 400",
                "GET    | /queue/{name}  | /queue/nobody       |                                       | 404",
                "PUT    | /queue/{name}  | /queue/orders       | {\"max_deliveries\":0}                  | 400",
                "PUT    | /queue/{name}  | /queue/nobody       | {}                                    | 404",
                "PATCH  | /queue/{name}  | /queue/orders       | {\"max_deliveries\":0}                  | 400",
                "GET    | /queue/{name}/messages | /queue/nobody/messages |                            | 404",
                "DELETE | /queue/{name}/messages | /queue/orders/messages |                            | 400",
                "GET    | /queue/{name}/history | /queue/nobody/history |                              | 404",
                "POST   | /queue/{name}/resume | /queue/nobody/resume |                                | 404",
                "POST   | /queue/{name}/rename | /queue/orders/rename?to=-jobs |                       | 400",
                "POST   | /queue/{name}/rename | /queue/nobody/rename?to=jobs |                        | 404",
                "DELETE | /queue/{name}  | /queue/nobody       |                                       | 404",
                "GET    | /queue         | /queue              |                                       | 400",
                "PUT    | /queues/config | /queues/config      | {\"max_queue_count\":0}                 | 400",
            })
    void queueResponsesMatchTheSpecification(
            String method, String path, String request, @Nullable String body, int status) throws Exception {
        assertAnswer(method, path, PluginApi.ROOT + request, body == null ? "" : body, status);
    }

    static Stream<String> operations() throws IOException {
        JsonNode document = JSON.readTree(OpenApiTest.class.getResourceAsStream("/api/openapi.json"));
        return document.path("paths").properties().stream()
                .flatMap(path -> resolved(path.getValue(), document).propertyNames().stream()
                        .map(method -> method.toUpperCase(Locale.ROOT) + " "
                                + path.getKey().replace(PLUGIN_PREFIX, "")));
    }

    /** With the examples of all that an operation wants to know. */
    @ParameterizedTest
    @MethodSource("operations")
    void responsesToTheExamplesMatchTheSpecification(String name) throws Exception {
        JsonNode operation = operation(name.split(" ")[0], name.split(" ")[1]);
        assertThat(operation.path("description").asString("")).isNotEmpty();
        assertThat(description.path("tags").findValuesAsString("name"))
                .contains(operation.path("tags").path(0).asString());
        String path = base(name.split(" ")[1]) + name.split(" ")[1];
        String query = "";
        for (JsonNode one : operation.path("parameters")) {
            JsonNode parameter = resolved(one);
            assertFits(parameter.path("schema"), parameter.path("example"));
            String key = parameter.path("name").asString();
            if (parameter.path("in").asString().equals("path")) {
                path = path.replace("{" + key + "}", parameter.path("example").asString());
            } else if (parameter.path("required").asBoolean(false) || key.equals("topic")) {
                query += (query.isEmpty() ? "?" : "&") + key + "="
                        + URLEncoder.encode(parameter.path("example").asString(), StandardCharsets.UTF_8);
            }
        }
        JsonNode content = operation.path("requestBody").path("content").path("application/json");
        String body = content.isMissingNode() ? "" : example(content).toString();
        if (!body.isEmpty()) {
            assertFits(content.path("schema"), example(content));
        }
        for (JsonNode response : operation.path("responses")) {
            for (JsonNode answer : resolved(response).path("content")) {
                assertFits(answer.path("schema"), example(answer));
            }
        }
        if (NOT_IN_FAKES.contains(operation.path("operationId").asString())) {
            return;
        }

        HttpResponse<String> response = new Http(port).send(name.split(" ")[0], path + query, body);

        assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
        assertDescribed(operation.path("responses").path(String.valueOf(response.statusCode())), response);
    }

    /** The one that is given, or else made of those of its parts, as the page and other tools do. */
    private JsonNode example(JsonNode content) {
        return content.has("example") ? content.path("example") : exampleOf(content.path("schema"));
    }

    private JsonNode exampleOf(JsonNode reference) {
        JsonNode schema = resolved(reference);
        for (String key : List.of("examples", "enum", "anyOf")) {
            if (schema.has(key)) {
                JsonNode first = schema.path(key).path(0);
                return key.equals("anyOf") ? exampleOf(first) : first;
            }
        }
        if (schema.has("const")) {
            return schema.path("const");
        }
        JsonNode type = schema.path("type").isArray() ? schema.path("type").path(0) : schema.path("type");
        return switch (type.asString("")) {
            case "object" -> {
                ObjectNode object = JSON.createObjectNode();
                schema.path("properties")
                        .properties()
                        .forEach(one -> object.set(one.getKey(), exampleOf(one.getValue())));
                yield object;
            }
            case "array" -> JSON.createArrayNode().add(exampleOf(schema.path("items")));
            case "integer", "number" ->
                JSON.getNodeFactory().numberNode(schema.path("minimum").asInt(0));
            case "boolean" -> JSON.getNodeFactory().booleanNode(false);
            default -> JSON.getNodeFactory().stringNode("");
        };
    }

    private void assertFits(JsonNode schema, JsonNode example) {
        assertThat(schema(schema).validate(example)).as(example.toString()).isEmpty();
    }

    private void assertAnswer(String method, String path, String request, String body, int status) throws Exception {
        HttpResponse<String> response = new Http(port).send(method, request, body);

        assertThat(response.statusCode()).isEqualTo(status);
        assertDescribed(operation(method, path).path("responses").path(String.valueOf(status)), response);
    }

    @Test
    void describesAGroupAndTheSettingsOfItsQueue() throws Exception {
        String queue = """
  {"name": "commands", "topic_filter": "devices/+/cmd", "is_lastvalue": false, "consumers": "devices",
   "outcome_queue": "orders", "unsubscribe_grace": "1s", "limits": {"max_group_message_count": 5}}
  """;
        assertAnswer("POST", "/queues", PluginApi.ROOT + "/queues", queue, 200);
        assertAnswer("GET", "/queue/{name}/group", PluginApi.ROOT + "/queue/commands/group?group=pump-3", "", 200);
        assertAnswer("DELETE", "/clients", PluginApi.ROOT + "/clients?clientid=nobody", "", 404);
    }

    /** openapi-generator applies its host only to the main server, and exports the models beside its own classes. */
    @Test
    void suitsGeneratedClients() {
        assertThat(description.path("paths").findValues("servers")).isEmpty();
        assertThat(description.at("/components/schemas").propertyNames())
                .doesNotContain("Configuration", "ApiClient", "ApiResponse", "ApiException");
        assertThat(description.findValues("enum"))
                .as("a generated enum has one type")
                .allSatisfy(values -> assertThat(values.valueStream()
                                .filter(value -> !value.isNull())
                                .map(JsonNode::getNodeType)
                                .distinct())
                        .hasSize(1));
        assertThat(Stream.of("application/zip", "application/x-ndjson")
                        .flatMap(type -> description.findValues(type).stream()))
                .isNotEmpty()
                .allMatch(download -> download.at("/schema/format").asString("").equals("binary"));
    }

    @Test
    void describesARefusedConfiguration() throws Exception {
        configuration.isRejected();

        HttpResponse<String> status = new Http(port).get(PluginApi.BASE + "/status");
        HttpResponse<String> overview = new Http(port).get(PluginApi.BASE + "/bridges");

        assertThat(status.body()).contains("config_problems");
        assertDescribed(operation("GET", "/status").path("responses").path("200"), status);
        assertDescribed(operation("GET", "/bridges").path("responses").path("200"), overview);
    }

    @Test
    void describesTheAuthenticationOfEveryOperation() throws Exception {
        for (String described : operations().toList()) {
            String[] operation = described.split(" ", 2);
            String request = base(operation[1]) + operation[1].replaceAll("\\{\\w+}", "1");

            HttpResponse<String> response = Http.anonymous(port).send(operation[0], request, "");

            assertThat(response.statusCode()).as(described).isEqualTo(401);
            assertThat(operation(operation[0], operation[1]).path("responses").has("401"))
                    .as(described)
                    .isTrue();
        }
    }

    /** Whatever its words are: everything here is called "test", and says that it is only tried. */
    @Test
    void everyChangeIsInTheAuditLog() throws Exception {
        Http http = new Http(port);
        Set<String> missing = new TreeSet<>();
        for (String described : operations().toList()) {
            String[] operation = described.split(" ", 2);
            if (operation[0].equals("GET")) {
                continue;
            }
            bridges.are(healthy("test").build());
            operations.startAnew(new OrphanQueue("test", new LogId("/data/test"), 1));
            operations.refused(
                    new ApplicationMessage("a", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE),
                    "hung_up 3 0 x");
            queues.startAnew();
            queues.create(FakeQueues.queue("test", "a"));
            String path = operation[1].replaceAll("\\{\\w+}", "test");
            String body = described.endsWith("/queues") ? "{\"name\":\"new\",\"topic_filter\":\"a\"}" : "{}";
            if (described.endsWith("/hash")) {
                body = "{\"password\":\"a\"}";
            }

            http.send(operation[0], base(operation[1]) + path + "?dry_run=true&name=test&to=1h&topic=a", body);

            String last = JSON.readTree(http.get(PluginApi.BASE + "/audit").body())
                    .at("/changes/0/action")
                    .asString("");
            if (!last.startsWith(operation[0] + " " + path + "?")) {
                missing.add(described);
            }
        }

        // Those only tried something here, or were refused.
        assertThat(missing)
                .containsExactly(
                        "DELETE /bridges/{bridge}/replay",
                        "DELETE /bridges/{bridge}/replay/messages",
                        "DELETE /clients",
                        "PATCH /config",
                        "PATCH /message_queues/queues/{name}",
                        "PATCH /queue",
                        "PATCH /queue/{name}",
                        "POST /bridges/{bridge}/replay",
                        "POST /bridges/{bridge}/test",
                        "POST /bridges/{name}/messages/import",
                        "POST /config/versions/{version}",
                        "POST /queue/{name}/messages",
                        "POST /queue/{name}/messages/import",
                        "POST /remotes/{remote}/test",
                        "POST /site/copied",
                        "POST /site/renamed",
                        "PUT /config",
                        "PUT /message_queues/queues/{name}",
                        "PUT /queue",
                        "PUT /queue/{name}");
    }

    @Test
    void describesEveryOperation() throws IOException {
        Set<String> served = new TreeSet<>();
        requestMappingHandlerMapping
                .getHandlerMethods()
                .keySet()
                .forEach(mapping -> mapping.getPatternValues().stream()
                        .filter(pattern -> pattern.startsWith(PluginApi.ROOT))
                        // Instances have these for themselves.
                        .filter(pattern -> !pattern.startsWith(QueueNode.PATH))
                        .forEach(pattern -> mapping.getMethodsCondition()
                                .getMethods()
                                .forEach(method -> served.add(method + " " + pattern))));
        Set<String> described = operations()
                .map(operation ->
                        operation.replaceFirst(" ", " " + base(operation.split(" ", 2)[1])))
                .collect(Collectors.toCollection(TreeSet::new));

        assertThat(described).isEqualTo(served);
    }

    @Test
    void detectsAResponseThatViolatesTheSpecification() throws IOException, InterruptedException {
        String stats = new Http(port).get(PluginApi.BASE + "/stats").body();
        JsonNode schema = schemaOf(operation("GET", "/stats").path("responses").path("200"));

        assertThat(schema(schema).validate(JSON.readTree(stats.replace("\"status_reason\"", "\"reason\""))))
                .isNotEmpty();
    }

    /** The tests name a path without the plugin's prefix. */
    private String prefix(String path) {
        return description.path("paths").has(path) ? "" : PLUGIN_PREFIX;
    }

    private String base(String path) {
        return description.at("/servers/0/url").asString() + prefix(path);
    }

    private JsonNode resolved(JsonNode node) {
        return resolved(node, description);
    }

    private static JsonNode resolved(JsonNode node, JsonNode document) {
        return node.has("$ref")
                ? document.at(URI.create(node.path("$ref").asString()).getFragment())
                : node;
    }

    private JsonNode operation(String method, String path) {
        return resolved(description.path("paths").path(prefix(path) + path)).path(method.toLowerCase(Locale.ROOT));
    }

    private void assertDescribed(JsonNode reference, HttpResponse<String> actual) {
        JsonNode response = resolved(reference);
        if (!response.has("content")) {
            assertThat(actual.body()).isEmpty();
            return;
        }
        assertThat(actual.headers().firstValue("Content-Type"))
                .hasValue(response.path("content").propertyNames().iterator().next());
        JsonNode schema = schemaOf(response);
        if (!schema.path("type").asString("").equals("string")) {
            assertThat(schema(schema).validate(JSON.readTree(actual.body()))).isEmpty();
        }
    }

    private JsonNode schemaOf(JsonNode response) {
        return resolved(response).path("content").iterator().next().path("schema");
    }

    /** The description's references start at its root: the schema takes the components along. */
    @Test
    void listsEveryDropReason() {
        List<String> described = new ArrayList<>();
        description
                .at("/components/schemas/BridgeDetail/properties/drop_by_reason/propertyNames/enum")
                .forEach(reason -> described.add(reason.asString()));

        assertThat(described)
                .containsExactlyInAnyOrderElementsOf(
                        DropReason.ofBridges().stream().map(DropReason::label).toList());
    }

    private Schema schema(JsonNode schema) {
        ObjectNode root = ((ObjectNode) schema).deepCopy();
        root.set("components", description.path("components"));
        return SCHEMAS.getSchema(root);
    }
}
