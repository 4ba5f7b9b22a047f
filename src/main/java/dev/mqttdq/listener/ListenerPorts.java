package dev.mqttdq.listener;

import dev.mqttdq.config.Problem;
import dev.mqttdq.config.settings.ListenerSsl;
import dev.mqttdq.config.settings.MessageQueuesSettings.Endpoint;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.tls.RevocationLists;
import dev.mqttdq.config.validation.ListenerResources;
import dev.mqttdq.listener.transport.TlsEngines;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundles;

/**
 * The listener's ports and certificates. A change touches only the ports that it concerns, and a port that cannot be
 * opened does not close the others. Confined to the thread {@code queue-listener}, except for {@link #state}.
 */
final class ListenerPorts {

    private static final Logger log = LoggerFactory.getLogger(ListenerPorts.class);

    private final ListenerContext context;
    private final EventLoopGroup loops;
    private final SslBundles bundles;
    private final Map<Address, ListenerSocket> open = new HashMap<>();
    private final Map<Address, ListenerSocket> reserved = new HashMap<>();
    private @Nullable TlsEngines reservedTls;
    private volatile State state = State.CLOSED;

    private record Address(@Nullable String host, int port) {
        static Address of(Endpoint endpoint) {
            return new Address(endpoint.address(), endpoint.port());
        }
    }

    /** @param ports the bound port of each open endpoint, in the order of the settings */
    record State(Map<Endpoint, Integer> ports, @Nullable TlsEngines tls) {
        static final State CLOSED = new State(Map.of(), null);

        /** The first open port that does not use WebSocket and matches the predicate; null if there is none. */
        @Nullable
        Integer port(Predicate<Endpoint> selected) {
            return ports.keySet().stream()
                    .filter(one -> !one.webSocket() && selected.test(one))
                    .findFirst()
                    .map(ports::get)
                    .orElse(null);
        }
    }

    ListenerPorts(ListenerContext context, EventLoopGroup loops, SslBundles bundles) {
        this.context = context;
        this.loops = loops;
        this.bundles = bundles;
    }

    State state() {
        return state;
    }

    /**
     * Binds the new ports and loads the new certificates ahead of {@link #apply}, and returns the problems that reject
     * the configuration change. Unchanged settings are not checked. Otherwise a port that cannot be opened would block
     * every other change, such as the removal of a user.
     */
    List<Problem> reserve(Listener active, Listener wanted) {
        List<Problem> problems = new ArrayList<>();
        if (wanted.ssl().isEnabled() && !wanted.ssl().equals(active.ssl())) {
            reservedTls = load(wanted.ssl(), problems);
        }
        List<Endpoint> moved = new ArrayList<>();
        for (Endpoint endpoint : wanted.endpoints()) {
            Address address = Address.of(endpoint);
            if (open.containsKey(address)
                    || reserved.containsKey(address)
                    || active.endpoints().contains(endpoint)) {
                continue;
            }
            if (overlapping(endpoint).isEmpty()) {
                bind(endpoint, problems);
            } else {
                checkAddress(endpoint, problems);
                moved.add(endpoint);
            }
        }
        // These endpoints can be bound only after an open port is unbound. Do that last, and only if there is no other
        // problem: a rejected change is retried, and each retry would interrupt the working port.
        for (Endpoint endpoint : moved) {
            if (problems.isEmpty()) {
                overlapping(endpoint).forEach(ListenerSocket::unbind);
                bind(endpoint, problems);
            }
        }
        return problems;
    }

    private List<ListenerSocket> overlapping(Endpoint endpoint) {
        InetSocketAddress address = endpoint.resolve();
        return open.values().stream().filter(socket -> socket.overlaps(address)).toList();
    }

    private void bind(Endpoint endpoint, List<Problem> problems) {
        try {
            reserved.put(Address.of(endpoint), new ListenerSocket(endpoint.resolve(), context, loops));
        } catch (IOException e) {
            problems.add(ListenerResources.cannotListen(endpoint, e));
        }
    }

