package dev.mqttdq.deployment;

import static dev.mqttdq.deployment.Manifest.at;
import static org.assertj.core.api.Assertions.assertThat;

import com.marcnuri.helm.Helm;
import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.RequiresPrograms;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;

/** The examples of the installation pages fit the image and the chart. This needs neither Docker nor a cluster. */
class InstallExamplesTest {

    private final ManualPage container = ManualPage.read(Path.of("docs/install/container.md"));

    @TempDir
    private Path directory;

    @Test
    void valuesPullThePushedImageAndHoldAValidConfiguration() throws IOException {
        String values = ManualPage.read(Path.of("docs/install/kubernetes.md"))
                .blocks("yaml")
                .get(0);

        Object resources = Manifest.parse(new Helm(Path.of("helm", "mqtt-dq"))
                .template()
                .withName("mqtt-dq")
                .withKubeVersion("1.30.0")
                .withValuesFile(Files.writeString(directory.resolve("values.yaml"), values))
                .call());

        Object image = at(resources, "StatefulSet/mqtt-dq", "spec", "template", "spec", "containers", 0, "image");
        assertThat(container.text()).contains("\ndocker push " + image + "\n");
        Object data = at(resources, "ConfigMap/mqtt-dq", "data");

        // The page explains the one warning, about the example broker's lack of TLS.
        assertValid(
                "local.ssl.enable = true\n" + at(data, "bridges.conf"),
                Set.of("EMQXDQ_CLOUD_PASSWORD", "EMQXDQ_LOCAL_PASSWORD"));
    }

    @Test
    void deviceValuesHoldAValidConfiguration() throws IOException {
        String values = ManualPage.read(Path.of("docs/install/kubernetes-recipes.md")).blocks("yaml").stream()
                .filter(block -> block.contains("passwordFile"))
                .findFirst()
                .orElseThrow();

        // These stand in for the certificate and the password file that the chart adds.
        String listener = "listener { address = localhost, users.pump-3 = \"{bcrypt}%s\" }\n"
                .formatted(new BCryptPasswordEncoder().encode("secret"));
        assertValid(
                "local.ssl.enable = true\n" + listener + values.substring(values.indexOf("local {")),
                Set.of("EMQXDQ_LOCAL_PASSWORD"));
    }

    /** The example broker accepts no anonymous client. */
    @Test
    void everyRecipeLogsInAtTheExampleBroker() {
        assertThat(ManualPage.read(Path.of("docs/install/kubernetes-recipes.md"))
                        .blocks("yaml"))
                .filteredOn(block -> block.contains("config: |"))
                .isNotEmpty()
                .allSatisfy(block -> assertThat(block)
                        .contains("mosquitto.default.svc:1883", "\"mqtt-dq\"", "${EMQXDQ_LOCAL_PASSWORD}"));
    }

    /** Argo CD renders without a cluster, and repeatedly. */
    @Test
    void replicaAndKafkaValuesRenderOfflineWithoutGeneratedSecrets() throws IOException {
        List<String> blocks =
                ManualPage.read(Path.of("docs/install/kubernetes.md")).blocks("yaml");
        String kafka = ManualPage.read(Path.of("docs/install/kubernetes-recipes.md")).blocks("yaml").stream()
                .filter(block -> block.contains("type: kafka"))
                .findFirst()
                .orElseThrow();

        for (String values : List.of(blocks.get(0) + blocks.get(1), kafka)) {
            assertThat(new Helm(Path.of("helm", "mqtt-dq"))
                            .template()
                            .withKubeVersion("1.30.0")
                            .withValuesFile(Files.writeString(directory.resolve("values.yaml"), values))
                            .call())
                    .contains("mqtt-dq-login")
                    .doesNotContain("kind: Secret");
        }
    }

    @Test
    void dockerRunFitsTheImageAndItsConfiguration() throws IOException {
        Dockerfile dockerfile = Dockerfile.read(Path.of("Dockerfile"));
        String command = container.blocks("sh").stream()
                .filter(block -> block.startsWith("docker run"))
                .findFirst()
                .orElseThrow();

        assertThat(command)
                .contains(dockerfile.last("EXPOSE").words())
                .contains(":" + dockerfile.last("VOLUME").arguments() + " ", "-e EMQXDQ_CLOUD_PASSWORD");
        assertValid(container.blocks("hocon").get(0), Set.of("EMQXDQ_CLOUD_PASSWORD"));
    }

    @Test
    void composeConfiguresItsBrokerAsTheManualSays() throws IOException {
        assertThat(Files.readString(Path.of("packaging/compose/mosquitto.conf")).replaceAll("#.*\n", ""))
                .isEqualTo("listener 1883\nallow_anonymous true\n" + recommendedBrokerSettings());
    }

    @Test
    void theExampleMosquittoHasTheManualsSettingsAndALogin() throws IOException {
        Object resources = Manifest.parse(Files.readString(Path.of("helm/mqtt-dq/examples/mosquitto.yaml")));

        assertThat(String.valueOf(at(resources, "ConfigMap/mosquitto", "data", "mosquitto.conf"))
                        .replaceAll("#.*\n", ""))
                .isEqualTo("listener 1883\npassword_file /tmp/passwords\n" + recommendedBrokerSettings());
    }

    private static String recommendedBrokerSettings() {
        ManualPage page = ManualPage.read(Path.of("docs/install/local-broker.md"));
        return page.section("mosquitto").blocks("conf").get(0)
                + "persistence true\npersistence_location /mosquitto/data/\n"
                + page.section("QoS 0").blocks("conf").get(0);
    }

    @Test
    @RequiresPrograms({"helm", "timeout"})
    void localClusterGetsTheBuiltImageALoginAndTheConfiguration() throws IOException {
        List<String> commands = ManualPage.read(Path.of("docs/install/kubernetes-recipes.md"))
                .blocks("sh")
                .get(0)
                .lines()
                .toList();
        Path config = Files.writeString(directory.resolve("bridges.conf"), "local.server = \"broker:1883\"");
        String render = commands.get(commands.size() - 1)
                .replace("helm install", "helm template")
                .replace("bridges.conf", "\"$1\"");

        Object resources = Manifest.parse(Script.run(render, config));

        Object image = at(resources, "StatefulSet/mqtt-dq", "spec", "template", "spec", "containers", 0, "image");
        assertThat(commands.subList(0, 2)).allMatch(command -> command.contains(" " + image + " "));
        assertThat(at(resources, "Secret/mqtt-dq-login", "data", "password")).isNotNull();
        assertThat(at(resources, "ConfigMap/mqtt-dq", "data", "bridges.conf"))
                .asString()
                .contains("broker:1883");
    }

    private void assertValid(String config, Set<String> variables) throws IOException {
        Path file = Files.writeString(directory.resolve("bridges.conf"), config);
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(output, true, StandardCharsets.UTF_8);

        int exitCode = new CommandLine(
                        InputStream.nullInputStream(), print, print, name -> variables.contains(name) ? "secret" : null)
                .run("check", "--strict", file.toString());

        assertThat(exitCode).as(output.toString(StandardCharsets.UTF_8)).isEqualTo(ExitCode.OK);
    }
}
