package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Secret;
import dev.mqttdq.config.value.VariableReference;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A proxy between this service and a broker.
 *
 * @param username empty if the proxy requires no authentication
 */
public record ProxyAddress(Kind kind, ServerAddress address, String username, Secret password) {

    private static final Pattern URL =
            Pattern.compile("(?<kind>http|socks5)://(?:(?<user>[^:@/]+):(?<password>[^@/]*)@)?(?<server>[^@/]+)/?");
    private static final String ALLOWED =
            "must be http://[user:password@]host:port or socks5://[user:password@]host:port";

    /** The proxy protocol. */
    public enum Kind {
        /** HTTP CONNECT. */
        HTTP,
        SOCKS5
    }

    public static ProxyAddress parse(String url) {
        if (VariableReference.nameIn(url).isPresent()) {
            return new ProxyAddress(Kind.HTTP, ServerAddress.parse(url), "", Secret.NONE);
        }
        Matcher parts = URL.matcher(url);
        ServerAddress address = parts.matches()
                ? ServerAddress.parse(Objects.requireNonNull(parts.group("server")))
                : new ServerAddress("", 0);
        if (address.port() == 0) {
            throw new IllegalArgumentException(ALLOWED);
        }
        return new ProxyAddress(
                "http".equals(parts.group("kind")) ? Kind.HTTP : Kind.SOCKS5,
                address,
                decoded(parts.group("user")),
                new Secret(decoded(parts.group("password"))));
    }

    private static String decoded(@Nullable String text) {
        return text == null ? "" : URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** A copy that records the variable, if any, from which the URL came. */
    public ProxyAddress from(@Nullable String variable) {
        return new ProxyAddress(kind, address.from(variable), username, password);
    }

    /** The URL as configured; masked if it contains credentials. */
    public String written() {
        if (!username.isEmpty()) {
            return Secret.MASK;
        }
        String scheme = kind == Kind.HTTP ? "http://" : "socks5://";
        return address.isKnown() ? scheme + address.written() : address.written();
    }
}
