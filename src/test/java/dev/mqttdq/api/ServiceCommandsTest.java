package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.bridge.BridgeSnapshotBuilder;
import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.testkit.Ports;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import tools.jackson.databind.json.JsonMapper;

/** The commands that call the REST API. */
@ApiTest
@Tag("slow")
@Tag("ci")
class ServiceCommandsTest {

    @Autowired
    private FakeBridges bridges;

    @Autowired
    private FakeOperations operations;

    @Autowired
    private FakeQueues queues;

    @Autowired
    private FakeConfiguration configuration;

    @LocalServerPort
    private int port;

    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private String password = ApiTest.PASSWORD;

    @BeforeEach
    void oneBridgeAndOneQueue() {
        configuration.isFine();
        bridges.are(
                BridgeSnapshotBuilder.healthy("to-cloud").counters(10, 8, 7, 1).build());
        operations.startAnew();
        queues.startAnew();
        queues.create(FakeQueues.queue("orders", "orders/#"));
    }

    @Test
    void statusPrintsTablesOrJson() {
        assertThat(run("status", ExitCode.OK))
                .containsPattern("(?m)^to-cloud +ok +2 +7 +1 +0 +- +- +-$")
                .containsPattern("orders +0");

        bridges.are(BridgeSnapshotBuilder.bridge("down")
                .buffer(4)
                .disconnected("refused")
                .build());
        assertThat(JsonMapper.shared()
                        .readTree(run("status --json", ExitCode.REMAINS))
                        .at("/bridges/0/status")
                        .asString())
                .isEqualTo("disconnected");
    }

    @Test
    void statusShowsBacklogAgeAndEstimates() {
        Instant now = Instant.now();
        bridges.are(BridgeSnapshotBuilder.bridge("to-cloud")
                .buffer(BridgeSnapshotBuilder.bufferRow(0, true, false, 5, 700, 1_000, 340_000, null))
                .connected(0, 0)
                .outlook(
                        now,
                        now.plus(Duration.ofMinutes(51 * 60 + 30)),
                        now.plus(Duration.ofHours(27).plusMinutes(30)),
                        0)
                .build());

        assertThat(run("status", ExitCode.OK))
                .containsPattern("OLDEST +DRAINED-IN +FULL-IN")
                .containsPattern("5m40s +1d3h +2d3h");
    }

