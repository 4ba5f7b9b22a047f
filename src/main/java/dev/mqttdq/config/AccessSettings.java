package dev.mqttdq.config;

import jakarta.validation.constraints.Pattern;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * On which way a broker is reached, and files with the login.
 *
 * @param usernameFile File with the user to log in as, instead of {@code username}. It is read for each connection, without a line
 *     break at its end, and when it changes connections are renewed one after another.
 * @param passwordFile The same with the password.
 * @param transport {@code tcp}, or {@code ws} for MQTT over WebSocket; with {@code ssl.enable} that is wss.
 * @param path Where the broker has its WebSocket.
 * @param proxy Proxy to connect through, as {@code http://[user:password@]host:port} or {@code socks5://…}, special characters as
 *     {@code %40}. It looks up the name of the broker.
 */
public record AccessSettings(
        @Nullable Path usernameFile,
        @Nullable Path passwordFile,
        @Quiet @DefaultValue("tcp") Transport transport,

        @Quiet
        @DefaultValue("/mqtt")
        @Pattern(regexp = PATH, message = "must be the path of a URL, with a '/' before it")
        String path,

        @Nullable ProxyAddress proxy) {

    private static final String PATH = "/(?:[A-Za-z0-9._~:@!$&'()*+,;=/?-]|%[0-9A-Fa-f]{2})*";

    /** Straight to the broker, with the login of the configuration. */
    public static final AccessSettings DIRECT = new AccessSettings(null, null, Transport.TCP, "/mqtt", null);

    /** What carries MQTT. */
    public enum Transport {
        TCP,
        /** WebSocket (MQTT 5.0 section 6). */
        WS
    }

    public boolean isWebSocket() {
        return transport == Transport.WS;
    }
}
