package dev.mqttdq.testkit;

import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.TestSettings;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.BrokerSettings.SourceProtocol;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.ingress.EnqueueCounter;
import dev.mqttdq.ingress.IngressAdapter;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.IngressState.Presence;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.status.Warning;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.QueueCounters;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.router.AbstractMessageRouter;

/** The local half of a bridge: the session at the local broker, which fills partitions of the test's choice. */
public final class LocalSide implements AutoCloseable {

    /** The limit for received bytes in memory. */
    public static final long HAND_OVER_BYTES = 1 << 20;

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Loops loops;
    private final QueueCounters counters = new QueueCounters();
    private final ReceiveBudget handOver = new ReceiveBudget(() -> HAND_OVER_BYTES);
    private final SourceMonitor monitor;
    private final IngressAdapter adapter;

    private LocalSide(Builder builder, List<? extends PartitionQueue> partitions) {
        loops = new Loops(builder.name + "-ingress", InstantSource.system());
        monitor = new SourceMonitor(builder.name, System::nanoTime);
        adapter = new IngressAdapter(
                LocalSubscription.of(
                        builder.name,
                        null,
                        builder.settings(),
                        new Selection(
                                TopicFilters.of(builder.filters),
                                TopicFilters.of(builder.excluded),
                                builder.maxHops,
                                builder.site,
                                false),
                        new LocalSubscription.Instance("node", builder.shareGroup),
                        builder.sessions),
                builder.sessions,
                loops.runtime(),
                handOver,
                new EnqueueCounter(builder.name, counters, (message, latency) -> {}, System::nanoTime),
                monitor);
        adapter.setBeanFactory(new DefaultListableBeanFactory());
        adapter.setOutputChannel(router(partitions));
        adapter.afterPropertiesSet();
        adapter.start();
    }

    private static DirectChannel router(List<? extends PartitionQueue> partitions) {
        AbstractMessageRouter router =
                PartitionChannel.router(PartitionChannel.of(partitions, index -> null, () -> false));
        router.setBeanFactory(new DefaultListableBeanFactory());
        router.afterPropertiesSet();
        DirectChannel channel = new DirectChannel();
        channel.subscribe(router);
        return channel;
    }

    /** A session at a broker of this machine. */
    public static Builder at(int port) {
        return new Builder(new ServerAddress("127.0.0.1", port));
    }

    public long echoes() {
        return monitor.echoes();
    }

    public long brokerDrops() {
        return monitor.brokerDrops();
    }

    public IngressState state() {
        return adapter.state();
    }

    /** Sets {@code queue.commit_interval}. */
    public void commitEvery(Duration interval) {
        adapter.setCommitInterval(interval);
    }

    /** Counts the messages that were dropped before they reached a partition. */
    public QueueCounters counters() {
        return counters;
    }

