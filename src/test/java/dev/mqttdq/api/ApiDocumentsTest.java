package dev.mqttdq.api;

import static dev.mqttdq.testkit.Generated.expect;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.api.metrics.Series;
import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.bridge.BridgeSnapshotBuilder;
import dev.mqttdq.bridge.status.BridgeFinding;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.response.ClusterStatus;
import dev.mqttdq.response.Deleted;
import dev.mqttdq.response.FailedNode;
import dev.mqttdq.response.FleetDayResponse;
import dev.mqttdq.response.FleetResponse;
import dev.mqttdq.response.ListenerView;
import dev.mqttdq.response.MessagePage;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.QueueProblem;
import dev.mqttdq.response.ReplayStatus;
import dev.mqttdq.response.StatusResponse;
import dev.mqttdq.response.TailResponse;
import dev.mqttdq.response.TopResponse;
import dev.mqttdq.response.Verification;
import dev.mqttdq.response.messages.Counted;
import dev.mqttdq.response.messages.Imported;
import dev.mqttdq.response.messages.Resent;
import dev.mqttdq.response.queue.ClientActivity;
import dev.mqttdq.response.queue.ClientList;
import dev.mqttdq.response.queue.DeliveryView;
import dev.mqttdq.response.queue.GroupView;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.response.queue.QueuePage;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.status.Pause;
import dev.mqttdq.status.Warning;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.testkit.Javadoc;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.Separators;
import tools.jackson.core.util.Separators.Spacing;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsonFormatVisitors.JsonObjectFormatVisitor;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The documents about snapshots and series say what the code does. {@code mvn test -Dtest=ApiDocumentsTest
 * -Ddocuments.write=true} writes them anew.
 */
class ApiDocumentsTest {

    private static final Path DESCRIPTION = Path.of("src/main/resources/api/openapi.json");
    private static final Path PAGE = Path.of("docs/reference/metrics.md");
    private static final Path DASHBOARD = Path.of("grafana/dashboard.json");

    private static final Pattern TABLE = Pattern.compile("(?s)(<!-- series -->\n).*?(<!-- /series -->)");

    private static final Map<Class<?>, String> SCHEMAS = Map.ofEntries(
            Map.entry(BridgeSnapshot.class, "BridgeDetail"),
            Map.entry(BridgeFinding.class, "BridgeFinding"),
            Map.entry(BufferSnapshot.class, "BufferDetail"),
            Map.entry(ConnectorSnapshot.class, "ConnectorDetail"),
            Map.entry(QueueStats.class, "QueueStats"),
            Map.entry(QueueFinding.class, "QueueFinding"),
            Map.entry(QueueProblem.class, "QueueProblem"),
            Map.entry(QueueGroups.Group.class, "QueueGroup"),
            Map.entry(GroupView.class, "GroupView"),
            Map.entry(GroupView.Outcome.class, "Outcome"),
            Map.entry(DeliveryView.class, "Delivery"),
            Map.entry(ClientList.class, "ClientList"),
            Map.entry(ClientActivity.class, "ClientActivity"),
            Map.entry(ClientActivity.Refused.class, "ClientRefusal"),
            Map.entry(ClientList.Client.class, "Client"),
            Map.entry(FailedNode.class, "FailedNode"),
            Map.entry(BatchStats.class, "BatchStats"),
            Map.entry(Pause.class, "Pause"),
            Map.entry(Warning.class, "SourceWarning"),
            Map.entry(BridgeSnapshot.Losing.class, "Losing"),
            Map.entry(ListenerView.class, "Listener"),
            Map.entry(ListenerView.Connection.class, "ListenerConnection"),
            Map.entry(ListenerView.LastRefusal.class, "ListenerRefusal"),
            Map.entry(ListenerView.RefusedLogin.class, "RefusedLogin"),
            Map.entry(ClusterStatus.class, "Cluster"),
            Map.entry(StatusResponse.class, "Status"),
            Map.entry(QueuePage.class, "QueuePage"),
            Map.entry(QueueGroups.class, "QueueGroups"),
            Map.entry(MessagePage.class, "Messages"),
            Map.entry(MessageView.class, "Message"),
            Map.entry(Verification.class, "Verification"),
            Map.entry(TopResponse.class, "TopTopics"),
            Map.entry(TailResponse.class, "Tail"),
            Map.entry(FleetResponse.class, "Fleet"),
            Map.entry(FleetResponse.SiteRow.class, "Site"),
            Map.entry(FleetDayResponse.class, "FleetDay"),
            Map.entry(ReplayStatus.class, "Replay"),
            Map.entry(Counted.class, "Counted"),
            Map.entry(Imported.class, "Imported"),
            Map.entry(Resent.class, "Resent"),
            Map.entry(Deleted.class, "Deleted"));

