package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.reload.ConfigurationBeans;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.TcpProxy;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

@Tag("kubernetes")
class KubernetesConfigurationIT {

    private final KubernetesMockServer server = new KubernetesMockServer(
            new Context(), new MockWebServer(), new HashMap<>(), new KubernetesCrudDispatcher(), false);

    @AfterEach
    void stop() {
        server.destroy();
    }

    @Test
    @Tag("slow")
    void startsWhileTheApiDeniesAccessAndReadsTheConfigMapLater() throws Exception {
        server.init(InetAddress.getLoopbackAddress(), Ports.free());
        // Before anybody can ask for it: what is not there is an answer too.
        putConfigMap("mqtt-dq.remotes.r.server: one");
        try (TcpProxy link = TcpProxy.to(server.getPort());
                ConfigurableApplicationContext context = startBehind(link)) {
            ConfigurationService service = context.getBean(ConfigurationService.class);
            AtomicReference<String> whenComplete = new AtomicReference<>();
            service.properties().whenComplete(() -> whenComplete.set(servers(service)));
            assertThat(service.current().remotes()).isEmpty();
            assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
            assertThat(service.properties().isComplete()).isFalse();
            assertThat(whenComplete).hasNullValue();

            link.accept();
            await().atMost(Duration.ofMinutes(1)).until(() -> servers(service).equals("[one:1883]"));
            await().untilAsserted(() -> assertThat(whenComplete).hasValue("[one:1883]"));
            assertThat(service.properties().isComplete()).isTrue();

            // This also waits until the watch is open: the mock server deadlocks if it is reset while it sends the
            // first events.
            putConfigMap("mqtt-dq.remotes.r.server: two");
            await().atMost(Duration.ofMinutes(1)).until(() -> servers(service).equals("[two:1883]"));
        }
    }

    private static String servers(ConfigurationService service) {
        return service.current().remotes().values().stream()
                .map(BrokerSettings::server)
                .toList()
                .toString();
    }

    private void putConfigMap(String yaml) {
        ConfigMap map = new ConfigMapBuilder()
                .withNewMetadata()
                .withName("mqtt-dq")
                .withNamespace("test")
                .endMetadata()
                .addToData("application.yaml", yaml)
                .build();
        try (KubernetesClient client = server.createClient()) {
            client.configMaps().inNamespace("test").resource(map).createOr(existing -> existing.update());
        }
    }

    private static ConfigurableApplicationContext startBehind(TcpProxy link) {
        link.refuse();
        return new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .run(
                        "--management.endpoint.health.validate-group-membership=false",
                        "--spring.main.cloud-platform=kubernetes",
                        "--spring.profiles.active=kubernetes",
                        "--spring.cloud.kubernetes.client.master-url=http://" + link.address() + "/",
                        "--spring.cloud.kubernetes.client.namespace=test",
                        "--spring.cloud.kubernetes.client.http2-disable=true");
    }

    @EnableAutoConfiguration
    @Import(ConfigurationBeans.class)
    static class App {}
}
