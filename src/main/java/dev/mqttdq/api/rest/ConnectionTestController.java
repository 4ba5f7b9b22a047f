package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.badRequest;
import static dev.mqttdq.api.ApiErrors.validating;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.edit.ConfigurationWriter;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.validation.PublishAccess;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.client.ConnectionTester;
import dev.mqttdq.mqtt.client.ConnectionTester.Step;
import dev.mqttdq.mqtt.client.Network;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Tests connections to remotes, including unsaved ones, and traces test messages through bridges. */
@RestController
@RequestMapping(PluginApi.BASE)
class ConnectionTestController {

    /** Maximum concurrent tests; each occupies a request thread. */
    private static final int AT_ONCE = 3;

    /** The timeout for a message to reach the disk, and from there the remote. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    record TestResult(boolean ok, List<Step> steps) {}

    private final ConfigurationStates configurations;
    private final ConfigurationWriter writer;
    private final BridgeOperations bridges;
    private final MqttListener listener;
    private final Network network;
    private final LongSupplier nanoTime;
    private final Semaphore running = new Semaphore(AT_ONCE);

    ConnectionTestController(
            ConfigurationStates configurations,
            ConfigurationWriter writer,
            BridgeOperations bridges,
            MqttListener listener,
            Network network,
            LongSupplier nanoTime) {
        this.configurations = configurations;
        this.writer = writer;
        this.bridges = bridges;
        this.listener = listener;
        this.network = network;
        this.nanoTime = nanoTime;
    }

    /**
     * Makes one connection attempt.
     *
     * @param body a whole configuration as for {@code PUT /config}, which is not saved; empty for the active one
     * @param topic the topic of a small test message; by default none is published
     */
    @PostMapping("/remotes/{remote}/test")
    ResponseEntity<TestResult> test(
            @PathVariable String remote,
            @RequestParam(required = false) @Nullable String topic,
            @RequestHeader(name = HttpHeaders.CONTENT_TYPE, required = false) @Nullable String contentType,
            InputStream body)
            throws IOException {
        String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        Configuration configuration = text.isBlank()
                ? configurations.current().configuration()
                : writer.candidateOf(text, writer.formatOf(contentType));
        BrokerSettings settings = configuration.remotes().get(remote);
        if (settings == null && remote.equals(BrokerSettings.LOCAL)) {
            settings = configuration.local();
        }
        if (settings == null) {
            throw new ResponseStatusException(HttpStatus.NOT_FOUND, "Remote not found");
        }
        BrokerSettings running = runningWithClientIdOf(settings);
        if (running != null && !hasSameLogin(running, settings)) {
            ConnectionSettings unsaved = session(settings, settings.protoVer(), settings.clientidPrefix());
            return runLimited(() -> ConnectionTester.runWithoutLogin(network, unsaved, nanoTime));
        }
        // If an active connection has the same client ID and credentials, test with its settings. The test takes over
        // that connection, and other settings, such as session_expiry_s = 0, could end its session.
        settings = running == null ? settings : running;
        // Use the settings of the remote's first bridge, but another client ID, so that no connection is taken over.
        Optional<BridgeSettings> user = configuration.bridges().values().stream()
                .filter(bridge -> bridge.remote().name().equals(remote))
                .findFirst();
        ConnectionSettings session = settings.isLocal()
                ? session(settings, settings.protoVer(), settings.clientidPrefix())
                        .negotiatingVersion()
                : session(
                        settings,
                        user.map(BridgeSettings::protoVer).orElse(ProtocolVersion.V5),
                        user.map(BridgeSettings::clientidPrefix).orElse("mqtt-dq-"));
        ConnectionSettings tested =
                user.filter(BridgeSettings::allowsVersionFallback).isPresent()
                        ? session.with(session.options().with(ConnectionOptions.Feature.VERSION_FALLBACK, true))
                        : session;
        byte[] payload = "mqtt-dq test message".getBytes(StandardCharsets.UTF_8);
        return runLimited(() -> ConnectionTester.runAtEachServer(network, tested, topic, payload, nanoTime));
    }

    /**
     * Finds the active broker settings with the same fixed {@code clientid} as the candidate; null if there are none.
     * The server is not required to match, because one broker can have several addresses.
     */
    private @Nullable BrokerSettings runningWithClientIdOf(BrokerSettings candidate) {
        String clientId = candidate.link().clientid();
        return configurations.current().configuration().brokers().stream()
                .filter(remote ->
                        clientId != null && clientId.equals(remote.link().clientid()))
                .max(Comparator.comparing(remote -> hasSameLogin(remote, candidate)))
                .orElse(null);
    }

