package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.lifecycle.MonthlyTraffic;
import dev.mqttdq.loop.Waiter;
import dev.mqttdq.mqtt.LinkMeters;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.store.disk.DiskEngine;
import dev.mqttdq.testkit.ConfigurationInFile;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

class OwnReportTest {

    private static final Instant EXPIRY = Instant.parse("2027-03-01T00:00:00Z");
    private static final String FILE = """
            remotes.cloud { server = "127.0.0.1:2", username = site, password = one }
            bridges.up { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}" }
            queues.declare.orders.topic_filter = "orders/#"
            """;

    @TempDir
    Path directory;

    private final List<ConfigurationService> services = new ArrayList<>();

    @AfterEach
    void close() {
        services.forEach(ConfigurationService::close);
    }

    @Test
    void theHashDependsOnTheSettingsButNotOnTheSiteOrItsSecrets() throws IOException {
        Report.Instance first = read(site("a", FILE));
        Report.Instance second = read(site("b", FILE.replace("= one", "= two")));

        assertThat(second.configHash()).isNotNull().isEqualTo(first.configHash());
        assertThat(second.id()).isNotEqualTo(first.id());
        assertThat(read(site("c", FILE.replace("a/#", "b/#"))).configHash()).isNotEqualTo(first.configHash());
    }

    @Test
    void theHashFollowsEverySectionOfTheFile() throws IOException {
        String first = read(site("a", FILE)).configHash();

        assertThat(read(site("b", FILE + "local.server = \"127.0.0.1:3\"")).configHash())
                .isNotEqualTo(first);
        assertThat(read(site("c", FILE + "notify.at = [cloud]")).configHash()).isNotEqualTo(first);
    }

    @Test
    void reportsARejectedConfigurationWithTheActiveHash() throws IOException {
        OwnReport site = site("a", FILE);
        Report.Instance before = read(site);
        assertThat(before.problem()).isNull();
        assertThat(before.freeBytes()).isPositive();
        assertThat(before.certificateExpiry()).isEqualTo(EXPIRY);

        Files.writeString(directory.resolve("a.conf"), FILE + "bridges.up.pool_size = many\n");
        services.get(0).reload().join();

        await().until(() ->
                "the new configuration was rejected".equals(read(site).problem()));
        assertThat(read(site).configHash()).isEqualTo(before.configHash());
    }

    private OwnReport site(String name, String file) throws IOException {
        ConfigurationService service = ConfigurationInFile.of(
                Files.writeString(directory.resolve(name + ".conf"), file),
                Files.createDirectory(directory.resolve(name)));
        services.add(service);
        MessageQueues none = (MessageQueues) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {MessageQueues.class},
                (proxy, method, arguments) -> List.of());
        DiskEngine engine = new DiskEngine(service.current(), InstantSource.system());
        return new OwnReport(
                service,
                engine,
                none,
                () -> Optional.of(EXPIRY),
                Optional::empty,
                () -> false,
                new MonthlyTraffic(
                        new LinkMeters(),
                        Map::of,
                        engine.catalog(),
                        InstantSource.system(),
                        System::nanoTime,
                        Waiter.BLOCKING),
                () -> 0,
                List::of);
    }

    /** As headquarters reads it. */
    private static Report.Instance read(OwnReport site) {
        ObjectNode message = JsonMapper.shared().valueToTree(site.fields());
        message.put("version", "1").put("time", EXPIRY.toString()).putArray("bridges");
        return Report.of(message).instance();
    }
}
