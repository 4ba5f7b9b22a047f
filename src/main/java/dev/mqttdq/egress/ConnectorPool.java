package dev.mqttdq.egress;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.ConnectorContext;
import dev.mqttdq.egress.feed.FormerPartition;
import dev.mqttdq.egress.feed.PartitionFeeds.Source;
import dev.mqttdq.egress.feed.SendingContext;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.flow.FlowStats;
import dev.mqttdq.egress.flow.PaceFactor.Sending;
import dev.mqttdq.egress.retry.HangUpEvidence;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.RateLimit;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.RenewedFiles;
import dev.mqttdq.status.Warning;
import dev.mqttdq.store.PartitionQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.MessageChannel;

/**
 * The connectors of one bridge; partition i is published through connector i mod {@code pool_size}. May be called from
 * any thread.
 */
public final class ConnectorPool {

    private static final Logger log = LoggerFactory.getLogger(ConnectorPool.class);

    private static final Duration PACE_SAMPLE = Duration.ofSeconds(1);

    private final BridgeSettings settings;
    private final ClientRuntime runtime;
    private final ConnectionLog connections;
    private final HangUpEvidence hangUps;
    private final AtomicReference<RateLimit> rate;
    private final DrainPace pace;
    private final List<Connector> connectors;
    private final List<FormerPartition> former = new ArrayList<>();
    private final AtomicBoolean stopping = new AtomicBoolean();

    /**
     * Creates the connectors, and distributes the partitions among them.
     *
     * @param generations the partitions by index, grouped by generation: first the <i>former</i> ones, which are left
     *     from earlier partition counts, oldest first, then the current ones
     * @param outbound the start of the outbound flow, which ends at a {@code RemotePublisher} with a
     *     {@link dev.mqttdq.egress.retry.RetryAdvice}
     */
    public ConnectorPool(
            BridgeSettings settings,
            List<List<PartitionQueue>> generations,
            ClientRuntime ofBridge,
            MessageChannel outbound,
            SendingContext sending) {
        this.settings = settings;
        // The pool has its own loop, so that its polls of files and former partitions end with it. The bridge may
        // outlive the pool.
        runtime = ofBridge.withChildLoop();
        LongSupplier nanoTime = runtime.loop()::nanoTime;
        connections = new ConnectionLog(settings.name(), nanoTime);
        hangUps = new HangUpEvidence(
                settings.name(), new BackOff(runtime.network().random()), nanoTime.getAsLong());
        rate = new AtomicReference<>(new RateLimit(settings.fixedPublishRate()));
        List<PartitionQueue> partitions =
                generations.stream().flatMap(List::stream).toList();
        pace = new DrainPace(partitions, sending.pace(), runtime.messageClock(), nanoTime.getAsLong());
        ConnectorContext context = new ConnectorContext(
                runtime,
                outbound,
                sending,
                connections,
                new RepeatedWarning(nanoTime),
                new RepeatedWarning(nanoTime),
                hangUps,
                rate,
                pace);
        List<List<Source>> sources = distribute(generations);
        connectors = IntStream.range(0, sources.size())
                .mapToObj(index -> new Connector(context, index, settings, sources.get(index)))
                .toList();
    }

    /** Returns the partitions of each connector. */
    private List<List<Source>> distribute(List<List<PartitionQueue>> generations) {
        List<List<Source>> byConnector = Stream.<List<Source>>generate(ArrayList::new)
                .limit(settings.poolSize())
                .toList();
        for (int age = 0; age < generations.size(); age++) {
            List<FormerPartition> predecessors = List.copyOf(former);
            List<PartitionQueue> partitions = generations.get(age);
            for (int index = 0; index < partitions.size(); index++) {
                PartitionQueue queue = partitions.get(index);
                BooleanSupplier isDeleted = () -> false;
                if (age < generations.size() - 1) {
                    FormerPartition partition = new FormerPartition(
                            queue,
                            OrderKey.coversAllTopics(settings.bufferPoolSize()),
                            runtime.loop(),
                            () -> onEach(Connector::formerPartitionsChanged));
                    former.add(partition);
                    isDeleted = partition::hasEnded;
                }
                byConnector
                        .get(index % byConnector.size())
                        .add(new Source(queue, OrderKey.coversAllTopics(partitions.size()), predecessors, isDeleted));
            }
        }
        return byConnector;
    }

    private void onEach(Consumer<Connector> task) {
        connectors.forEach(connector -> connector.loop().execute(() -> task.accept(connector)));
    }

