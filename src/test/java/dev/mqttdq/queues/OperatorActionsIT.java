package dev.mqttdq.queues;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** An operator's import, export, search, resend or rename loses nothing, and each answer names its cause. */
@Tag("slow")
@Tag("ci")
class OperatorActionsIT {

    @TempDir
    static Path directory;

    private static ServiceProcess service;
    private static int port;

    @BeforeAll
    static void start() {
        port = Ports.free();
        service = ServiceProcess.builder("operator-actions", directory.resolve("data"))
                .property("mqtt-dq.node-name", "ship-7")
                .config("""
                        remotes.cloud.server = "127.0.0.1:%d"
                        bridges {
                          site { source = listener, remote = cloud, filter_topic = "site/#", remote_topic = "ships/${node}/${topic}" }
                          shore { source = listener, remote = cloud, filter_topic = "shore/#" }
                        }
                        listener {
                          address = "127.0.0.1"
                          port = %d
                          allow_anonymous = true
                          rules = [{ allow = true, topics = ["$queue/first/#", "$queue/taken/#", "$queue/work/#", "$queue/told/#"] }]
                        }
                        """.formatted(Ports.free(), port))
                .start()
                .awaitReady();
    }

    @AfterAll
    static void stop() {
        service.close();
    }

    @Test
    void anImportSkipsAKeyThatHasANewerValue() throws IOException {
        create("state", "\"is_lastvalue\": true, \"key_expression\": \"message.topic\"");
        cli(0, "send", "state", "state/valve", "NEW");
        String file = file(
                "state",
                line("state/valve", "OLD", 60)
                        + line("state/pump", "older", 90)
                        + line("state/pump", "on", 60)
                        + line("state/pump", "late", 80));

        assertThat(cli(3, "import", "state", file))
                .contains("Imported 2 of 4", "Skipped 2 whose key has a newer value");

        assertThat(payloads("state", "waiting")).containsExactly("NEW", "on");
    }

    @Test
    void aFullQueueRefusesASentMessage() {
        create("full", "\"is_lastvalue\": false, \"limits\": {\"max_message_count\": 1}");
        cli(0, "send", "full", "full/a", "job");

        assertThat(cli(1, "send", "full", "full/a", "another")).contains("HTTP 409", "limits.max_message_count");

        assertThat(payloads("full", "waiting")).containsExactly("job");
    }

    @Test
    void aFullLastValueQueueAcceptsANewValueOfAKey() {
        create(
                "values",
                "\"is_lastvalue\": true, \"key_expression\": \"message.topic\", \"limits\": {\"max_message_count\": 1}");
        cli(0, "send", "values", "values/a", "1");

        cli(0, "send", "values", "values/a", "2");

        assertThat(payloads("values", "waiting")).containsExactly("2");
    }

