package dev.mqttdq.kubernetes;

import static org.awaitility.Awaitility.await;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** etcd, kube-apiserver and kube-controller-manager, with RBAC and the Restricted Pod Security Standard. */
final class ControlPlane {

    /** The sandbox's address in the pod network. */
    static final String HOST = "10.77.0.1";

    static final Path SCRIPTS = Shell.PROJECT.resolve("src/test/resources/kubernetes");

    private final String token = UUID.randomUUID().toString();
    private final List<Process> processes = new ArrayList<>();
    private final HttpClient http;

    ControlPlane() {
        Shell.run(Shell.read(SCRIPTS.resolve("prepare.sh")), token);
        PemSslStoreDetails trusted = PemSslStoreDetails.forCertificate(Shell.read(Shell.WORK.resolve("api.crt")));
        http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(SslBundle.of(new PemSslStoreBundle(null, trusted)).createSslContext())
                .build();
        launch("etcd", """
                --data-dir etcd --listen-peer-urls http://127.0.0.1:2380
                --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379""");
        start();
        Shell.run("kubectl create --validate=false -f objects.yaml");
    }

    /** Starts the API server and the controllers, unless they are running. */
    void start() {
        if (!processes.isEmpty()) {
            return;
        }
        processes.add(launch("kube-apiserver", """
                --etcd-servers=http://127.0.0.1:2379 --bind-address=10.77.0.1 --advertise-address=10.77.0.1
                --tls-cert-file=api.crt --tls-private-key-file=api.key --token-auth-file=tokens.csv
                --authorization-mode=RBAC --admission-control-config-file=admission.yaml
                --service-account-key-file=sa.key --service-account-signing-key-file=sa.key
                --service-account-issuer=https://kubernetes.default.svc
                --service-cluster-ip-range=10.78.0.0/16 --endpoint-reconciler-type=none"""));
        await("the API server")
                .ignoreExceptions()
                .until(() -> exchange("GET", "/readyz", "").statusCode() == 200);
        processes.add(launch("kube-controller-manager", """
                --kubeconfig kubeconfig --leader-elect=false --secure-port=0 --root-ca-file api.crt
                --controllers=statefulset,deployment,replicaset,serviceaccount,root-ca-cert-publisher,garbagecollector,endpointslice,disruption,job"""));
        await("the controllers")
                .until(() -> !get("/api/v1/namespaces/default/serviceaccounts/default")
                        .isMissingNode());
    }

    /** Kills all but etcd. Restarted controllers resume at once; surviving ones would back off for up to a minute. */
    void stop() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        processes.clear();
    }

    private static Process launch(String program, String arguments) {
        return Shell.start(program, "exec " + program + " \"$@\"", List.of(arguments.split("\\s+")));
    }

    /** A missing node if the object does not exist. */
    JsonNode get(String path) {
        return send("GET", path, "");
    }

    JsonNode send(String method, String path, String json) {
        HttpResponse<String> response = exchange(method, path, json);
        if (response.statusCode() == 404) {
            return JsonMapper.shared().missingNode();
        }
        if (response.statusCode() >= 300) {
            throw new IllegalStateException(method + " " + path + ": " + response.body());
        }
        return JsonMapper.shared().readTree(response.body());
    }

    private HttpResponse<String> exchange(String method, String path, String json) {
        return exchange(HttpRequest.newBuilder(URI.create("https://" + HOST + ":6443" + path))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json)));
    }

    HttpResponse<String> exchange(HttpRequest.Builder request) {
        return http.sendAsync(request.timeout(Duration.ofSeconds(30)).build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /** The decoded data of a ConfigMap or Secret. Fails if it is missing, unless it is optional. */
    Map<String, String> data(String namespace, String kind, String name, boolean optional) {
        JsonNode object = get("/api/v1/namespaces/%s/%s/%s".formatted(namespace, kind, name));
        if (object.isMissingNode() && !optional) {
            throw new IllegalStateException(kind + "/" + name + " does not exist");
        }
        Map<String, String> data = new TreeMap<>();
        object.path("data")
                .forEachEntry((key, value) -> data.put(
                        key,
                        kind.equals("secrets")
                                ? new String(Base64.getDecoder().decode(value.asString()), StandardCharsets.UTF_8)
                                : value.asString()));
        return data;
    }
}
