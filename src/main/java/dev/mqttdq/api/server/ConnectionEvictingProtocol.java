package dev.mqttdq.api.server;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.tomcat.util.net.NioEndpoint;

/**
 * Always accepts new connections, and evicts older ones under load: the oldest from the busiest address. A connection
 * is also closed after a minute unless its response is progressing, which stops slow requests but allows long
 * downloads.
 *
 * <p>Public because Tomcat instantiates it by name.
 */
public final class ConnectionEvictingProtocol extends Http11NioProtocol {

    public ConnectionEvictingProtocol() {
        this(System::nanoTime);
    }

    ConnectionEvictingProtocol(LongSupplier nanoTime) {
        super(new Endpoint(nanoTime));
    }

    /** The list of connections is confined to the acceptor thread, which checks it on each new connection. */
    private static final class Endpoint extends NioEndpoint {

        private static final long LIFETIME_NANOS = Duration.ofMinutes(1).toNanos();

        private final LongSupplier nanoTime;
        private final List<Visit> visits = new ArrayList<>();

        Endpoint(LongSupplier nanoTime) {
            this.nanoTime = nanoTime;
        }

        @Override
        protected boolean setSocketOptions(SocketChannel socket) {
            long now = nanoTime.getAsLong();
            visits.removeIf(visit -> !visit.socket.isOpen());
            while (!visits.isEmpty() && now - visits.get(0).since > LIFETIME_NANOS) {
                Visit expired = visits.remove(0);
                long lastWrite = lastWrite(expired.socket);
                if (lastWrite == expired.lastWrite) {
                    expired.end();
                } else {
                    visits.add(new Visit(expired.socket, expired.from, now, lastWrite));
                }
            }
            // Evict at half of Tomcat's maximum, because Tomcat stops accepting at the maximum itself. A maximum of -1
            // means unlimited.
            if (getMaxConnections() > 0 && visits.size() > getMaxConnections() / 2) {
                Visit visit = oldestOfWhoHasMost();
                visits.remove(visit);
                visit.end();
            }
            InetAddress from = socket.socket().getInetAddress();
            boolean accepted = super.setSocketOptions(socket);
            visits.add(new Visit(socket, from, now, lastWrite(socket)));
            return accepted;
        }

        /**
         * The system time of the last write to the socket. It is only compared for equality, so clock steps do not
         * matter.
         */
        private long lastWrite(SocketChannel socket) {
            return connections.get(socket) instanceof NioSocketWrapper wrapper ? wrapper.getLastWrite() : 0;
        }

        private Visit oldestOfWhoHasMost() {
            Map<InetAddress, List<Visit>> byAddress = visits.stream()
                    .collect(Collectors.groupingBy(Visit::from, LinkedHashMap::new, Collectors.toList()));
            return Collections.max(byAddress.values(), Comparator.comparingInt(List::size))
                    .get(0);
        }
    }

    private record Visit(SocketChannel socket, InetAddress from, long since, long lastWrite) {

        /** Makes Tomcat, which may be using the socket, see a client disconnect and close it. */
        void end() {
            try {
                socket.shutdownInput();
                socket.shutdownOutput();
            } catch (IOException e) {
                // It is already closed.
            }
        }
    }
}
