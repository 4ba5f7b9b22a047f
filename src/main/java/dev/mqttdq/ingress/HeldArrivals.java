package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.Intake.Holder;
import dev.mqttdq.message.Qos;
import dev.mqttdq.store.StorageException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Passes the messages of a broker session to the {@link CommitWindow}. While a session with another client ID or at
 * another server is being drained, it holds them in memory instead, so that the older messages of that session are
 * stored first. Held messages stay unacknowledged, and count against the receive budget. Thread-safe.
 */
final class HeldArrivals {

    private record Read(List<Arrival> arrivals, long bytes, int packets) {}

    private final CommitWindow window;
    private final List<Read> held = new ArrayList<>();
    private final Map<Holder, Predicate<String>> triggers = new EnumMap<>(Holder.class);
    private boolean abandoned;

    HeldArrivals(CommitWindow window) {
        this.window = window;
    }

    synchronized void holdFrom(Holder holder, Predicate<String> topics) {
        triggers.put(holder, topics);
    }

    /** See {@link CommitWindow#add}. */
    synchronized void add(List<Arrival> arrivals, long bytes, int packets) {
        if (abandoned) {
            storeOnlyQos0(arrivals);
        } else if (mustHold(arrivals)) {
            held.add(new Read(arrivals, bytes, packets));
        } else {
            window.add(arrivals, bytes, packets);
        }
    }

    private boolean mustHold(List<Arrival> arrivals) {
        if (triggers.isEmpty() || arrivals.isEmpty()) {
            return false;
        }
        return isHolding()
                || arrivals.stream()
                        .anyMatch(arrival -> startsHold(arrival.message().topic()));
    }

    private boolean startsHold(String topic) {
        return triggers.values().stream().anyMatch(topics -> topics.test(topic));
    }

    synchronized boolean isHolding() {
        return !held.isEmpty();
    }

    synchronized void release(Holder holder) {
        if (triggers.remove(holder) == null) {
            return;
        }
        List<Read> reads = List.copyOf(held);
        held.clear();
        reads.forEach(read -> add(read.arrivals, read.bytes, read.packets));
    }

    /** Ends a hold because the flow stops. The broker redelivers QoS 1 and 2 messages, so only QoS 0 is stored. */
    synchronized void abandon() {
        abandoned = !triggers.isEmpty();
        held.forEach(read -> storeOnlyQos0(read.arrivals));
        held.clear();
    }

    synchronized boolean isAbandoned() {
        return abandoned;
    }

    private void storeOnlyQos0(List<Arrival> arrivals) {
        List<Arrival> stored = new ArrayList<>();
        StorageException stopping = new StorageException(StorageException.Kind.CLOSED, "the session is stopping");
        for (Arrival arrival : arrivals) {
            if (arrival.message().qos() == Qos.AT_MOST_ONCE) {
                stored.add(arrival);
            } else {
                arrival.failed(stopping);
            }
        }
        window.add(
                stored,
                stored.stream().mapToLong(arrival -> arrival.message().weight()).sum(),
                0);
    }
}
