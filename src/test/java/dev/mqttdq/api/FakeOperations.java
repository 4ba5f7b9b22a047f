package dev.mqttdq.api;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.DeliveryTap;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.TestMessage;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.testkit.MemoryQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Knows the bridges that a test made up; writes down what it is asked to do. */
final class FakeOperations implements BridgeOperations, QueueContents {

    static final OrphanQueue ORPHAN = new OrphanQueue("old", new LogId("/data/emqx_bridge_mqtt_dq/old"), 4_096);

    private final FakeBridges bridges;
    private final Map<String, DeliveryTap> taps = new ConcurrentHashMap<>();
    private final List<String> calls = new ArrayList<>();
    private final AtomicInteger refusalsLeft = new AtomicInteger();
    private List<OrphanQueue> orphans = List.of();
    private MemoryQueue waiting = new MemoryQueue();
    private MemoryQueue dead = new MemoryQueue();

    FakeOperations(FakeBridges bridges) {
        this.bridges = bridges;
    }

    synchronized void startAnew(OrphanQueue... orphaned) {
        calls.clear();
        refusalsLeft.set(0);
        waiting = new MemoryQueue();
        dead = new MemoryQueue();
        orphans = List.of(orphaned);
    }

    synchronized List<String> calls() {
        return List.copyOf(calls);
    }

    @Override
    public List<BridgeSnapshot> bridges() {
        return bridges.get();
    }

    @Override
    public void pause(String bridge, Pause pause) {
        call("pause", bridge, isConfigured(bridge));
    }

    @Override
    public void resume(String bridge) {
        call("resume", bridge, isConfigured(bridge));
    }

    @Override
    public void retry(String bridge) {
        call("retry", bridge, isConfigured(bridge));
    }

    @Override
    public void recordFirstHop(BridgeSettings tested, @Nullable String failure) {
        call("recordFirstHop", tested.name(), isConfigured(tested.name()));
    }

    @Override
    public DeliveryTap tap(String bridge) {
        if (!isConfigured(bridge)) {
            throw new UnknownBridgeException(bridge);
        }
        return taps.computeIfAbsent(bridge, any -> new DeliveryTap());
    }

    @Override
    public TestMessage follow(String bridge) {
        return new TestMessage();
    }

    @Override
    public Optional<Pause> storedPause(String bridge) {
        return Optional.empty();
    }

    @Override
    public synchronized long orphanedMessages(String bridge) {
        if (orphans.stream().noneMatch(orphan -> orphan.bridge().equals(bridge))) {
            throw new UnknownBridgeException(bridge);
        }
        return 1_204;
    }

    @Override
    public long orphanedCopies(String bridge) {
        return 8_000;
    }

    /** What waits in every bridge. */
    synchronized MemoryQueue waitingQueue() {
        return waiting;
    }

    /** All bridges have the same. */
    @Override
    public QueueContents contents(String bridge) {
        if (!isConfigured(bridge)) {
            throw new UnknownBridgeException(bridge);
        }
        return this;
    }

    @Override
    public synchronized StoredMessages waiting() {
        return new StoredMessages(List.of(waiting));
    }

    /** What the remotes of all bridges do not take. */
    synchronized void refused(ApplicationMessage message, String note) {
        dead.append(message, note, new AppendListener() {
            @Override
            public void stored() {}

            @Override
            public void failed(StorageException reason) {
                throw new AssertionError(reason);
            }
        });
    }

    /** As of a bridge that does not run, where a test has refused nothing. */
    @Override
    public synchronized DeadLetters deadLetters() {
        if (dead.messages().isEmpty()) {
            throw new StorageException(StorageException.Kind.CLOSED, "the bridge does not run: null");
        }
        MemoryQueue present = dead;
        return new DeadLetters(true, 1, false, (settings, drops) -> CompletableFuture.completedFuture(present));
    }

    @Override
    public PartitionQueue partitionOf(String topic) {
        return waitingQueue();
    }

    @Override
    public void appendImported(ApplicationMessage message, AppendListener listener) {
        waitingQueue().append(message, listener);
    }

    @Override
    public int resend(List<Found> found) {
        return deadLetters().resend(found, (letter, listener) -> {
            waitingQueue().append(letter.message(), listener);
            if (refusalsLeft.getAndDecrement() > 0) {
                refused(letter.message(), "hung_up 3 0 x");
            }
        });
    }

    /** So many resent messages become dead letters again at once. */
    void refuseAgain(int messages) {
        refusalsLeft.set(messages);
    }

    @Override
    public Optional<Replays> replays(String bridge) {
        return Optional.empty();
    }

    @Override
    public synchronized List<OrphanQueue> orphans() {
        return orphans;
    }

    @Override
    public synchronized List<OrphanQueue> purgeOrphans(String bridge) {
        List<OrphanQueue> purged = orphans.stream()
                .filter(orphan -> orphan.bridge().equals(bridge))
                .toList();
        call("purge", bridge, !purged.isEmpty());
        return purged;
    }

    private boolean isConfigured(String bridge) {
        return bridges.get().stream().anyMatch(one -> one.name().equals(bridge));
    }

    private synchronized void call(String operation, String bridge, boolean known) {
        if (!known) {
            throw new UnknownBridgeException(bridge);
        }
        calls.add(operation + " " + bridge);
    }

    @Override
    public List<BridgeSnapshot> allExcept(Set<String> reported) {
        return List.of();
    }

    @Override
    public Optional<LogId> unit(String bridge) {
        return Optional.empty();
    }
}