    private static boolean hasSameLogin(BrokerSettings one, BrokerSettings other) {
        return one.broker().equals(other.broker())
                && one.username().equals(other.username())
                && one.password().equals(other.password())
                && one.ssl().equals(other.ssl())
                && one.access().equals(other.access())
                && one.protocol() == other.protocol();
    }

    /**
     * Publishes a message at the source of a bridge, and traces it through the bridge.
     *
     * @param topic a topic that the bridge forwards
     */
    @PostMapping("/bridges/{bridge}/test")
    ResponseEntity<TestResult> send(@PathVariable String bridge, @RequestParam String topic) {
        Configuration configuration = configurations.current().configuration();
        BridgeSettings settings = configuration.bridges().get(bridge);
        if (settings == null) {
            throw new UnknownBridgeException(bridge);
        }
        PublishAccess.obstacle(configuration, settings).ifPresent(cause -> {
            throw badRequest("No device can publish to this bridge, because " + cause);
        });
        BrokerSettings source = validating(() -> listener.sourceOf(settings));
        Route way = way(configuration, settings, topic);
        ConnectionSettings session =
                session(source, source.protoVer(), source.clientidPrefix()).negotiatingVersion();
        TestMessage message = bridges.follow(bridge);
        return runLimited(() -> {
            long deadLetters = now(bridge).losses().deadLetters();
            List<Step> steps =
                    new ArrayList<>(ConnectionTester.run(network, session, topic, message.payload(), nanoTime));
            if (steps.stream().allMatch(Step::ok)
                    && add(steps, "disk", message.stored(), "stored on disk", () -> missing(now(bridge)))) {
                String there = "%s accepted it as %s".formatted(way.remote(), way.remoteTopic());
                add(steps, "remote", message.taken(), there, () -> waiting(now(bridge), topic, deadLetters));
            }
            return steps;
        });
    }

    private static Route way(Configuration configuration, BridgeSettings bridge, String topic) {
        return validating(() -> Route.of(configuration, topic, bridge.source().name())).stream()
                .filter(route -> route.bridge().equals(bridge.name()) && route.excludedBy() == null)
                .findFirst()
                .orElseThrow(() -> badRequest("The topic does not match this bridge's filters"));
    }

    private BridgeSnapshot now(String bridge) {
        return bridges.bridges().stream()
                .filter(one -> one.name().equals(bridge))
                .findFirst()
                .orElseThrow(() -> new UnknownBridgeException(bridge));
    }

    /** The explanation and advice for a step that did not complete. */
    private record Delay(String detail, @Nullable String advice) {}

    private boolean add(
            List<Step> steps, String name, CompletableFuture<Duration> event, String detail, Supplier<Delay> delay) {
        long begun = nanoTime.getAsLong();
        boolean happened = event.copy()
                .thenApply(latency -> true)
                .completeOnTimeout(false, PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        long millis = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - begun);
        Delay why = happened ? new Delay(detail, null) : delay.get();
        steps.add(new Step(name, happened, millis, why.detail, why.advice));
        return happened;
    }

    private static Delay missing(BridgeSnapshot bridge) {
        String reason = bridge.statusReason();
        return reason == null
                ? new Delay(
                        "not received from the source broker", "In a cluster, another instance may have received it")
                : new Delay("not received from the source broker: " + reason, bridge.advice());
    }

    private static Delay waiting(BridgeSnapshot bridge, String topic, long deadLettersBefore) {
        String last = bridge.losses().lastDeadLetter();
        if (bridge.losses().deadLetters() > deadLettersBefore
                && last != null
                && last.startsWith(Printable.of(topic) + ": ")) {
            return new Delay("dead-lettered: " + last, "Fix the cause at the remote, then resend the message");
        }
        String reason = bridge.statusReason();
        long backlog = bridge.counts().enqueue() - bridge.counts().dequeue();
        String queued = String.format(Locale.ROOT, "queued on disk in a backlog of %,d", backlog);
        if (reason == null) {
            return new Delay(queued, "It will be sent after the messages ahead of it");
        }
        return new Delay(queued + ": " + reason, bridge.advice());
    }

    private static ConnectionSettings session(BrokerSettings broker, ProtocolVersion version, String clientIdPrefix) {
        if (broker.address() == null) {
            throw badRequest("The server address refers to " + broker.server() + ", which is not set");
        }
        return ConnectionSettings.ofPublisher(broker, version, clientIdPrefix + "test", Duration.ofMinutes(1));
    }

    private ResponseEntity<TestResult> runLimited(Supplier<List<Step>> trial) {
        if (!running.tryAcquire()) {
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE, "Too many concurrent connection tests; retry shortly");
        }
        try {
            List<Step> steps = trial.get();
            return PluginApi.json(new TestResult(steps.stream().allMatch(Step::ok), steps));
        } finally {
            running.release();
        }
    }
}
