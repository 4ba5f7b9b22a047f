package dev.mqttdq.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network path between the service and one broker. It delays bytes, resets connections, refuses them or swallows
 * them.
 */
final class Link {

    /** One end of a connection. */
    interface Endpoint {
        void receive(byte[] bytes);

        void closedByPeer(boolean reset);

        /** The peer has written these bytes, which may or may not arrive. */
        default void written(byte[] bytes) {}
    }

    /** The broker at the far end. */
    interface Server {
        Endpoint accept(Connection transport);
    }

    enum State {
        UP,
        REFUSING,
        /** TCP connects, and nothing arrives in either direction. */
        SILENT,
        /** The broker receives everything, and its responses are lost. */
        ONE_WAY
    }

    private final Scheduler scheduler;
    private final Server broker;
    private final Duration latency;
    private final List<Connection> open = new ArrayList<>();
    private State state = State.UP;

    /** Lets a script schedule the fate of each new connection. */
    Consumer<Connection> onConnect = connection -> {};

    /** Whether a refusal is the reset of a proxy, which arrives before the client has seen its connect succeed. */
    boolean refusesWithReset;

    /** Limits the bandwidth towards the service. */
    Duration timePerPacket = Duration.ZERO;

    /** Limits the bandwidth towards the broker, over all connections; 0 for no limit. */
    long bytesPerSecond;

    /** The time that bytes towards the broker wait behind an upload. It must not shrink, or they would overtake. */
    Duration queueingDelay = Duration.ZERO;

    private long sendingUntilNanos;

    Link(Scheduler scheduler, Server broker, Duration latency) {
        this.scheduler = scheduler;
        this.broker = broker;
        this.latency = latency;
    }

    boolean leadsTo(ModelBroker other) {
        return broker.equals(other);
    }

    /** Null if the connection is refused. */
    @Nullable
    Connection connect(Endpoint client) {
        if (state == State.REFUSING) {
            return null;
        }
        Connection connection = new Connection(client);
        connection.impair(state);
        open.add(connection);
        onConnect.accept(connection);
        return connection;
    }

    State state() {
        return state;
    }

    /** A connection that has lost bytes stays dead after the link recovers, as behind a NAT that has forgotten it. */
    void setState(State next) {
        state = next;
        if (next == State.REFUSING) {
            cut();
        }
        open.forEach(connection -> connection.impair(next));
    }

    /** Nothing is lost, but all that is due meanwhile arrives together at the end. */
    void stall(Duration time) {
        open.forEach(connection -> connection.stall(time));
    }

    /** Resets all connections; bytes in transit are lost. */
    void cut() {
        List.copyOf(open).forEach(Connection::reset);
    }

    /** The service's host has lost power, so the broker learns nothing. */
    void abandon() {
        open.forEach(connection -> connection.impair(State.SILENT));
        open.clear();
    }

    final class Connection {

        private final Endpoint client;
        private final Endpoint server;
        private boolean reachesBroker = true;
        private boolean reachesClient = true;
        private long stalledUntilNanos;
        private long busyUntilNanos;
        private long lastArrivalNanos;

        private Connection(Endpoint client) {
            this.client = client;
            server = broker.accept(this);
        }

        void stall(Duration time) {
            stalledUntilNanos = scheduler.nanoTime() + time.toNanos();
        }

        private Duration delay() {
            return latency.plusNanos(Math.max(0, stalledUntilNanos - scheduler.nanoTime()));
        }

        boolean reachesClient() {
            return reachesClient;
        }

        void impair(State by) {
            reachesBroker &= by != State.SILENT;
            reachesClient &= by != State.SILENT && by != State.ONE_WAY;
        }

        void sendToBroker(byte[] bytes) {
            server.written(bytes);
            if (bytesPerSecond > 0) {
                sendingUntilNanos = Math.max(sendingUntilNanos, scheduler.nanoTime())
                        + bytes.length * 1_000_000_000L / bytesPerSecond;
            }
            toBroker(() -> server.receive(bytes));
        }

        void sendToClient(byte[] bytes) {
            toClient(() -> client.receive(bytes));
        }

        void closeFromClient() {
            toBroker(() -> server.closedByPeer(false));
            scheduler.after(latency, () -> open.remove(this));
        }

        /** A proxy closes both sides in an orderly way. */
        void close() {
            server.closedByPeer(false);
        }

        void closeFromBroker() {
            toClient(() -> client.closedByPeer(false));
        }

        private void toBroker(Runnable arrival) {
            scheduler.after(
                    delay().plus(queueingDelay).plusNanos(Math.max(0, sendingUntilNanos - scheduler.nanoTime())),
                    () -> {
                        if (reachesBroker) {
                            arrival.run();
                        }
                    });
        }

        private void toClient(Runnable arrival) {
            busyUntilNanos = Math.max(busyUntilNanos, scheduler.nanoTime()) + timePerPacket.toNanos();
            // TCP keeps the order, also of packets that have waited for different times when a stall ends.
            lastArrivalNanos = Math.max(lastArrivalNanos, busyUntilNanos + delay().toNanos());
            scheduler.after(Duration.ofNanos(lastArrivalNanos - scheduler.nanoTime()), () -> {
                if (reachesClient) {
                    arrival.run();
                }
            });
        }

        void reset() {
            open.remove(this);
            impair(State.SILENT);
            client.closedByPeer(true);
            server.closedByPeer(true);
        }
    }
}
