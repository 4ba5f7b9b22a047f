package dev.mqttdq.store.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.store.kafka.KafkaTestEngines;
import dev.mqttdq.store.kafka.ownership.Members;
import dev.mqttdq.store.kafka.ownership.UnitTable;
import dev.mqttdq.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;

/** Creating a client validates its properties, and needs no node. */
class KafkaClientsTest {
    private static KafkaClients clients(String... properties) {
        EngineSettings settings = KafkaTestEngines.settings("unused", "127.0.0.1:" + Ports.free(), properties);
        return new KafkaClients(settings, new DefaultSslBundleRegistry(), System::nanoTime);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "request.timeout.ms=30000",
                "request.timeout.ms=2000000000",
                "delivery.timeout.ms=2000",
                "delivery.timeout.ms=120000",
                "default.api.timeout.ms=1000",
                "linger.ms=20000"
            })
    void dependentTimeoutsFollowAConfiguredOne(String property) {
        KafkaClients clients = clients("kafka.properties." + property);

        assertThatCode(() -> {
                    clients.admin().close(Duration.ZERO);
                    clients.transactionalProducer("slot-0").close(Duration.ZERO);
                    clients.bestEffortProducer().close(Duration.ZERO);
                    clients.groupMember().close(CloseOptions.timeout(Duration.ZERO));
                })
                .doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sasl.jaas.config=example.Absent required password=\"hidden\";",
                "sasl.client.callback.handler.class=example.Absent"
            })
    void aMissingLoginClassPointsToThePluginDirectory(String property) {
        KafkaClients clients = clients("kafka.properties.sasl.mechanism=EXAMPLE", "kafka.properties." + property);

        assertThatThrownBy(clients::admin)
                .satisfies(failure -> assertThat(
                                KafkaErrors.of("cannot connect", failure).getMessage())
                        .contains("example.Absent", "engine.kafka.plugin_dir")
                        .doesNotContain("hidden"));
    }

    @Test
    void anAbortedTransactionNamesItsCause() {
        KafkaException failure = new KafkaException(
                new TransactionAbortableException("retries exhausted", new TimeoutException("no metadata")));

        assertThat(KafkaErrors.of("cannot write", failure)).hasMessageContaining("timeout: Kafka is unreachable");
    }

    @Test
    void aPluginDirectoryWithoutUsableJarsIsRefused(@TempDir Path directory) throws IOException {
        assertRefused(directory.resolve("absent"), "must be a readable directory");
        assertRefused(directory, "contains no .jar file");
        Files.writeString(directory.resolve("login.jar"), "an error page");
        assertRefused(directory, "unreadable jar login.jar");
    }

    private static void assertRefused(Path directory, String reason) {
        assertThatThrownBy(() -> clients("kafka.plugin_dir=" + directory))
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContainingAll("engine.kafka.plugin_dir", reason);
    }

    @Test
    void throttlingOutlastsItsLongestDelayAndTheQuotaWindow() {
        AtomicLong now = new AtomicLong();
        Throttling throttling = new Throttling(now::get);
        throttling.observe(Duration.ofMillis(5));
        assertThat(throttling.isActive()).isFalse();

        throttling.observe(Duration.ofSeconds(20));
        throttling.observe(Duration.ofSeconds(1));
        now.set(Duration.ofSeconds(31).toNanos());
        throttling.observe(Duration.ZERO);
        assertThat(throttling.addedLatency()).hasSeconds(2 * 20 + 12);

        now.set(Duration.ofSeconds(33).toNanos());
        throttling.observe(Duration.ZERO);
        assertThat(throttling.isActive()).isFalse();
        assertThat(throttling.addedLatency()).isZero();
    }

    @Test
    void heartbeatsThatAQuotaWithholdsForItsWholeWindowAreNoOutage() {
        AtomicLong now = new AtomicLong();
        Throttling throttling = new Throttling(now::get);
        Members members = new Members("self", () -> Duration.ofSeconds(6).plus(throttling.addedLatency()), now::get);
        members.received(new Members.Heartbeat("self", "a", "a", 1, List.of(), Map.of(), false, UnitTable.VERSION));

        now.set(Duration.ofSeconds(12).toNanos());
        assertThat(members.isConnected()).isFalse();
        throttling.observe(Duration.ofMillis(200));
        assertThat(members.isConnected()).isTrue();

        now.set(Duration.ofSeconds(19).toNanos());
        assertThat(members.isConnected()).isFalse();
    }
}