    /** Checks that this machine has the address, without listening on it. */
    private static void checkAddress(Endpoint endpoint, List<Problem> problems) {
        try (Socket probe = new Socket()) {
            probe.bind(new InetSocketAddress(endpoint.resolve().getAddress(), 0));
        } catch (IOException e) {
            problems.add(ListenerResources.cannotListen(endpoint, e));
        }
    }

    /**
     * Closes the ports that {@link #reserve} bound and that were not used. Call {@link #apply} next, which binds again
     * any port that was unbound in favour of a reserved one.
     */
    void release() {
        reserved.values().forEach(ListenerSocket::unbind);
        reserved.clear();
        reservedTls = null;
    }

    /** Opens these endpoints, and closes all others. Returns why some could not be opened. */
    List<Problem> apply(List<Endpoint> endpoints, ListenerSsl ssl) {
        List<Problem> problems = new ArrayList<>();
        TlsEngines tls = endpoints.stream().anyMatch(Endpoint::tls) ? load(ssl, problems) : null;
        useRevocations(tls);
        List<Endpoint> usable =
                endpoints.stream().filter(one -> tls != null || !one.tls()).toList();
        Map<Address, ListenerSocket> obsolete = new HashMap<>(open);
        usable.forEach(endpoint -> obsolete.remove(Address.of(endpoint)));
        open.keySet().removeAll(obsolete.keySet());
        obsolete.values().forEach(ListenerSocket::unbind);
        Map<Endpoint, Integer> ports = new LinkedHashMap<>();
        for (Endpoint endpoint : usable) {
            try {
                ports.put(endpoint, serve(endpoint, endpoint.tls() ? tls : null));
            } catch (IOException e) {
                problems.add(ListenerResources.cannotListen(endpoint, e));
            }
        }
        state = new State(ports, tls);
        closeAll(obsolete, Disconnect.ADMINISTRATIVE_ACTION);
        return problems;
    }

    /** Applies changed certificate files. May wait for the disk. */
    void renewCertificates() {
        TlsEngines tls = state.tls;
        if (tls != null) {
            tls.renew();
            useRevocations(tls);
        }
    }

    private void useRevocations(@Nullable TlsEngines tls) {
        // If TLS is off now, keep the old revocation lists. The TLS ports are about to close, and until then a client
        // with a revoked certificate must not be able to log in.
        if (tls != null && context.certificates().use(tls.revocations())) {
            context.loop().execute(() -> context.sessions().forEachConnection(ClientHandler::checkRevocation));
        }
    }

    private int serve(Endpoint endpoint, @Nullable TlsEngines tls) throws IOException {
        Address address = Address.of(endpoint);
        ListenerSocket socket = open.containsKey(address) ? open.get(address) : reserved.remove(address);
        if (socket == null) {
            socket = new ListenerSocket(endpoint.resolve(), context, loops);
        }
        open.put(address, socket);
        socket.serve(tls, endpoint.webSocket());
        if (!state.ports.containsKey(endpoint)) {
            log.info(
                    "Listener: listening on port {}{}{}",
                    socket.port(),
                    endpoint.webSocket() ? " for WebSocket" : "",
                    endpoint.tls() ? " with TLS" : "");
        }
        return socket.port();
    }

    private @Nullable TlsEngines load(ListenerSsl ssl, List<Problem> problems) {
        for (TlsEngines known : Arrays.asList(state.tls, reservedTls)) {
            if (known != null && known.settings().equals(ssl)) {
                return known;
            }
        }
        try {
            TlsEngines current = state.tls;
            return new TlsEngines(ssl, bundles, current == null ? RevocationLists.NONE : current.revocations());
        } catch (IOException e) {
            problems.add(new Problem(Listener.KEY + ".ssl", null, String.valueOf(e.getMessage())));
            return null;
        }
    }

    void close(Disconnect reason) {
        state = State.CLOSED;
        release();
        open.values().forEach(ListenerSocket::unbind);
        closeAll(open, reason);
        open.clear();
    }

    private static void closeAll(Map<Address, ListenerSocket> sockets, Disconnect reason) {
        sockets.forEach((address, socket) -> {
            socket.close(reason);
            log.info("Listener: closed port {}", address.port);
        });
    }
}
