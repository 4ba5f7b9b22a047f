package dev.mqttdq.deployment;

import static dev.mqttdq.deployment.Manifest.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.marcnuri.helm.Helm;
import com.marcnuri.helm.TemplateCommand;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Secret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;

/** What the service makes of the ConfigMap and the variables that the chart gives to its replicas. */
class ReplicasTest {

    private static final Path FULL = Path.of("src", "test", "resources", "deployment", "full-values.yaml");

    private static final String HASH = "{bcrypt}$2a$10$0123456789012345678901uSEbUF0fL7xhEVH3l2W4Zd5kM3hJ5bC";

    private static final String POD = "dq-mqtt-dq-1";

    private final TemplateCommand chart = new Helm(Path.of("helm", "mqtt-dq"))
            .template()
            .withName("dq")
            .withNamespace("plant")
            .withKubeVersion("1.30.0");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "config: 'queues.declare.jobs.topic_filter = j'",
                "config: |\n  queues {\n    declare { jobs {} }\n  }",
                "application: {mqtt-dq: {queues: {declare: {jobs: {}}}}}"
            })
    void aDiskClusterWithAQueueIsRefusedWithTheStep(String values, @TempDir Path directory) throws IOException {
        chart.withValuesFile(Files.writeString(directory.resolve("values.yaml"), values))
                .set("cluster.order", "unordered")
                .set("secrets.login", "login");
        assertThat(chart.call()).contains("StatefulSet");

        assertThatThrownBy(chart.set("replicaCount", 2)::call)
                .hasMessageContainingAll("engine.type to kafka", "messages export --remove");
    }

    @Test
    void findEachOtherByTheirNames() throws IOException {
        Map<String, Map<String, Object>> resources = Manifest.parse(chart.set("replicaCount", 3)
                .set("cluster.order", "unordered")
                .set("secrets.login", "ours")
                .call());

        Configuration configuration = configuration(resources);
        assertThat(configuration.cluster().enabled()).isTrue();
        assertThat(configuration.cluster().peers())
                .extracting(ServerAddress::toString)
                .containsExactly(
                        "dq-mqtt-dq-0.dq-mqtt-dq-headless.plant.svc:8080",
                        "dq-mqtt-dq-1.dq-mqtt-dq-headless.plant.svc:8080",
                        "dq-mqtt-dq-2.dq-mqtt-dq-headless.plant.svc:8080");
        assertThat(configuration.cluster().shareGroup()).isEqualTo("dq-mqtt-dq");
        assertThat(configuration.nodeName()).isEqualTo(POD);
        assertThat((List<?>) at(container(resources), "args"))
                .asInstanceOf(InstanceOfAssertFactories.LIST)
                .contains("--spring.cloud.kubernetes.config.name=dq-mqtt-dq");
        assertThat(at(resources, "Service/dq-mqtt-dq-headless", "spec", "publishNotReadyAddresses"))
                .isEqualTo(true);
        assertThat(at(resources, "StatefulSet/dq-mqtt-dq", "spec", "serviceName"))
                .isEqualTo("dq-mqtt-dq-headless");
    }

    @Test
    void standByIfTheyCannotReadTheConfigMap() throws IOException {
        Map<String, Map<String, Object>> resources = Manifest.parse(chart.set("replicaCount", 3)
                .set("cluster.order", "unordered")
                .set("secrets.login", "ours")
                .call());
        resources.remove("ConfigMap/dq-mqtt-dq");

        assertThat(variables(resources)).containsEntry("MQTT_DQ_KUBERNETES_STATEFUL_SET", "true");
        assertThat(configuration(resources).cluster().peers()).isEmpty();
    }

    @Test
    void haveTheSettingsOfTheUser() throws IOException {
        ClusterSettings cluster =
                configuration(Manifest.parse(chart.withValuesFile(FULL).call())).cluster();

        assertThat(cluster.timeout()).isEqualTo(Duration.ofSeconds(3));
        assertThat(cluster.shareGroup()).isEqualTo("plant");
        assertThat(cluster.peers()).hasSize(3);
    }

    @Test
    void acceptConsumersIfTheChartEnablesTheListener() throws IOException {
        MessageQueuesSettings.Listener listener = configuration(
                        Manifest.parse(chart.withValuesFile(FULL).call()))
                .queues()
                .listener();

        assertThat(listener.enabled()).isEqualTo(MessageQueuesSettings.Switch.ON);
        assertThat(listener.port()).isEqualTo(8883);
        assertThat(listener.sslBundle()).isEqualTo("listener");
    }

    @Test
    void offerTlsBesideThePlainPort() throws IOException {
        String manifest =
                chart.withValuesFile(FULL).set("queues.listener.tls.port", 8884).call();

        assertThat(configuration(Manifest.parse(manifest)).queues().listener().endpoints())
                .extracting(endpoint -> endpoint.port() + " " + endpoint.tls())
                .containsExactly("8883 false", "8884 true");
        assertThat(manifest).contains("containerPort: 8884", "targetPort: queues-tls", "- port: queues-tls");
    }

    @Test
    void acceptNoConsumersByDefault() throws IOException {
        assertThat(configuration(Manifest.parse(chart.call()))
                        .queues()
                        .listener()
                        .enabled())
                .isEqualTo(MessageQueuesSettings.Switch.OFF);
    }

    @Test
    void useTheCertificateFromTheSecret() throws IOException {
        StandardEnvironment environment =
                environment(Manifest.parse(chart.withValuesFile(FULL).call()));

        assertThat(Binder.get(environment)
                        .bind("spring.ssl", SslProperties.class)
                        .get()
                        .getBundle()
                        .getPem())
                .hasEntrySatisfying("listener", bundle -> {
                    assertThat(bundle.isReloadOnUpdate()).isTrue();
                    assertThat(bundle.getKeystore().getCertificate()).isEqualTo("file:/listener-tls/tls.crt");
                    assertThat(bundle.getKeystore().getPrivateKey()).isEqualTo("file:/listener-tls/tls.key");
                });
    }

    @Test
    void authenticateConsumersWithHashesFromASecret(@TempDir Path directory) throws IOException {
        Map<String, Map<String, Object>> resources =
                Manifest.parse(chart.withValuesFile(FULL).call());
        Path file = Files.writeString(directory.resolve("bridges.conf"), (String)
                at(resources, "ConfigMap/dq-mqtt-dq", "data", "bridges.conf"));
        StandardEnvironment environment = environment(resources);
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource("arguments", Map.of("mqtt-dq.config-file", file.toString())));

        MessageQueuesSettings queues = new ConfigurationLoader(
                        environment, name -> name.equals("EMQXDQ_WORKER_HASH") ? HASH : null)
                .load()
                .queues();

        assertThat(queues.listener().users()).containsEntry("worker", new Secret(HASH));
    }

    @Test
    void aSingleReplicaUsesNoSharedSubscriptions() throws IOException {
        assertThat(configuration(Manifest.parse(chart.call())).cluster().enabled())
                .isFalse();
    }

    @Test
    void aSingleReplicaCanEnableClusterMode() throws IOException {
        ClusterSettings cluster = configuration(Manifest.parse(chart.set("cluster.enabled", "true")
                        .set("secrets.login", "ours")
                        .call()))
                .cluster();

        assertThat(cluster.enabled()).isTrue();
        assertThat(cluster.peers()).hasSize(1);
    }

    private static Configuration configuration(Map<String, Map<String, Object>> resources) throws IOException {
        return new ConfigurationLoader(environment(resources), name -> null).load();
    }

    private static StandardEnvironment environment(Map<String, Map<String, Object>> resources) throws IOException {
        StandardEnvironment environment = new StandardEnvironment();
        MutablePropertySources sources = environment.getPropertySources();
        sources.replace(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                new SystemEnvironmentPropertySource(
                        StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables(resources)));
        Map<String, Object> configMap = resources.get("ConfigMap/dq-mqtt-dq");
        if (configMap != null
                && at(configMap, "data") instanceof Map<?, ?> data
                && data.containsKey("application.yaml")) {
            byte[] yaml = ((String) at(data, "application.yaml")).getBytes(StandardCharsets.UTF_8);
            new YamlPropertySourceLoader()
                    .load("application.yaml", new ByteArrayResource(yaml))
                    .forEach(sources::addLast);
        }
        return environment;
    }

    /** Those with a value, and the one with the pod's name. */
    private static Map<String, Object> variables(Map<String, Map<String, Object>> resources) {
        Map<String, Object> variables = new HashMap<>();
        for (Object variable : (List<?>) at(container(resources), "env")) {
            Map<?, ?> fields = (Map<?, ?>) variable;
            String name = (String) at(fields, "name");
            if (fields.containsKey("value")) {
                variables.put(name, at(fields, "value"));
            } else if (name.equals("MQTT_DQ_CLUSTER_SECRET")) {
                variables.put(name, "shared");
            } else if (fields.toString().contains("metadata.name")) {
                variables.put(name, POD);
            }
        }
        return variables;
    }

    private static Object container(Map<String, Map<String, Object>> resources) {
        return at(resources, "StatefulSet/dq-mqtt-dq", "spec", "template", "spec", "containers", 0);
    }
}
