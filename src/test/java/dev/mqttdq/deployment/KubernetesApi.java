package dev.mqttdq.deployment;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.ServiceProcess;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.ServerRequest;
import io.fabric8.mockwebserver.ServerResponse;
import io.fabric8.mockwebserver.http.Dispatcher;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The API of a cluster with at most one of each kind in it. It may be away, refuse everybody, and come back under its
 * address.
 */
final class KubernetesApi implements AutoCloseable {

    /** Held, since a logger that nobody holds forgets its level. */
    private static final Logger REQUESTS = Logger.getLogger(MockWebServer.class.getName());

    private static final String NAMESPACE = "plant";
    private static final String CONFIG_MAP = "mqtt-dq";
    private static final String KEY = "application.yaml";

    private final int port = Ports.free();
    private final OneConfigMap resources = new OneConfigMap();
    private @Nullable KubernetesMockServer server;

    KubernetesApi() {
        REQUESTS.setLevel(Level.WARNING);
    }

    /** Answers from now on. */
    KubernetesApi start() {
        return start(resources);
    }

    /** Answers 403 to whatever it is asked from now on. */
    KubernetesApi refuse() {
        return start(new Dispatcher() {
            @Override
            public MockResponse dispatch(RecordedRequest request) {
                return new MockResponse().setResponseCode(403);
            }
        });
    }

    /** Nobody listens any more; what was in it stays. */
    void stop() {
        if (server != null) {
            server.destroy();
            server = null;
        }
    }

    /** Makes the ConfigMap, or changes it by a PATCH. */
    void put(String yaml) {
        configMap(resource -> {
            if (resource.get() == null) {
                resource.create();
            }
            resource.edit(map -> new ConfigMapBuilder(map).addToData(KEY, yaml).build());
        });
    }

    /** Creates or replaces the ConfigMap, without reading it. */
    void replace(Map<String, String> data) {
        ConfigMap map = new ConfigMapBuilder()
                .withMetadata(named(CONFIG_MAP))
                .withData(data)
                .build();
        use(client -> {
            if (client.configMaps()
                    .inNamespace(NAMESPACE)
                    .withField("metadata.name", CONFIG_MAP)
                    .list()
                    .getItems()
                    .isEmpty()) {
                client.resource(map).create();
            } else {
                client.resource(map)
                        .patch(
                                PatchContext.of(PatchType.JSON_MERGE),
                                client.getKubernetesSerialization().asJson(map));
            }
        });
    }

    /** A refresh reads the ConfigMap twice, so this lets its first read succeed and its second one fail. */
    void failEverySecondRead(boolean fail) {
        resources.failing = fail;
    }

    /** Takes the ConfigMap away. */
    void delete() {
        configMap(Resource::delete);
    }

    /** Has a StatefulSet {@code mqtt-dq} that is to have so many pods. */
    void scale(int replicas) {
        StatefulSet set = new StatefulSetBuilder()
                .withMetadata(named("mqtt-dq"))
                .withNewSpec()
                .withReplicas(replicas)
                .endSpec()
                .build();
        use(client -> client.resource(set).create());
    }

    /** Lets a service believe that it runs in a pod of this cluster. */
    ServiceProcess.Builder pod(ServiceProcess.Builder service) {
        return service.env("KUBERNETES_SERVICE_HOST", "127.0.0.1")
                .env("KUBERNETES_SERVICE_PORT", Integer.toString(port))
                .property("spring.cloud.kubernetes.client.master-url", "http://127.0.0.1:" + port + "/")
                .property("spring.cloud.kubernetes.client.namespace", NAMESPACE)
                .property("spring.cloud.kubernetes.client.http2-disable", "true")
                .property("spring.cloud.kubernetes.config.name", CONFIG_MAP);
    }

    @Override
    public void close() {
        stop();
    }

    private KubernetesApi start(Dispatcher dispatcher) {
        stop();
        Map<ServerRequest, Queue<ServerResponse>> responses = new HashMap<>();
        server = new KubernetesMockServer(new Context(), new MockWebServer(), responses, dispatcher, false);
        server.init(InetAddress.getLoopbackAddress(), port);
        return this;
    }

    /** Holds the service to the chart's Role, which names this ConfigMap: who asks for all of them is refused. */
    private static final class OneConfigMap extends KubernetesCrudDispatcher {

        private static final Pattern ALL =
                Pattern.compile("GET .*/configmaps(\\?(?!.*fieldSelector=metadata\\.name%3D" + CONFIG_MAP + "\\b).*)?");

        private final AtomicInteger reads = new AtomicInteger();
        private volatile boolean failing;

        @Override
        public MockResponse dispatch(RecordedRequest request) {
            String line = request.getMethod() + " " + request.getPath();
            boolean isRead = line.matches("GET .*/configmaps/" + CONFIG_MAP);
            if (isRead && failing && reads.incrementAndGet() % 2 == 0) {
                // The client does not retry this status.
                return new MockResponse().setResponseCode(408);
            }
            return ALL.matcher(line).matches() ? new MockResponse().setResponseCode(403) : super.dispatch(request);
        }
    }

    private void configMap(Consumer<Resource<ConfigMap>> change) {
        ConfigMap named = new ConfigMapBuilder().withMetadata(named(CONFIG_MAP)).build();
        use(client -> change.accept(client.resource(named)));
    }

    private static ObjectMeta named(String name) {
        return new ObjectMetaBuilder().withName(name).withNamespace(NAMESPACE).build();
    }

    private void use(Consumer<KubernetesClient> action) {
        if (server == null) {
            throw new IllegalStateException("not started");
        }
        try (KubernetesClient client = server.createClient()) {
            action.accept(client);
        }
    }
}
