package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.VariableReference;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of a broker. Equality uses only host and port.
 *
 * @param host a name, an IPv4 address or an IPv6 address without brackets; never resolved here; empty if it comes from
 *     a variable that is not set
 * @param port 1 to 65535, or 0 if the default has not been filled in yet
 * @param variable the reference that is displayed instead, if the address came from a variable:
 *     <code>${EMQXDQ_NAME}</code>
 */
public record ServerAddress(String host, int port, @Nullable String variable) {

    private static final Pattern WRITTEN = Pattern.compile(
            "(?:\\[(?<v6>[0-9A-Fa-f:.]+)(?<zone>%[0-9A-Za-z._-]+)?]|(?<name>[\\p{L}\\p{N}._-]+))(?::(?<port>\\d{1,5}))?");

    private static final Pattern SEVERAL = Pattern.compile(":\\d++[,; ]++\\S");
    private static final Pattern THIS_MACHINE = Pattern.compile("(?i)localhost|ip6-localhost|127\\.[0-9.]+|[0:]*:0*1");

    public ServerAddress(String host, int port) {
        this(host, port, null);
    }

    /** Parses {@code host}, {@code host:port}, {@code [v6]}, {@code [v6]:port} or a variable; does no DNS lookup. */
    public static ServerAddress parse(String server) {
        if (VariableReference.nameIn(server).isPresent()) {
            return new ServerAddress("", 0, server);
        }
        if (server.contains("@")) {
            throw new IllegalArgumentException("must not contain credentials; set username and password instead");
        }
        if (server.contains("://")) {
            throw new IllegalArgumentException("must be host:port without a scheme (TLS is switched on by ssl.enable)");
        }
        if (SEVERAL.matcher(server).find()) {
            throw new IllegalArgumentException("must be one address; a broker's further ones go into fallback_servers");
        }
        Matcher written = WRITTEN.matcher(server);
        if (!written.matches() || !isAddress(written.group("v6"))) {
            throw new IllegalArgumentException(
                    "must be host:port with a port from 1 to 65535, an IPv6 address in brackets as in [::1]:1883");
        }
        String port = written.group("port");
        int number = port == null ? 0 : Integer.parseInt(port);
        if (port != null && (number < 1 || number > 65_535)) {
            throw new IllegalArgumentException("must be host:port with a port from 1 to 65535");
        }
        String zone = Objects.requireNonNullElse(written.group("zone"), "");
        return new ServerAddress(Objects.requireNonNullElse(written.group("name"), written.group("v6") + zone), number);
    }

    private static boolean isAddress(@Nullable String v6) {
        try {
            // Brackets allow only a literal, so there is no DNS lookup.
            return v6 == null || InetAddress.getByName("[" + v6 + "]") != null;
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** A copy that records the variable, if any, from which the address came. */
    public ServerAddress from(@Nullable String source) {
        return new ServerAddress(host, port, source);
    }

    ServerAddress withPort(SslSettings ssl, AccessSettings access) {
        int mqttPort = ssl.enable() ? 8883 : 1883;
        int httpPort = ssl.enable() ? 443 : 80;
        int usual = access.isWebSocket() ? httpPort : mqttPort;
        return port == 0 && isKnown() ? new ServerAddress(host, usual, variable) : this;
    }

    /** Whether both refer to the same endpoint, as far as is known without a DNS lookup. */
    public boolean isSamePlaceAs(ServerAddress other) {
        return port == other.port && (host.equalsIgnoreCase(other.host) || isThisMachine() && other.isThisMachine());
    }

    public boolean isThisMachine() {
        return THIS_MACHINE.matcher(host).matches();
    }

    public boolean isKnown() {
        return !host.isEmpty();
    }

    /** The address as configured: {@code host:port}, with an IPv6 address in brackets. */
    public String written() {
        if (!isKnown()) {
            return String.valueOf(variable);
        }
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }

    /** Replaces the host in a third-party text with the variable reference, if the address came from a variable. */
    public String hideIn(String text) {
        return variable == null ? text : text.replace(host, variable);
    }

    /** The address for display. */
    @Override
    public String toString() {
        return variable == null ? written() : variable;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ServerAddress address
                && host.equals(address.host)
                && (isKnown() ? port == address.port : Objects.equals(variable, address.variable));
    }

    @Override
    public int hashCode() {
        return Objects.hash(written());
    }
}
