package dev.mqttdq.egress;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.ClientIdHash;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The client IDs of a bridge's connectors, stable across restarts: the prefix, in a cluster a hash of the node name,
 * and the connector's index. MQTT 3.1 allows 23 bytes (section 3.1), so a longer ID is truncated and kept unique by a
 * hash of its prefix.
 */
final class ClientIds {

    private static final int V3_BYTES = 23;

    private ClientIds() {}

    /** @param node the name of this instance in a cluster; null otherwise */
    static String of(BridgeSettings settings, @Nullable String node, int index) {
        String prefix = settings.clientidPrefix() + (node == null ? "" : ClientIdHash.of(node) + "-");
        String id = prefix + index;
        if (settings.protoVer() != ProtocolVersion.V3 || id.getBytes(StandardCharsets.UTF_8).length <= V3_BYTES) {
            return id;
        }
        String tail = ClientIdHash.of(prefix) + "-" + index;
        String ascii = prefix.replaceAll("[^\\x21-\\x7e]", "");
        return ascii.substring(0, Math.min(ascii.length(), V3_BYTES - tail.length())) + tail;
    }
}
