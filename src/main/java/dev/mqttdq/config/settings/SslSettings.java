package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Syntax;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The TLS settings of a connection.
 *
 * @param enable Whether to use TLS.
 * @param verify {@code verify_peer} validates the certificate chain, validity period and host name. {@code verify_none}
 *     validates nothing.
 * @param sni TLS server name (SNI). Defaults to the broker's host; {@code disable} sends none.
 * @param cacertfile PEM file of trusted CA certificates. Defaults to the JVM's trust store.
 * @param certfile PEM file of the client's certificate chain. Needs {@code ssl.keyfile}.
 * @param keyfile PEM file of the client's private key. Needs {@code ssl.certfile}.
 * @param alpn ALPN protocol name to request in the TLS handshake.
 * @param cacertdir Directory of PEM files with trusted CA certificates, in addition to {@code ssl.cacertfile}.
 * @param bundle Name of a Spring SSL bundle with the client's key, for PKCS#12, encrypted keys and PKCS#11. Its trust
 *     store is used unless {@code ssl.cacertfile} or {@code ssl.cacertdir} is set. Replaces {@code ssl.certfile} and
 *     {@code ssl.keyfile}.
 */
public record SslSettings(
        @DefaultValue("false") boolean enable,
        @DefaultValue("verify_peer") Verify verify,
        @Syntax(Syntax.Kind.SERVER_NAME) @Nullable String sni,
        @Nullable Path cacertfile,
        @Nullable Path certfile,
        @Nullable Path keyfile,
        @Nullable String alpn,
        @Nullable Path cacertdir,
        @Nullable String bundle) {

    public static final SslSettings OFF =
            new SslSettings(false, Verify.VERIFY_PEER, null, null, null, null, null, null, null);

    /** How the server's certificate is verified. */
    public enum Verify {
        /** No verification: the connection is encrypted, but the server is not authenticated. */
        VERIFY_NONE,
        /** Chain, dates and host name (DNS and IP subject alternative names). */
        VERIFY_PEER
    }

    /** Whether a setting other than {@code enable} and {@code verify} is set. */
    public boolean hasDetails() {
        return Stream.of(sni, cacertfile, certfile, keyfile, alpn, cacertdir, bundle)
                .anyMatch(Objects::nonNull);
    }

    public boolean sniDisabled() {
        return "disable".equals(sni);
    }
}
