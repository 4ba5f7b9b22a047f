package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.QueueProblem;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.StatusResponse;
import dev.mqttdq.response.queue.GroupView;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.UserShell;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The view of a device and the actions on it, at each of two instances on Kafka. */
@Tag("system")
@Tag("kafka")
class DeviceSupportIT {

    private static List<QueueNode> nodes = List.of();

    @BeforeAll
    static void start(@TempDir Path directory) {
        UnaryOperator<ServiceProcess.Builder> options = builder -> builder.inside()
                .property("mqtt-dq.viewer.username", "desk")
                .property("mqtt-dq.viewer.password", "desk");
        nodes = QueueNode.cluster(
                directory, "127.0.0.1:" + Ports.free(), Map.of("support-a", options, "support-b", options));
        nodes.forEach(node -> node.configure("""
                declare {
                  commands { source = listener, topic_filter = "d/+/cmd", is_lastvalue = false, consumers = devices, outcome_queue = history }
                  history { source = listener, topic_filter = "history/#", is_lastvalue = false, group_levels = 2 }
                  small {
                    source = listener, topic_filter = "s/+", is_lastvalue = false, group_levels = 2
                    limits.max_group_message_count = 1, dead_letter_limits = true, outcome_queue = missing
                  }
                }
                listener.rules = [{ allow = true, topics = ["$queue/#", "#"] }, { allow = true, publish = true, topics = ["s/+"] }]
                listener.users { one = "{noop}secret", two = "{noop}secret" }
                """));
        for (QueueNode node : nodes) {
            for (String queue : List.of("commands", "history", "small")) {
                QueueNode.ownerFirst(List.of(node), queue);
                node.queues().awaitConnected(queue);
            }
        }
    }

