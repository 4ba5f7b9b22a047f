package dev.mqttdq.api;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.response.queue.QueueStats;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sets up what the page is looked at with. */
record Stage(FakeBridges bridges, FakeOperations operations, FakeConfiguration configuration, FakeQueues queues) {

    /** @param name of a {@link Traffic}, or {@code queues} */
    void set(String name) {
        operations.startAnew();
        if (name.equals("traffic")) {
            deliveries();
            return;
        }
        configuration.isFine();
        queues.startAnew();
        if (name.equals("queues")) {
            bridges.move(Traffic.HEALTHY);
            messageQueues();
            return;
        }
        Traffic traffic = Traffic.valueOf(name.toUpperCase(Locale.ROOT));
        if (traffic == Traffic.ERROR) {
            configuration.isRejected();
            operations.startAnew(FakeOperations.ORPHAN);
        }
        if (traffic == Traffic.LOSING || traffic == Traffic.FINDINGS) {
            deadLetters();
        }
        bridges.move(traffic);
    }

    private void deliveries() {
        for (int i = 0; i < 60; i++) {
            boolean camera = i % 20 == 17;
            String payload = camera ? "frame ".repeat(900) : "{\"value\": %d, \"note\": \"<img src=x>\"}".formatted(i);
            operations
                    .tap("to-cloud")
                    .delivered(new ApplicationMessage(
                            camera ? "devices/3/camera" : "devices/" + i % 5 + "/temp",
                            payload.getBytes(StandardCharsets.UTF_8),
                            Qos.AT_LEAST_ONCE,
                            false,
                            FakeConfiguration.SINCE.toEpochMilli(),
                            MessageProperties.NONE));
        }
    }

    private void deadLetters() {
        for (int i = 0; i < 3; i++) {
            operations.refused(
                    new ApplicationMessage(
                            "alarms/" + i + "/picture",
                            "{\"value\": %d} <img src=x>".formatted(i).getBytes(StandardCharsets.UTF_8),
                            Qos.AT_LEAST_ONCE,
                            true,
                            FakeConfiguration.SINCE.toEpochMilli(),
                            MessageProperties.NONE),
                    "packet_too_large 0 1768467600000 812,000 bytes, and the remote takes 131,072");
        }
    }

    private void messageQueues() {
        queues.startAnew(FakeQueues.queue("declared", "declared/#"));
        queues.create(limited("orders", "orders/#"));
        queues.does("orders", stats(1_200, 2, null));
        queues.create(limited("invoices", "invoices/#"));
        queues.does("invoices", stats(96_400, 0, null));
        queues.create(FakeQueues.queue("commands", "devices/+/command"));
        queues.does("commands", stats(14, 0, null));
        queues.create(FakeQueues.queue("broken", "broken/#"));
        queues.does("broken", stats(3, 1, "cannot store messages: no space left on device"));
    }

    private static MessageQueueSettings limited(String name, String filter) {
        Map<String, Object> limits = Map.of("max_message_count", 100_000);
        return MessageQueueReader.created(
                Map.of("name", name, "topic_filter", filter, "is_lastvalue", false, "limits", limits),
                FakeConfiguration.QUEUES);
    }

    private static QueueStats stats(long messages, int subscribers, @Nullable String problem) {
        return new QueueStats(
                messages,
                256 * messages,
                300 * messages,
                90 * messages,
                subscribers,
                0,
                subscribers * 10L,
                5_000 + messages,
                5_100,
                5_000,
                12,
                40,
                8,
                0,
                true,
                problem,
                problem == null ? 0 : 2,
                FakeQueues.findings(problem),
                0,
                0,
                0,
                0,
                0);
    }
}
