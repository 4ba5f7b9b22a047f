package dev.mqttdq.kubernetes;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/** Replaces the scheduler, the kubelet and DNS: runs each pod of the control plane as a {@link PodProcess}. */
final class Kubelet {

    final ControlPlane api;
    final Images images;

    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(6);
    /** By UID. */
    private final Map<String, PodProcess> pods = new ConcurrentHashMap<>();

    private final Set<String> finishedNamespaces = new HashSet<>();
    private int nextAddress = 2;

    Kubelet(ControlPlane api, Images images) {
        this.api = api;
        this.images = images;
        var unused = repeat("kubelet", this::sync);
    }

    /** Retries after a failure, as a kubelet does while the API server is down or a Secret is missing. */
    Future<?> repeat(String name, Runnable task) {
        return threads.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | AssertionError e) {
                        System.out.println(name + ": " + e);
                    }
                },
                0,
                500,
                TimeUnit.MILLISECONDS);
    }

    private synchronized void sync() {
        Set<String> gone = new HashSet<>(pods.keySet());
        JsonNode slices = api.get("/apis/discovery.k8s.io/v1/endpointslices").path("items");
        for (JsonNode pod : api.get("/api/v1/pods").path("items")) {
            String uid = pod.at("/metadata/uid").asString();
            String namespace = pod.at("/metadata/namespace").asString();
            if (!finishedNamespaces.contains(namespace)) {
                gone.remove(uid);
                pods.computeIfAbsent(uid, any -> new PodProcess(this, pod, nextAddress++))
                        .update(pod, hosts(slices, namespace));
            }
        }
        gone.forEach(uid -> Objects.requireNonNull(pods.remove(uid)).close());
    }

    /** The names of Services and pods as a hosts file. A Service resolves to its pods, ready or not. */
    private static String hosts(JsonNode slices, String namespace) {
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
        for (JsonNode slice : slices) {
            String service = slice.at("/metadata/labels")
                    .path("kubernetes.io/service-name")
                    .asString("");
            for (JsonNode endpoint : slice.path("endpoints")) {
                String address = endpoint.at("/addresses/0").asString();
                String own = slice.at("/metadata/namespace").asString();
                if (own.equals(namespace)) {
                    String name =
                            endpoint.has("hostname") ? endpoint.get("hostname").asString() + "." + service : service;
                    hosts.append("%s %s %s %s.%s.svc\n".formatted(address, service, name, name, namespace));
                } else {
                    hosts.append("%s %s.%s.svc\n".formatted(address, service, own));
                }
            }
        }
        return hosts.toString();
    }

    Optional<PodProcess> pod(String namespace, String name) {
        return pods.values().stream()
                .filter(pod -> pod.namespace.equals(namespace) && pod.name.equals(name))
                .findFirst();
    }

    /** The pods of Deployments, including terminating ones. */
    List<PodProcess> deployed(String namespace) {
        return pods.values().stream()
                .filter(pod -> pod.namespace.equals(namespace) && pod.isDeployed())
                .toList();
    }

    /** Kills the pods of a finished test, and ignores its namespaces from now on. */
    synchronized void reset() {
        pods.values().forEach(pod -> {
            finishedNamespaces.add(pod.namespace);
            pod.close();
        });
        pods.clear();
        api.start();
    }
}
