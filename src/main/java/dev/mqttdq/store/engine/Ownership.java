package dev.mqttdq.store.engine;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.LogId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which instance runs each unit, which is a bridge or a queue. The default methods describe an engine whose
 * data no other instance can reach. Thread-safe, and non-blocking unless stated.
 */
public interface Ownership {
    Ownership EXCLUSIVE = new Ownership() {};

    /** An instance, and the address of its REST API. */
    record Member(String node, ServerAddress address) {}

    /** Whether units can move between instances with their data. */
    default boolean isShared() {
        return false;
    }

    /**
     * Requests an owner for a unit that is new to the engine. Repeat the call to retry.
     *
     * @param pinned whether it must run on the same instance as all other pinned units
     */
    default void place(LogId unit, boolean pinned) {}

    default boolean isPinned(LogId unit) {
        return true;
    }

    /**
     * Makes a unit of this instance run together with all other pinned units. Its logs must be closed. Blocks, and may
     * throw {@code StorageException}.
     */
    default void pin(LogId unit) {}

    /**
     * The lease under which this instance runs the unit; null if it is not to run it. If the result changes, the unit
     * must be stopped.
     */
    default @Nullable Lease lease(LogId unit) {
        return isLocal(unit) ? Lease.PERMANENT : null;
    }

    /**
     * Whether this instance may purge or unsubscribe the unit now. For a unit that was never placed, the coordinator
     * may.
     */
    default boolean isLocal(LogId unit) {
        return true;
    }

    /** Whether this is the one instance that cleans up after deleted units. */
    default boolean isCoordinator() {
        return true;
    }

    /** The owner in a shared engine, which may be this instance; null during a takeover or an outage. */
    default @Nullable Member owner(LogId unit) {
        return null;
    }

    default String whyUnowned(LogId unit) {
        return "waiting for an instance to take it over";
    }

    /** The other instances, as last known. */
    default List<Member> peers() {
        return List.of();
    }

    /** Tells the other instances which version of some settings this one has applied. */
    default void announce(String subject, String digest) {}

    /**
     * Whether all instances announce the same settings for this subject. Until they do, nothing may be removed, because
     * a unit that is missing from the local configuration may still be configured at another instance.
     */
    default boolean isAgreed(String subject) {
        return true;
    }

    /**
     * Registers a non-blocking listener that runs when the result of any method here may have changed, or a durable
     * document in the catalog has.
     */
    default void watch(Runnable changed) {}
}