    private static final JsonMapper JSON = JsonMapper.builder().build();
    private static final ObjectWriter PRETTY = JSON.writer()
            .with(new DefaultPrettyPrinter(Separators.createDefaultInstance()
                            .withObjectNameValueSpacing(Spacing.AFTER)
                            .withObjectEmptySeparator("")
                            .withArrayEmptySeparator(""))
                    .withArrayIndenter(new DefaultIndenter("  ", "\n"))
                    .withObjectIndenter(new DefaultIndenter("  ", "\n")));

    @Test
    void openApiDocumentHasEverySnapshotField() throws IOException {
        JsonNode description = JSON.readTree(Files.readString(DESCRIPTION));
        SCHEMAS.forEach((type, name) -> describe(type, (ObjectNode) description.at("/components/schemas/" + name)));
        QueueSchemas.describe(description.withObject("/components/schemas"));
        ArrayNode reasons = description
                .withArray("/components/schemas/BridgeDetail/properties/drop_by_reason/propertyNames/enum")
                .removeAll();
        DropReason.ofBridges().forEach(reason -> reasons.add(reason.label()));
        // A bridge that keeps no copies responds with this field alone.
        description.withArray("/components/schemas/Replay/required").removeAll().add("enabled");
        // Only a tail omits it, and its messages have a schema of their own.
        description.withArray("/components/schemas/Message/required").insert(0, "id");
        examples()
                .forEach(example -> ((ObjectNode)
                                description.at("/components/schemas/" + SCHEMAS.get(example.getClass())))
                        .putArray("examples")
                        .add(JSON.<JsonNode>valueToTree(example)));

        expect(DESCRIPTION, pretty(description));
    }

    /** Of each type whose fields are described, during an outage. */
    private static List<Object> examples() throws IOException {
        Instant since = Instant.parse("2026-01-15T10:12:00Z");
        BridgeSnapshot bridge = BridgeSnapshotBuilder.bridge("to-cloud")
                .counters(12_400, 9_800, 9_790, 10)
                .dropped(Map.of(DropReason.EXPIRED, 10L))
                .retried(Map.of("connection_lost", 22L))
                .buffer(BridgeSnapshotBuilder.bufferRow(0, true, false, 2_578, 901_120, 1L << 30, 340_000, null))
                .disconnected("connection failed: Connection refused")
                .outlook(since, since.plus(Duration.ofHours(9)), null, 12L << 30)
                .build();
        try (FakeQueues queues = new FakeQueues()) {
            QueueStats queue =
                    queues.create(FakeQueues.queue("orders", "orders/#")).stats();
            return List.of(bridge, bridge.buffers().get(0), bridge.connectors().get(0), queue);
        }
    }

    /** Leaves what a type does not tell: patterns, limits and names of reasons. */
    private static void describe(Class<?> type, ObjectNode schema) {
        JsonNode before = schema.path("properties").deepCopy();
        ObjectNode properties = schema.putObject("properties");
        ArrayNode required = schema.putArray("required");
        JSON.acceptJsonFormatVisitor(type, new JsonFormatVisitorWrapper.Base() {
            @Override
            public JsonObjectFormatVisitor expectObjectFormat(JavaType object) {
                return new JsonObjectFormatVisitor.Base(getContext()) {
                    @Override
                    public void optionalProperty(BeanProperty property) {
                        ObjectNode field = properties.putObject(property.getName());
                        if (before.path(property.getName()) instanceof ObjectNode known) {
                            field.setAll(known);
                        }
                        describe(property.getType(), field);
                        describe(
                                property.getMember().getDeclaringClass(),
                                property.getMember().getName(),
                                field);
                        if (mayBeAbsent(type, property)) {
                            return;
                        }
                        required.add(property.getName());
                        if (isNullable(property)) {
                            allowNull(field);
                        }
                    }
                };
            }
        });
    }

