package dev.mqttdq.simulation;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.LogStore;
import dev.mqttdq.store.engine.PartitionLog;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reports each append and settlement of one process to the {@link Ledger}. Like Kafka, it fences a log whose lease is
 * lost.
 */
final class ObservedLogs implements LogStore {

    private static final Set<String> FENCED = Set.of("append", "checkpoint", "read");

    private final LogStore logs;
    private final String host;
    private final Function<String, @Nullable Object> units;
    private final Ledger ledger;
    private final Trace trace;
    private final SideBridge side;
    private final BooleanSupplier alive;
    private final SimulatedOwnership ownership;
    private final List<PartitionLog> open = new ArrayList<>();
    private SimulatedOwnership.@Nullable Term queueTerm;

    /**
     * @param unit the bridge or queue that counts its settlements
     * @param sinceCheckpoint the messages that were settled after the last checkpoint
     */
    private record Observed(
            PartitionLog log,
            String owner,
            @Nullable Object unit,
            boolean deadLetters,
            SimulatedOwnership.Term term,
            List<Message> sinceCheckpoint) {

        boolean isQueue() {
            return owner.equals(Scenario.QUEUE) && !deadLetters;
        }

        boolean isReceiver() {
            return owner.startsWith(Scenario.RECEIVER);
        }
    }

    ObservedLogs(
            LogStore logs,
            String host,
            Function<String, @Nullable Object> units,
            World world,
            BooleanSupplier alive,
            SimulatedOwnership ownership) {
        this.logs = logs;
        this.host = host;
        this.units = units;
        ledger = world.ledger;
        trace = world.trace;
        side = world.side;
        this.alive = alive;
        this.ownership = ownership;
    }

    @Override
    public PartitionLog open(LogId id, PartitionSettings settings, Executor executor) {
        PartitionLog log;
        try {
            log = logs.open(id, settings, executor);
        } catch (StorageException e) {
            ledger.receptions(host).openFailed();
            throw e;
        }
        open.add(log);
        ledger.freeSpace.opened(host, log, settings);
        if (id.location().endsWith("delivered")) {
            return intercepted((proxy, method, arguments) -> callAtCopies(log, method, arguments));
        }
        String parent = Path.of(id.location()).getParent().getFileName().toString();
        String owner = parent.equals("message_queues") ? Scenario.QUEUE : parent;
        Observed observed = new Observed(
                log, owner, units.apply(owner), id.location().endsWith("dead"), ownership.term(), new ArrayList<>());
        if (observed.isQueue()) {
            ledger.queueOpened();
            if (queueTerm != null && queueTerm.isLost()) {
                ledger.queueTakenBack();
            }
            queueTerm = observed.term;
        }
        return intercepted((proxy, method, arguments) -> call(observed, method, arguments));
    }

