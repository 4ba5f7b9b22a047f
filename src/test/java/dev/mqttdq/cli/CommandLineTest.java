package dev.mqttdq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class CommandLineTest {

    private static final String GOOD = """
            remotes.cloud.server = "cloud.example.com"
            bridges {
              all { remote = cloud, filter_topic = "#", remote_topic = "fwd/${topic}", buffer_pool_size = 6 }
              devices { remote = cloud, filter_topic = "devices/+", remote_topic = "d", enable = false }
            }
            """;

    @TempDir
    Path directory;

    private String in = "";
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void checksValidFile() throws Exception {
        assertThat(run("check", file(GOOD))).isEqualTo(ExitCode.OK);

        assertThat(text(out)).endsWith("is valid (bridges: 2, remotes: 1)\n");
        assertThat(text(err)).startsWith("warning: bridges.all.buffer_pool_size is not a multiple of pool_size");
    }

    @Test
    void readsAFileAsAnotherSite() throws Exception {
        String file = file(GOOD.replace("fwd/", "${node}/"));

        assertThat(run("route", "--node", "plant-7", file, "a")).isEqualTo(ExitCode.OK);
        assertThat(text(out)).contains("topic plant-7/a");
        assertThat(run("check", file, "--node", "plant-7")).isEqualTo(ExitCode.OK);
        assertThat(run("check", file, "--node", "plant/#")).isEqualTo(ExitCode.USAGE);
        assertThat(run("check", "--help")).isEqualTo(ExitCode.OK);
        assertThat(text(out)).contains("Value of ${node}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--strict",
                "--bridge=up",
                "--complete=",
                "--complete=today --status=ok",
                "--complete=today --remove=a"
            })
    void fleetRefusesOptionsThatItWouldIgnore(String options) throws Exception {
        assertThat(run(("fleet " + options).split(" ", -1))).isEqualTo(ExitCode.USAGE);
        assertThat(text(err)).containsPattern("^--(complete|bridge and --strict) (need|cannot)");
    }

    @Test
    void warnsOfInsecureConnections() throws Exception {
        assertThat(run("check", file("""
                        local { server = l, username = u, password = p }
                        remotes.here { server = "127.0.0.1", username = u, password = p }
                        remotes.a { server = "mqtt://h", username = u, password = p }
                        remotes.b { server = h, ssl { enable = true, verify = verify_none } }
                        remotes.c { server = h, ssl.enable = true, username = u, password = p }
                        """))).isEqualTo(ExitCode.OK);

        assertThat(text(err).lines())
                .satisfiesExactly(
                        line -> assertThat(line).startsWith("warning: local.password is sent in plain text"),
                        line -> assertThat(line).startsWith("warning: remotes.a.password is sent in plain text"),
                        line -> assertThat(line).startsWith("warning: remotes.b.ssl.verify is verify_none"));
    }

    @Test
    void reportsAllProblems() throws Exception {
        assertThat(run("check", file(GOOD + "bridges.all.pool_size = 0\nremote {a=1}")))
                .isEqualTo(ExitCode.INVALID);

        assertThat(text(err).lines())
                .containsExactly(
                        directory.resolve("c.conf") + " is not valid:",
                        "  - remote.a: unknown key, the nearest known one is 'remotes'",
                        "  - bridges.all.pool_size: must be an integer of at least 1, not '0'");
        assertThat(text(out)).isEmpty();
    }

    @Test
    void reportsAMissingFile() {
        assertThat(run("check", directory.resolve("none").toString())).isEqualTo(ExitCode.INVALID);

        assertThat(text(err)).contains("must name a file that exists");
    }

    @Test
    void printsTheRouteOfATopic() throws Exception {
        assertThat(run("route", file(GOOD), "devices/1")).isEqualTo(ExitCode.OK);

        assertThat(text(out).lines())
                .hasSize(2)
                .anySatisfy(line -> assertThat(line)
                        .matches("all: partition [0-5], connector [0-3], remote cloud \\(cloud\\.example\\.com:1883\\),"
                                + " topic fwd/devices/1"))
                .anySatisfy(line -> assertThat(line).startsWith("devices (disabled): "));
    }

    @Test
    void printsTheRoutesOfTheManualsLevelExamples() throws Exception {
        ManualPage page = ManualPage.read(Path.of("docs/bridges/routing.md"));
        String[] command = page.blocks("sh").get(0).strip().split(" ");
        String settings = page.blocks("hocon").stream()
                .filter(block -> block.contains("${topic.3}"))
                .findFirst()
                .orElseThrow();

        assertThat(run(command[1], file(settings), command[3])).isEqualTo(ExitCode.OK);

        assertThat(text(out)).isEqualTo(page.blocks("text").get(0));
    }

    @Test
    void printsTheWayOfTheManualsReply() throws Exception {
        ManualPage page = ManualPage.read(Path.of("docs/bridges/requests-and-replies.md"));
        String[] command = page.blocks("sh").get(0).strip().split(" ");
        command[2] = file(page.blocks("hocon").get(0));

        assertThat(run(Arrays.copyOfRange(command, 1, command.length))).isEqualTo(ExitCode.OK);

        assertThat(text(out)).isEqualTo(page.blocks("text").get(0));
    }

    @Test
    void saysThatNoBridgeForwardsAReply() throws Exception {
        run("route", file(GOOD), "devices/1", "--response-topic", "replies/1");

        assertThat(text(out)).contains("Response Topic replies/1 (unchanged); no bridge forwards the reply");
    }

    @Test
    void saysThatATopicLacksALevel() throws Exception {
        run("route", file(GOOD.replace("fwd/${topic}", "fwd/${topic.3}")), "a/b");

        assertThat(text(out)).contains("dead letter: its topic has no level 3");
    }

    @Test
    void checksAFileThatIsNamedAsForTheService() throws Exception {
        assertThat(run("check", "--config=" + file(GOOD))).isEqualTo(ExitCode.OK);
        assertThat(run("check", "--json", "--config", file(GOOD))).isEqualTo(ExitCode.OK);
    }

    @Test
    void reportsATopicWithoutARoute() throws Exception {
        assertThat(run("route", file(GOOD), "$SYS/x")).isEqualTo(ExitCode.OK);

        assertThat(text(out)).isEqualTo("no bridge matches $SYS/x\n");
    }

    @Test
    void namesTheSourceAtWhichATopicMatches() throws Exception {
        String file = file("""
                remotes.cloud.server = "cloud.example.com"
                bridges.down { source = cloud, remote = local, filter_topic = "site/cmd/#", remote_topic = "${topic}" }
                queues.declare.jobs { source = cloud, topic_filter = "site/#" }
                """);

        assertThat(run("route", file, "site/cmd/open")).isEqualTo(ExitCode.OK);

        assertThat(text(out)).isEqualTo("""
                no bridge matches site/cmd/open
                bridge down matches it at the source cloud; give cloud as the third argument
                queue jobs matches it at the source cloud; give cloud as the third argument
                """);
    }

    @Test
    void importsTheConnectionsOfMosquitto() throws Exception {
        Path included = Files.createDirectory(directory.resolve("conf.d"));
        Files.writeString(included.resolve("b.conf"), """
                topic status
                topic "" out 1 here there
                topic x/# in 0 odd- ""
                topic y/# out 0 odd- ""
                # what follows concerns another connection
                connection 2nd one
                address b.example.com c.example.com:1884
                topic # both 2
                cleansession true
                bridge_protocol_version mqttv311
                """);
        String mosquitto = file("""
                # comment
                listener 1885 127.0.0.1
                persistence true
                connection cloud
                address cloud.example.com:8883
                bridge_cafile /etc/ssl/ca.pem
                remote_username site
                remote_password a "b" $c
                keepalive_interval 30
                notifications false
                topic devices/# out 1 "" site7/
                topic alarms/# out 2 "" site7/
                topic cmd/# in 1 "" site7/
                include_dir conf.d
                """);

        assertThat(run("import", mosquitto)).isEqualTo(ExitCode.OK);

        String imported = text(out);
        assertThat(imported)
                .contains(
                        "server = \"localhost:1885\"",
                        "filter_topic = [\"devices/#\", \"alarms/#\"]",
                        "c.conf:10: notifications false: notify.state_topic with notify.state_remote",
                        "c.conf:11: topic devices/# out 1 \"\" site7/: forwarded with up to QoS 2",
                        "strip_prefix = \"odd-y/\"",
                        "fallback_servers = [\"c.example.com:1884\"]",
                        "b.conf:10: bridge_protocol_version mqttv311: WARNING: MQTT 5 is tried first")
                .doesNotContain("password a \"b\"");
        Configuration configuration = ConfigurationLoader.ofFile(Path.of(file(imported)), null, name -> null);
        assertThat(configuration.remotes()).containsOnlyKeys("cloud", "2nd-one");
        assertThat(configuration.remotes().get("cloud"))
                .extracting(remote -> remote.password().value())
                .isEqualTo("a \"b\" $c");
        assertThat(Route.of(configuration, "alarms/1", "local"))
                .extracting(Route::bridge, Route::remoteTopic)
                .contains(tuple("cloud-out", "site7/alarms/1"), tuple("2nd-one-out", "alarms/1"));
        assertThat(Route.of(configuration, "here", "local"))
                .extracting(Route::remoteTopic)
                .contains("there");
        assertThat(Route.of(configuration, "site7/cmd/1", "cloud"))
                .extracting(Route::bridge, Route::remoteTopic)
                .containsExactly(tuple("cloud-in", "cmd/1"));
        assertThat(Route.of(configuration, "x/1", "cloud"))
                .extracting(Route::remoteTopic)
                .containsExactly("odd-x/1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "connection a\ntopic # sideways", "connection a\ntopic # out 3", "include_dir none"})
    void rejectsAFileWithoutMosquittoBridges(String text) throws Exception {
        assertThat(run("import", file(text))).isEqualTo(ExitCode.INVALID);

        assertThat(text(err)).startsWith("cannot import ");
        assertThat(text(out)).isEmpty();
    }

    @Test
    void hashesThePasswordOfAConsumer() {
        in = "s3cret\n";

        assertThat(run("hash")).isEqualTo(ExitCode.OK);

        String hash = text(out).strip();
        assertThat(PasswordEncoderFactories.createDelegatingPasswordEncoder().matches("s3cret", hash))
                .isTrue();
        assertThat(hash).startsWith("{bcrypt}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "\n",
                "a password of more than the 72 bytes that bcrypt looks at, which would be cut off unseen\n"
            })
    void refusesPasswordsThatCannotBeHashed(String given) {
        in = given;

        assertThat(run("hash")).isEqualTo(ExitCode.USAGE);
        assertThat(text(out)).isEmpty();
    }

    @Test
    void printsUsageOnInvalidArguments() throws Exception {
        assertThat(run("check")).isEqualTo(ExitCode.USAGE);
        assertThat(run("route", file(GOOD))).isEqualTo(ExitCode.USAGE);
        assertThat(run("route", file(GOOD), "a/#")).isEqualTo(ExitCode.USAGE);
        assertThat(run("drain", "--deadline=0")).isEqualTo(ExitCode.USAGE);
        assertThat(run("drain", "--deadline=soon")).isEqualTo(ExitCode.USAGE);
        assertThat(run("drain", "--deadline=2d")).isEqualTo(ExitCode.USAGE);
        assertThat(run("drain", "--port=65536")).isEqualTo(ExitCode.USAGE);
        assertThat(run("drain", "--password=x")).isEqualTo(ExitCode.USAGE);
        assertThat(run("chekc", "x")).isEqualTo(ExitCode.USAGE);
        assertThat(text(err)).contains("unknown command 'chekc'; did you mean 'check'?");
        assertThat(text(out)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"check", "drain", "chekc", "help", "--help", "-h", "version", "--version", "start"})
    void startsNoServiceForAnythingButSettings(String argument) {
        assertThat(CommandLine.isCommand(argument, "--if-leaving")).isTrue();
        assertThat(CommandLine.isCommand("--server.port=1")).isFalse();
        assertThat(CommandLine.isCommand()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--url=http://localhost:1 status",
                "--url http://localhost:1 stauts",
                "--url=http://localhost:1",
                "--json status",
                "--config=c.conf check",
                "--config c.conf version",
                "--config=c.conf -h"
            })
    void startsNoServiceIfOptionsPrecedeACommand(String arguments) {
        assertThat(CommandLine.isCommand(arguments.split(" "))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--config status", "--config=status", "--config c.conf --debug", "--port=1 stray"})
    void stillStartsTheServiceWithoutACommand(String arguments) {
        assertThat(CommandLine.isCommand(arguments.split(" "))).isFalse();
    }

    @Test
    void acceptsOptionsBeforeTheCommand() throws Exception {
        assertThat(run("--strict", "check", file(GOOD))).isEqualTo(ExitCode.INVALID);
        assertThat(text(err)).contains("which --strict does not allow");

        String url = "http://127.0.0.1:" + Ports.free();
        assertThat(run("--url=" + url, "status")).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(run("--url", url, "messages", "list", "a")).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(text(err).lines()).filteredOn(line -> line.contains(url)).hasSize(2);
    }

    @Test
    void explainsOptionsThatFitNoCommand() throws Exception {
        assertThat(run("--config=" + file(GOOD), "check")).isEqualTo(ExitCode.USAGE);
        assertThat(run("--url=http://user:hunter2@localhost")).isEqualTo(ExitCode.USAGE);

        assertThat(text(err))
                .contains("--config applies only to the service", "Expected a command")
                .doesNotContain("hunter2");
    }

    @Test
    void anUnsetVariableIsAWarning() throws Exception {
        String file = file("remotes.a { server = \"mqtts://h\", username = u, password = \"${EMQXDQ_ABSENT}\" }");

        assertThat(run("check", file)).isEqualTo(ExitCode.OK);
        assertThat(text(err)).startsWith("warning: remotes.a.password").doesNotContain("error");
        assertThat(run("check", "--strict", file)).isEqualTo(ExitCode.INVALID);
    }

    @Test
    void printsHelpAndVersion() {
        assertThat(run("--help")).isEqualTo(ExitCode.OK);
        assertThat(text(out)).contains("--mqtt-dq.config-file=FILE", "route", "Exit codes");
        assertThat(run("help", "route")).isEqualTo(ExitCode.OK);
        assertThat(text(out)).containsIgnoringWhitespaces("FILE TOPIC [BROKER]");
        out.reset();

        assertThat(run("version")).isEqualTo(ExitCode.OK);
        assertThat(text(out)).matches("mqtt-dq \\S+ \\(commit \\S+\\)\n");
        assertThat(text(err)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"check", "route", "import", "hash", "drain", "status", "messages", "messages export", "version"})
    void everyCommandHasHelp(String command) {
        assertThat(run((command + " --help").split(" "))).isEqualTo(ExitCode.OK);
        assertThat(text(out)).startsWith("Usage: mqtt-dq " + command);
    }

    @Test
    void generatesShellCompletion() {
        assertThat(run("generate-completion")).isEqualTo(ExitCode.OK);
        assertThat(text(out)).contains("complete -F", "--strict", "resend");
    }

    @Test
    void strictCheckFailsOnWarnings() throws Exception {
        assertThat(run("check", "--strict", file(GOOD))).isEqualTo(ExitCode.INVALID);
        assertThat(run("check", file("remotes.a.server = h"), "--strict")).isEqualTo(ExitCode.OK);
    }

    @Test
    void checksPropertiesOnRequest() throws Exception {
        assertThat(run("check", file(GOOD), "--with-environment", "--mqtt-dq.bridges.all.pool_size=0"))
                .isEqualTo(ExitCode.INVALID);
        assertThat(text(err)).contains("bridges.all.pool_size");
        assertThat(run("check", file(GOOD), "--strikt")).isEqualTo(ExitCode.USAGE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"check --with-environment", "migrate"})
    void explainsInvalidSpringYamlWithoutQuotingIt(String command) throws Exception {
        Path yaml = Files.writeString(directory.resolve("application.yaml"), "a: 1\npassword: hunter2: x\n");
        String[] arguments = Stream.concat(
                        Stream.of(command.split(" ")),
                        Stream.of(file(GOOD), "--spring.config.additional-location=" + yaml))
                .toArray(String[]::new);

        assertThat(run(arguments)).isEqualTo(ExitCode.INVALID);
        assertThat(text(err))
                .contains("application.yaml", "line 2 must be valid YAML: unexpected ':'")
                .doesNotContain("hunter2", "Exception");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-x/1", "@x"})
    void routesTopicsThatLookLikeOptions(String topic) throws Exception {
        assertThat(run("route", file(GOOD), topic)).isEqualTo(ExitCode.OK);
        assertThat(text(out)).contains("fwd/" + topic);
    }

    @Test
    void importWritesUtf8InAnyLocale() throws Exception {
        PrintStream ascii = new PrintStream(out, true, StandardCharsets.US_ASCII);
        new CommandLine(InputStream.nullInputStream(), ascii, ascii, name -> null)
                .run("import", file("connection a\naddress h\ntopic tür/#"));

        assertThat(text(out)).contains("tür/#");
    }

    @Test
    void aFailedWriteFailsTheCommand() throws Exception {
        PrintStream closed = new PrintStream(out, true, StandardCharsets.UTF_8);
        closed.close();
        CommandLine commands = new CommandLine(
                InputStream.nullInputStream(),
                closed,
                new PrintStream(err, true, StandardCharsets.UTF_8),
                name -> null);

        assertThat(commands.run("import", file("connection a\naddress h\ntopic a/#")))
                .isEqualTo(ExitCode.INVALID);
        assertThat(text(err)).contains("Cannot write to standard output");
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    @EnabledOnOs(OS.LINUX)
    void aClosedPipeIsNoFailureButAFullDiskIs() throws Exception {
        ProcessBuilder help = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                MqttDqApplication.class.getName(),
                "--help");

        Process piped = help.start();
        piped.getInputStream().close();
        assertThat(piped.errorReader().lines()).noneMatch(line -> line.contains("Cannot write"));
        assertThat(piped.waitFor()).isZero();

        Process full = help.redirectOutput(new File("/dev/full")).start();
        assertThat(full.errorReader().lines()).anyMatch(line -> line.contains("Cannot write"));
        assertThat(full.waitFor()).isEqualTo(ExitCode.INVALID);
    }

    @Test
    void checkPrintsJson() throws Exception {
        assertThat(checkJson(ExitCode.OK, file(GOOD), "--strict=false")
                        .at("/warnings/0")
                        .asString())
                .contains("buffer_pool_size");
        assertThat(checkJson(ExitCode.INVALID, file(GOOD), "--strict").get("problems"))
                .isEmpty();
        assertThat(checkJson(ExitCode.INVALID, file(GOOD + "bridges.all.pool_size = 0"), "--strict=false")
                        .at("/problems/0/key")
                        .asString())
                .isEqualTo("bridges.all.pool_size");
        assertThat(checkJson(ExitCode.INVALID, file("{"), "--strict=false").get("problems"))
                .hasSize(1);
        assertThat(text(err)).isEmpty();
    }

    private JsonNode checkJson(int exitCode, String file, String option) {
        out.reset();
        assertThat(run("check", "--json", option, file)).isEqualTo(exitCode);
        JsonNode result = JsonMapper.shared().readTree(text(out));
        assertThat(result.get("valid").asBoolean()).isEqualTo(exitCode == ExitCode.OK);
        return result;
    }

    private int run(String... arguments) {
        return new CommandLine(
                        new ByteArrayInputStream(in.getBytes(StandardCharsets.UTF_8)),
                        new PrintStream(out, true, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        name -> null)
                .run(arguments);
    }

    private String file(String text) throws IOException {
        return Files.writeString(directory.resolve("c.conf"), text).toString();
    }

    private static String text(ByteArrayOutputStream stream) {
        return stream.toString(StandardCharsets.UTF_8).replace(System.lineSeparator(), "\n");
    }
}
