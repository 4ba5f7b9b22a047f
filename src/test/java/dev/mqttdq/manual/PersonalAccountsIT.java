package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.api.Browser;
import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.UserShell;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Creates personal accounts with the commands of the security page, and uses them. */
@RequiresPrograms({"bash", "mosquitto", "mosquitto_passwd"})
@Tag("slow")
@Tag("ci")
class PersonalAccountsIT {

    private static final ManualPage PAGE =
            ManualPage.read(Path.of("docs/operations/security.md")).section("Personal accounts");

    /** Answers the two prompts with the name and a suffix. */
    private static final String TYPING = """
            mosquitto_passwd() { command mosquitto_passwd "$@" <<<"${!#}-pw"$'\\n'"${!#}-pw"; }
            """;

    private static final Map<String, String> FILE_VARIABLES = new HashMap<>();

    @TempDir
    static Path directory;

    private static Mosquitto broker;
    private static ServiceProcess service;
    private static UserShell shell;

    private record Result(int exitCode, String output) {}

    @BeforeAll
    static void start() throws Exception {
        broker = Mosquitto.started();
        shell = new UserShell(directory, Map.of());
        runAsRoot(PAGE.blocks("sh").get(0));
        ServiceProcess.Builder builder =
                ServiceProcess.builder("accounts", directory.resolve("data")).config("""
                        local.server = "%s"
                        remotes.cloud.server = "%1$s"
                        bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "up/${topic}" }
                        """.formatted(broker.address()));
        local(PAGE.blocks("ini").get(0))
                .lines()
                .map(line -> line.split("=", 2))
                .forEach(variable -> FILE_VARIABLES.put(variable[0], variable[1]));
        FILE_VARIABLES.forEach(builder::env);
        service = builder.start().awaitReady();
        service.status().awaitOk("up");
    }

    @AfterAll
    static void stop() {
        shell.close();
        service.close();
        broker.close();
    }

    private static String local(String block) {
        return block.replace("/etc/mqtt-dq", directory.toString()).replace("chgrp mqtt-dq", "chgrp $(id -g)");
    }

    private static void runAsRoot(String block) throws Exception {
        shell.run(TYPING + local(block));
    }

    private static Result cli(String user, String command) {
        return cli(user, command, new ByteArrayOutputStream());
    }

    private static Result cli(String user, String command, ByteArrayOutputStream output) {
        Map<String, String> variables = new HashMap<>(FILE_VARIABLES);
        variables.put("SERVER_PORT", "" + service.port());
        variables.put("SPRING_SECURITY_USER_NAME", user);
        variables.put("SPRING_SECURITY_USER_PASSWORD", user + "-pw");
        PrintStream stream = new PrintStream(output, true, StandardCharsets.UTF_8);
        int exitCode =
                new CommandLine(InputStream.nullInputStream(), stream, stream, variables::get).run(command.split(" "));
        return new Result(exitCode, output.toString(StandardCharsets.UTF_8));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request, String user, String password) {
        String login = Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
        return service.exchange(request.setHeader("Authorization", "Basic " + login));
    }

    private static int statusCode(String user, String password) {
        return send(service.restRequest("/bridges"), user, password).statusCode();
    }

    private static List<String> audit() {
        return service.json("/audit")
                .path("changes")
                .valueStream()
                .map(entry -> entry.path("user").asString() + " "
                        + entry.path("action").asString())
                .toList();
    }

    /** Runs a test that edits the operators' file, and restores the file. */
    private static void withRestoredFile(Executable test) throws Throwable {
        Path file = directory.resolve("operators");
        byte[] before = Files.readAllBytes(file);
        try {
            test.execute();
        } finally {
            Files.write(file, before);
            await().until(() -> statusCode("bob", "bob-pw") == 200);
        }
    }

    @Test
    void theAuditLogTellsOperatorsApart() {
        assertThat(cli("alice", "pause up").exitCode()).isZero();
        assertThat(cli("bob", "resume up").exitCode()).isZero();

        assertThat(audit()).startsWith("bob POST /bridges/up/resume", "alice POST /bridges/up/pause");
    }