    private PartitionLog intercepted(InvocationHandler handler) {
        return (PartitionLog)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {PartitionLog.class}, handler);
    }

    private static Object invoke(PartitionLog log, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(log, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private Object callAtCopies(PartitionLog log, Method method, Object[] arguments) throws Throwable {
        Object result = invoke(log, method, arguments);
        if (method.getName().equals("append") && alive.getAsBoolean()) {
            for (Object append : (List<?>) arguments[0]) {
                ledger.copied(host, ledger.of(((Append) append).message().payload()));
            }
        }
        return result;
    }

    private Object call(Observed observed, Method method, Object[] arguments) throws Throwable {
        PartitionLog log = observed.log;
        String name = method.getName();
        if (observed.term.isLost() && FENCED.contains(name)) {
            if (name.equals("read")) {
                throw observed.term.refusal();
            }
            return CompletableFuture.failedFuture(observed.term.refusal());
        }
        if (host.equals(Scenario.LISTENER)) {
            // Before the write, because a message can survive a kill within it.
            appendedMessages(observed, method, arguments)
                    .forEach(message -> ledger.stamped(ledger.of(message.payload()), message.arrivedAtMillis(), true));
            return observeAppends(observed, method, arguments, ledger::receivedByListener);
        }
        if (observed.owner.startsWith(SideBridge.NAME)) {
            return observeAppends(observed, method, arguments, side::stored);
        }
        if (name.equals("settle")
                && !observed.deadLetters
                && alive.getAsBoolean()
                && log.read((long) arguments[0]) instanceof PartitionLog.Intact intact) {
            Message message = ledger.find(
                    intact.record().bytes(),
                    intact.record().from() + intact.record().length());
            if (observed.isReceiver()) {
                ledger.settledByReceiver(message);
            } else {
                ledger.settled(message, log);
            }
            observed.sinceCheckpoint.add(message);
            if (observed.term.isLost()) {
                ledger.settlementsUnrecorded(host, List.of(message));
            }
        } else if (name.equals("close")) {
            if (observed.term.isLost() || ledger.isStorageImpaired(host)) {
                ledger.settlementsUnrecorded(host, observed.sinceCheckpoint);
            }
            if (!observed.deadLetters && !observed.isQueue()) {
                ledger.bridgeStopped(host, observed.owner);
            }
            open.remove(log);
        }
        List<Message> appended = name.equals("append")
                ? ((List<?>) arguments[0])
                        .stream()
                                .map(append ->
                                        ledger.of(((Append) append).message().payload()))
                                .toList()
                : List.of();
        if (name.equals("append") && !observed.deadLetters && alive.getAsBoolean()) {
            for (int i = 0; i < appended.size(); i++) {
                Append append = (Append) ((List<?>) arguments[0]).get(i);
                Origin origin = Origin.of(append.key());
                if (!(origin instanceof Origin.Replayed)) {
                    ledger.stamped(appended.get(i), append.message().arrivedAtMillis(), observed.isReceiver());
                }
                if (!append.message().retain()) {
                    ledger.storedWithoutRetainFlag(appended.get(i));
                }
                if (origin instanceof Origin.Replayed) {
                    ledger.replayed(appended.get(i));
                } else if (origin instanceof Origin.Restored) {
                    ledger.restored(appended.get(i));
                }
            }
        }
        if (!observed.deadLetters && alive.getAsBoolean()) {
            appended.forEach(observed.isReceiver() ? ledger::receiving : ledger::appending);
        }
        Object result;
        try {
            result = method.invoke(log, arguments);
        } catch (InvocationTargetException e) {
            appended.forEach(ledger::appendFailed);
            throw e.getCause();
        }
        if (name.equals("checkpoint")) {
            if (alive.getAsBoolean() && !observed.isReceiver()) {
                observed.sinceCheckpoint.forEach(
                        message -> ledger.counters(message.route).recorded(observed.unit, message));
            }
            observed.sinceCheckpoint.clear();
        }
        // The disk engine appends synchronously.
        if (alive.getAsBoolean()) {
            for (Message message : appended) {
                if (observed.deadLetters) {
                    ledger.deadLettered(message);
                } else if (observed.isReceiver()) {
                    ledger.received(message);
                } else {
                    ledger.stored(observed.owner, message);
                }
            }
            if (observed.isQueue() && !appended.isEmpty()) {
                ledger.queueGrew(log);
            }
        }
        return result;
    }

    /** For a bridge on whose deliveries nothing depends. */
    private Object observeAppends(
            Observed observed, Method method, Object[] arguments, Consumer<ApplicationMessage> stored)
            throws Throwable {
        if (method.getName().equals("close")) {
            open.remove(observed.log);
        }
        Object result = invoke(observed.log, method, arguments);
        appendedMessages(observed, method, arguments).forEach(stored);
        return result;
    }

    /** Empty unless the call appends to the backlog of a running process. */
    private List<ApplicationMessage> appendedMessages(Observed observed, Method method, Object[] arguments) {
        if (!method.getName().equals("append") || observed.deadLetters || !alive.getAsBoolean()) {
            return List.of();
        }
        List<?> appends = (List<?>) arguments[0];
        return appends.stream().map(append -> ((Append) append).message()).toList();
    }

    /** Releases the file handles and locks of a dead process. */
    void closeAll() {
        for (PartitionLog log : open) {
            try {
                log.close();
            } catch (StorageException e) {
                trace.log("closing the files of the dead process: " + e.getMessage());
            }
        }
        open.clear();
    }

    @Override
    public boolean exists(LogId id) {
        return logs.exists(id);
    }

    @Override
    public void delete(LogId id) {
        logs.delete(id);
    }
}