    public Warning awaitWarning(String kind) {
        return await(kind)
                .atMost(PATIENCE)
                .until(
                        () -> state().warnings().stream()
                                .filter(warning -> warning.kind().equals(kind))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Bytes that are received but not stored yet. */
    public long held() {
        return handOver.held();
    }

    /** Waits until the subscription is active. */
    public LocalSide awaitSubscribed() {
        await("subscribed").atMost(PATIENCE).until(() -> state().subscribed());
        return this;
    }

    /** Waits until it reports a problem that contains this text. */
    public void awaitProblem(String part) {
        await(part)
                .atMost(PATIENCE)
                .until(() -> String.valueOf(state().problem()).contains(part));
    }

    /** Receives the messages that the broker still holds for it, then ends the session. */
    public LocalSide leave() {
        adapter.leave();
        return this;
    }

    /** Cancels a {@link #leave}. */
    public void stay() {
        adapter.stay();
    }

    /** Waits until the broker has discarded the session. */
    public void awaitLeft() {
        await("left").atMost(PATIENCE).until(() -> state().presence() == Presence.LEFT);
    }

    /** Stops as a bridge does; the session stays at the broker. */
    @Override
    public void close() {
        adapter.stop();
        // The adapter stops on its loop.
        loops.run(() -> {});
        loops.close();
    }

    /** How to connect and what to subscribe to. */
    public static final class Builder {

        private final ServerAddress server;
        private String name = "b";
        private String[] filters = {"#"};
        private String[] excluded = {};
        private String username = "";
        private Secret password = Secret.NONE;
        private SslSettings ssl = SslSettings.OFF;
        private AccessSettings access = DefaultSettings.ACCESS;
        private SourceProtocol version = SourceProtocol.V5;
        private Duration keepalive = Duration.ofSeconds(60);
        private int receiveMaximum = 1024;
        private int maxHops;
        private @Nullable String shareGroup;
        private final Map<String, Object> overrides = new HashMap<>();
        private @Nullable String site;
        private SessionStore sessions = forgotten();

        private Builder(ServerAddress server) {
            this.server = server;
        }

        public Builder name(String name) {
            this.name = name;
            return this;
        }

        public Builder filter(String... filters) {
            this.filters = filters;
            return this;
        }

        /** Excludes these topics even if a filter matches. */
        public Builder exclude(String... filters) {
            excluded = filters;
            return this;
        }

        public Builder login(String username, String password) {
            this.username = username;
            this.password = new Secret(password);
            return this;
        }

        public Builder ssl(SslSettings ssl) {
            this.ssl = ssl;
            return this;
        }

        public Builder access(AccessSettings access) {
            this.access = access;
            return this;
        }

        public Builder version(ProtocolVersion version) {
            this.version = SourceProtocol.valueOf(version.name());
            return this;
        }

        public Builder keepalive(Duration keepalive) {
            this.keepalive = keepalive;
            return this;
        }

        public Builder receiveMaximum(int messages) {
            receiveMaximum = messages;
            return this;
        }

        public Builder maxHops(int times) {
            maxHops = times;
            return this;
        }

        /** Sets any component of {@link BrokerSettings}. */
        public Builder setting(String component, Object value) {
            overrides.put(component, value);
            return this;
        }

        public Builder shareGroup(String group) {
            shareGroup = group;
            return this;
        }

        public Builder site(String name) {
            site = name;
            return this;
        }

        private static SessionStore forgotten() {
            try {
                Path file = Files.createTempFile("sessions", ".properties");
                file.toFile().deleteOnExit();
                return new SessionStore(
                        new DiskCatalog(file.resolveSibling(".")),
                        file.getFileName().toString());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Records the session in this store; otherwise only this side knows it. */
        public Builder sessions(SessionStore sessions) {
            this.sessions = sessions;
            return this;
        }

        /** Starts it; the client id is {@code local-<name>}. */
        public LocalSide start(List<? extends PartitionQueue> partitions) {
            return new LocalSide(this, partitions);
        }

        /** Starts it with one partition. */
        public LocalSide start(PartitionQueue partition) {
            return start(List.of(partition));
        }

        private BrokerSettings settings() {
            Map<String, Object> values = new HashMap<>(Map.ofEntries(
                    Map.entry("name", "local"),
                    Map.entry("broker", server),
                    Map.entry("username", username),
                    Map.entry("password", password),
                    Map.entry("ssl", ssl),
                    Map.entry("access", access),
                    Map.entry("protocol", version),
                    Map.entry("watchDrops", false),
                    Map.entry("keepalive", keepalive),
                    Map.entry("clientidPrefix", "local-"),
                    Map.entry("sessionExpiry", Duration.ofHours(1)),
                    Map.entry("receiveMaximum", receiveMaximum),
                    Map.entry("connectTimeout", Duration.ofSeconds(10))));
            values.putAll(overrides);
            // The default depends on the heap of the test JVM.
            values.putIfAbsent("maxPacketSize", 4L << 20);
            return TestSettings.of(BrokerSettings.class, values);
        }
    }
}
