package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.settings.BrokerSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries a renewed client certificate at the broker before a working connection is closed for it. It sends no CONNECT,
 * and so displaces no session. All connections to the broker share the result. Thread-safe.
 */
final class TrialHandshake {

    private static final Logger log = LoggerFactory.getLogger(TrialHandshake.class);
    private static final Duration RETRY_INTERVAL = Duration.ofMinutes(5);

    /** With TLS 1.3, a server refuses the client's certificate only after the client has completed the handshake. */
    private static final int ALERT_TIMEOUT_MILLIS = 2_000;

    private volatile boolean passed;
    private volatile @Nullable String failure;
    private Instant triedAt = Instant.EPOCH;

    /** The broker has accepted a connection with these certificates. */
    void passed() {
        passed = true;
    }

    /** Why the last trial failed. Does not block. */
    Optional<String> failure() {
        return passed ? Optional.empty() : Optional.ofNullable(failure);
    }

    /** Blocks for the handshake, unless a recent result exists. */
    synchronized void run(TlsClient client, BrokerSettings broker) {
        if (passed
                || client.identity().getStores().getKeyStore() == null
                || broker.access().proxy() != null
                || broker.address() == null
                || Duration.between(triedAt, Instant.now()).abs().compareTo(RETRY_INTERVAL) < 0) {
            return;
        }
        triedAt = Instant.now();
        int timeoutMillis =
                (int) Math.min(Integer.MAX_VALUE, broker.connectTimeout().toMillis());
        try (Socket tcp = new Socket()) {
            tcp.connect(
                    new InetSocketAddress(
                            broker.broker().host(), broker.broker().port()),
                    timeoutMillis);
            tcp.setSoTimeout(timeoutMillis);
            failure = refusal(client, tcp, broker);
        } catch (IOException e) {
            log.debug("Cannot try the renewed certificates of {}, which is unreachable", broker.displayName(), e);
        }
    }

    private static @Nullable String refusal(TlsClient client, Socket tcp, BrokerSettings broker) {
        try (SSLSocket socket = client.secure(tcp, broker)) {
            socket.setSoTimeout(ALERT_TIMEOUT_MILLIS);
            return socket.getInputStream().read() < 0 ? "the broker closed the connection" : null;
        } catch (SocketTimeoutException e) {
            // No alert has arrived, so the broker has accepted the certificate and waits for CONNECT.
            return null;
        } catch (IOException | CertificateException e) {
            // If the new files distrust the server, the trial still passes: an operator who removes a CA wants the open
            // connections to end too.
            boolean isDistrusted = e instanceof CertificateException || e.getCause() instanceof CertificateException;
            return isDistrusted ? null : broker.broker().hideIn(Causes.deepest(e));
        }
    }
}
