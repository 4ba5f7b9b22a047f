package dev.mqttdq.cluster.view;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Secret;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.UUID;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * How peers authenticate to each other. The cluster secret grants access to status and message queues.
 *
 * @param secret the current cluster secret; empty if none is configured
 * @param fallback the Authorization header that is used if no secret is configured, so that an instance can still query
 *     itself
 * @param tls the trusted certificates if the REST API uses TLS, otherwise null
 * @param contextPath the prefix of API paths; may be empty
 */
public record PeerAccess(
        Supplier<Secret> secret, Secret fallback, @Nullable SSLContext tls, String contextPath) {

    /** Headers of a forwarded request: the original user and that user's roles. */
    public static final String USER = "Mqtt-Dq-User";

    public static final String ROLES = "Mqtt-Dq-Roles";

    private static final String BEARER = "Bearer ";

    /** Falls back to a random token, with which an instance can still query itself. */
    public PeerAccess(Supplier<Secret> secret, @Nullable SSLContext tls, String contextPath) {
        this(secret, new Secret(BEARER + UUID.randomUUID()), tls, contextPath);
    }

    /** @throws IllegalArgumentException for a host that is invalid in a URI, such as one with an underscore */
    URI uri(ServerAddress address, String path) {
        return URI.create((tls == null ? "http://" : "https://") + address + contextPath + path);
    }

    public String authorization() {
        Secret shared = secret.get();
        return shared.isEmpty() ? fallback.value() : BEARER + shared.value();
    }

    /**
     * Whether the header holds a peer's bearer token, compared in constant time. A password is never accepted here,
     * because passwords must go through the login that throttles wrong guesses.
     */
    public boolean admits(@Nullable String authorization) {
        return authorization != null
                && authorization.startsWith(BEARER)
                && MessageDigest.isEqual(bytes(authorization), bytes(authorization()));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
