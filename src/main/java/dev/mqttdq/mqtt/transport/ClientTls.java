package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.SslSettings;
import dev.mqttdq.config.settings.SslSettings.Verify;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

/** The server name and host name verification of a TLS connection to a broker. */
final class ClientTls {

    /** The type of a subject alternative name (RFC 5280 section 4.2.1.6). */
    private static final int DNS_NAME = 2;

    private ClientTls() {}

    static SSLParameters parameters(SSLParameters parameters, BrokerSettings broker) {
        SslSettings ssl = broker.ssl();
        String host = broker.broker().host();
        if (ssl.verify() == Verify.VERIFY_PEER && !needsOwnNameCheck(broker)) {
            // Checks DNS and IP subject alternative names (RFC 2818).
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
        }
        if (ssl.sniDisabled()) {
            parameters.setServerNames(List.of());
        } else if (ssl.sni() != null) {
            parameters.setServerNames(List.of(new SNIHostName(ssl.sni())));
        } else if (isPlainName(host)) {
            parameters.setServerNames(List.of(new SNIHostName(host)));
        }
        String alpn = broker.alpn();
        if (alpn != null) {
            parameters.setApplicationProtocols(new String[] {alpn});
        }
        return parameters;
    }

    /**
     * Whether this class must verify the host name itself. Java cannot verify a name with an underscore, as in Docker
     * Compose, unless {@code ssl.sni} gives it another name. WebSocket is excluded: our check follows the handshake,
     * which is too late for a request that may have a token in its path.
     */
    private static boolean needsOwnNameCheck(BrokerSettings broker) {
        return broker.broker().host().matches("[^:]*_[^:]*")
                && !broker.access().isWebSocket()
                && (broker.ssl().sni() == null || broker.ssl().sniDisabled());
    }

    /** Whether the host name has no dot, as within a cluster. Java sends SNI by itself only for names with a dot. */
    private static boolean isPlainName(String host) {
        return host.matches("[A-Za-z0-9-]+");
    }

    /**
     * Fails if the server's certificate has no subject alternative name. Java would fall back to the common name, which
     * RFC 9525 forbids, because CAs do not validate it.
     */
    static void requireNames(SSLSession session, BrokerSettings broker) throws IOException, CertificateException {
        X509Certificate server = (X509Certificate) session.getPeerCertificates()[0];
        if (server.getSubjectAlternativeNames() == null) {
            throw new CertificateException("the certificate of " + server.getSubjectX500Principal()
                    + " has no subject alternative name, and a common name is not enough:"
                    + " reissue it with the broker's host as subjectAltName");
        }
        String host = broker.broker().host();
        if (needsOwnNameCheck(broker)
                && server.getSubjectAlternativeNames().stream()
                        .noneMatch(name ->
                                name.get(0).equals(DNS_NAME) && host.equalsIgnoreCase(String.valueOf(name.get(1))))) {
            throw new CertificateException("the certificate of " + server.getSubjectX500Principal() + " does not name "
                    + host + ": add that subjectAltName, or set ssl.sni to a name that the certificate has");
        }
    }
}
