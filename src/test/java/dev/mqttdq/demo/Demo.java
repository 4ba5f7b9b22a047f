package dev.mqttdq.demo;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.MqttDqApplication;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.testkit.EmbeddedBroker;
import dev.mqttdq.testkit.Ports;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Starts two brokers, the service with a bridge between them, three devices that publish, and one that consumes
 * commands. Enter starts and ends an outage of the remote. The data is stored in {@code target/demo}, so the next run
 * sends what this one leaves.
 */
public final class Demo {

    private static final Path DIRECTORY = Path.of("target", "demo");
    private static final String LOGGING = "dev/mqttdq/demo/logback.xml";

    private Demo() {}

    public static void main(String[] args) {
        useOwnLogging();
        if (Stream.of(args).anyMatch("kafka"::equals)) {
            KafkaDemo.run();
            return;
        }
        int restPort = preferred(8080);
        int listenerPort = preferred(1885);
        EmbeddedBroker local = EmbeddedBroker.started(preferred(1883));
        RemoteSite remote = new RemoteSite(preferred(1884), DIRECTORY.resolve("remote-down"));
        remote.printArrivals("up/#");

        // As arguments, because application.yaml overrides default properties.
        String[] arguments = Stream.concat(
                        settings(local, remote, restPort, listenerPort).entrySet().stream()
                                .filter(setting -> Stream.of(args)
                                        .noneMatch(argument -> argument.startsWith("--" + setting.getKey() + "=")))
                                .map(setting -> "--" + setting),
                        Stream.of(args))
                .toArray(String[]::new);
        ConfigurableApplicationContext context;
        try {
            context = SpringApplication.run(MqttDqApplication.class, arguments);
        } catch (RuntimeException e) {
            // Spring has logged the cause. The brokers' threads would keep the process alive.
            System.exit(1);
            throw e;
        }

        BridgeOperations bridges = context.getBean(BridgeOperations.class);
        // The broker discards what is published before the first subscription.
        await("the bridge's subscription")
                .forever()
                .until(() -> bridges.bridges().stream().anyMatch(BridgeSnapshot::localConnected));

        MessageQueues queues = context.getBean(MessageQueues.class);
        await("the queue's subscription")
                .forever()
                .until(() ->
                        queues.find("commands").orElseThrow().stats().localConnected() && Ports.accepts(listenerPort));
        Executors.newSingleThreadScheduledExecutor(Demo::daemon)
                .scheduleWithFixedDelay(new SleepingPump(local, listenerPort)::sendCommand, 2, 10, TimeUnit.SECONDS);

        ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor(Demo::daemon);
        Devices devices = new Devices(local);
        QueueDepth depth = new QueueDepth(bridges);
        every(1000, devices::publish, clock);
        every(1000, depth::print, clock);
        every(250, remote::obeyFile, clock);

        System.out.print(welcome(
                local, remote, context.getEnvironment().getRequiredProperty("local.server.port", Integer.class)));
        remote.obeyEnter();
    }

    /** Logback and Spring Boot each look for a configuration, and would otherwise find that of the tests. */
    private static void useOwnLogging() {
        System.setProperty("logback.configurationFile", LOGGING);
        LoggerFactory.getILoggerFactory();
        // Spring Boot warns about this property.
        System.clearProperty("logback.configurationFile");
        System.setProperty("logging.config", "classpath:" + LOGGING);
    }

    private static Map<String, Object> settings(
            EmbeddedBroker local, RemoteSite remote, int restPort, int listenerPort) {
        return Map.ofEntries(
                Map.entry("server.port", restPort),
                Map.entry("mqtt-dq.queues.listener.address", "127.0.0.1"),
                Map.entry("mqtt-dq.queues.listener.port", listenerPort),
                Map.entry("mqtt-dq.queues.listener.allow_anonymous", true),
                Map.entry("mqtt-dq.queues.listener.rules[0].allow", true),
                Map.entry("mqtt-dq.queues.listener.rules[0].topics[0]", "$queue/commands/#"),
                Map.entry("mqtt-dq.queues.declare.commands.topic_filter", "commands/+/#"),
                Map.entry("mqtt-dq.queues.declare.commands.consumers", "devices"),
                Map.entry("mqtt-dq.queues.declare.commands.outcome_queue", "results"),
                Map.entry("mqtt-dq.queues.declare.results.topic_filter", "unused/results"),
                Map.entry("mqtt-dq.queues.declare.results.group_levels", 2),
                Map.entry("mqtt-dq.queues.declare.results.limits.max_group_message_count", 20),
                Map.entry("management.server.port", preferred(8081)),
                Map.entry("spring.security.user.name", "demo"),
                Map.entry("spring.security.user.password", "demo"),
                Map.entry("spring.main.banner-mode", "off"),
                Map.entry("logging.level.org.springframework", "warn"),
                Map.entry("logging.level.org.apache", "warn"),
                Map.entry("mqtt-dq.node-name", "demo"),
                Map.entry("mqtt-dq.data-dir", DIRECTORY.resolve("data").toString()),
                Map.entry("mqtt-dq.local.server", local.address()),
                Map.entry("mqtt-dq.remotes.site.server", remote.address()),
                Map.entry("mqtt-dq.bridges.demo.remote", "site"),
                Map.entry("mqtt-dq.bridges.demo.filter_topic", "devices/#"),
                Map.entry("mqtt-dq.bridges.demo.remote_topic", "up/${topic}"));
    }

    private static String welcome(EmbeddedBroker local, RemoteSite remote, int restPort) {
        return """

                ------------------------------------------------------------------------------------------
                 Three devices publish to devices/<name>/temperature at the local broker  %s.
                 The bridge "demo" forwards them as up/devices/<name>/temperature to the remote %s.
                 The queue "commands" keeps the commands of pump-3, which wakes every 30 seconds.

                 Web UI    http://localhost:%d/ (user demo, password demo)
                 Status    curl -u demo:demo http://localhost:%d/api/v5/plugin_api/emqx_bridge_mqtt_dq/stats
                 Outage    press Enter to disconnect the remote, and again to restore it
                           (without a terminal: touch %s, and rm it)
                 Publish   mosquitto_pub -p %d -q 1 -t devices/me/hello -m hi
                 Quit      Ctrl-C
                ------------------------------------------------------------------------------------------

                """.formatted(local.address(), remote.address(), restPort, restPort, remote.file(), local.port());
    }

    /** This port, or another where it is taken. */
    private static int preferred(int port) {
        return Ports.accepts(port) ? Ports.free() : port;
    }

    private static void every(long millis, Runnable task, ScheduledExecutorService clock) {
        var unused = clock.scheduleAtFixedRate(task, millis, millis, TimeUnit.MILLISECONDS);
    }

    private static Thread daemon(Runnable body) {
        Thread thread = new Thread(body, "demo");
        thread.setDaemon(true);
        return thread;
    }
}
