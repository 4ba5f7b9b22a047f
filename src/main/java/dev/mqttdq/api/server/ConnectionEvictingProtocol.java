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
 * HTTP on a port that anybody can reach: whoever comes is let in, and others make room. A connection ends a minute after it
 * began, whatever it spent the time with; and when there are many, the oldest of that address ends which has most of them. So
 * neither slow requests, nor unread answers, nor mere connections keep the next one out, not even one from the same address.
 *
 * <p>Public because Tomcat makes it by its name.
 */
public final class ConnectionEvictingProtocol extends Http11NioProtocol {

    public ConnectionEvictingProtocol() {
        super(new Endpoint());
    }

    /** Its list belongs to the thread that accepts connections, which looks at it whenever one comes. */
    private static final class Endpoint extends NioEndpoint {

        private static final long LIFETIME_NANOS = Duration.ofMinutes(1).toNanos();

        private final LongSupplier nanoTime = System::nanoTime;
        private final List<Visit> visits = new ArrayList<>();

        @Override
        protected boolean setSocketOptions(SocketChannel socket) {
            long now = nanoTime.getAsLong();
            visits.removeIf(visit -> !visit.socket.isOpen());
            while (!visits.isEmpty() && now - visits.get(0).since > LIFETIME_NANOS) {
                visits.remove(0).end();
            }
            // At the maximum itself Tomcat accepts nobody; -1 is none.
            if (getMaxConnections() > 0 && visits.size() > getMaxConnections() / 2) {
                Visit visit = oldestOfWhoHasMost();
                visits.remove(visit);
                visit.end();
            }
            visits.add(new Visit(socket, socket.socket().getInetAddress(), now));
            return super.setSocketOptions(socket);
        }

        private Visit oldestOfWhoHasMost() {
            Map<InetAddress, List<Visit>> byAddress = visits.stream()
                    .collect(Collectors.groupingBy(Visit::from, LinkedHashMap::new, Collectors.toList()));
            return Collections.max(byAddress.values(), Comparator.comparingInt(List::size))
                    .get(0);
        }
    }

    private record Visit(SocketChannel socket, InetAddress from, long since) {

        /** Tomcat, which may be at work on it, finds its end as if the client had gone, and closes it. */
        void end() {
            try {
                socket.shutdownInput();
                socket.shutdownOutput();
            } catch (IOException e) {
                // It has ended by itself.
            }
        }
    }
}
