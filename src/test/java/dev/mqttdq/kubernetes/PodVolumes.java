package dev.mqttdq.kubernetes;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;

/**
 * The volumes of a pod, as directories. ConfigMaps and Secrets are updated only on request, like those of a slow
 * kubelet.
 */
final class PodVolumes {

    private final ControlPlane api;
    private final JsonNode pod;
    private final String namespace;
    private final Path directory;
    private final Map<String, Path> volumes = new HashMap<>();
    private int version;

    PodVolumes(ControlPlane api, JsonNode pod, Path directory) {
        this.api = api;
        this.pod = pod;
        this.directory = directory;
        namespace = pod.at("/metadata/namespace").asString();
    }

    Path path(String volume) {
        return Objects.requireNonNull(volumes.get(volume), volume);
    }

    /** Creates or updates all volumes. */
    void refresh() {
        version++;
        for (JsonNode volume : pod.at("/spec/volumes")) {
            String name = volume.get("name").asString();
            JsonNode claim = volume.path("persistentVolumeClaim");
            Path path = claim.isMissingNode()
                    ? directory.resolve(name)
                    : bind(claim.get("claimName").asString());
            if (volume.has("emptyDir") || !claim.isMissingNode()) {
                Shell.run(
                        "install -d -m 2770 -g \"$1\" \"$2\"",
                        pod.at("/spec/securityContext/fsGroup").asString(),
                        path.toString());
            } else {
                project(files(volume), path);
            }
            volumes.put(name, path);
        }
    }

    private Path bind(String claim) {
        String path = "/api/v1/namespaces/%s/persistentvolumeclaims/%s/status".formatted(namespace, claim);
        JsonNode bound = api.send("PATCH", path, "{\"status\": {\"phase\": \"Bound\"}}");
        return Shell.WORK.resolve("claim-" + bound.at("/metadata/uid").asString());
    }

    private void project(Map<String, String> files, Path path) {
        files.forEach((name, text) -> Shell.write(path.resolve(".." + version).resolve(name), text));
        Shell.run("""
                mkdir -p "$1/$2"; cd "$1"
                ln -s "$2" ..next; mv -T ..next ..data
                for name in $(ls "$2"); do [ -L "$name" ] || ln -s "..data/$name" .; done""", path.toString(), ".." + version);
    }

    private Map<String, String> files(JsonNode source) {
        Map<String, String> files = new HashMap<>();
        source.at("/projected/sources").forEach(part -> files.putAll(files(part)));
        source.optional("configMap").ifPresent(reference -> files.putAll(keys("configmaps", reference)));
        source.optional("secret").ifPresent(reference -> files.putAll(keys("secrets", reference)));
        source.at("/downwardAPI/items")
                .forEach(item -> files.put(item.get("path").asString(), field(item)));
        source.optional("serviceAccountToken")
                .ifPresent(item -> files.put(item.get("path").asString(), token()));
        return files;
    }

    /** The value of a {@code fieldRef}. */
    String field(JsonNode source) {
        return pod.at("/" + source.at("/fieldRef/fieldPath").asString().replace('.', '/'))
                .asString();
    }

    /** The selected keys of a referenced ConfigMap or Secret. */
    Map<String, String> keys(String kind, JsonNode reference) {
        String name =
                reference.get(reference.has("name") ? "name" : "secretName").asString();
        Map<String, String> data =
                api.data(namespace, kind, name, reference.path("optional").asBoolean(false));
        if (!reference.has("items")) {
            return data;
        }
        Map<String, String> selected = new HashMap<>();
        reference
                .get("items")
                .forEach(item -> selected.compute(
                        item.get("path").asString(),
                        (path, none) -> data.get(item.get("key").asString())));
        return selected;
    }

    private String token() {
        String path = "/api/v1/namespaces/%s/serviceaccounts/%s/token"
                .formatted(namespace, pod.at("/spec/serviceAccountName").asString());
        String request = """
                {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": %s, "uid": %s}}}""".formatted(pod.at("/metadata/name"), pod.at("/metadata/uid"));
        return api.send("POST", path, request).at("/status/token").asString();
    }
}
