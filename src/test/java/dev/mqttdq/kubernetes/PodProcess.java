package dev.mqttdq.kubernetes;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A pod's first container as an unprivileged process with its own network namespace and root directory. */
final class PodProcess {

    final String namespace;
    final String name;
    final String address;

    private final Kubelet kubelet;
    private final JsonNode container;
    private final String path;
    private final Path root;
    private final PodVolumes volumes;
    private final Process network;
    private final Map<String, String> variables = new TreeMap<>();

    private volatile JsonNode pod;
    private volatile @Nullable Future<?> task;
    private String hosts = "";
    private @Nullable Process process;
    private String reported = "";
    private boolean ready;
    private boolean closed;
    private int starts;

    PodProcess(Kubelet kubelet, JsonNode pod, int number) {
        this.kubelet = kubelet;
        this.pod = pod;
        namespace = pod.at("/metadata/namespace").asString();
        name = pod.at("/metadata/name").asString();
        address = "10.77.0." + number;
        container = pod.at("/spec/containers/0");
        path = "/api/v1/namespaces/%s/pods/%s".formatted(namespace, name);
        root = Shell.WORK.resolve("pod-" + number + "/root");
        volumes = new PodVolumes(kubelet.api, pod, root.resolveSibling("volumes"));
        Shell.write(root.resolve("etc/nsswitch.conf"), "hosts: files\n");

        network = Shell.start("network", "exec unshare --net sleep infinity", List.of());
        await("a network namespace")
                .until(() -> network.info().command().orElse("").endsWith("/sleep"));
        Shell.run("""
                ip link add name "pod$2" master pods up type veth peer name eth0 netns "$1"
                nsenter -t "$1" -n sh -ec "ip link set lo up; ip addr add $3/16 dev eth0; ip link set eth0 up"
                """, Long.toString(network.pid()), Integer.toString(number), address);
    }

    /** Called by the kubelet's thread with the pod's current state. */
    void update(JsonNode current, String names) {
        pod = current;
        if (!names.equals(hosts)) {
            hosts = names;
            Shell.write(root.resolve("etc/hosts"), names);
        }
        if (task == null) {
            task = kubelet.repeat(name, this::sync);
        }
    }

    private synchronized void sync() {
        if (closed) {
            return;
        }
        if (pod.get("metadata").has("deletionTimestamp")) {
            terminate();
        } else if (!pod.get("spec").has("nodeName")) {
            kubelet.api.send("POST", path + "/binding", """
                    {"metadata": {"name": "%s"}, "target": {"name": "node"}}""".formatted(name));
        } else if (process == null) {
            volumes.refresh();
            resolveVariables();
            start();
        } else if (process.isAlive()) {
            ready = ready || probe();
            report("Running");
        } else if (pod.at("/spec/restartPolicy").asString().equals("Never")) {
            report(process.exitValue() == 0 ? "Succeeded" : "Failed");
        } else {
            start();
        }
    }

    private void resolveVariables() {
        variables.putAll(Map.of(
                "PATH",
                Shell.JAVA_HOME + "/bin:/usr/bin:/bin",
                "JDK_JAVA_OPTIONS",
                Images.JVM_OPTIONS,
                "HOSTNAME",
                name,
                "KUBERNETES_SERVICE_HOST",
                ControlPlane.HOST,
                "KUBERNETES_SERVICE_PORT",
                "6443"));
        container.path("envFrom").forEach(source -> variables.putAll(volumes.keys("secrets", source.get("secretRef"))));
        container
                .path("env")
                .forEach(variable -> variables.compute(variable.get("name").asString(), (key, old) -> value(variable)));
    }

    private @Nullable String value(JsonNode variable) {
        JsonNode secret = variable.at("/valueFrom/secretKeyRef");
        if (!secret.isMissingNode()) {
            return volumes.keys("secrets", secret).get(secret.get("key").asString());
        }
        if (variable.at("/valueFrom/fieldRef/fieldPath").asString("").equals("status.podIP")) {
            return address;
        }
        return variable.has("valueFrom")
                ? volumes.field(variable.get("valueFrom"))
                : expand(variable.path("value").asString(""));
    }

    /** Replaces each {@code $(NAME)} of an earlier variable. */
    private String expand(String text) {
        return Pattern.compile("\\$\\((\\w+)\\)")
                .matcher(text)
                .replaceAll(name -> Matcher.quoteReplacement(variables.getOrDefault(name.group(1), name.group())));
    }

    private void start() {
        ready = false;
        starts++;
        process = exec(container.optional("command").orElseGet(kubelet.images::entryPoint), container.path("args"));
    }

    /** Like {@code kubectl exec}. The output goes to the pod's log. */
    int run(List<String> command) {
        return exec(JsonMapper.shared().<JsonNode>valueToTree(command))
                .onExit()
                .join()
                .exitValue();
    }

