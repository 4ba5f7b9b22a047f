package dev.mqttdq.store.kafka;

import dev.mqttdq.config.settings.EngineSettings;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.kafka.catalog.BestEffortWriter;
import dev.mqttdq.store.kafka.catalog.CatalogView;
import dev.mqttdq.store.kafka.catalog.CatalogWriter;
import dev.mqttdq.store.kafka.catalog.KafkaCatalog;
import dev.mqttdq.store.kafka.client.KafkaClients;
import dev.mqttdq.store.kafka.client.LoopThread;
import dev.mqttdq.store.kafka.client.Throttling;
import dev.mqttdq.store.kafka.client.Topics;
import dev.mqttdq.store.kafka.log.Readers;
import dev.mqttdq.store.kafka.ownership.KafkaOwnership;
import dev.mqttdq.store.kafka.ownership.Members;
import dev.mqttdq.store.kafka.ownership.SlotGroup;
import dev.mqttdq.store.kafka.ownership.SlotWriter;
import dev.mqttdq.store.kafka.ownership.UnitTableStore;
import dev.mqttdq.store.kafka.ownership.YieldPolicy;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundles;
import tools.jackson.databind.json.JsonMapper;

/**
 * Stores all state in Kafka. It connects in the background, so that the service can start and report why Kafka is
 * unavailable.
 */
