package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.NearestName;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Resolves the names by which bridges refer to brokers. Each loading of a configuration uses a new instance. */
public final class BrokerReferences {

    private static final String REMOTES = "remotes";

    private static final Settings<BrokerSettings> BROKER = new Settings<>(BrokerSettings.class);

    /** The listener in the role of a source broker, with all defaults. */
    public static final BrokerSettings LISTENER =
            standIn(BrokerSettings.LISTENER).withServer(BrokerSettings.LISTENER_ADDRESS);

    private final ValidationReport findings;
    private final Map<String, String> variables;

    /** The brokers that bridges may refer to, once they are read. */
    private final Map<String, Object> brokers = new HashMap<>();

    /** @param variables the variable references that have been read, by key */
    BrokerReferences(ValidationReport findings, Map<String, String> variables) {
        this.findings = findings;
        this.variables = variables;
    }

    /**
     * Replaces a broker's URL with the settings that it stands for. An empty path means the top level, where the local
     * broker's keys start with {@code local.}.
     */
    void expandUrl(Map<String, Object> written, String path, Function<String, @Nullable String> environment) {
        Spellings.expandUrl(written, path.isEmpty() ? "local." : "", path, environment, findings);
    }

    boolean isServer(String key) {
        return key.matches("(local|remotes\\.[^.]+)\\.server");
    }

    /**
     * Registers all brokers as soon as the section {@code remotes} has been read. The local broker is read before that
     * section, so it is known by then.
     *
     * @param values the section's settings so far, by key
     */
    void afterReading(String place, @Nullable Object value, Map<String, Object> values) {
        if (place.equals(REMOTES)) {
            brokers.putAll(SettingsTree.map(value));
            brokers.put(BrokerSettings.LOCAL, BROKER.create(BrokerSettings.LOCAL, values));
        }
    }

    /**
     * The broker with this name. An unknown name is reported as a problem, and yields a placeholder so that validation
     * can continue.
     */
    Object resolve(Object name, String key, String bridge) {
        Object broker = brokers.get(name);
        if (broker == null && name.equals(BrokerSettings.LISTENER)) {
            if (key.endsWith(".source")) {
                return LISTENER;
            }
            findings.refuse(
                    key,
                    name,
                    "must be a broker; to deliver to the listener's clients, declare a message queue with this source");
        }
        if (broker == null && !findings.concern(key)) {
            Object shown = variables.getOrDefault(key, name.toString());
            String field = key.substring(bridge.length() + 1);
            Stream<String> listener = key.endsWith(".source") ? Stream.of(BrokerSettings.LISTENER) : Stream.empty();
            String hint = Stream.concat(brokers.keySet().stream().sorted(), listener)
                    .filter(known ->
                            known.equalsIgnoreCase(shown.toString()) || NearestName.isTypo(shown.toString(), known))
                    .findFirst()
                    .map(known -> "; the nearest known name is '" + known + "'")
                    .orElse("");
            findings.refuse(
                    bridge,
                    field + " '" + ValidationReport.shown(shown.toString()) + "' not found in remotes config" + hint);
        }
        return broker == null ? standIn(name) : broker;
    }

    private static BrokerSettings standIn(Object name) {
        return new SettingsReader(new ValidationReport(), Hints.NONE)
                .read(
                        BROKER,
                        Map.of("server", "localhost", "clientid_prefix", BrokerSettings.COMMON_PREFIX),
                        "",
                        Map.of("name", name));
    }
}
