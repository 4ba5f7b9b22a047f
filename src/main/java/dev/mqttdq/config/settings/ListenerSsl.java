package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Quiet;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The TLS settings of the listener. A certificate or a bundle enables TLS, also for WebSocket.
 *
 * @param port Port for MQTT over TLS, beside the plain {@code port}. With 0, {@code port} itself uses TLS.
 * @param certfile PEM file of the listener's certificate chain. Enables TLS. New connections use a renewed file.
 * @param keyfile PEM file of the listener's private key. Needs {@code ssl.certfile}.
 * @param cacertfile PEM file of the CAs that issue client certificates. Needs {@code ssl.verify = verify_peer}.
 * @param crlfile File of the certificate revocation lists (CRLs) of those CAs. A revoked device is disconnected. Needs
 *     {@code ssl.verify = verify_peer}.
 * @param verify {@code verify_peer} requires a client certificate on TLS connections. Its common name is the user name.
 * @param bundle Name of a Spring SSL bundle ({@code spring.ssl.bundle.*}), instead of {@code ssl.certfile} and
 *     {@code ssl.keyfile}. Enables TLS.
 * @param handshakeTimeout Maximum time for a client's TLS handshake and CONNECT.
 */
public record ListenerSsl(
        @Quiet @DefaultValue("0") @Min(0) @Max(65_535) int port,
        @Nullable Path certfile,
        @Nullable Path keyfile,
        @Nullable Path cacertfile,
        @Quiet @Nullable Path crlfile,
        @Quiet @DefaultValue("verify_none") SslSettings.Verify verify,
        @Nullable String bundle,

        @Quiet @DefaultValue("60s") @Min(1_000) @Max(3_600_000)
        Duration handshakeTimeout) {

    public boolean isEnabled() {
        return certfile != null || bundle != null;
    }

    public boolean requiresClientCertificate() {
        return verify == SslSettings.Verify.VERIFY_PEER;
    }
}