    @AfterAll
    static void stop() {
        nodes.forEach(QueueNode::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void showsAndHandlesADeviceThatIsConnectedToTheOtherInstance(int asked) {
        QueueNode node = nodes.get(asked);
        String id = "pump-" + asked;
        String topic = "d/" + id + "/cmd";
        List.of("first", "second", "third").forEach(text -> cli(node, 0, "messages", "send", "commands", topic, text));
        try (WireClient device = WireClient.mqtt5(nodes.get(1 - asked).awaitListener(), id)) {
            device.subscribe("$queue/commands/" + topic);
            device.puback(device.nextPublish(), 0);
            device.nextPublish();

            GroupView view = await().until(
                            () -> view(node, "commands", id),
                            now -> !now.outcomes().isEmpty());
            assertThat(view.warnings()).isEmpty();
            assertThat(view.messages()).extracting(MessageView::payload).containsExactly("second", "third");
            assertThat(view.connections()).extracting("clientid").containsExactly(id);
            assertThat(view(node, "commands", "pump").connections()).isEmpty();
            assertThat(cli(node, 0, "queues", "group", "commands", id))
                    .containsPattern("second +1 +in flight to " + id)
                    .containsPattern("first +acknowledged +1 +" + id);
            assertThat(asViewer(node, "GET", "/queue/commands/group?group=" + id)
                            .body())
                    .contains("acknowledged")
                    .doesNotContain("first", "second");
            assertThat(cli(
                            node,
                            0,
                            "messages",
                            "delete",
                            "commands",
                            "--id=" + view.messages().get(0).id()))
                    .contains("Deleted 0 of 1", "Pass --inflight");

            assertThat(cli(node, 0, "messages", "delete", "commands", "--topic=" + topic, "--inflight"))
                    .contains("Deleted 2 messages", "Cancelled in flight: 1.");
            cli(node, 0, "disconnect", id);

            assertThat(device.nextDisconnect())
                    .as("the cancellation has not released the third")
                    .isEqualTo(0x98);
            assertThat(cli(node, 1, "disconnect", id)).contains("not connected");
        }
        await().untilAsserted(() -> assertThat(view(node, "commands", id).outcomes())
                .extracting(GroupView.Outcome::outcome)
                .containsExactly("deleted", "deleted", "acknowledged"));
    }

    @Test
    void theStatusOfEachInstanceListsACriticalQueueFirst() {
        QueueNode first = nodes.get(0);
        first.queues().createRegular("waiting", "w/#", """
                "source": "listener", "when_full": "wait", "limits": {"max_message_count": 1}""");
        try {
            cli(first, 0, "messages", "send", "waiting", "w/1", "job");
            await().untilAsserted(() -> assertThat(nodes).allSatisfy(node -> {
                StatusResponse status = Responses.read(node.process().json("/status"), StatusResponse.class);
                assertThat(status.status()).isEqualTo("ok");
                assertThat(status.queueProblems())
                        .extracting(problem -> problem.queue() + " " + problem.severity())
                        .startsWith("waiting critical");
            }));
        } finally {
            first.queues().delete("waiting");
        }
    }

    @Test
    void aPausedQueueExplainsAWaitingGroupAtEachInstanceButIsNoProblem() {
        nodes.get(0).queues().send("POST", "/queue/history/pause", "");
        try {
            await().untilAsserted(() -> assertThat(nodes).allSatisfy(node -> {
                assertThat(cli(node, 0, "queues", "group", "history", "a")).contains("Problem of the queue: paused");
                StatusResponse status = Responses.read(node.process().json("/status"), StatusResponse.class);
                assertThat(status.status()).isEqualTo("ok");
                assertThat(status.queueProblems())
                        .extracting(QueueProblem::queue)
                        .doesNotContain("history");
            }));
        } finally {
            nodes.get(0).queues().send("POST", "/queue/history/resume", "");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void showsTheRefusalsAndTheLastConnectionAtTheOtherInstance(int asked) {
        QueueNode node = nodes.get(asked);
        int port = nodes.get(1 - asked).awaitListener();
        String id = "refused-" + asked;
        assertThat(cli(node, 0, "queues", "group", "commands", id)).contains("Nothing is known of " + id);

        try (WireClient wrong = WireClient.open(port)) {
            wrong.connect(connect -> connect.clientId("x").username(id).password(new byte[1]));
        }
        try (WireClient device = WireClient.mqtt5(port, id)) {
            device.subscribe("typo/" + id);
            assertThat(view(node, "commands", id).connections())
                    .extracting("clientid")
                    .containsExactly(id);
        }

        await().untilAsserted(() -> assertThat(cli(node, 0, "queues", "group", "commands", id))
                .containsPattern("login +" + id + " .*bad credentials")
                .containsPattern("subscribe .* typo/" + id)
                .contains("Last disconnect: 2")
                .doesNotContain("Nothing is known"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void anOutcomeNamesTheUserAtAnyInstance(int instance) {
        String id = "user-" + instance;
        send("{'topic': 'd/" + id + "/cmd', 'payload': ''}");
        try (WireClient device = WireClient.connected(
                nodes.get(instance).awaitListener(),
                connect -> connect.clientId(id).username("one").password("secret".getBytes(StandardCharsets.UTF_8)))) {
            device.subscribe("d/" + id + "/cmd");
            device.puback(device.nextPublish(), 0);

            await().untilAsserted(
                            () -> assertThat(view(nodes.get(0), "commands", id).outcomes())
                                    .extracting(GroupView.Outcome::username)
                                    .containsExactly("one"));
        }
    }

    @Test
    void anOutcomeShowsItsCorrelationData() {
        send("{'topic': 'd/job/cmd', 'payload': '', 'properties': {'correlation_data': 'am9iLTc='}}");
        cli(nodes.get(0), 0, "messages", "delete", "commands", "--topic=d/job/cmd");

        await().untilAsserted(() -> assertThat(cli(nodes.get(1), 0, "queues", "group", "commands", "job"))
                .containsPattern("deleted .* job-7"));
    }

    @Test
    void aClientIdOfSeveralUsersNeedsTheUser() {
        try (WireClient one = login(0, "one");
                WireClient two = login(1, "two")) {
            assertThat(cli(nodes.get(0), 1, "disconnect", "firmware")).contains("Several users");
            two.ping();

            cli(nodes.get(0), 0, "disconnect", "firmware", "--username=two");

            two.awaitClose();
            one.ping();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "POST, /queue/commands/messages",
        "DELETE, /queue/commands/messages?id=0-0&inflight=true",
        "DELETE, /clients?clientid=a"
    })
    void aViewerMayNotAct(String method, String path) {
        assertThat(nodes)
                .allSatisfy(node ->
                        assertThat(asViewer(node, method, path).statusCode()).isEqualTo(403));
    }

    @Test
    void eachInstanceReturnsTheIdOfASentMessage() {
        Map<String, String> payloadById = new ConcurrentHashMap<>();
        IntStream.range(0, 10).parallel().forEach(i -> {
            HttpResponse<String> response = nodes.get(i % 2)
                    .queues()
                    .send("POST", "/queue/commands/messages", "{\"topic\": \"d/ids/cmd\", \"payload\": \"" + i + "\"}");
            assertThat(response.statusCode()).isEqualTo(204);
            payloadById.put(response.headers().firstValue("X-Message-Id").orElseThrow(), String.valueOf(i));
        });

        assertThat(view(nodes.get(0), "commands", "ids").messages())
                .hasSize(10)
                .allSatisfy(message -> assertThat(payloadById).containsEntry(message.id(), message.payload()));
    }

    @Test
    void aSentMessageKeepsItsBytesAndProperties() {
        String properties = """
                {"message_expiry_interval":600,"content_type":"x","response_topic":"r","correlation_data":"AQI=",\
                "user_properties":[{"key":"k","value":"v"}]}""";
        send("{'topic': 'd/binary/cmd', 'payload': '/wA=', 'encoding': 'base64', 'properties': " + properties + "}");

        assertThat(nodes.get(1)
                        .queues()
                        .send("GET", "/queue/commands/group?group=d/binary", "")
                        .body())
                .contains(properties, "/wA=");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "null | JSON object",
                "[ | JSON object",
                "{'payload': ''} | topic: is required",
                "{'topic': 'd/a/cmd'} | payload: is required",
                "{'topic': 'other', 'payload': ''} | d/+/cmd",
                "{'topic': 'd/+/cmd', 'payload': ''} | + or #",
                "{'topic': 'd/\\n/cmd', 'payload': ''} | control characters",
                "{'topic': 'd/a/cmd', 'payload': {}} | payload: unknown field, or wrong type",
                "{'topic': 'd/a/cmd', 'payload': '', 'expiry': 5} | expiry: unknown field",
                "{'topic': 'd/a/cmd', 'payload': '?', 'encoding': 'base64'} | must be Base64",
                "{'topic': 'd/a/cmd', 'payload': '', 'properties': {'message_expiry_interval': 0}} | must be 1 to",
                "{'topic': 'd/a/cmd', 'payload': '', 'properties': {'user_properties': [{'key': 'k'}]}} | value: is required"
            })
    void anInvalidMessageIsRefusedWithItsCause(String body, String cause) {
        HttpResponse<String> response = send(body);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains(cause);
    }

    @Test
    void aMistakenGroupAndAMissingOutcomeQueueAreNamed() {
        QueueNode node = nodes.get(0);

        assertThat(cli(node, 1, "queues", "group", "commands", "d/a/cmd")).contains("first 2 levels");
        assertThat(cli(node, 1, "queues", "group", "commands", "#")).contains("without wildcards");
        assertThat(view(node, "commands", "x/a").warnings())
                .containsExactly("The groups of this queue have the form d/+");
        assertThat(view(node, "small", "a").warnings())
                .containsExactly("Cannot read queue missing: Message queue not found");
    }

    @Test
    @RequiresPrograms({"bash", "python3"})
    void aTerminalAsksBeforeDeletingAnIdThatIsInBothLists(@TempDir Path directory) throws Exception {
        QueueNode node = nodes.get(0);
        try (WireClient backend = WireClient.mqtt5(node.awaitListener(), "backend")) {
            for (String topic : List.of("s/a", "s/b", "s/b")) {
                backend.publish(topic, "x", 1, 1);
                assertThat(backend.nextReply(MqttMessageType.PUBACK, 1)).isZero();
            }
        }
        await().until(() -> view(node, "small", "b").deadLetters().size() == 1);
        String script = """
                export -f java mqtt-dq
                echo %s | python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' bash -c 'mqtt-dq messages delete small --id=0-0'
                """;

        try (UserShell shell = new UserShell(directory, environment(node))) {
            assertThat(shell.run(script.formatted("n")))
                    .contains("0-0 is a queued message (s/a) and a dead letter (s/b)", "Nothing was changed");
            assertThat(shell.run(script.formatted("y"))).contains("Deleted 0-0: s/a");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void carriesADevicesBacklogThroughEitherInstance(int asked, @TempDir Path directory) {
        QueueNode node = nodes.get(asked);
        String topic = "d/carried-" + asked + "/cmd";
        String file = directory.resolve("backlog").toString();
        // Together they exceed the body of any other forwarded request.
        List<String> payloads = List.of("a".repeat(700_000), "b".repeat(700_000));
        payloads.forEach(payload -> cli(node, 0, "messages", "send", "commands", topic, payload));

        assertThat(cli(node, 0, "messages", "export", "commands", "--topic=" + topic, "--output=" + file, "--remove"))
                .contains("Removed 2 of 2");
        assertThat(cli(node, 0, "messages", "import", "commands", file)).contains("Imported 2 of 2");

        assertThat(cli(node, 0, "messages", "find", "commands", "--topic=" + topic, "--contains=bb")
                        .lines())
                .filteredOn(line -> line.contains(topic))
                .singleElement()
                .asString()
                .contains("waiting");
        await().untilAsserted(() -> assertThat(
                        view(node, "commands", "carried-" + asked).outcomes())
                .extracting(GroupView.Outcome::outcome)
                .containsExactly("exported", "exported"));
    }

    private static WireClient login(int node, String user) {
        return WireClient.connected(
                nodes.get(node).awaitListener(),
                connect -> connect.clientId("firmware")
                        .username(user)
                        .password("secret".getBytes(StandardCharsets.UTF_8)));
    }

    private static HttpResponse<String> send(String json) {
        return nodes.get(0).queues().send("POST", "/queue/commands/messages", json.replace('\'', '"'));
    }

    private static GroupView view(QueueNode node, String queue, String group) {
        return Responses.read(
                ServiceProcess.parse(node.queues().send("GET", "/queue/" + queue + "/group?group=" + group, "")),
                GroupView.class);
    }

    private static HttpResponse<String> asViewer(QueueNode node, String method, String path) {
        String credentials = Base64.getEncoder().encodeToString("desk:desk".getBytes(StandardCharsets.UTF_8));
        return node.process()
                .exchange(node.process()
                        .apiRequest(path)
                        .header("Authorization", "Basic " + credentials)
                        .method(method, HttpRequest.BodyPublishers.noBody()));
    }

    private static Map<String, String> environment(QueueNode node) {
        return Map.of(
                "MQTT_DQ_URL",
                "http://127.0.0.1:" + node.process().port(),
                "SPRING_SECURITY_USER_NAME",
                StatusApi.USERNAME,
                "SPRING_SECURITY_USER_PASSWORD",
                StatusApi.PASSWORD);
    }

    private static String cli(QueueNode node, int exitCode, String... arguments) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        int actual = new CommandLine(InputStream.nullInputStream(), out, out, environment(node)::get).run(arguments);
        String output = bytes.toString(StandardCharsets.UTF_8);
        assertThat(actual).as(output).isEqualTo(exitCode);
        return output;
    }
}
