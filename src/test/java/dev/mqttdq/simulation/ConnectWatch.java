package dev.mqttdq.simulation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/** Counts the CONNECT packets of each client ID, and can ban a client as EMQX's {@code flapping_detect} does. */
final class ConnectWatch implements BrokerPolicy {

    static final int CONNECTS_FOR_BAN = 15;
    static final Duration BAN = Duration.ofMinutes(5);
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int BANNED = 0x8a;
    private static final int NOT_AUTHORIZED = 5;

    /** The history of one client ID. */
    static final class Client {
        final String id;
        /** The times of the connects within the last minute. */
        final Deque<Long> connects = new ArrayDeque<>();

        int connectsWithoutProgress;
        int bans;
        private long bannedUntilNanos;

        private Client(String id) {
            this.id = id;
        }
    }

    boolean bans;
    boolean banDestroysSession;

    /** Runs for each CONNECT, after it is counted. */
    Consumer<Client> check = client -> {};

    private final Scheduler scheduler;
    private final Map<String, Client> clients = new HashMap<>();
    private int peakPerMinute;

    ConnectWatch(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    @Override
    public Verdict onConnect(ModelConnection connection) {
        long now = scheduler.nanoTime();
        Client client = clients.computeIfAbsent(connection.clientId, Client::new);
        client.connects.add(now);
        client.connects.removeIf(time -> now - time >= MINUTE_NANOS);
        client.connectsWithoutProgress++;
        peakPerMinute = Math.max(peakPerMinute, client.connects.size());
        if (bans && now >= client.bannedUntilNanos && client.connects.size() >= CONNECTS_FOR_BAN) {
            client.bans++;
            client.bannedUntilNanos = now + BAN.toNanos();
            ModelBroker.Session session = connection.broker.sessions.get(client.id);
            if (banDestroysSession && session != null) {
                connection.broker.discard(session);
            }
        }
        check.accept(client);
        return bans && now < client.bannedUntilNanos
                ? Verdict.reject(connection.v5 ? BANNED : NOT_AUTHORIZED)
                : Verdict.ACCEPT;
    }

    @Override
    public void decided(ModelConnection connection, ModelBroker.Publication message, Verdict verdict) {
        if (verdict.action() != Verdict.Action.CLOSE && !message.topic().startsWith("$")) {
            progressed(connection);
        }
    }

    @Override
    public void sent(ModelConnection connection, ModelBroker.Outgoing message, boolean duplicate) {
        progressed(connection);
    }

    private void progressed(ModelConnection connection) {
        clients.computeIfAbsent(connection.clientId, Client::new).connectsWithoutProgress = 0;
    }

    /** The most connects of one client ID in any minute since {@link #resetPeak}. */
    int peakPerMinute() {
        return peakPerMinute;
    }

    void resetPeak() {
        clients.values().forEach(client -> client.connects.clear());
        peakPerMinute = 0;
    }

    int bansSoFar() {
        return clients.values().stream().mapToInt(client -> client.bans).sum();
    }
}