public final class KafkaEngine implements Engine, AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(100);
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(1);

    private final String instance = UUID.randomUUID().toString();
    private final LongSupplier nanoTime;
    final Topics topics;
    final ClusterProbe probe;
    private final Throttling throttling;
    private final YieldPolicy yielding;
    private final Readers readers;
    private final CatalogWriter catalogWriter;
    private final BestEffortWriter sender;
    private final KafkaCatalog catalog;
    private final Members members;
    private final SlotGroup group;
    private final KafkaOwnership ownership;
    final KafkaLogStore logs;
    final UnitTableStore units;
    private final BridgeLogs bridgeLogs;
    private final TopicFollower follower;
    private final TopicMaintenance maintenance;
    private final LoopThread following;
    private final LoopThread maintaining;
    private final LoopThread ticking;
    private final LoopThread probing;

    private volatile boolean joining;
    private volatile boolean importing;
    private Members.@Nullable Heartbeat lastHeartbeat;
    private long lastHeartbeatAt;
    private @Nullable Object lastState;

    public KafkaEngine(
            EngineSettings settings,
            Ownership.Member self,
            SslBundles bundles,
            LongSupplier nanoTime,
            MeterRegistry meters) {
        this.nanoTime = nanoTime;
        KafkaClients clients = new KafkaClients(settings, bundles, nanoTime);
        throttling = clients.throttling;
        topics = new Topics(settings, clients);
        probe = new ClusterProbe(topics::admin, settings.deployment());
        yielding = new YieldPolicy(probe, nanoTime);
        readers = new Readers(clients);
        CatalogView view = new CatalogView(topics.catalog);
        catalogWriter = new CatalogWriter(clients, topics, view, nanoTime);
        sender = new BestEffortWriter(clients, view);
        catalog = new KafkaCatalog(view, catalogWriter, sender, this::outage, this::isCatalogLoaded);
        members = new Members(instance, () -> settings.takeoverAfter().plus(throttling.addedLatency()), nanoTime);
        Timer commits = Timer.builder("mqtt_dq_engine_commit")
                .description("Latency of Kafka transactions")
                .register(meters);
        group = new SlotGroup(
                new SlotWriter.Context(
                        clients,
                        topics.slots,
                        settings.takeoverAfter(),
                        catalogWriter::sync,
                        this::isInUse,
                        this::changed,
                        nanoTime,
                        commits),
                yielding,
                sender::flush);
        units = new UnitTableStore(settings, catalog, group);
        ownership = new KafkaOwnership(self, units, group, members, this::problem);
        logs = new KafkaLogStore(units, topics, readers, catalog);
        bridgeLogs = new KafkaBridgeLogs(units, logs, catalog, members);
        follower = new TopicFollower(clients, topics, view, units, members, this::changed);
        maintenance = new TopicMaintenance(topics, units, group, nanoTime);
        following = new LoopThread(
                "follower",
                "cannot read the catalog",
                Duration.ZERO,
                () -> clients.plugins.run(follower::poll),
                follower::close);
        maintaining = new LoopThread(
                "maintenance", "cannot maintain the topics", Duration.ofSeconds(2), maintenance, () -> {});
        ticking = new LoopThread("heartbeat", "cannot send a heartbeat", TICK, this::tick, this::announceDeparture);
        probing = new LoopThread(
                "probe", "cannot check the Kafka nodes", Duration.ofSeconds(1), this::considerYielding, () -> {});
        gauge(meters, "available", "1 if this instance can use Kafka", () -> problem() == null ? 1 : 0);
        gauge(
                meters,
                "owned_slots",
                "Slots that this instance owns",
                () -> group.owned().size());
        gauge(
                meters,
                "unowned_slots",
                "Slots for which this instance knows no owner",
                () -> ownership.owners().stream().filter(Optional::isEmpty).count());
        gauge(
                meters,
                "warnings",
                "Unsafe topics, differing configurations and other conditions listed in the status",
                () -> warnings().size());
    }

    private static void gauge(MeterRegistry meters, String name, String description, Supplier<Number> value) {
        Gauge.builder("mqtt_dq_engine_" + name, value).description(description).register(meters);
    }

    /**
     * Connects, and joins the group once the catalog is loaded. Call it when this instance is able to run bridges and
     * queues.
     */
    public void start() {
        following.start();
        catalogWriter.start();
        maintaining.start();
        ticking.start();
        probing.start();
    }

    /**
     * Like {@link #start}, for the migration itself: it joins the group although the migration is marked as incomplete.
     */
    void startImport() {
        importing = true;
        start();
    }

    private boolean isCatalogLoaded() {
        return follower.isLoaded() && !awaitsImport();
    }

    private boolean awaitsImport() {
        return !importing && catalog.revision(KafkaImport.IN_PROGRESS) >= 0;
    }

    private void changed() {
        ownership.notifyWatchers();
        maintaining.wake();
    }

    private boolean isInUse(int slot) {
        return units.table().isInUse(slot);
    }

    private void considerYielding() {
        yielding.evaluate(group.isStalled() || (group.hasSlots() && !members.isConnected()), group.failedClaims());
    }

    private void tick() {
        throttling.sample();
        if (!follower.isLoaded()) {
            return;
        }
        if (lastHeartbeat == null) {
            sender.start();
        }
        Members.Heartbeat heartbeat = ownership.heartbeat(instance, false);
        if (!heartbeat.equals(lastHeartbeat)
                || nanoTime.getAsLong() - lastHeartbeatAt >= HEARTBEAT_INTERVAL.toNanos()) {
            send(heartbeat);
        }
        // Join the group only after this instance's heartbeat has come back. The other instances must know its
        // configuration before it gets any work.
        if (!joining && members.isConnected() && !awaitsImport()) {
            joining = true;
            group.start();
        }
        Object state = ownership.state();
        if (!state.equals(lastState)) {
            lastState = state;
            ownership.notifyWatchers();
        }
    }

    private void send(Members.Heartbeat heartbeat) {
        lastHeartbeat = heartbeat;
        lastHeartbeatAt = nanoTime.getAsLong();
        sender.heartbeat(new ProducerRecord<>(
                topics.members.topic(),
                topics.members.partition(),
                null,
                JsonMapper.shared().writeValueAsBytes(heartbeat)));
    }

    private void announceDeparture() {
        if (lastHeartbeat != null) {
            send(ownership.heartbeat(instance, true));
            sender.flush();
        }
    }

    private @Nullable String outage() {
        return members.isConnected()
                ? null
                : Stream.of(following.problem(), sender.problem())
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(
                                joining
                                        ? "Kafka is unreachable or has too few in-sync replicas"
                                        : "connecting to Kafka");
    }

    @Override
    public @Nullable String problem() {
        String yielded = yielding.reason();
        if (yielded != null) {
            return yielded;
        }
        String outage = outage();
        if (outage == null && awaitsImport()) {
            return "a migration to Kafka is incomplete; wait for 'mqtt-dq migrate', or run it again";
        }
        return outage == null ? group.problem() : outage;
    }

    @Override
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(maintenance.problems());
        Optional.ofNullable(maintaining.problem()).ifPresent(warnings::add);
        warnings.addAll(topics.warnings());
        if (throttling.isActive()) {
            warnings.add(Throttling.WARNING);
        }
        // Warn here, because the overall status covers only bridges, and would not show an unowned slot that holds just
        // queues.
        if (problem() == null && ownership.owners().contains(Optional.empty())) {
            warnings.add(
                    "a slot has no owner, so its bridges and queues are stopped; if this lasts, read the log of every instance, then check that no other client uses the consumer group");
        }
        List<String> differing = ownership.differing();
        if (!differing.isEmpty()) {
            warnings.add("the configuration differs on " + differing
                    + "; removals, renames and purges wait until all instances agree");
        }
        return warnings;
    }

    @Override
    public LogStore logs() {
        return logs;
    }

    @Override
    public BridgeLogs bridgeLogs() {
        return bridgeLogs;
    }

    @Override
    public LogId queueLog(String queueId) {
        return new LogId("queue/" + queueId);
    }

    @Override
    public LogId deadLetterLog(String queueId) {
        return KafkaLogStore.deadLetters(queueLog(queueId));
    }

    /**
     * Uses the topic in which a bridge would keep its delivered messages. A message queue has no replay, so it does not
     * need that topic otherwise.
     */
    @Override
    public LogId outcomeLog(String queueId) {
        return KafkaLogStore.delivered(queueLog(queueId));
    }

    @Override
    public String bridgePauseKey(String bridge) {
        return KafkaBridgeLogs.root(bridge) + "/paused";
    }

    @Override
    public String queuePauseKey(String queueId) {
        return queueLog(queueId) + "/paused";
    }

    @Override
    public Catalog catalog() {
        return catalog;
    }

    @Override
    public Ownership ownership() {
        return ownership;
    }

    /**
     * Hands all bridges and queues over to the other instances. Blocks until they have stopped here and closed their
     * logs.
     */
    public void leave() {
        probing.close();
        group.close();
        ticking.close();
    }

    @Override
    public void close() {
        leave();
        maintaining.close();
        catalogWriter.close();
        sender.close();
        following.close();
        readers.close();
        topics.close();
    }
}
