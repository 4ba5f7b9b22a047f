package dev.mqttdq.listener;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.consume.PacketIds;
import dev.mqttdq.listener.transport.ConnectionLimit;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.testkit.DefaultSettings;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.TestBroker;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;
import org.springframework.security.crypto.password.PasswordEncoder;

/**
 * A listener over {@link FakeQueues}. Without other settings it lets anybody in, to every queue; {@code worker} and
 * {@code other} have the password {@code secret}.
 */
final class ListenerFixture implements TestBroker {

    static final Duration PATIENCE = Duration.ofSeconds(30);
    static final int MIN_SESSION_LIMIT = 12_000;

    private static final PasswordEncoder ENCODER = PasswordEncoderFactories.createDelegatingPasswordEncoder();

    /** Made once, for that takes its time on purpose. */
    private static final Secret ENCODED = new Secret(Objects.requireNonNull(ENCODER.encode("secret")));

    final FakeQueues queues = new FakeQueues();
    final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    final DefaultSslBundleRegistry bundles = new DefaultSslBundleRegistry();
    final FakeRouting routing = new FakeRouting();
    private final MqttListener listener;
    private volatile Listener settings;
    private volatile boolean queuesOn = true;

    private ListenerFixture(Limits limits, LongSupplier nanoTime, Listener settings) {
        this(limits, nanoTime, settings, () -> 1, DefaultSettings.HEAP_ONLY);
    }

    private ListenerFixture(
            Limits limits,
            LongSupplier nanoTime,
            Listener settings,
            IntSupplier packetIdRange,
            ConnectionLimit.Resources resources) {
        this.settings = settings;
        listener = new MqttListener(
                queues,
                () -> this.settings,
                () -> queuesOn,
                new MqttListener.Environment(bundles, meters, nanoTime, routing, packetIdRange, limits, resources),
                any -> List.of());
    }

    /** Listening on return. */
    static ListenerFixture started() {
        return started(Limits.DEFAULT, System::nanoTime);
    }

    static ListenerFixture started(Limits limits, LongSupplier nanoTime) {
        ListenerFixture fixture = new ListenerFixture(limits, nanoTime, open(Ports.free()));
        fixture.start();
        return fixture;
    }

    /** Listening on return, with its state in a catalog, and a heap that allows {@link #MIN_SESSION_LIMIT} sessions. */
    static ListenerFixture storingIn(Catalog catalog, LongSupplier nanoTime, Listener settings) {
        ListenerFixture fixture = new ListenerFixture(
                Limits.DEFAULT,
                nanoTime,
                settings,
                () -> PacketIds.nextRange(catalog, new SplittableRandom()),
                new ConnectionLimit.Resources(64 << 20, () -> Integer.MAX_VALUE, () -> 0));
        fixture.listener.storeSessionsIn(catalog);
        fixture.start();
        return fixture;
    }

    /** Anybody may also publish, except below {@code a/secret}. */
    ListenerFixture allowingPublishes() {
        change(open -> withRules(
                open,
                allow("$queue/#"),
                new Rule(false, null, null, true, List.of("a/secret/#")),
                new Rule(true, null, null, true, List.of("#"))));
        return this;
    }

    double refusedPublishes(String reason) {
        return meters.get("mqtt_dq_listener_refused_publishes")
                .tag("reason", reason)
                .counter()
                .count();
    }

    /** Not started yet. */
    static ListenerFixture with(Listener settings) {
        return new ListenerFixture(Limits.DEFAULT, System::nanoTime, settings);
    }

    /** Anybody may do anything. */
    static Listener open(int port) {
        Map<String, Secret> users = new HashMap<>();
        users.put("worker", new Secret("{noop}secret"));
        users.put("other", ENCODED);
        return TestSettings.listener(
                Switch.ON,
                null,
                port,
                Ports.free(),
                true,
                null,
                Duration.ofHours(1),
                users,
                List.of(allow("$queue/#", "$q/#", "#")));
    }

    static Rule allow(String... topics) {
        return new Rule(true, null, null, false, List.of(topics));
    }

    MqttListener listener() {
        return listener;
    }

    void change(UnaryOperator<Listener> change) {
        settings = change.apply(settings);
        listener.refresh();
    }

    void set(String component, Object value) {
        change(present -> Records.copy(Listener.class, present, Map.of(component, value)));
    }

    void switchQueues(boolean on) {
        queuesOn = on;
        listener.refresh();
    }

    double count(String name) {
        return meters.get("mqtt_dq_listener_" + name).counter().count();
    }

    double connections() {
        return meters.get("mqtt_dq_listener_connections").gauge().value();
    }

    void awaitConnections(int count) {
        await(count + " connections").atMost(PATIENCE).until(() -> connections() == count);
    }

    static Listener withRules(Listener settings, Rule... rules) {
        return TestSettings.listener(
                settings.enabled(),
                null,
                settings.port(),
                settings.wsPort(),
                settings.allowAnonymous(),
                settings.sslBundle(),
                settings.maxSessionExpiry(),
                settings.users(),
                List.of(rules));
    }

    static Listener withUsers(Listener settings, boolean anonymous, Map<String, Secret> users) {
        return TestSettings.listener(
                settings.enabled(),
                null,
                settings.port(),
                settings.wsPort(),
                anonymous,
                settings.sslBundle(),
                settings.maxSessionExpiry(),
                users,
                settings.rules());
    }

    static Listener at(Listener settings, Switch enabled, int port, @Nullable String bundle) {
        return TestSettings.listener(
                enabled,
                null,
                port,
                settings.wsPort(),
                settings.allowAnonymous(),
                bundle,
                settings.maxSessionExpiry(),
                settings.users(),
                settings.rules());
    }

    int webSocketPort() {
        return settings.wsPort();
    }

    @Override
    public int port() {
        return settings.port();
    }

    @Override
    public void start() {
        listener.start();
        await("the listener listens")
                .atMost(PATIENCE)
                .until(() -> listener.port().isPresent());
    }

    @Override
    public void stop() {
        listener.stop();
    }

    @Override
    public void close() {
        // As in the service, where queues come to rest before the listener ends.
        queues.rest();
        listener.stop();
        queues.close();
        listener.close();
    }
}
