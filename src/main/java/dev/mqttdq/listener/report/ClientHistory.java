package dev.mqttdq.listener.report;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.message.Labelled;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.queue.ClientActivity;
import dev.mqttdq.response.queue.ClientActivity.Refused;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The latest connection and refusals of each user name and client ID. Each table has its own bound, so failed logins
 * displace nothing about authenticated clients, and random client IDs displace no user. Thread-safe.
 */
public final class ClientHistory {

    public enum Action implements Labelled {
        LOGIN,
        SUBSCRIBE,
        PUBLISH
    }

    private static final int MAX_NAME_LENGTH = 64;

    /**
     * A table may have one entry for each this many bytes of heap. A connection takes about 150 bytes in each of two
     * tables, and a refusal about 500.
     */
    private static final int HEAP_BYTES_PER_CONNECTION = 16 << 10;

    private static final int HEAP_BYTES_PER_REFUSAL = 512 << 10;

    /** @param disconnectMillis 0 while it is open */
    private record Connection(long loginMillis, long disconnectMillis) {}

    private final InstantSource clock;
    private final Tables byUser;
    private final Tables byClientId;

    public ClientHistory(MemoryBudget memory, InstantSource clock) {
        this.clock = clock;
        byUser = new Tables(memory);
        byClientId = new Tables(memory);
    }

    /** Returns the task to run when this connection has closed. */
    public Runnable loggedIn(@Nullable String username, String clientId) {
        long login = clock.millis();
        record(username, clientId, (tables, name) -> tables.add(name, login, 0));
        return () -> record(username, clientId, (tables, name) -> tables.add(name, login, clock.millis()));
    }

    public void refused(
            Action action,
            @Nullable String username,
            @Nullable String clientId,
            @Nullable String topic,
            String reason,
            @Nullable Integer rule) {
        Refused refusal = new Refused(
                clock.instant(),
                action.label(),
                printable(username),
                printable(clientId),
                printable(topic),
                Printable.of(reason),
                rule);
        record(username, clientId, (tables, name) -> tables.add(name, action, refusal));
    }

    /** Forgets a client's refused subscription to this topic. */
    synchronized void granted(@Nullable String username, String clientId, String topic) {
        record(
                username,
                clientId,
                (tables, name) -> tables.of(Action.SUBSCRIBE)
                        .computeIfPresent(
                                name, (same, refusal) -> Printable.of(topic).equals(refusal.topic()) ? null : refusal));
    }

    /** Forgets the refused publishes that match. */
    synchronized void forgetPublishes(Predicate<Refused> which) {
        byUser.of(Action.PUBLISH).values().removeIf(which);
        byClientId.of(Action.PUBLISH).values().removeIf(which);
    }

    private static @Nullable String printable(@Nullable String text) {
        return text == null || text.isEmpty() ? null : Printable.of(text);
    }

    private synchronized void record(
            @Nullable String username, @Nullable String clientId, BiConsumer<Tables, String> entry) {
        if (username != null && fits(username)) {
            entry.accept(byUser, username);
        }
        if (clientId != null && fits(clientId) && !clientId.equals(username)) {
            entry.accept(byClientId, clientId);
        }
    }

    private static boolean fits(String name) {
        return !name.isEmpty() && name.length() <= MAX_NAME_LENGTH;
    }

    /** The history of the client with this user name or client ID. */
    public synchronized ClientActivity of(String name, boolean hasAccount) {
        return byUser.find(name, hasAccount).plus(byClientId.find(name, hasAccount));
    }

    /** Each map is by name, with the least recently changed first. */
    private static final class Tables {
        private final long maxRefusals;
        private final BoundedMap<String, Connection> connections;
        private final Map<Action, BoundedMap<String, Refused>> refusals = new EnumMap<>(Action.class);

        Tables(MemoryBudget memory) {
            connections = new BoundedMap<>(memory.heapBytes() / HEAP_BYTES_PER_CONNECTION);
            maxRefusals = memory.heapBytes() / HEAP_BYTES_PER_REFUSAL;
        }

        void add(String name, long loginMillis, long disconnectMillis) {
            // When a client takes over its own session, the old connection closes after the new one has logged in. That
            // close must not replace the entry of the new connection.
            Connection known = connections.get(name);
            if (disconnectMillis == 0 || known == null || known.loginMillis <= loginMillis) {
                connections.putLast(name, new Connection(loginMillis, disconnectMillis));
            }
        }

        void add(String name, Action action, Refused refusal) {
            of(action).putLast(name, refusal);
        }

        BoundedMap<String, Refused> of(Action action) {
            return refusals.computeIfAbsent(action, any -> new BoundedMap<>(maxRefusals));
        }

        ClientActivity find(String name, boolean hasAccount) {
            Connection last = connections.getOrDefault(name, new Connection(0, 0));
            List<Refused> refused = refusals.values().stream()
                    .flatMap(table -> Stream.ofNullable(table.get(name)))
                    .toList();
            return new ClientActivity(hasAccount, time(last.loginMillis), time(last.disconnectMillis), refused);
        }

        private static @Nullable Instant time(long millis) {
            return millis == 0 ? null : Instant.ofEpochMilli(millis);
        }
    }
}