    @Test
    void aViewerReadsButChangesNothingOnEitherPort() {
        HttpRequest.Builder refresh =
                service.managementRequest("/actuator/refresh").POST(HttpRequest.BodyPublishers.noBody());

        assertThat(cli("carol", "status").output()).contains("up");
        assertThat(send(service.managementRequest("/actuator/info"), "carol", "carol-pw")
                        .statusCode())
                .isEqualTo(200);
        assertThat(cli("carol", "pause up").output()).contains("lacks permission");
        assertThat(send(refresh, "carol", "carol-pw").statusCode()).isEqualTo(403);
    }

    @Test
    void removingALineLocksOutOnlyThatPersonAndEndsTheirTail() throws Throwable {
        ByteArrayOutputStream tailed = new ByteArrayOutputStream();
        FutureTask<Result> tail = new FutureTask<>(() -> cli("bob", "tail up", tailed));
        new Thread(tail).start();
        try (Publisher publisher = Publisher.to(broker)) {
            await().until(() -> {
                publisher.publish("devices/7", 0);
                return tailed.toString(StandardCharsets.UTF_8).contains("devices/7");
            });
        }

        withRestoredFile(() -> {
            runAsRoot(PAGE.blocks("sh").get(1));

            assertThat(tail.get(1, TimeUnit.MINUTES).output()).contains("Authentication failed");
            assertThat(statusCode("bob", "bob-pw")).isEqualTo(401);
            assertThat(statusCode("alice", "alice-pw")).isEqualTo(200);
            assertThat(statusCode("carol", "carol-pw")).isEqualTo(200);
            assertThat(statusCode(StatusApi.USERNAME, StatusApi.PASSWORD)).isEqualTo(200);
        });
    }

    @Test
    void aChangedPasswordReplacesTheCachedOne() throws Throwable {
        assertThat(statusCode("bob", "bob-pw")).isEqualTo(200);

        withRestoredFile(() -> {
            shell.run("mosquitto_passwd -b operators bob renewed");

            await().until(() -> statusCode("bob", "renewed") == 200);
            assertThat(statusCode("bob", "bob-pw")).isEqualTo(401);
        });
    }

    @Test
    void aFileCannotRedefineTheBuiltInOperator() throws Throwable {
        withRestoredFile(() -> {
            shell.run("mosquitto_passwd -b operators " + StatusApi.USERNAME + " taken-over");
            await().until(() -> cli("alice", "status").output().contains("cannot redefine"));

            assertThat(statusCode(StatusApi.USERNAME, "taken-over")).isEqualTo(401);
            assertThat(statusCode(StatusApi.USERNAME, StatusApi.PASSWORD)).isEqualTo(200);
        });
    }

    @Test
    void aRefusalDoesNotRevealWhetherANameExists() {
        HttpResponse<String> known = send(service.restRequest("/bridges"), "alice", "wrong");
        HttpResponse<String> unknown = send(service.restRequest("/bridges"), "nobody", "wrong");

        assertThat(known.statusCode()).isEqualTo(unknown.statusCode()).isEqualTo(401);
        assertThat(known.body()).isEqualTo(unknown.body());
    }

    @Test
    void aDamagedLineIsReportedWithoutItsHash() throws Throwable {
        Path empty = Files.writeString(directory.resolve("checked.conf"), "defaults = v2");
        Path archive = directory.resolve("diagnostics.zip");
        String warning = directory + "/operators): line 3 has no supported hash";

        withRestoredFile(() -> {
            Files.writeString(directory.resolve("operators"), "dave:$7$101$cut\n", StandardOpenOption.APPEND);

            await().until(() -> cli("carol", "status").output().contains(warning));
            assertThat(cli("alice", "check " + empty).output())
                    .contains(warning)
                    .doesNotContain("$7$");
            assertThat(cli("alice", "diagnostics -o " + archive).exitCode()).isZero();
        });

        StringBuilder content = new StringBuilder();
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive))) {
            while (zip.getNextEntry() != null) {
                content.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        assertThat(content).contains(warning).doesNotContain("$7$");
    }

    @Test
    void theWebUiShowsTheAccountAndItsRole() throws Exception {
        Browser.assumeThere();

        Browser.run("accounts.mjs", service.port(), "alice", "alice-pw", name -> "");

        assertThat(audit()).startsWith("bob POST /bridges/up/resume", "alice POST /bridges/up/pause");
    }
}
