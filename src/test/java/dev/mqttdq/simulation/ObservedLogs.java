package dev.mqttdq.simulation;

import dev.mqttdq.store.Append;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.LogStore;
import dev.mqttdq.store.PartitionLog;
import dev.mqttdq.store.PartitionSettings;
import dev.mqttdq.store.StorageException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/** Reports each append and settlement of one process to the {@link Ledger}. */
final class ObservedLogs implements LogStore {

    private final LogStore logs;
    private final Ledger ledger;
    private final Trace trace;
    private final BooleanSupplier alive;
    private final List<PartitionLog> open = new ArrayList<>();

    ObservedLogs(LogStore logs, Ledger ledger, Trace trace, BooleanSupplier alive) {
        this.logs = logs;
        this.ledger = ledger;
        this.trace = trace;
        this.alive = alive;
    }

    @Override
    public PartitionLog open(LogId id, PartitionSettings settings, Executor owner) {
        PartitionLog log = logs.open(id, settings, owner);
        open.add(log);
        String bridge = Path.of(id.location()).getParent().getFileName().toString();
        boolean deadLetters = settings.use() == PartitionSettings.Use.QUEUE;
        return (PartitionLog) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {PartitionLog.class},
                (proxy, method, arguments) -> call(log, bridge, deadLetters, method, arguments));
    }

    private Object call(PartitionLog log, String bridge, boolean deadLetters, Method method, Object[] arguments)
            throws Throwable {
        if (method.getName().equals("settle")
                && alive.getAsBoolean()
                && log.read((long) arguments[0]) instanceof PartitionLog.Intact intact) {
            ledger.settled(ledger.find(
                    intact.record().bytes(),
                    intact.record().from() + intact.record().length()));
        } else if (method.getName().equals("close")) {
            open.remove(log);
        }
        List<Message> appended = method.getName().equals("append")
                ? ((List<?>) arguments[0])
                        .stream()
                                .map(append ->
                                        ledger.of(((Append) append).message().payload()))
                                .toList()
                : List.of();
        appended.forEach(ledger::appending);
        Object result;
        try {
            result = method.invoke(log, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
        // The disk engine appends synchronously.
        if (alive.getAsBoolean()) {
            for (Message message : appended) {
                if (deadLetters) {
                    ledger.deadLettered(message);
                } else {
                    ledger.stored(bridge, message);
                }
            }
        }
        return result;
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