    @Test
    void aResendFillsOnlyTheRoomThatIsLeft() {
        create("work", "\"is_lastvalue\": false, \"max_deliveries\": 1, \"limits\": {\"max_message_count\": 2}");
        try (WireClient worker = WireClient.mqtt5(port, "worker")) {
            worker.subscribe("$queue/work");
            for (String job : List.of("bad 1", "bad 2")) {
                cli(0, "send", "work", "work/a", job);
                worker.puback(worker.nextPublish(), 0x80);
            }
            service.queues().await("work", counts -> counts.dropped() == 2 && counts.messages() == 0);
        }
        service.queues().await("work", counts -> counts.subscribers() == 0);
        cli(0, "send", "work", "work/a", "waiting");

        assertThat(cli(3, "resend", "work")).contains("Resent 1 of 2", "1 stay dead letters");
        assertThat(cli(1, "resend", "work")).contains("HTTP 409", "Nothing was resent");

        assertThat(payloads("work", "waiting")).containsExactly("waiting", "bad 1");
        assertThat(payloads("work", "dead")).containsExactly("bad 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"$queue/first/first/pump/#", "first/pump/#"})
    void aDeviceKeepsTheFirstNameThroughTwoRenames(String filter) {
        create("first", "\"consumers\": \"devices\", \"group_levels\": 2, \"is_lastvalue\": false");
        try (WireClient device = WireClient.mqtt5(port, "pump")) {
            device.subscribe(filter);
            rename("first", "second");
            rename("second", "third");

            cli(0, "send", "third", "first/pump/cmd", "open");

            assertThat(WireClient.text(device.nextPublish())).isEqualTo("open");
        } finally {
            service.queues().delete("third");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"$queue/taken/taken/pump/#", "taken/pump/#"})
    void aDeviceFollowsAFormerNameToANewQueueAndBack(String filter) {
        String settings = "\"consumers\": \"devices\", \"group_levels\": 2, \"is_lastvalue\": false";
        create("taken", settings);
        try (WireClient device = WireClient.mqtt5(port, "pump")) {
            device.subscribe(filter);
            rename("taken", "renamed");

            service.queues().takeOver("taken", "taken/#", "\"source\": \"listener\", " + settings);
            cli(0, "send", "taken", "taken/pump/cmd", "new");
            MqttPublishMessage command = device.nextPublish();
            assertThat(WireClient.text(command)).isEqualTo("new");
            device.puback(command, 0);

            service.queues().delete("taken");
            cli(0, "send", "renamed", "taken/pump/cmd", "back");
            assertThat(WireClient.text(device.nextPublish())).isEqualTo("back");
        } finally {
            service.queues().delete("renamed");
        }
    }

    @Test
    void outcomesFollowARenamedQueue() {
        service.queues().createRegular("history", "#", "\"source\": \"(none)\"");
        create(
                "told",
                "\"consumers\": \"devices\", \"group_levels\": 2, \"is_lastvalue\": false, \"outcome_queue\": \"history\"");
        cli(0, "send", "told", "told/pump/cmd", "open");
        cli(0, "delete", "told", "--topic=#");
        service.queues().await("history", counts -> counts.messages() == 1);

        rename("told", "retold");
        service.queues()
                .takeOver(
                        "told",
                        "told/#",
                        "\"source\": \"listener\", \"consumers\": \"devices\", \"group_levels\": 2, \"is_lastvalue\": false, \"outcome_queue\": \"history\"");

        assertThat(rest("/queue/retold/group?group=told/pump").path("outcomes")).hasSize(1);
        assertThat(rest("/queue/told/group?group=told/pump").path("outcomes")).isEmpty();
    }

    @Test
    void anEmptyFileIsNoSuccess() throws IOException {
        assertThat(cli(1, "import", "shore", file("empty", "\n"))).contains("has no messages");
    }

    @Test
    void joinedFilesAreImportedWholeOrNotAtAll() throws IOException {
        create("joined", "\"is_lastvalue\": false");
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int second = 0;
        for (String payload : List.of("1", "2")) {
            second = bytes.size();
            try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
                gzip.write(line("joined/a", payload, 1).getBytes(StandardCharsets.UTF_8));
            }
        }
        byte[] damaged = bytes.toByteArray();
        damaged[second] = 0;

        assertThat(cli(
                        1,
                        "import",
                        "joined",
                        Files.write(directory.resolve("damaged.gz"), damaged).toString()))
                .contains("a joined part is damaged", "Nothing was imported");
        cli(
                0,
                "import",
                "joined",
                Files.write(directory.resolve("whole.gz"), bytes.toByteArray()).toString());

        assertThat(payloads("joined", "waiting")).containsExactly("1", "2");
    }

    @Test
    void anExportCannotControlATerminal() throws IOException {
        create("escapes", "\"is_lastvalue\": false");
        cli(0, "import", "escapes", file("escapes", line("escapes/\\u009b\\u007f", "\\u202e", 1)));

        assertThat(cli(0, "export", "escapes")).contains("escapes/\\u009B\\u007F", "\"payload\":\"\\u202E\"");
    }

    @Test
    void anImportWarnsOfOtherRemoteTopics() throws IOException {
        cli(0, "import", "site", file("reading", line("site/carried", "21", 1)));
        Path export = directory.resolve("carried.ndjson");
        cli(0, "export", "site", "--topic=site/carried", "--output=" + export);

        assertThat(export)
                .content()
                .contains("\"site\":\"ship-7\",\"bridge\":\"site\",\"remote_topic\":\"ships/ship-7/site/carried\"");
        assertThat(cli(0, "import", "shore", export.toString()))
                .contains(
                        "under other topics than bridge site at ship-7: site/carried instead of ships/ship-7/site/carried");
        assertThat(cli(0, "import", "site", export.toString())).doesNotContain("warning");
    }

    @Test
    void aContinuedImportStoresNoLineTwice() throws IOException {
        create("continued", "\"is_lastvalue\": false");
        String first = line("continued/a", "1", 1);
        cli(0, "import", "continued", file("part", first), "--id=stopped");

        assertThat(cli(0, "import", "continued", file("whole", first + line("continued/a", "2", 1)), "--id=stopped"))
                .contains("Imported 1 of 2", "Skipped 1 that were imported before");
        assertThat(payloads("continued", "waiting")).containsExactly("1", "2");
    }

    @Test
    void takingAFormerNameNeedsConsent() {
        create("original", "\"is_lastvalue\": false");
        create("intruder", "\"is_lastvalue\": false");
        rename("original", "successor");
        String renaming = "/queue/intruder/rename?to=original";
        String definition = "{\"name\": \"original\", \"topic_filter\": \"t\"}";

        assertThat(service.queues().send("POST", "/queues", definition).statusCode())
                .isEqualTo(409);
        assertThat(service.queues().send("POST", renaming, "").body()).contains("successor was named original");
        assertThat(service.queues().exists("original")).isFalse();
        assertThat(service.queues()
                        .send("POST", renaming + "&take_over=true", "")
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void aSharedDeadLetterQueueReturnsEachLetterToItsOwnQueue() {
        service.queues().createRegular("morgue", "#", "\"source\": \"(none)\"");
        for (String name : List.of("billing", "shipping")) {
            create(name, "\"is_lastvalue\": false, \"dead_letter_queue\": \"morgue\"");
            cli(0, "send", name, name + "/order", name);
            cli(0, "send", name, name + "/order", "newer");
            service.queues().send("PATCH", "/queue/" + name, "{\"limits\": {\"max_message_count\": 1}}");
        }
        service.queues().await("morgue", counts -> counts.messages() == 2);
        rename("billing", "invoices");
        service.queues().send("PATCH", "/queue/invoices", "{\"limits\": {\"max_message_count\": 2}}");

        assertThat(cli(3, "resend", "morgue", "--forwarded")).contains("Resent 1 of 2", "limits.max_message_count");

        assertThat(payloads("invoices", "waiting")).containsExactly("newer", "billing");
        assertThat(payloads("morgue", "waiting")).containsExactly("shipping");
        assertThat(cli(0, "find", "morgue", "--topic=billing/order")).contains("cannot be found: 1 resent.");
    }

    @Test
    void aSearchByTheRemoteTopicNamesTheSourceTopic() throws IOException {
        cli(0, "import", "site", file("sought", line("site/sought", "21", 1)));

        assertThat(cli(0, "find", "site", "--topic=ships/+/site/sought")).contains("Search for site/sought");
    }

    @Test
    void aSearchTellsAnExportedMessageFromOneThatNeverExisted() {
        create("moved", "\"is_lastvalue\": false");
        assertThat(cli(0, "find", "moved", "--topic=moved/a"))
                .contains("No stored message matches")
                .doesNotContain("exported");
        cli(0, "send", "moved", "moved/a", "job");
        cli(0, "export", "moved", "--remove", "--output=" + directory.resolve("moved.ndjson"));
        service.queues().await("moved", counts -> counts.messages() == 0);

        assertThat(cli(0, "find", "moved", "--topic=moved/a")).contains("1 exported");
        assertThat(cli(0, "find", "moved", "--topic=other/a")).contains("It receives no such topic, only moved/#");
    }

    @Test
    void aSearchWithoutANameCoversEveryBridgeAndQueue() throws IOException {
        create("haystack", "\"is_lastvalue\": false");
        cli(0, "send", "haystack", "haystack/a", "needle");
        cli(0, "import", "shore", file("needle", line("shore/a", "needle", 1)));

        assertThat(cli(0, "find", "--contains=needle"))
                .containsPattern("(?s)^NAME .*\nshore .*shore/a.*\n\\$queue/haystack .*haystack/a");
    }

    private static void create(String name, String fields) {
        service.queues().create(name, name + "/#", "\"source\": \"listener\", " + fields);
    }

    private static void rename(String name, String to) {
        assertThat(service.queues()
                        .send("POST", "/queue/" + name + "/rename?to=" + to, "")
                        .statusCode())
                .isEqualTo(200);
    }

    private static JsonNode rest(String path) {
        return ServiceProcess.parse(service.queues().send("GET", path, ""));
    }

    private static List<String> payloads(String queue, String state) {
        return rest("/queue/" + queue + "/messages?state=" + state)
                .path("messages")
                .valueStream()
                .map(message -> message.path("payload").asString())
                .toList();
    }

    private static String line(String topic, String payload, int ageSeconds) {
        return "{\"topic\":\"%s\",\"payload\":\"%s\",\"encoding\":\"text\",\"qos\":1,\"time\":\"%s\"}\n"
                .formatted(topic, payload, Instant.now().minusSeconds(ageSeconds));
    }

    private static String file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text).toString();
    }

    private static String cli(int exitCode, String... arguments) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        Map<String, String> environment = Map.of(
                "SERVER_PORT", "" + service.port(),
                "SPRING_SECURITY_USER_NAME", StatusApi.USERNAME,
                "SPRING_SECURITY_USER_PASSWORD", StatusApi.PASSWORD);
        String[] line =
                Stream.concat(Stream.of("messages"), Stream.of(arguments)).toArray(String[]::new);
        int actual = new CommandLine(InputStream.nullInputStream(), out, out, environment::get).run(line);
        String output = bytes.toString(StandardCharsets.UTF_8);
        assertThat(actual).as(output).isEqualTo(exitCode);
        return output;
    }
}
