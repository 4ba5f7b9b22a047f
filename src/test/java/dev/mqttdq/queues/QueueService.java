package dev.mqttdq.queues;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueueSettings.DispatchStrategy;
import dev.mqttdq.key.KeyExpression;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.WholeFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** The whole service inside the test's own JVM, asked for its queues. */
public final class QueueService implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final ConfigurableApplicationContext context;
    private final Path config;

    private QueueService(ConfigurableApplicationContext context, Path config) {
        this.context = context;
        this.config = config;
    }

    /**
     * Starts it.
     *
     * @param directory for its data and its configuration
     * @param hocon its {@code config-file}
     */
    static QueueService start(Path directory, TestBroker local, String hocon) {
        Path config = WholeFile.write(directory.resolve("queues.conf"), hocon);
        ConfigurableApplicationContext context = new SpringApplicationBuilder(MqttDqApplication.class)
                .run(
                        "--server.port=0",
                        "--management.server.port=0",
                        "--mqtt-dq.data-dir=" + directory.resolve("data"),
                        "--mqtt-dq.config-file=" + config,
                        "--mqtt-dq.local.server=127.0.0.1:" + local.port(),
                        "--mqtt-dq.queues.listener.enabled=false",
                        "--spring.security.user.name=" + StatusApi.USERNAME,
                        "--spring.security.user.password=" + StatusApi.PASSWORD);
        return new QueueService(context, config);
    }

    /** A queue that is no last-value queue and has no limits. */
    public static MessageQueueSettings regular(String name, String filter) {
        return settings(name, filter, false, Long.MAX_VALUE);
    }

    static MessageQueueSettings lastValue(String name, String filter) {
        return settings(name, filter, true, Long.MAX_VALUE);
    }

    static MessageQueueSettings limited(String name, String filter, long maxMessages) {
        return settings(name, filter, false, maxMessages);
    }

    private static MessageQueueSettings settings(String name, String filter, boolean lastValue, long maxMessages) {
        return TestSettings.of(
                MessageQueueSettings.class,
                Map.of(
                        "name",
                        name,
                        "topicFilter",
                        new TopicFilter(filter),
                        "lastValue",
                        lastValue,
                        "keyExpression",
                        KeyExpression.parse("message.topic"),
                        "dispatchStrategy",
                        DispatchStrategy.ROUND_ROBIN,
                        "maxMessages",
                        maxMessages));
    }

    MessageQueues queues() {
        return context.getBean(MessageQueues.class);
    }

    /** Makes a queue and waits until the local broker sends it messages. */
    void create(MessageQueueSettings settings) {
        queues().create(settings);
        await(settings.name(), QueueStats::localConnected);
    }

    QueueStats stats(String queue) {
        return queues().find(queue).orElseThrow().stats();
    }

    /** Waits until a queue is like this. */
    QueueStats await(String queue, Predicate<QueueStats> condition) {
        return Awaitility.await(queue).atMost(PATIENCE).until(() -> stats(queue), condition);
    }

    /** A subscription to {@code $queue/<what>}. */
    QueueClient subscribe(String what) {
        return new QueueClient(context.getBean(QueueSubscriptions.class), "$queue/" + what);
    }

    /**
     * Changes the file and waits until it is in force, or refused. Unchanged: the service has seen the change by
     * itself.
     */
    Reload reconfigure(String hocon) {
        WholeFile.write(config, hocon);
        return context.getBean(ConfigurationService.class).reload().join();
    }

    @Override
    public void close() {
        context.close();
    }
}
