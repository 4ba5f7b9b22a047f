package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Quiet;
import jakarta.validation.constraints.Pattern;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The transport, proxy and credential files of a broker.
 *
 * @param usernameFile File containing the user name, instead of {@code username}. A trailing newline is ignored. A
 *     change triggers a rolling reconnect.
 * @param passwordFile File containing the password, handled like {@code username_file}.
 * @param authMethod MQTT 5 authentication method, such as {@code OAUTH2-JWT} or {@code K8S-SAT}. All connections to
 *     this broker then use MQTT 5. Methods with a challenge, such as SCRAM, are not supported.
 * @param authDataFile File containing the token for {@code auth_method}. A trailing newline is ignored. After a change,
 *     open connections re-authenticate without reconnecting.
 * @param transport {@code tcp}, or {@code ws} for MQTT over WebSocket (wss with {@code ssl.enable}).
 * @param path URL path of the broker's WebSocket endpoint.
 * @param proxy Proxy URL: {@code http://[user:password@]host:port} or {@code socks5://…}. Percent-encode special
 *     characters.
 */
public record AccessSettings(
        @Nullable Path usernameFile,
        @Nullable Path passwordFile,
        @Nullable String authMethod,
        @Nullable Path authDataFile,
        @Quiet @DefaultValue("tcp") Transport transport,

        @Quiet @DefaultValue(DEFAULT_PATH) @Pattern(regexp = PATH, message = "must be a URL path starting with '/'")
        String path,

        @Nullable ProxyAddress proxy) {

    public static final String DEFAULT_PATH = "/mqtt";

    private static final String PATH = "/(?:[A-Za-z0-9._~:@!$&'()*+,;=/?-]|%[0-9A-Fa-f]{2})*";

    /** The transport for MQTT. */
    public enum Transport {
        TCP,
        /** WebSocket (MQTT 5.0 section 6). */
        WS
    }

    public boolean isWebSocket() {
        return transport == Transport.WS;
    }
}
