package dev.mqttdq.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** One Helm release in its own namespace, operated with the commands of the manual. */
final class Site {

    private static final String API = "/api/v5/plugin_api/emqx_bridge_mqtt_dq";

    final String queue = "orders";

    private boolean declaresQueue = true;

    /** The variables that the manual asks the user to set, with a local broker that ignores its password. */
    static final String PASSWORDS = "EMQXDQ_CLOUD_PASSWORD=" + Traffic.PASSWORD + " EMQXDQ_LOCAL_PASSWORD=unused\n";

    private final Kubelet kubelet;
    private final String namespace;
    private String credentials = "";

    Site(Kubelet kubelet, String namespace) {
        this.kubelet = kubelet;
        this.namespace = namespace;
    }

    /** For a site that becomes a disk cluster, which has no message queues. */
    Site withoutQueue() {
        declaresQueue = false;
        return this;
    }

    /** The commands under a heading of the manual, for this namespace. */
    String documented(String heading) {
        Matcher block = Pattern.compile("(?s)\n###? " + heading + "\n.*?```sh\n(.*?)```")
                .matcher(Shell.read(Path.of("docs/install/kubernetes.md"))
                        + Shell.read(Path.of("docs/install/kubernetes-recipes.md")));
        assertThat(block.find()).as(heading).isTrue();
        return block.group(1).replaceAll("(-n|namespace) mqtt-dq", "$1 " + namespace);
    }

    /** The bridges "north" and "south" and the queue, followed by overrides. */
    String config(String overrides) {
        String declaration = declaresQueue
                ? "queues.declare." + queue + " { topic_filter = \"south/#\", is_lastvalue = false }"
                : "";
        return """
                local.server = "%s:%d"
                remotes.cloud { server = "%1$s:%d", ssl.enable = false, username = site, password = "${EMQXDQ_CLOUD_PASSWORD}" }
                remotes.offline.server = "%1$s:1"
                bridges.north { remote = cloud, filter_topic = "north/#", remote_topic = "${topic}", pool_size = 1 }
                bridges.south { remote = cloud, filter_topic = "south/#", remote_topic = "${topic}", pool_size = 1 }
                %s
                queues.listener { allow_anonymous = true, rules = [{ allow = true, topics = ["$queue/#"] }] }
                %s
                """.formatted(ControlPlane.HOST, Traffic.LOCAL_PORT, Traffic.REMOTE_PORT, declaration, overrides);
    }

    /** Writes the values.yaml that the documented commands read. */
    void values(String configOverrides, String otherValues) {
        Shell.write(
                Shell.WORK.resolve("values.yaml"),
                "queues: {listener: {enabled: true}}\nconfig: |\n"
                        + config(configOverrides).indent(2) + otherValues);
    }

    void install(Path chart) {
        Shell.run(PASSWORDS + documented("Install").replace("helm/mqtt-dq", "'" + chart + "'"));
        readCredentials();
    }

    /** Creates the Secret of the cert-manager example as that operator would, with the API server's key as the CA. */
    void issueCertificate() {
        // The pod addresses are only for the test's own requests. Peers use names.
        Shell.run("""
                names=$(helm template mqtt-dq helm/mqtt-dq -n "$1" -f helm/mqtt-dq/examples/cert-manager.yaml \\
                  -s templates/extra-objects.yaml | tr -d "'" | sed -n 's/^ *- /DNS:/p'; seq -f IP:10.77.0.%g 2 254)
                openssl req -x509 -CA api.crt -CAkey api.key -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt \\
                  -subj /CN=mqtt-dq -addext "subjectAltName=$(echo "$names" | paste -sd,)"
                kubectl -n "$1" create secret generic mqtt-dq-tls --from-file=tls.key --from-file=tls.crt \\
                  --from-file=ca.crt=api.crt --from-file=devices-ca.crt=api.crt
                """, namespace);
    }

    /** The body of a response at the management port of pod 0, with authentication. */
    String actuator(String endpoint) {
        return pod(0).get(8081, "/actuator/" + endpoint, credentials).orElseThrow();
    }

    /** The web UI's overview at pod 0; empty if it refuses these credentials. */
    String overviewFor(String account) {
        return pod(0).get(8080, API + "/bridges", account).orElse("");
    }

    void readCredentials() {
        Map<String, String> login = kubelet.api.data(namespace, "secrets", "mqtt-dq-login", false);
        credentials = login.get("username") + ":" + login.get("password");
    }

    void scale(int replicas) {
        Shell.run(
                "helm upgrade mqtt-dq helm/mqtt-dq -n %s --reuse-values --set cluster.order=unordered,replicaCount=%d --force-conflicts --wait"
                        .formatted(namespace, replicas));
        awaitPods(replicas);
    }

