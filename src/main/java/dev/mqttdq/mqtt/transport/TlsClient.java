package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.config.value.CertificateExpiry;
import dev.mqttdq.config.value.CertificateExpiry.Role;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.Socket;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslOptions;

/**
 * Secures connections with one set of certificates, and resumes their TLS sessions. Thread-safe.
 *
 * <p>Java caches one session per host and port, and uses a TLS 1.3 ticket once, so only one of several connections
 * would resume. An {@code SSLEngine} uses its port only as that cache key, so each client ID passes a number of its
 * own, its <i>slot</i>, as the port.
 */
public final class TlsClient {

    private static final int MAX_SESSIONS = 4_096;

    private final String section;
    private final TlsMaterial material;
    /** What each server presented in its last handshake, and the CA that signed it. */
    private final Map<ServerAddress, List<CertificateExpiry>> presented = new ConcurrentHashMap<>();
    /** The session slots by server and client ID. */
    private final Map<String, Integer> slots = new ConcurrentHashMap<>();

    private final AtomicInteger lastSlot = new AtomicInteger();

    private final TrialHandshake trial = new TrialHandshake();

    TlsClient(String section, TlsMaterial material) {
        this.section = section;
        this.material = material;
        material.context().getClientSessionContext().setSessionCacheSize(MAX_SESSIONS);
    }

    SslBundle identity() {
        return material.identity();
    }

    TrialHandshake trial() {
        return trial;
    }

    /** Completes a blocking handshake on a connected socket. Closing the result closes that socket. */
    public SSLSocket secure(Socket connected, BrokerSettings broker) throws IOException, CertificateException {
        SSLSocket socket = (SSLSocket) material.context()
                .getSocketFactory()
                .createSocket(connected, broker.broker().host(), broker.broker().port(), true);
        socket.setSSLParameters(parameters(socket.getSSLParameters(), broker));
        socket.startHandshake();
        if (broker.ssl().verify() == Verify.VERIFY_PEER) {
            ClientTls.requireNames(socket.getSession(), broker);
        }
        return socket;
    }

    private SSLParameters parameters(SSLParameters parameters, BrokerSettings broker) {
        SslOptions options = material.identity().getOptions();
        if (options.getEnabledProtocols() != null) {
            parameters.setProtocols(options.getEnabledProtocols());
        }
        if (options.getCiphers() != null) {
            parameters.setCipherSuites(options.getCiphers());
        }
        return ClientTls.parameters(parameters, broker);
    }

    /** The client's own certificates, and those that the servers have presented so far. */
    List<CertificateExpiry> expiries() {
        return Stream.concat(
                        material.own().stream().map(own -> CertificateExpiry.of(section, Role.OWN, own)),
                        presented.values().stream().flatMap(List::stream))
                .toList();
    }

    /** Records the expiry of a verified server's certificates. */
    void observe(ServerAddress server, SSLSession session) throws SSLPeerUnverifiedException {
        List<CertificateExpiry> chain = new ArrayList<>();
        for (Certificate next : session.getPeerCertificates()) {
            X509Certificate certificate = (X509Certificate) next;
            chain.add(CertificateExpiry.of(section, chain.isEmpty() ? Role.SERVER : Role.CA, certificate));
            // A trust store may hold a CA and its successor, and many CAs that this server does not use.
            Optional<X509Certificate> anchor = material.authorities().stream()
                    .filter(ca -> ca.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                    .max(Comparator.comparing(X509Certificate::getNotAfter));
            if (anchor.isPresent()) {
                chain.add(CertificateExpiry.of(section, Role.CA, anchor.get()));
                break;
            }
        }
        presented.put(server, chain);
    }

    /** Secures one connection. */
    public Handler handler(BrokerSettings broker, String clientId) {
        String key = broker.broker().host() + ":" + broker.broker().port() + " " + clientId;
        Integer known = slots.get(key);
        int slot = known != null ? known : lastSlot.updateAndGet(last -> last % Integer.MAX_VALUE + 1);
        SSLEngine engine = material.context().createSSLEngine(broker.broker().host(), slot);
        engine.setUseClientMode(true);
        engine.setSSLParameters(parameters(engine.getSSLParameters(), broker));
        return new Handler(engine, broker, key, slot);
    }

    /**
     * The TLS handler of one connection. It removes the cached session's slot when it connects, and only
     * {@link #keepSession} restores it. So after a server has failed to resume a session, the next attempt performs a
     * full handshake.
     */
    public final class Handler extends SslHandler {

        private final BrokerSettings broker;
        private final String key;
        private final int slot;

        private Handler(SSLEngine engine, BrokerSettings broker, String key, int slot) {
            super(engine);
            this.broker = broker;
            this.key = key;
            this.slot = slot;
            // The connect timeout covers the handshake. Netty's own 10 s are too short for a slow link.
            setHandshakeTimeoutMillis(0);
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) throws Exception {
            slots.remove(key);
            super.channelActive(ctx);
        }

        /** Checks what the TLS library does not. Call it after the handshake, before any credentials are sent. */
        public void verifyServer() throws IOException, CertificateException {
            if (broker.ssl().verify() == Verify.VERIFY_PEER) {
                ClientTls.requireNames(engine().getSession(), broker);
                observe(broker.broker(), engine().getSession());
            }
        }

        /** The broker has accepted the connection, so the next one may resume its session. */
        public void keepSession() {
            if (slots.size() >= MAX_SESSIONS) {
                slots.keySet().stream().findAny().ifPresent(slots::remove);
            }
            slots.put(key, slot);
            trial.passed();
        }
    }
}
