package dev.mqttdq.api;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.listener.FakeRouting;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.testkit.DefaultSettings;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;

/** The real listener, which lets nobody in. */
final class Listeners {

    private Listeners() {}

    private static final class NoQueues implements QueueSubscriptions {

        @Override
        public CompletableFuture<?> createIfMissing(QueueTopic topic) {
            throw new IllegalStateException("nobody subscribes here");
        }

        @Override
        public QueueSubscriptions.Attachment subscribe(QueueTopic topic, Subscriber subscriber) {
            throw new IllegalStateException("nobody subscribes here");
        }
    }

    /** Not started yet. */
    static MqttListener listener(Switch enabled, int port, MeterRegistry meters) {
        return new MqttListener(
                new NoQueues(),
                () -> TestSettings.listener(enabled, null, port, 0, false, null, Duration.ZERO, Map.of(), List.of()),
                () -> true,
                new MqttListener.Environment(
                        new DefaultSslBundleRegistry(),
                        meters,
                        System::nanoTime,
                        new FakeRouting(),
                        () -> 1,
                        Limits.DEFAULT,
                        DefaultSettings.HEAP_ONLY),
                any -> List.of());
    }
}
