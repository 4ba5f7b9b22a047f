package dev.mqttdq.store.kafka.ownership;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.store.engine.Ownership.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The instances of the deployment, from their heartbeats in one Kafka partition. Ages are measured on the local
 * monotonic clock. Used for routing and for agreement on the configuration, never for fencing. Thread-safe.
 */
public final class Members {
    /**
     * An instance that sends no heartbeats is remembered for this many timeouts. It may only be reconnecting, so its
     * configuration must still count.
     */
    private static final int REMEMBERED_TIMEOUTS = 3;

    /**
     * The state that each instance publishes periodically, as JSON. Fields may be added, but not changed.
     *
     * @param instance an ID that is unique to the process
     * @param settings a digest of its applied settings for each subject, such as bridges or queues
     * @param unitTable the highest version of the {@link UnitTable} that it can read; absent for version 1
     */
    public record Heartbeat(
            String instance,
            String node,
            String host,
            int port,
            List<Integer> slots,
            Map<String, String> settings,
            boolean left,
            @Nullable Integer unitTable) {
        Member member() {
            return new Member(node, new ServerAddress(host, port));
        }
    }

    private record Seen(Heartbeat heartbeat, long at) {}

    private final String self;
    private final Supplier<Duration> timeout;
    private final LongSupplier nanoTime;
    private final Map<String, Seen> others = new TreeMap<>();
    private @Nullable Seen own;
    private long connectedSince;

    /**
     * Creates an empty view.
     *
     * @param timeout how long a heartbeat stays valid; it varies, because a quota delays heartbeats too
     */
    public Members(String self, Supplier<Duration> timeout, LongSupplier nanoTime) {
        this.self = self;
        this.timeout = timeout;
        this.nanoTime = nanoTime;
    }

    private long timeout() {
        return timeout.get().toNanos();
    }

    public synchronized void received(Heartbeat heartbeat) {
        long now = nanoTime.getAsLong();
        if (heartbeat.instance().equals(self)) {
            if (!isConnected()) {
                connectedSince = now;
                // This instance was cut off, so the silence of the others says nothing about them. Restart their
                // timeouts.
                others.replaceAll((instance, seen) -> new Seen(seen.heartbeat(), now));
            }
            own = new Seen(heartbeat, now);
            others.values().removeIf(seen -> now - seen.at() > REMEMBERED_TIMEOUTS * timeout());
        } else if (heartbeat.left()) {
            others.remove(heartbeat.instance());
        } else {
            others.put(heartbeat.instance(), new Seen(heartbeat, now));
        }
    }

    /** Whether this instance's own heartbeats come back, which shows that its view is current. */
    public synchronized boolean isConnected() {
        return own != null && nanoTime.getAsLong() - own.at() <= timeout();
    }

    /**
     * The other instances with a recent heartbeat. During an outage of this instance, they are those that were alive
     * when it began.
     */
    private Stream<Seen> alive() {
        Seen latest = own;
        return others.values().stream().filter(seen -> latest == null || latest.at() - seen.at() <= timeout());
    }

    synchronized List<Member> peers() {
        return alive().map(seen -> seen.heartbeat().member()).distinct().toList();
    }

    /**
     * The other instance whose heartbeat most recently listed this slot; null if there is none, or during an outage.
     */
    synchronized @Nullable Member owner(int slot) {
        return alive().filter(seen -> isConnected() && seen.heartbeat().slots().contains(slot))
                .max(Comparator.comparingLong(Seen::at))
                .map(seen -> seen.heartbeat().member())
                .orElse(null);
    }

    /**
     * Whether all instances announce this digest. It is false until this instance has been connected for a whole
     * timeout, and so must have heard from every other.
     */
    synchronized boolean agreeOn(String subject, String digest) {
        return own != null
                && isConnected()
                && own.at() - connectedSince >= timeout()
                && digest.equals(own.heartbeat().settings().get(subject))
                && others.values().stream()
                        .allMatch(seen ->
                                digest.equals(seen.heartbeat().settings().get(subject)));
    }

    /** Whether every instance, including a silent one, reads this version of the {@link UnitTable}. */
    public synchronized boolean allRead(int version) {
        return others.values().stream()
                .allMatch(seen -> Objects.requireNonNullElse(seen.heartbeat().unitTable(), 1) >= version);
    }

    /** The names of the instances that announce other settings. */
    synchronized List<String> differingFrom(Map<String, String> settings) {
        return alive().map(Seen::heartbeat)
                .filter(other ->
                        !settings.entrySet().containsAll(other.settings().entrySet()))
                .map(Heartbeat::node)
                .sorted()
                .toList();
    }
}