    private static boolean mayBeAbsent(Class<?> type, BeanProperty property) {
        JsonInclude inclusion = property.getAnnotation(JsonInclude.class);
        if (inclusion == null) {
            inclusion = type.getAnnotation(JsonInclude.class);
        }
        if (inclusion == null) {
            return false;
        }
        return switch (inclusion.value()) {
            case NON_NULL -> isNullable(property);
            case NON_EMPTY, NON_DEFAULT -> true;
            default -> false;
        };
    }

    private static void allowNull(ObjectNode field) {
        if (field.has("$ref")) {
            ArrayNode either = field.putArray("anyOf");
            either.addObject().set("$ref", field.remove("$ref"));
            either.addObject().put("type", "null");
        } else {
            String type = field.path("type").asString();
            field.putArray("type").add(type).add("null");
        }
    }

    private static void describe(Class<?> type, String name, ObjectNode field) {
        boolean isComponent = Stream.of(type.getRecordComponents())
                .anyMatch(component -> component.getName().equals(name));
        String description = isComponent ? Javadoc.ofComponent(type, name) : Javadoc.ofMethod(type, name);
        if (!description.isEmpty()) {
            field.put("description", description.replaceAll("\\.$|\\{@code ((?:[^{}]|\\{\\w+})*)}", "$1"));
        }
    }

    private static void describe(JavaType javaType, ObjectNode field) {
        Class<?> type = javaType.getRawClass();
        if (type == int.class || type == Integer.class) {
            field.put("type", "integer").putIfAbsent("minimum", field.numberNode(0));
        } else if (type == long.class || type == Long.class) {
            count(field);
        } else if (type == double.class) {
            field.put("type", "number");
        } else if (SCHEMAS.containsKey(type)) {
            field.put("$ref", "#/components/schemas/" + SCHEMAS.get(type)).retain("$ref", "description");
        } else if (type.isRecord()) {
            describe(type, field.put("type", "object"));
        } else if (type == boolean.class) {
            field.put("type", "boolean");
        } else if (type.isEnum()) {
            field.put("type", "string").set("enum", JSON.valueToTree(type.getEnumConstants()));
        } else if (type == List.class) {
            describeItems(javaType.getContentType(), field.put("type", "array").withObjectProperty("items"));
        } else if (type == Map.class) {
            field.put("type", "object");
            // A map with fixed keys lists them as properties.
            if (!field.has("properties")) {
                describe(javaType.getContentType(), field.withObjectProperty("additionalProperties"));
            }
        } else {
            field.put("type", "string");
        }
    }

    /** Keeps a handwritten schema for items without a type, and for the messages of a tail. */
    private static void describeItems(JavaType type, ObjectNode items) {
        boolean untyped = type.hasRawClass(Object.class) || type.hasRawClass(JsonNode.class);
        if (!untyped && !items.path("$ref").asString("").endsWith("/DeliveredMessage")) {
            describe(type, items);
        }
    }

    private static void count(ObjectNode field) {
        field.put("type", "integer").put("format", "int64").putIfAbsent("minimum", field.numberNode(0));
    }

    private static boolean isNullable(BeanProperty property) {
        return property.getMember().getAnnotated() instanceof Method method
                && method.getAnnotatedReturnType().isAnnotationPresent(Nullable.class);
    }

    @Test
    void theMonitoringPageHasEverySeries() throws IOException {
        String table = Series.ALL.stream()
                .map(series -> "| `%s` | %s | %s |\n"
                        .formatted(
                                series.name(), String.join(", ", series.each().labels()), series.help()))
                .collect(Collectors.joining("", "| Series | Labels | Description |\n|---|---|---|\n", ""));
        String page = Files.readString(PAGE);
        assertThat(page).containsPattern(TABLE);

        expect(PAGE, TABLE.matcher(page).replaceFirst("$1" + Matcher.quoteReplacement(table) + "$2"));
    }

    /** A range query keeps showing its last value after the service has died. */
    @Test
    void everyPanelHasAUnitAndEveryTileShowsThePresent() throws IOException {
        assertThat(JSON.readTree(Files.readString(DASHBOARD)).path("panels").findParents("targets"))
                .isNotEmpty()
                .allSatisfy(panel -> {
                    assertThat(panel.at("/fieldConfig/defaults/unit").asString(""))
                            .isNotEmpty();
                    assertThat(panel.at("/targets/0/instant").asBoolean(false))
                            .isEqualTo(panel.path("type").asString().equals("stat"));
                });
    }

    private static String pretty(JsonNode tree) {
        return PRETTY.writeValueAsString(tree) + "\n";
    }
}
