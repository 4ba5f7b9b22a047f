package dev.mqttdq.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.config.reload.ConfigurationChangedEvent;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;

/** Runs the Java example of the page for Spring users. */
@Tag("slow")
@Tag("ci")
class SpringExampleIT {

    private static final String CONFIG = """
            local.server = "127.0.0.1:%d"
            remotes.cloud.server = "127.0.0.1:%d"
            bridges.to-cloud { remote = cloud, filter_topic = "a/#", remote_topic = "${topic}", max_inflight = %d }
            """;

    private final List<Integer> ports = Ports.free(4);
    private final Queue<SubstituteLoggingEvent> logged = new ConcurrentLinkedQueue<>();
    private final Logger log = new EventRecordingLogger(new SubstituteLogger("example", logged, false), logged);

    /** The bean that the page shows. It is no component, so the test registers it. */
    final class Example {

        @EventListener
        void configurationChanged(ConfigurationChangedEvent event) {
            log.info("Changed: {}", event.diff());
        }
    }

    @Test
    void thePageShowsTheTestedCode() {
        String shown = ManualPage.read(Path.of("docs/internals/spring.md"))
                .blocks("java")
                .get(0);

        assertThat(Path.of("src/test/java/dev/mqttdq/manual/SpringExampleIT.java"))
                .content()
                .contains(shown.indent(8));
    }

    @Test
    void theExampleReadsABridgeAndHearsOfItsChange(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("bridges.conf");
        WholeFile.write(file, CONFIG.formatted(ports.get(2), ports.get(3), 1));
        try (ConfigurableApplicationContext service = new SpringApplicationBuilder(MqttDqApplication.class)
                .initializers(
                        context -> ((GenericApplicationContext) context).registerBean(Example.class, Example::new))
                .run(
                        "--server.port=" + ports.get(0),
                        "--management.server.port=" + ports.get(1),
                        "--mqtt-dq.data-dir=" + directory.resolve("data"),
                        "--mqtt-dq.config-file=" + file)) {
            MqttDqProperties properties = service.getBean(MqttDqProperties.class);
            BridgeSettings before = properties.getBridges().get("to-cloud");

            WholeFile.write(file, CONFIG.formatted(ports.get(2), ports.get(3), 2));

            await().until(() -> !logged.isEmpty());
            assertThat(logged.element().getArguments())
                    .singleElement()
                    .asString()
                    .contains("to-cloud");
            assertThat(before.maxInflight()).isEqualTo(1);
            assertThat(properties.getBridges().get("to-cloud").maxInflight()).isEqualTo(2);
        }
    }
}
