package dev.mqttdq.cli.support;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import org.jspecify.annotations.Nullable;

/** Locates an HTTP port of the service on this machine, from the variables that configure the service itself. */
public enum LocalPort {
    API("SERVER_"),
    MANAGEMENT("MANAGEMENT_SERVER_");

    private final String prefix;

    LocalPort(String prefix) {
        this.prefix = prefix;
    }

    /**
     * @param cacert the file of trusted certificates; null selects the service's own certificate
     * @param https whether to use TLS even if no certificate is known
     */
    public ServiceClient client(Terminal terminal, String port, @Nullable String cacert, boolean https) {
        String trusted = cacert != null ? cacert : ownCertificate(terminal);
        boolean tls = https || (trusted != null && !ssl(terminal, "ENABLED").equalsIgnoreCase("false"));
        return new ServiceClient(terminal, (tls ? "https://" : "http://") + host(terminal) + ":" + port, trusted);
    }

    private @Nullable String ownCertificate(Terminal terminal) {
        String location = ssl(terminal, "CERTIFICATE");
        boolean isFile = !location.isEmpty() && !location.matches("(?s)(classpath|base64):.*|.*-----BEGIN.*");
        return isFile ? location.replaceFirst("^file:", "") : null;
    }

    /** Reads a TLS variable of this port. The management port falls back to the API's variable, as the service does. */
    private String ssl(Terminal terminal, String name) {
        return terminal.variable(prefix + "SSL_" + name, terminal.variable(API.prefix + "SSL_" + name, ""));
    }

    private String host(Terminal terminal) {
        String address = terminal.variable(prefix + "ADDRESS", "");
        // Prefer the name localhost to 127.0.0.1, because a certificate is more likely to list it.
        if (address.isEmpty() || address.equals("127.0.0.1") || !isOfThisMachine(address)) {
            return "localhost";
        }
        return address.contains(":") && !address.startsWith("[") ? "[" + address + "]" : address;
    }

    /**
     * Whether the host is this machine. Other programs use variables such as {@code SERVER_ADDRESS} too, and the
     * credentials must not be sent to their servers.
     */
    static boolean isOfThisMachine(String host) {
        try {
            InetAddress address = InetAddress.getByName(host);
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException e) {
            // The service could not listen on an address that does not resolve either.
            return false;
        }
    }
}
