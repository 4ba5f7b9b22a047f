package dev.mqttdq.mqtt.packet;

import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.message.TopicFilter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The credentials for a broker. Empty values are not sent.
 *
 * @param authMethod the authentication method of MQTT 5 (section 4.12); null for none
 * @param token its authentication data
 */
public record Login(
        String username, Secret password, @Nullable String authMethod, Secret token) {

    /** Returns the configured credentials, or the current content of their files. May block on the disk. */
    public static Login of(BrokerSettings broker) throws IOException {
        AccessSettings access = broker.access();
        return new Login(
                access.usernameFile() == null ? broker.username() : read(access.usernameFile()),
                access.passwordFile() == null ? broker.password() : new Secret(read(access.passwordFile())),
                access.authMethod(),
                access.authDataFile() == null ? Secret.NONE : token(access.authDataFile()));
    }

    /** The current content of a token file; may wait for the disk. */
    public static Secret token(Path file) throws IOException {
        String text = read(file);
        if (text.isEmpty()) {
            throw new IOException(file + " is empty");
        }
        return new Secret(text);
    }

    private static String read(Path file) throws IOException {
        String text = SecretFiles.text(file);
        if (text.getBytes(StandardCharsets.UTF_8).length > TopicFilter.MAX_BYTES) {
            throw new IOException(file + " exceeds the MQTT limit of 65,535 bytes");
        }
        return text;
    }
}