    public void start() {
        if (settings.remote().ssl().enable() && settings.remote().ssl().verify() == Verify.VERIFY_NONE) {
            log.warn(
                    "{}: ssl.verify = verify_none: the certificate of {} is not verified; set verify_peer",
                    settings.name(),
                    settings.remote().address());
        }
        if (settings.remote().connections() == 0) {
            CredentialRotation rotation = new CredentialRotation(connectors, runtime.loop());
            RenewedFiles.watch(settings.remote(), runtime, () -> {
                log.info(
                        "{}: credentials or certificates changed; reconnecting one connection at a time",
                        settings.name());
                rotation.start();
            });
        }
        runtime.loop()
                .repeat(PACE_SAMPLE, () -> pace.sample(sending(), runtime.loop().nanoTime()));
        onEach(Connector::start);
        former.forEach(partition -> runtime.loop().execute(partition::watch));
    }

    private Sending sending() {
        FlowStats flow = flow();
        if (!isConnected()) {
            return Sending.DISCONNECTED;
        }
        if (flow.pace() != null) {
            return Sending.PACED;
        }
        return flow.bottleneck() == Bottleneck.NONE ? Sending.CAUGHT_UP : Sending.LIMITED;
    }

    /** Reports that these former partitions are empty and deleted, so that no topic waits for them any longer. */
    public void retire(List<PartitionQueue> deleted) {
        former.stream()
                .filter(partition -> deleted.contains(partition.queue()))
                .forEach(partition -> runtime.loop().execute(partition::end));
    }

    /** Pauses or resumes sending. Connections stay open. */
    public void pause(boolean paused) {
        onEach(connector -> connector.pause(paused));
    }

    /** Applies settings that need no reconnect. */
    public void reconfigure(BridgeSettings settings) {
        rate.set(new RateLimit(settings.fixedPublishRate()));
        onEach(connector -> connector.reconfigure(settings));
    }

    /**
     * Stops sending, waits up to {@code grace} for the messages in flight, then disconnects. Later calls do nothing.
     *
     * @return whether this call has seen all connectors end, so that none of them can touch a partition again
     */
    public boolean stop(Duration grace) throws InterruptedException {
        if (stopping.getAndSet(true)) {
            return false;
        }
        CompletableFuture<?>[] idle =
                connectors.stream().map(ConnectorPool::quiesce).toArray(CompletableFuture[]::new);
        if (!runtime.loop().await(CompletableFuture.allOf(idle), grace)) {
            log.info(
                    "{}: disconnecting with unacknowledged messages; they are resent on the next connection",
                    settings.name());
        }
        runtime.loop().close();
        boolean ended = true;
        for (Connector connector : connectors) {
            ended &= connector.loop().closeAfter(connector::stop, grace);
        }
        return ended;
    }

    private static CompletableFuture<Void> quiesce(Connector connector) {
        CompletableFuture<Void> idle = new CompletableFuture<>();
        connector.loop().execute(() -> connector.quiesce(() -> idle.complete(null)));
        return idle;
    }

    public boolean isConnected() {
        return connectors.stream().anyMatch(connector -> connector.snapshot().connected());
    }

    /** The lowest MQTT version in use; null while disconnected. */
    public @Nullable ProtocolVersion version() {
        return connections.version();
    }

    /** Returns the current warnings about the remote, most severe first. */
    public List<Warning> warnings() {
        return Stream.concat(
                        Stream.ofNullable(connections.downgrade()),
                        runtime.network().warnings(settings.remote()).stream())
                .toList();
    }

    /** Returns the connectors' snapshots by index. */
    public List<ConnectorSnapshot> snapshots() {
        return connectors.stream().map(Connector::snapshot).toList();
    }

    /** The time until the first of the waiting connectors tries again; empty if none waits. */
    public Optional<Duration> untilNextAttempt() {
        return connectors.stream()
                .flatMap(connector -> connector.untilNextAttempt().stream())
                .min(Duration::compareTo);
    }

    /**
     * Returns the time of the last progress of the connector that has been stuck longest, so that working connectors
     * cannot hide it.
     */
    public long lastProgressNanos() {
        return connectors.stream()
                .mapToLong(Connector::lastProgressNanos)
                .reduce((one, other) -> one - other < 0 ? one : other)
                .orElseThrow();
    }

    /** An error that a task of the pool has thrown; null if there is none. */
    public @Nullable Error error() {
        return Stream.concat(Stream.of(runtime.loop()), connectors.stream().map(Connector::loop))
                .map(SerialLoop::error)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    public FlowStats flow() {
        return connectors.stream().map(Connector::flowStats).reduce(FlowStats.NONE, FlowStats::plus);
    }
}
