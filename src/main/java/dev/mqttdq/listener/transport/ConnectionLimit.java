package dev.mqttdq.listener.transport;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import java.time.Duration;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Derives the listener's connection limit from the settings, the heap and the file descriptors, and explains recent
 * refusals. A lower limit closes no connection. Thread-safe.
 */
public final class ConnectionLimit {

    /**
     * The default limit is never lower than this, however small the heap is. It was the fixed limit before release
     * 0.10.0.
     */
    private static final int MIN_DEFAULT = 12_000;

    /**
     * The default limit allows one connection for each this many bytes of heap. That is three to four times the size of
     * an idle connection, which leaves room for messages and offline sessions.
     */
    private static final int HEAP_PER_CONNECTION = 24 << 10;

    private static final int HEAP_PER_TLS_CONNECTION = 48 << 10;
    /**
     * One TLS handshake is allowed for each this many bytes of heap. That is several times the size of its buffers, so
     * that unauthenticated clients cannot fill the heap.
     */
    private static final int HEAP_PER_HANDSHAKE = 128 << 10;

    private static final int MIN_HANDSHAKES = 1_000;
    private static final int MAX_HANDSHAKES = 10_000;
    private static final int MAX_RESERVED_FOR_USERS = 2_000;
    private static final Duration VISIBLE = Duration.ofMinutes(5);

    /**
     * The resources from which the limit is derived.
     *
     * @param descriptors the number of file descriptors for client connections and relays together
     * @param relays the number of connections that this instance has open to peers on behalf of its consumers
     */
    public record Resources(long heapBytes, LongSupplier descriptors, IntSupplier relays) {}

    private record Refusal(String warning, int setting, long atNanos) {}

    private final Supplier<Listener> settings;
    private final Resources resources;
    private final LongSupplier nanoTime;
    private volatile @Nullable Refusal lastRefusal;

    public ConnectionLimit(Supplier<Listener> settings, Resources resources, LongSupplier nanoTime) {
        this.settings = settings;
        this.resources = resources;
        this.nanoTime = nanoTime;
    }

    public int connections() {
        return (int) Math.min(configured(), descriptors());
    }

    /**
     * The limit for sessions and other state per client that needs no socket. File descriptors do not lower it, because
     * a fleet of sleeping devices has far more sessions than connections.
     */
    public int sessions() {
        return Math.max(configured(), byHeap());
    }

    /** The limit for TLS handshakes in progress. */
    public int handshakes() {
        return (int) Math.max(MIN_HANDSHAKES, Math.min(MAX_HANDSHAKES, resources.heapBytes / HEAP_PER_HANDSHAKE));
    }

    /**
     * The memory limit for incomplete packets, which is normally a quarter of the heap. A small heap gets up to half,
     * because it still admits {@link #MIN_DEFAULT} connections, each of which may hold one such packet.
     */
    public long incompleteBytes(int packetBytes) {
        return Math.max(resources.heapBytes / 4, Math.min((long) MIN_DEFAULT * packetBytes, resources.heapBytes / 2));
    }

    private int configured() {
        int setting = settings.get().maxConnections();
        return setting > 0 ? setting : byHeap();
    }

    private int byHeap() {
        int bytesEach = settings.get().ssl().isEnabled() ? HEAP_PER_TLS_CONNECTION : HEAP_PER_CONNECTION;
        return (int) Math.max(MIN_DEFAULT, resources.heapBytes / bytesEach - resources.relays.getAsInt());
    }

    /** The connections that the file descriptors allow beside the present relays. */
    public long descriptors() {
        return Math.max(0, resources.descriptors.getAsLong() - resources.relays.getAsInt());
    }

    /**
     * The limit for anonymous connections. If clients can also authenticate, a part of the connection limit is reserved
     * for them.
     */
    public int anonymous() {
        Listener listener = settings.get();
        int all = connections();
        if (listener.hasUsers() || listener.ssl().requiresClientCertificate()) {
            return all - Math.min(all / 6, MAX_RESERVED_FOR_USERS);
        }
        return all;
    }

    /**
     * Records that a connection was refused at the {@link #connections} limit, and returns a description for the log.
     */
    public String refused() {
        return record("connections at its limit of " + connections());
    }

    /** Records that a client was refused at the {@link #anonymous} limit, and returns a description for the log. */
    public String refusedAnonymous() {
        return record("anonymous clients at their limit of " + anonymous() + " connections");
    }

    /**
     * Records that a connection was closed at the {@link #incompleteBytes} limit, and returns a description for the
     * log.
     */
    public String evicted() {
        return show("closed connections whose incomplete packets did not fit into memory. Raise the heap size (-Xmx)");
    }

    private String record(String what) {
        return show("refused " + what + ". " + remedy());
    }

    private String show(String event) {
        lastRefusal = new Refusal("the listener " + event, settings.get().maxConnections(), nanoTime.getAsLong());
        return event;
    }

    private String remedy() {
        if (descriptors() < configured()) {
            return "Raise the file descriptor limit (ulimit -n, or LimitNOFILE)";
        }
        if (settings.get().maxConnections() > 0) {
            return "Raise listener.max_connections";
        }
        return "Raise the heap size (-Xmx), or set listener.max_connections";
    }

    /**
     * The status warning about the last refusal. It lasts five minutes, or until {@code max_connections} is changed.
     */
    public Optional<String> warning() {
        return Optional.ofNullable(lastRefusal)
                .filter(refusal -> nanoTime.getAsLong() - refusal.atNanos < VISIBLE.toNanos())
                .filter(refusal -> refusal.setting == settings.get().maxConnections())
                .map(Refusal::warning);
    }
}
