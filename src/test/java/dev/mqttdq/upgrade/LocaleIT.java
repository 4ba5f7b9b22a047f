package dev.mqttdq.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Release 0.9.0 named segment files with the digits of the locale, and could not find them again. */
@Tag("system")
@Tag("upgrades")
class LocaleIT {

    private static final int MESSAGES = 5_000;

    @Test
    void aBacklogSurvivesTheUpgradeAndARestartWithArabicDigits(@TempDir Path data) throws IOException {
        try (TestBroker local = TestBroker.started();
                TestBroker remote = TestBroker.started();
                TcpProxy link = TcpProxy.to(remote);
                Subscriber cloud = Subscriber.to(remote, "up/#");
                Publisher publisher = Publisher.to(local)) {
            link.refuse();
            String config = """
                    local.server = "%s"
                    remotes.cloud.server = "%s"
                    bridges.up { remote = cloud, filter_topic = "up/#", remote_topic = "${topic}" }
                    """;
            ServiceProcess.Builder service = ServiceProcess.builder("locale", data)
                    .env("LC_ALL", "C.UTF-8")
                    .jvmOption("-Duser.language=ar")
                    .jvmOption("-Duser.country=SA")
                    .config(config.formatted(local.address(), link.address()));

            fill(service.release("5de791fe"), publisher, MESSAGES);
            assertThat(segmentUris(data)).isNotEmpty().allMatch(uri -> uri.contains("%D9%A0"));
            fill(service.packaged(), publisher, 2 * MESSAGES);
            assertThat(segmentUris(data)).isNotEmpty().allMatch(uri -> uri.matches(".*/[0-9]{19}(-[0-9]{19})?\\.seg"));

            try (ServiceProcess restarted = service.config(config.formatted(local.address(), remote.address()))
                    .start()
                    .awaitReady()) {
                assertThat(cloud.awaitDistinct(2 * MESSAGES).outOfOrder()).isEmpty();
                assertThat(restarted.status().awaitClosed("up").drop()).isZero();
            }
        }
    }

    private static void fill(ServiceProcess.Builder builder, Publisher publisher, int total) {
        try (ServiceProcess service = builder.start().awaitReady()) {
            await().until(() -> service.management("/actuator/prometheus")
                    .body()
                    .contains("mqtt_dq_bridge_local_connected{bridge=\"up\"} 1"));
            publisher.publishEach(MESSAGES, 1, "up/a");
            service.status().await("up", stats -> stats.enqueue() == total);
            service.terminate();
        }
    }

    private static List<String> segmentUris(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            return files.map(file -> file.toUri().toASCIIString())
                    .filter(uri -> uri.endsWith(".seg"))
                    .toList();
        }
    }
}
