package dev.mqttdq.lifecycle;

import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.SerialLoop;
import java.util.Collection;
import java.util.function.Supplier;

/** Runs every bridge or message queue on this instance, because no other instance can reach its data. */
final class LocalPlacement<M extends ManagedUnit<?, ?>> implements Placement<M> {

    private final Handovers<M> handovers;
    private final SessionStore sessions;

    LocalPlacement(Handovers<M> handovers, SessionStore sessions) {
        this.handovers = handovers;
        this.sessions = sessions;
    }

    @Override
    public void added(M unit) {}

    @Override
    public void start(SerialLoop loop, Collection<M> all) {}

    @Override
    public void applied(Supplier<String> digest) {}

    /**
     * Applies changed leases. The disk engine's leases never change, but the simulation tests revoke them, to test a
     * handover without Kafka.
     */
    @Override
    public boolean update(Collection<M> units) {
        handovers.assign(handovers.release(units));
        return true;
    }

    @Override
    public boolean saveSessions() {
        return sessions.retrySave();
    }

    @Override
    public boolean needsPolling() {
        return false;
    }

    @Override
    public boolean holdsData() {
        return true;
    }
}
