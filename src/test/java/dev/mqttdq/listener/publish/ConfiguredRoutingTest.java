package dev.mqttdq.listener.publish;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.queues.registry.Registries;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.env.AbstractEnvironment;

/** The registry follows a new configuration later, on the thread of the queue manager. */
class ConfiguredRoutingTest {

    private static final String SITE = """
            remotes.cloud.server = "cloud:1883"
            bridges.up { source = listener, remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
            """;
    private static final String AUDIT = "queues.declare.audit { source = listener, topic_filter = \"devices/#\" }";

    private Configuration configuration;
    private QueueRegistry registry;
    private Routing routing;

    @BeforeEach
    void start(@TempDir Path directory) {
        load("");
        registry = QueueRegistry.open(new DiskCatalog(directory), configuration.queues(), Map.of());
        routing = new ConfiguredRouting(
                () -> configuration, registry, new ListenerSources(), Instances.ALONE, null, () -> 0);
    }

    private void load(String more) {
        configuration = new ConfigurationLoader(new AbstractEnvironment() {}, name -> null)
                .load(ConfigFileFormats.parse("site.conf", SITE + more));
    }

    private void apply(String more) {
        load(more);
        registry.configured(configuration.queues());
    }

    private List<String> destinations() {
        return routing.destinations("devices/1").stream()
                .map(Destination::toString)
                .toList();
    }

    @Test
    void nothingIsRoutedOrSkippedUntilASharedRegistryHasBeenRead(@TempDir Path directory) {
        Catalog disk = new DiskCatalog(directory);
        Map<String, Object> answers = new HashMap<>(Map.of("isShared", true, "isLoaded", false));
        Catalog shared = (Catalog) Proxy.newProxyInstance(
                Catalog.class.getClassLoader(),
                new Class<?>[] {Catalog.class},
                (proxy, method, arguments) -> answers.containsKey(method.getName())
                        ? answers.get(method.getName())
                        : method.invoke(disk, arguments));
        load(AUDIT);
        MessageQueueSettings audit = configuration.queues().declared().get("audit");
        load("bridges.up.exclude_topic = [\"devices/debug\"]");
        registry = QueueRegistry.open(shared, configuration.queues(), Map.of());
        routing = new ConfiguredRouting(
                () -> configuration, registry, new ListenerSources(), Instances.ALONE, null, () -> 0);

        assertThat(registry.synchronize(false)).isTrue();
        assertPublishersWait();

        disk.write(QueueRegistry.KEY, new byte[] {'{'}, Catalog.Durability.DURABLE);
        answers.putAll(Map.of("isLoaded", true, "revision", 1L));
        assertThat(registry.synchronize(false)).isFalse();
        assertPublishersWait();

        disk.delete(QueueRegistry.KEY);
        Registries.create(QueueRegistry.open(disk, configuration.queues(), Map.of()), audit);
        assertThat(registry.synchronize(false)).isTrue();
        routing.reportPort(true, null);
        assertThat(destinations()).containsExactly("bridge up", "queue audit");
        assertThat(routing.sources().isPortOpen()).isTrue();
    }

    private void assertPublishersWait() {
        assertThat(routing.isSkipped("devices/debug")).isFalse();
        for (String topic : List.of("devices/1", "devices/debug", "other")) {
            assertThat(routing.destinations(topic))
                    .singleElement()
                    .matches(one -> one.toString().contains("registry") && routing.target(one, true) == null);
        }
        routing.reportPort(true, null);
        assertThat(routing.sources().isPortOpen()).isFalse();
        assertThat(routing.sources().portProblem()).contains("queue registry");
    }

    @Test
    void aDeclaredQueueIsADestinationBeforeTheRegistryHasIt() {
        load(AUDIT);

        assertThat(destinations()).containsExactly("bridge up", "queue audit");
    }

    @Test
    void aQueueThatIsBeingRenamedIsOneDestination() {
        String renamed = "queues.declare.log { source = listener, topic_filter = \"devices/#\", renamed_from = audit }";
        apply(AUDIT);

        load(renamed);
        assertThat(destinations()).containsExactly("bridge up", "queue audit");
        apply(renamed);
        assertThat(destinations()).containsExactly("bridge up", "queue log");
    }

    @Test
    void publishersDoNotWaitForQueuesThatAreSwitchedOff() {
        apply(AUDIT);

        apply("queues.enable = false");
        assertThat(destinations()).containsExactly("bridge up");
        apply("");
        assertThat(destinations()).containsExactly("bridge up", "queue audit");
    }

    @Test
    void aSettingSkipsExcludedTopicsAndThoseOfADisabledBridge() {
        load("bridges.up.exclude_topic = [\"devices/debug\"]");
        assertThat(Stream.of("devices/debug", "devices/1", "typo").filter(routing::isSkipped))
                .containsExactly("devices/debug");

        load("bridges.up.enable = false");
        assertThat(Stream.of("devices/1", "typo").filter(routing::isSkipped)).containsExactly("devices/1");
    }

    @Test
    void clientsAreRefusedInStandbyAndWhileADrainLeavesThemNothingToDo() {
        routing.sources().setStandby(true);
        assertThat(routing.acceptsClients()).isFalse();
        routing.sources().setStandby(false);
        assertThat(routing.acceptsClients()).isTrue();

        routing.sources().beginDrain("up").join();
        assertThat(routing.acceptsClients()).isFalse();
        apply(AUDIT);
        assertThat(routing.acceptsClients()).isTrue();
    }
}