    @Test
    void tailReportsMissedMessages() throws Exception {
        ApplicationMessage large =
                new ApplicationMessage("a", new byte[5_000], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
        FutureTask<String> tail = new FutureTask<>(() -> run("tail to-cloud --count=200 --json", ExitCode.OK));
        new Thread(tail).start();
        await().until(() -> {
            IntStream.range(0, 1_000)
                    .forEach(number -> operations.tap("to-cloud").delivered(large));
            return tail.isDone();
        });

        assertThat(tail.get().lines())
                .hasSize(200)
                .allMatch(line -> line.contains("\"size\":5000") && line.contains("\"truncated\":true"));
        assertThat(err.toString(StandardCharsets.UTF_8)).containsPattern("missed \\d+ messages");
    }

    @Test
    void topAndTailRejectBadInput() {
        assertThat(run("top --seconds=0", ExitCode.OK)).startsWith("Delivered ");
        assertThat(run("top --seconds=0m0s", ExitCode.OK)).startsWith("Delivered ");
        run("top to-cloud --by=size", ExitCode.INVALID);
        run("top to-cloud --limit=0", ExitCode.INVALID);
        run("tail to-cloud --topic=a/#/b", ExitCode.INVALID);
        run("tail absent", ExitCode.INVALID);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .containsSubsequence("bytes or messages", "limit must be", "topic may contain", "Bridge not found");
    }

    @Test
    void pausesAndResumes() {
        assertThat(run("pause to-cloud", ExitCode.OK)).startsWith("Paused bridge to-cloud.");
        assertThat(run("resume to-cloud --json", ExitCode.OK))
                .isEqualToIgnoringWhitespace("{\"bridge\":\"to-cloud\",\"paused\":false}");
        assertThat(operations.calls()).containsExactly("pause to-cloud", "resume to-cloud");
        run("pause orders --queue", ExitCode.OK);
        assertThat(run("queues show orders", ExitCode.OK)).containsPattern("paused +true");
        run("resume orders --queue", ExitCode.OK);
        assertThat(run("queues show orders", ExitCode.OK)).doesNotContain("paused");
        run("pause absent", ExitCode.INVALID);
    }

    @Test
    void aQueueGetsTheWarningsOfAFile() {
        run("queues create week week/* data_retention_period=7", ExitCode.OK);
        run("queues update week ack_timeout=30", ExitCode.OK);

        assertThat(err.toString(StandardCharsets.UTF_8))
                .containsOnlyOnce("data_retention_period has no unit and is read as 7 milliseconds")
                .contains("topic_filter has a '*'", "ack_timeout has no unit");
    }

    @Test
    void listsGroupsInPages() {
        assertThat(run("queues groups orders --search=valve", ExitCode.OK))
                .containsPattern("(?m)^devices/valve +2 .* 0$")
                .doesNotContain("pump");

        // The first group has an empty name.
        String cursor = Responses.JSON
                .readTree(run("queues groups orders --limit=1 --json", ExitCode.OK))
                .at("/meta/cursor")
                .asString();
        assertThat(run("queues groups orders --limit=1 --cursor=" + cursor, ExitCode.OK))
                .contains("pump")
                .doesNotContain("valve");
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("More groups follow");
    }

    @Test
    void managesQueues() {
        run("queues create jobs jobs/# is_lastvalue=false max_deliveries=5", ExitCode.OK);
        run("queues update jobs limits.max_message_count=1000", ExitCode.OK);
        run("queues rename jobs tasks", ExitCode.OK);
        assertThat(run("queues show tasks", ExitCode.OK))
                .containsPattern("max_deliveries +5")
                .containsPattern("limits.max_message_count +1000")
                .containsPattern("is_lastvalue +false");
        assertThat(JsonMapper.shared()
                        .readTree(run("queues list --json", ExitCode.OK))
                        .findValuesAsString("name"))
                .containsExactly("orders", "tasks");

        run("queues update tasks max_deliveries=0", ExitCode.INVALID);
        run("queues update tasks max_deliveries", ExitCode.USAGE);
        queues.does(
                "orders",
                new QueueStats(1, 2, 3, 4_500, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, true, null, 0, List.of(), 0, 0, 0, 0, 0));
        run("queues delete orders", ExitCode.INVALID);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .containsSubsequence("max_deliveries", "KEY=VALUE", "Pass --force");
        run("queues delete orders --force", ExitCode.OK);
        run("queues delete tasks", ExitCode.OK);
        assertThat(run("queues list", ExitCode.OK).lines()).hasSize(1);
    }

    @Test
    void listsExportsAndResendsAcrossPages() {
        deadLetters(450, "hung_up 3 0 x");

        assertThat(run("messages list to-cloud --dead --limit=300", ExitCode.OK).lines())
                .hasSize(301)
                .last()
                .asString()
                .endsWith("a?b    hung_up");
        assertThat(run("messages export to-cloud --dead", ExitCode.OK).lines()).hasSize(450);
        assertThat(run("messages resend to-cloud --topic=other", ExitCode.OK)).startsWith("Resent 0 of 0");
        assertThat(run("messages resend to-cloud --id=0-7", ExitCode.OK)).startsWith("Resent 1 of 1");
        assertThat(run("messages resend to-cloud", ExitCode.OK)).startsWith("Resent 449 of 449");
        assertThat(run("messages list orders --queue --dead --json", ExitCode.OK))
                .isEqualToIgnoringWhitespace("[]");
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("More messages match", "Exported 450");
    }

    @Test
    void failuresNameTheirCause() {
        deadLetters(1_100, "hung_up 3 0 x");
        deadLetters(1, "unreadable");
        run("messages export to-cloud --dead", ExitCode.INVALID);
        run("messages list absent", ExitCode.INVALID);
        run("status --url=http://127.0.0.1:" + Ports.free(), ExitCode.UNREACHABLE);
        run("status --url=localhost", ExitCode.USAGE);
        password = "wrong";
        run("status", ExitCode.UNREACHABLE);

        assertThat(err.toString(StandardCharsets.UTF_8))
                .containsSubsequence(
                        "export is incomplete",
                        "Bridge not found",
                        "Cannot reach",
                        "http[s]://",
                        "Authentication failed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"backlog.ndjson", "backlog.ndjson.gz"})
    void carriesABacklogInAFile(String name, @TempDir Path directory) {
        IntStream.range(0, 3).forEach(number -> queue("a/" + number));
        Path file = directory.resolve(name);

        assertThat(run("messages export to-cloud --remove --output=" + file, ExitCode.OK))
                .startsWith("Removed 3 of 3");
        assertThat(operations.waitingQueue().due()).isEmpty();
        operations.startAnew();
        assertThat(run("messages import to-cloud " + file + " --from-line=2", ExitCode.OK))
                .startsWith("Imported 2 of 2");

        assertThat(operations.waitingQueue().texts()).containsExactly("a/1", "a/2");
    }

    @Test
    void anExportThatFailsRemovesNothingAndLeavesNoFile(@TempDir Path directory) {
        deadLetters(1_100, "hung_up 3 0 x");
        deadLetters(1, "unreadable");

        run("messages export to-cloud --dead --remove --output=" + directory.resolve("dead"), ExitCode.INVALID);

        assertThat(operations.deadLetters().count()).isEqualTo(1_101);
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void anExportNeverReplacesAFile(@TempDir Path directory) throws IOException {
        queue("a");
        Path file = Files.writeString(directory.resolve("backlog"), "the only copy");

        run("messages export to-cloud --remove --output=" + file, ExitCode.INVALID);

        assertThat(file).hasContent("the only copy");
        assertThat(operations.waitingQueue().due()).hasSize(1);
    }

    @Test
    void aBadLineInALaterPartImportsNothing(@TempDir Path directory) throws IOException {
        queue("a".repeat(1_000));
        String line = run("messages export to-cloud", ExitCode.OK);
        Path file = Files.writeString(directory.resolve("cut"), line.repeat(1_000) + line.substring(0, 50));

        run("messages import to-cloud " + file, ExitCode.INVALID);

        assertThat(err.toString(StandardCharsets.UTF_8)).contains("Line 1001: ", "truncated", "Nothing was imported");
        assertThat(operations.waitingQueue().due()).hasSize(1);
    }

    private void queue(String topic) {
        operations.waitingQueue().append(topic, topic.getBytes(StandardCharsets.UTF_8));
    }

    private void deadLetters(int count, String note) {
        ApplicationMessage message =
                new ApplicationMessage("a\nb", new byte[0], Qos.AT_LEAST_ONCE, false, 0, MessageProperties.NONE);
        IntStream.range(0, count).forEach(number -> operations.refused(message, note));
    }

    private String run(String command, int exitCode) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Map<String, String> variables = Map.of(
                "SERVER_PORT",
                "" + port,
                "SPRING_SECURITY_USER_NAME",
                ApiTest.USER,
                "SPRING_SECURITY_USER_PASSWORD",
                password);
        int actual = new CommandLine(
                        InputStream.nullInputStream(), new PrintStream(out), new PrintStream(err), variables::get)
                .run(command.split(" "));
        assertThat(actual).as("%s: %s", command, err).isEqualTo(exitCode);
        return out.toString(StandardCharsets.UTF_8);
    }
}
