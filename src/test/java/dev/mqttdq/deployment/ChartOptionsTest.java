package dev.mqttdq.deployment;

import static dev.mqttdq.deployment.Manifest.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.marcnuri.helm.Helm;
import dev.mqttdq.testkit.RequiresPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** HTTPS, restarts, external access and the example values. */
@Tag("slow")
@Tag("ci")
class ChartOptionsTest {

    private static final Path CHART = Path.of("helm", "mqtt-dq");

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            https: {secretName: web}                                                    | true
            application: {server: {ssl: {certificate: a}}}                              | true
            application: {server.ssl.key-store: a}                                      | true
            extraArgs: [--server.ssl.bundle=a]                                          | true
            extraEnv: [{name: SERVER_SSL_BUNDLE, value: a}]                             | true
            jvmOptions: -Dmanagement.server.ssl.bundle=a                                | true
            application: {server.ssl: {bundle: a, enabled: false}}                      | false
            application: {server.ssl.bundle: a, management.server.ssl.enabled: false}   | false
            application: {mqtt-dq.remotes.server.ssl.enable: true}                      | false
            """)
    void probesAndScrapesFollowTheManagementPort(String values, boolean https) throws IOException {
        Object resources = render(values + "\nserviceMonitor: {enabled: true}");

        for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
            assertThat(at(pod(resources), "containers", 0, probe).toString().contains("scheme=HTTPS"))
                    .isEqualTo(https);
        }
        assertThat(at(resources, "ServiceMonitor/mqtt-dq").toString().contains("scheme=https"))
                .isEqualTo(https);
    }

    @Test
    void onlyAPropertyThatIsReadAtStartupRestartsThePods() throws IOException {
        Object plain = template("defaults: v2");
        Object graceful = template("application: {server: {shutdown: graceful}}");

        assertThat(template("application: {logging.level.root: debug, mqtt-dq: {bridges: {a: {pool_size: 1}}}}"))
                .isEqualTo(plain);
        assertThat(graceful).isNotEqualTo(plain).isEqualTo(template("application: {server.shutdown: graceful}"));
        assertThat(template("application: {server.shutdown: immediate}")).isNotEqualTo(graceful);
        assertThat(template("application: {mqtt-dq.viewer.payloads: true}")).isNotEqualTo(plain);
    }

    @ParameterizedTest
    @CsvSource({"secretName, secretName=fleet", "existingClaim, claimName=fleet"})
    void mountsThePasswordFile(String source, String volume) throws IOException {
        Object pod =
                pod(render("queues: {listener: {enabled: true, passwordFile: {key: pumps, " + source + ": fleet}}}"));

        assertThat(at(pod, "volumes")).asString().contains("name=listener-passwords", volume);
        assertThat(at(pod, "containers", 0))
                .asString()
                .contains(
                        "mountPath=/listener-passwords,",
                        "MQTT_DQ_QUEUES_LISTENER_PASSWORD_FILE, value=/listener-passwords/pumps");
    }

    @Test
    void mountsTheAccountFiles() throws IOException {
        Object pod = pod(render("accounts: {secretName: team}"));

        assertThat(at(pod, "volumes")).asString().contains("name=accounts", "secretName=team");
        assertThat(at(pod, "containers", 0))
                .asString()
                .contains(
                        "mountPath=/accounts,",
                        "MQTT_DQ_OPERATOR_PASSWORD_FILE, value=/accounts/operators",
                        "MQTT_DQ_VIEWER_PASSWORD_FILE, value=/accounts/viewers");
    }

    @Test
    void anAccountFileWithoutAKeyIsNotConfigured() throws IOException {
        Object pod = pod(render("accounts: {secretName: team, viewersKey: ''}"));

        assertThat(at(pod, "containers", 0))
                .asString()
                .contains("MQTT_DQ_OPERATOR_PASSWORD_FILE")
                .doesNotContain("MQTT_DQ_VIEWER_PASSWORD_FILE");
    }

    @Test
    void rendersExternalAccessProbeTimingsAndAnExistingClaim() throws IOException {
        Object resources = render(Files.readString(Path.of("src/test/resources/deployment/exposed-values.yaml")));

        Object ingress = at(resources, "Ingress/mqtt-dq", "spec");
        assertThat(at(ingress, "ingressClassName")).isEqualTo("nginx");
        assertThat(at(ingress, "rules", 0, "host")).isEqualTo(at(ingress, "tls", 0, "hosts", 0));
        assertThat(at(ingress, "rules", 0, "http", "paths", 0, "backend", "service"))
                .isEqualTo(Map.of("name", "mqtt-dq", "port", Map.of("name", "http")));
        assertThat(at(resources, "Service/mqtt-dq", "spec").toString()).contains("nodePort=30080", "[10.0.0.0/8]");
        assertThat(at(resources, "Service/mqtt-dq-queues", "spec").toString())
                .contains("queues, nodePort=31884", "queues-tls, nodePort=31885", "[192.168.0.0/16]");
        Object container = at(pod(resources), "containers", 0);
        assertThat(at(container, "startupProbe", "failureThreshold")).isEqualTo(1800 / 20);
        assertThat(at(container, "livenessProbe").toString()).contains("timeoutSeconds=30", "failureThreshold=6");
        assertThat(at(container, "readinessProbe", "initialDelaySeconds")).isEqualTo(3);
        assertThat(at(pod(resources), "hostAliases", 0, "ip")).isEqualTo("10.1.2.3");
        assertThat(at(resources, "StatefulSet/mqtt-dq").toString())
                .contains("{name=data, persistentVolumeClaim={claimName=backlog}}")
                .doesNotContain("volumeClaimTemplates");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {https: {caKey: ca.crt}}                                                     | requires https.secretName
            {https: {secretName: a}, cluster: {enabled: true}, secrets: {login: a}}                           | https.caKey is required
            {https: {secretName: a}, engine: {type: kafka}, secrets: {login: a}}         | https.secretName must be
            {persistence: {existingClaim: a}, replicaCount: 2, secrets: {login: a}, cluster: {order: unordered}} | existingClaim requires
            {service: {nodePort: 30080}}                                                 | A node port in service
            {service: {loadBalancerSourceRanges: [10.0.0.0/8]}}                          | the type LoadBalancer
            {queues: {listener: {service: {type: NodePort, tlsNodePort: 30001}}}}        | tlsNodePort requires
            {ingress: {enabled: true}}                                                   | ingress.hosts is required
            {livenessProbe: {timeout: 5}}                                                | timeout
            """)
    void refusalNamesTheValue(String values, String reason) {
        assertThatThrownBy(() -> render(values)).hasMessageContaining(reason);
    }

    @Test
    void certManagerIssuesTheMountedSecretForThePeersAndTheScrape() throws IOException {
        Object resources = render(
                example("cert-manager")
                        + "replicaCount: 2\ncluster: {order: unordered}\nsecrets: {login: login}\nserviceMonitor: {enabled: true}");

        Object certificate = at(resources, "Certificate/mqtt-dq", "spec");
        Object scrape = at(resources, "ServiceMonitor/mqtt-dq", "spec", "endpoints", 0, "tlsConfig");
        Object secret = at(certificate, "secretName");
        assertThat(at(pod(resources), "volumes").toString())
                .contains("https, secret={secretName=" + secret, "listener-tls, secret={secretName=" + secret);
        assertThat(at(scrape, "ca", "secret")).isEqualTo(Map.of("name", secret, "key", "ca.crt"));
        assertThat(at(certificate, "dnsNames", 0)).isEqualTo(at(scrape, "serverName"));
        assertThat(at(resources, "ConfigMap/mqtt-dq", "data", "application.yaml"))
                .asString()
                .contains(at(certificate, "dnsNames", 2).toString().replace("*", "mqtt-dq-1") + ":8080");
    }

    @Test
    void externalSecretsFillsTheSecretThatIsMountedAsFiles() throws IOException {
        Object resources = render(example("external-secrets"));

        assertThat(at(pod(resources), "volumes").toString())
                .contains("secret={name=" + at(resources, "ExternalSecret/mqtt-dq", "spec", "target", "name") + ",");
    }

    @Test
    @RequiresPrograms({"helm", "timeout"})
    void helmTestProbesTheFirstHopOnlyOnRequest() throws IOException {
        String render = "helm template mqtt-dq helm/mqtt-dq -s templates/tests/status.yaml --set \"$1\"";

        assertThat(Script.run(render, "tests.verify.up=a")).doesNotContain("first_hop");
        assertThat(Script.run(render, "tests.firstHop.up=a/b"))
                .contains("/bridges/up/verify?first_hop=true&timeout_s=45&topic=a%2Fb\"");
        assertThat(Script.run(render, "tests.firstHop.up=a/b,tests.firstHopQos0=false"))
                .contains("topic=a%2Fb&qos0=false\"");
    }

    private static String example(String name) throws IOException {
        return Files.readString(CHART.resolve("examples").resolve(name + ".yaml"));
    }

    private Object template(String values) throws IOException {
        return at(render(values), "StatefulSet/mqtt-dq", "spec", "template");
    }

    private static Object pod(Object resources) {
        return at(resources, "StatefulSet/mqtt-dq", "spec", "template", "spec");
    }

    private Object render(String values) throws IOException {
        return Manifest.parse(new Helm(CHART)
                .template()
                .withName("mqtt-dq")
                .withNamespace("mqtt-dq")
                .withKubeVersion("1.30.0")
                .withValuesFile(Files.writeString(directory.resolve("values.yaml"), values))
                .call());
    }
}
