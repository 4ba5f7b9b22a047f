package dev.mqttdq.queues.registry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.LocalSubscription.Instance;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.queues.QueueService;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommonQueueSettingsTest {

    private static final BrokerSettings LOCAL = TestSettings.of(
            BrokerSettings.class, Map.of("name", "local", "broker", new ServerAddress("localhost", 1883)));

    @TempDir
    private Path directory;

    @Test
    void aStandaloneInstanceReceivesEveryMessage() {
        assertThat(subscription("orders", "1", new Instance("node-0", null)).subscribedFilters())
                .containsExactly("orders/#");
    }

    @Test
    void instancesShareTheMessagesOfAQueue() {
        LocalSubscription one = subscription("orders", "1", new Instance("node-0", "plant"));
        LocalSubscription other = subscription("orders", "2", new Instance("node-1", "plant"));

        assertThat(one.subscribedFilters()).containsExactly("$share/plant.orders/orders/#");
        assertThat(other.subscribedFilters()).isEqualTo(one.subscribedFilters());
        assertThat(other.clientId()).isNotEqualTo(one.clientId());
    }

    @Test
    void queuesWithTheSameFilterGetACopyEach() {
        Instance member = new Instance("node-0", "plant");

        assertThat(subscription("audit", "1", member).subscribedFilters())
                .isNotEqualTo(subscription("orders", "1", member).subscribedFilters());
    }

    @Test
    void aQueueNamedAfterAFilterHasAValidShareGroup() {
        assertThat(subscription("/a b/+/#", "1", new Instance("node-0", "plant"))
                        .subscribedFilters())
                .containsExactly("$share/plant.%2Fa%20b%2F%2B%2F%23/orders/#");
    }

    private LocalSubscription subscription(String queue, String id, Instance instance) {
        CommonQueueSettings environment = new CommonQueueSettings(
                LOCAL, instance, new Publisher(null, null), null, new Retention.Written(false, false));
        return environment.subscription(
                new QueueDefinition(QueueService.regular(queue, "orders/#"), id, false),
                new SessionStore(new DiskCatalog(directory), "sessions.properties"));
    }
}