    private Process exec(JsonNode... command) {
        JsonNode user = pod.at("/spec/securityContext");
        List<String> arguments = new ArrayList<>(List.of(
                ControlPlane.SCRIPTS.resolve("container.sh").toString(),
                root.toString(),
                user.get("runAsUser") + ":" + user.get("runAsGroup")));
        arguments.addAll(List.of(Shell.JAVA_HOME, Shell.JAVA_HOME, "ro"));
        arguments.addAll(
                List.of(kubelet.images.app(container.get("image").asString()).toString(), "/app", "ro"));
        for (JsonNode mount : container.path("volumeMounts")) {
            arguments.add(volumes.path(mount.get("name").asString()).toString());
            arguments.add(mount.get("mountPath").asString());
            arguments.add(mount.path("readOnly").asBoolean(false) ? "ro" : "rw");
        }
        arguments.add("--");
        variables.forEach((key, value) -> arguments.add(key + "=" + value));
        Stream.of(command)
                .flatMap(JsonNode::valueStream)
                .map(JsonNode::asString)
                .forEach(arguments::add);
        String log = namespace + "." + pod.at("/metadata/labels/job-name").asString(name);
        return Shell.start(log, "exec nsenter -t " + network.pid() + " -n unshare --mount sh -e \"$@\"", arguments);
    }

    private boolean probe() {
        if (container.path("readinessProbe").has("tcpSocket")) {
            return accepts(container.at("/ports/0/containerPort").asInt());
        }
        JsonNode probe = container.at("/readinessProbe/httpGet");
        return container
                .path("ports")
                .valueStream()
                .filter(port -> port.get("name").equals(probe.get("port")))
                .anyMatch(port -> get(
                                port.get("containerPort").asInt(),
                                probe.get("path").asString(),
                                "")
                        .isPresent());
    }

    private boolean accepts(int port) {
        try (Socket socket = new Socket(InetAddress.getByName(address), port)) {
            return socket.isConnected();
        } catch (IOException notListening) {
            return false;
        }
    }

    /** The body of a successful response. Empty credentials make an anonymous request. */
    Optional<String> get(int port, String resource, String credentials) {
        // As for the kubelet, the scheme of the probes must match that of the service.
        String scheme = container.at("/readinessProbe/httpGet/scheme").asString("HTTP");
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(scheme + "://" + address + ":" + port + resource));
        if (!credentials.isEmpty()) {
            request.header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)));
        }
        try {
            return Optional.of(kubelet.api.exchange(request))
                    .filter(response -> response.statusCode() == 200)
                    .map(HttpResponse::body);
        } catch (CompletionException notListening) {
            return Optional.empty();
        }
    }

    private void report(String phase) {
        String status = """
                {"metadata": {"uid": %s}, "status": {"phase": "%s", "podIP": "%s", "podIPs": [{"ip": "%3$s"}],
                 "conditions": [{"type": "Ready", "status": "%s"}]}}""".formatted(pod.at("/metadata/uid"), phase, address, ready ? "True" : "False");
        if (!status.equals(reported)) {
            kubelet.api.send("PATCH", path + "/status", status);
            reported = status;
        }
    }

    private void terminate() {
        Process running = process;
        if (running != null && running.isAlive()) {
            long grace = pod.at("/metadata/deletionGracePeriodSeconds").asLong();
            CompletableFuture.delayedExecutor(grace, TimeUnit.SECONDS).execute(running::destroyForcibly);
            JsonNode preStop = container.at("/lifecycle/preStop/exec/command");
            if (!preStop.isMissingNode()) {
                System.out.println(name + ": preStop exited with "
                        + exec(preStop).onExit().join().exitValue());
            }
            running.destroy();
            running.onExit().join();
        }
        // The next pod has the same name.
        kubelet.api.send("DELETE", path, """
                {"gracePeriodSeconds": 0, "preconditions": {"uid": %s}}""".formatted(pod.at("/metadata/uid")));
        closed = true;
    }

    /** Lets the mounted ConfigMaps and Secrets catch up with the API. */
    synchronized void refreshVolumes() {
        volumes.refresh();
    }

    synchronized Path volume(String volume) {
        return volumes.path(volume);
    }

    boolean isDeployed() {
        return pod.at("/metadata/labels").has("pod-template-hash");
    }

    synchronized int starts() {
        return starts;
    }

    synchronized boolean isReady() {
        return ready;
    }

    /** SIGKILL. The container restarts with the same variables and volume contents. */
    synchronized void kill() {
        ready = false;
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    synchronized void close() {
        closed = true;
        Objects.requireNonNull(task).cancel(false);
        kill();
        network.destroyForcibly();
    }
}
