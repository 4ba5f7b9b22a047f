package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.mqttdq.config.reload.ConfigurationBeans;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.testkit.Ports;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

/** Spring Cloud Kubernetes reads two ConfigMaps and a Secret, each with one remote, and some reads fail. */
@Tag("slow")
@Tag("kubernetes")
class SeveralSourcesIT {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Set<String> failing = ConcurrentHashMap.newKeySet();
    private final KubernetesMockServer server = new KubernetesMockServer(
            new Context(),
            new MockWebServer(),
            new HashMap<>(),
            new KubernetesCrudDispatcher() {
                @Override
                public MockResponse dispatch(RecordedRequest request) {
                    // The client does not retry this status.
                    boolean fails = failing.stream().anyMatch(request.getPath()::endsWith);
                    return fails ? new MockResponse().setResponseCode(408) : super.dispatch(request);
                }
            },
            false);
    private ConfigurableApplicationContext context;

    @BeforeEach
    void createSources() {
        server.init(InetAddress.getLoopbackAddress(), Ports.free());
        put(configMap("mqtt-dq", "main"));
        put(configMap("extra", "extra"));
        put(new SecretBuilder()
                .withMetadata(named("hidden"))
                .addToData(
                        "mqtt-dq.remotes.hidden.server",
                        Base64.getEncoder().encodeToString("host".getBytes(StandardCharsets.UTF_8)))
                .build());
    }

    @AfterEach
    void stop() {
        if (context != null) {
            context.close();
        }
        server.destroy();
    }

    @Test
    void unreadSourcesKeepTheirContentUntilTheyAreReallyDeleted() {
        start();
        failing.addAll(List.of("/configmaps/extra", "/secrets/hidden"));

        put(configMap("mqtt-dq", "edited"));
        await().atMost(PATIENCE).until(() -> remotes().contains("edited"));
        assertThat(remotes()).containsExactlyInAnyOrder("edited", "extra", "hidden");
        assertThat(problems()).contains("cannot read ConfigMap extra", "cannot read Secret hidden");

        failing.remove("/configmaps/extra");
        try (KubernetesClient client = server.createClient()) {
            client.resource(configMap("extra", "extra")).delete();
        }
        await().atMost(PATIENCE).until(() -> remotes().equals(Set.of("edited", "hidden")));
        assertThat(problems()).doesNotContain("ConfigMap");
    }

    @Test
    void aSourceThatIsUnreadAtTheStartKeepsTheConfigurationIncomplete() {
        failing.add("/configmaps/extra");
        start();
        assertThat(service().reload().join().outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
        assertThat(service().properties().isComplete()).isFalse();
        assertThat(problems()).contains("cannot read ConfigMap extra");

        failing.clear();

        await().atMost(PATIENCE).until(service().properties()::isComplete);
        assertThat(remotes()).containsExactlyInAnyOrder("main", "extra", "hidden");
        assertThat(problems()).isEmpty();
    }

    @Test
    void aSourceThatStaysUnreadableIsLoggedOnceWithoutAStackTrace() {
        failing.add("/secrets/hidden");
        start();
        Queue<ILoggingEvent> events = new ConcurrentLinkedQueue<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getThreadName().equals("configmap-watch") && event.getLevel() == Level.WARN) {
                    events.add(event);
                }
            }
        };
        appender.start();
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        root.addAppender(appender);
        try {
            // An edit is read at once, so no back-off delays these retries.
            for (String remote : List.of("first", "second", "third")) {
                put(configMap("mqtt-dq", remote));
                await().atMost(PATIENCE).until(() -> remotes().contains(remote));
            }
        } finally {
            root.detachAppender(appender);
        }

        assertThat(events).hasSizeLessThanOrEqualTo(1).allMatch(event -> event.getThrowableProxy() == null);
    }

    private ConfigurationService service() {
        return context.getBean(ConfigurationService.class);
    }

    private Set<String> remotes() {
        return service().current().remotes().keySet();
    }

    private String problems() {
        return String.join(
                "\n",
                context.getBeanProvider(RuntimeWarnings.class).stream()
                        .filter(RuntimeWarnings::degradesStatus)
                        .flatMap(source -> source.warnings().stream())
                        .toList());
    }

    private static HasMetadata configMap(String name, String remote) {
        return new ConfigMapBuilder()
                .withMetadata(named(name))
                .addToData("application.yaml", "mqtt-dq.remotes." + remote + ".server: host")
                .build();
    }

    private static ObjectMeta named(String name) {
        return new ObjectMetaBuilder().withName(name).withNamespace("test").build();
    }

    private void put(HasMetadata object) {
        try (KubernetesClient client = server.createClient()) {
            client.resource(object).createOr(existing -> existing.update());
        }
    }

    private void start() {
        context = new SpringApplicationBuilder(App.class)
                .web(WebApplicationType.NONE)
                .run(
                        "--management.endpoint.health.validate-group-membership=false",
                        "--spring.main.cloud-platform=kubernetes",
                        "--spring.profiles.active=kubernetes",
                        "--spring.cloud.kubernetes.client.master-url=http://127.0.0.1:" + server.getPort() + "/",
                        "--spring.cloud.kubernetes.client.namespace=test",
                        "--spring.cloud.kubernetes.client.http2-disable=true",
                        "--spring.cloud.kubernetes.config.sources[0].name=mqtt-dq",
                        "--spring.cloud.kubernetes.config.sources[1].name=extra",
                        "--spring.cloud.kubernetes.secrets.enabled=true",
                        "--spring.cloud.kubernetes.secrets.read-type=single",
                        "--spring.cloud.kubernetes.secrets.include-profile-specific-sources=false",
                        "--spring.cloud.kubernetes.secrets.name=hidden");
    }

    @EnableAutoConfiguration
    @Import(ConfigurationBeans.class)
    static class App {}
}