    void awaitPods(int replicas) {
        await(replicas + " pods")
                .until(() -> IntStream.range(0, 3)
                        .allMatch(i -> kubelet.pod(namespace, "mqtt-dq-" + i).isPresent() == (i < replicas)));
    }

    String kubectl(String arguments) {
        return Shell.run("kubectl -n " + namespace + " " + arguments);
    }

    String revision() {
        return JsonMapper.shared()
                .readTree(Shell.run("helm status mqtt-dq -o json -n " + namespace))
                .get("version")
                .asString();
    }

    String helmTest() {
        return "helm test mqtt-dq -n " + namespace;
    }

    /** Changes keys of the ConfigMap as "kubectl edit" does. */
    void edit(Map<String, String> data) {
        kubelet.api.send(
                "PATCH",
                "/api/v1/namespaces/" + namespace + "/configmaps/mqtt-dq?fieldManager=kubectl-edit",
                JsonMapper.shared().writeValueAsString(Map.of("data", data)));
    }

    void edit(String configOverrides) {
        edit(Map.of("bridges.conf", config(configOverrides)));
    }

    void rotate(String secret, Map<String, String> data) {
        kubelet.api.send(
                "PATCH",
                "/api/v1/namespaces/" + namespace + "/secrets/" + secret,
                JsonMapper.shared().writeValueAsString(Map.of("stringData", data)));
    }

    Map<String, String> configMap() {
        return kubelet.api.data(namespace, "configmaps", "mqtt-dq", false);
    }

    PodProcess pod(int ordinal) {
        return await("pod " + ordinal)
                .until(() -> kubelet.pod(namespace, "mqtt-dq-" + ordinal), Optional::isPresent)
                .orElseThrow();
    }

    /** Kills the container of pod 0, and waits until it is ready again. */
    void crash() {
        pod(0).kill();
        await("the restart").until(pod(0)::isReady);
    }

    /** The output of a pod or Job, by the last part of its name. */
    String log(String suffix) {
        return Shell.read(Shell.log(namespace + ".mqtt-dq-" + suffix));
    }

    /** Waits until the Deployment has this many pods, and each sees the others and healthy bridges. */
    List<PodProcess> awaitDeployment(int replicas) {
        await().untilAsserted(() -> assertThat(kubelet.deployed(namespace))
                .hasSize(replicas)
                .allSatisfy(pod -> {
                    JsonNode status = get(pod, "/status");
                    assertThat(status.path("status").asString(""))
                            .as("%s", status)
                            .isEqualTo("ok");
                    assertThat(status.at("/cluster/responded_nodes")).hasSize(replicas);
                    assertThat(pod.get(8081, "/actuator/prometheus", "").orElse(""))
                            .containsPattern("mqtt_dq_engine_owned_slots [1-9]");
                }));
        return kubelet.deployed(namespace);
    }

    /** An empty object if the pod does not respond. */
    JsonNode get(PodProcess pod, String resource) {
        return JsonMapper.shared()
                .readTree(pod.get(8080, API + resource, credentials).orElse("{}"));
    }

    JsonNode get(int ordinal, String resource) {
        return JsonMapper.shared()
                .readTree(await(resource)
                        .until(() -> pod(ordinal).get(8080, API + resource, credentials), Optional::isPresent)
                        .orElseThrow());
    }

    void awaitSetting(String pointer, String value) {
        await().untilAsserted(() -> assertThat(get(0, "/config").at(pointer).asString(""))
                .as(pointer)
                .isEqualTo(value));
    }

    void awaitHealthy(int replicas) {
        await().untilAsserted(() -> {
            JsonNode status = get(0, "/status");
            assertThat(status.get("status").asString())
                    .as(() -> get(0, "/stats").toString())
                    .isEqualTo("ok");
            assertThat(status.path("config_problems")).isEmpty();
            assertThat(status.at("/cluster/responded_nodes")).hasSize(replicas);
        });
    }

    /** Waits until this pod stores messages of the queue. */
    void awaitQueueBacklog(int ordinal) {
        await().untilAsserted(
                        () -> assertThat(metrics(ordinal)).containsPattern("mqtt_dq_queue_messages\\{.*} [1-9]\\d"));
    }

    /** Waits until this pod has stored messages of a bridge. */
    void awaitShare(int ordinal) {
        await().untilAsserted(() -> assertThat(metrics(ordinal))
                .containsPattern("mqtt_dq_enqueue_latency_seconds_count\\{.*north.*} [1-9]\\d"));
    }

    String metrics(int ordinal) {
        return pod(ordinal).get(8081, "/actuator/prometheus", "").orElse("");
    }

    void awaitEvent(String reason, String text) {
        String path = "/api/v1/namespaces/" + namespace + "/events?fieldSelector=reason%3D" + reason;
        await().untilAsserted(() -> assertThat(kubelet.api.get(path).findValuesAsString("message"))
                .as(reason)
                .anyMatch(message -> message.contains(text)));
    }
}
