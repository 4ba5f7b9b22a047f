package dev.mqttdq.deployment;

import static dev.mqttdq.deployment.Manifest.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.marcnuri.helm.Helm;
import com.marcnuri.helm.TemplateCommand;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.testkit.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaChartTest {
    private static final Path VALUES = Path.of("src/test/resources/deployment/kafka-values.yaml");
    private static final String DEPLOYMENT = "Deployment/mqtt-dq";

    private final TemplateCommand chart = new Helm(Path.of("helm", "mqtt-dq"))
            .template()
            .withName("mqtt-dq")
            .withNamespace("plant")
            .withKubeVersion("1.30.0")
            .withValuesFile(VALUES);

    @Test
    void deploymentHasNoClaimDrainOrPeerList() {
        assertThat(render().toString())
                .doesNotContain("StatefulSet", "statefulsets", "persistentVolumeClaim", "DRAIN", "peers:");
        assertThat(at(render(), DEPLOYMENT, "spec", "strategy", "rollingUpdate", "maxUnavailable"))
                .isEqualTo(0);
        assertThat(at(pod(DEPLOYMENT), "terminationGracePeriodSeconds")).isEqualTo(60);
    }

    @Test
    void serviceReadsTheRenderedSettings() {
        EngineSettings engine = engine();

        assertThat(engine.isKafka()).isTrue();
        assertThat(engine.address()).isEqualTo("fd00::7:8080");
        assertThat(engine.kafka().bootstrapServers()).hasToString("[kafka-0:9093, kafka-1:9093]");
        assertThat(engine.kafka().sslBundle()).isEqualTo("kafka");
        assertThat(engine.kafka().clientProperties())
                .isEqualTo(Map.of(
                        "sasl.mechanism",
                        "SCRAM-SHA-512",
                        "sasl.jaas.config",
                        "from-secret",
                        "connections.max.idle.ms",
                        "3000000",
                        "client.rack",
                        "a"));
    }

    @ParameterizedTest
    @CsvSource({"kafka-user, SASL_SSL", "'', SSL"})
    void tlsWithAPublicCaNeedsNoBundle(String saslSecret, String protocol) {
        chart.set("engine.kafka.tls.enabled", true)
                .set("engine.kafka.tls.caSecretName", "")
                .set("engine.kafka.tls.clientSecretName", "")
                .set("engine.kafka.sasl.secretName", saslSecret);

        assertThat(engine().kafka().sslBundle()).isNull();
        assertThat(engine().kafka().clientProperties()).containsEntry("security.protocol", protocol);
    }

    @Test
    void defaultNameIsUniqueEvenIfShortened() {
        assertThat(engine().deployment()).isEqualTo("plant_mqtt-dq");
        chart.withNamespace("n".repeat(63)).set("fullnameOverride", "r".repeat(49) + "a");
        String first = engine().deployment();
        chart.set("fullnameOverride", "r".repeat(49) + "b");

        assertThat(engine().deployment()).hasSize(100).isNotEqualTo(first);
    }

    @Test
    void onlyEngineChangesRestartPods() {
        Object before = pod(DEPLOYMENT);
        chart.set("replicaCount", 1).set("config", "bridges {}").set("engine.diskBacklog", "abandon");
        assertThat(pod(DEPLOYMENT)).isEqualTo(before);
        chart.set("engine.kafka.replicationFactor", 5);
        assertThat(pod(DEPLOYMENT)).isNotEqualTo(before);
    }

    @Test
    void saslCredentialsCanBeFiles() {
        chart.set("secrets.asFiles", true);

        assertThat(pod(DEPLOYMENT).toString())
                .doesNotContain("secretKeyRef")
                .contains("login/mqtt-dq.engine.kafka.properties.sasl.jaas.config");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void secretKeysAreConfigurable(boolean asFiles) {
        chart.set("secrets.asFiles", asFiles);
        assertThat(pod(DEPLOYMENT).toString())
                .contains("key=ca.crt", "key=tls.crt", "key=tls.key", "key=sasl.jaas.config");

        chart.set("engine.kafka.tls.caKey", "ca.pem")
                .set("engine.kafka.tls.clientCertificateKey", "user.crt")
                .set("engine.kafka.tls.clientPrivateKeyKey", "user.key")
                .set("engine.kafka.sasl.jaasConfigKey", "jaas");
        assertThat(pod(DEPLOYMENT).toString())
                .contains(
                        "key=ca.pem, path=ca.crt",
                        "key=user.crt, path=tls.crt",
                        "key=user.key, path=tls.key",
                        "key=jaas");
    }

    /** The Helm library does not render hooks. */
    @Test
    void onlyTheMigrationHookMountsTheClaimAndCertificates() throws IOException {
        Process helm = new ProcessBuilder(
                        Programs.require("helm").toString(),
                        "template",
                        "mqtt-dq",
                        "helm/mqtt-dq",
                        "--values=" + VALUES,
                        "--set=engine.diskBacklog=migrate")
                .redirectErrorStream(true)
                .start();
        Map<String, Map<String, Object>> all =
                Manifest.parse(new String(helm.getInputStream().readAllBytes(), StandardCharsets.UTF_8));

        assertThat(at(all, "Job/mqtt-dq-migrate", "spec", "template", "spec", "volumes")
                        .toString())
                .contains("claimName=data-mqtt-dq-0", "kafka-ca", "kafka-client");
        assertThat(at(all, "Job/mqtt-dq-check", "spec", "template", "spec", "volumes")
                        .toString())
                .doesNotContain("claimName", "kafka");
        assertThat(all.values())
                .filteredOn(KubernetesFields::isKnown)
                .isNotEmpty()
                .allSatisfy(KubernetesFields::check);
    }

    @Test
    void networkPolicyConnectsPeersAndKafka() {
        chart.set("networkPolicy.enabled", true).set("networkPolicy.egress[0].ports[0].port", 9093);
        Object policy = at(render(), "NetworkPolicy/mqtt-dq", "spec");

        assertThat(at(policy, "podSelector")).isEqualTo(at(render(), DEPLOYMENT, "spec", "selector"));
        assertThat(at(policy, "ingress", 0, "ports"))
                .hasToString("[{port=http}, {port=queues}]")
                .isEqualTo(at(policy, "egress", 0, "ports"));
        assertThat(at(policy, "egress", 1, "ports", 0, "port")).isEqualTo(9093);
    }

    @ParameterizedTest
    @CsvSource({
        "engine.diskBacklog, ''",
        "engine.kafka.bootstrapServers, null",
        "cluster.enabled, true",
        "secrets.login, ''"
    })
    void refusalNamesTheValue(String key, String value) {
        assertThatThrownBy(chart.set("replicaCount", 1).set(key, value)::call).hasMessageContaining(key);
    }

    private Map<String, Map<String, Object>> render() {
        return Manifest.parse(chart.call());
    }

    private Object pod(String workload) {
        return at(render(), workload, "spec", "template", "spec");
    }

    /** Loads the pod's variables as the service does. */
    private EngineSettings engine() {
        String deployment = render().keySet().stream()
                .filter(key -> key.startsWith("Deployment/"))
                .findFirst()
                .orElseThrow();
        ConfigurationSources sources = ConfigurationSources.hocon("");
        for (Object variable : (List<?>) at(pod(deployment), "containers", 0, "env")) {
            sources.variable(
                    (String) at(variable, "name"),
                    ((Map<?, ?>) variable).get("value") instanceof String value
                            ? value.replace("$(POD_IP)", "fd00::7")
                            : "from-secret");
        }
        return sources.load().engine();
    }
}
