package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.SslSettings;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The default values of {@code defaults = v2}. The records' annotations hold those of v1. */
final class V2Defaults {

    private static final Map<Class<?>, Set<String>> COMPONENTS = Map.of(
            BridgeSettings.class,
            Set.of("protoVer", "protoFallback", "clientidPrefix", "keepalive", "connectOnDemand", "maxInflight"),
            BrokerSettings.class,
            Set.of("clientidPrefix", "watchDrops"),
            SslSettings.class,
            Set.of("verify"),
            MessageQueueSettings.class,
            Set.of("lastValue"));

    private V2Defaults() {}

    static boolean covers(Setting setting) {
        return COMPONENTS
                .getOrDefault(setting.component().getDeclaringRecord(), Set.of())
                .contains(setting.component().getName());
    }

    /**
     * The default of a setting that this class {@linkplain #covers covers}, as it would be written; null if it is that
     * of v1.
     *
     * @param written what the setting's section sets
     * @param values the section's earlier settings, by key
     * @param sharesSessions whether several instances must agree on the client IDs for subscribing
     */
    static @Nullable String of(
            Setting setting,
            Map<String, Object> written,
            Map<String, Object> values,
            Supplier<String> siteId,
            boolean sharesSessions) {
        String key = setting.key();
        if (setting.component().getDeclaringRecord() == BridgeSettings.class) {
            BrokerSettings remote = (BrokerSettings) Objects.requireNonNull(values.get("remote"));
            return switch (key) {
                case "proto_ver" -> remote.protoVer().label();
                case "proto_fallback" ->
                    Boolean.toString(written.getOrDefault("proto_ver", "").equals("")
                            && remote.protocol() == BrokerSettings.SourceProtocol.AUTO
                            && remote.connections() == 0);
                case "keepalive_s" -> Long.toString(remote.keepalive().toSeconds());
                // A persistent session and shared connections fix the number of connections.
                case "connect_on_demand" ->
                    Boolean.toString(remote.connections() == 0
                            && values.get("remote_session") != BridgeSettings.RemoteSession.PERSISTENT);
                case "max_inflight" -> SettingType.AUTO;
                default ->
                    (remote.isLocal() || remote.hasDefaultClientIdPrefix() ? prefix(siteId) : remote.clientidPrefix())
                            + values.get("name") + "-";
            };
        }
        if (key.endsWith("ssl.verify")) {
            return Boolean.TRUE.equals(values.get(key.replace("verify", "enable"))) ? "verify_peer" : null;
        }
        // The local broker's keys start with "local.", so its sessions and its drop warning stay as they are.
        return switch (key) {
            case "is_lastvalue" -> Boolean.toString(written.containsKey("key_expression"));
            case "watch_drops" -> "false";
            case "clientid_prefix" -> sharesSessions ? null : prefix(siteId);
            default -> null;
        };
    }

    private static String prefix(Supplier<String> siteId) {
        return "dq-" + siteId.get() + "-";
    }
}
