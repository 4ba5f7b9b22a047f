package dev.mqttdq.config.source;

import dev.mqttdq.config.binding.ValidationReport;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySources;

/**
 * The settings that are read once, at startup. The reference page and Spring's metadata are generated from this record.
 * Booleans are boxed, so that an empty value means the default.
 *
 * @param configFile Configuration file in HOCON, JSON or YAML. Changes to its content are hot-reloaded.
 * @param dataDir Directory for messages and state files.
 * @param nodeName Name of this instance. Defaults to the host name. A generated host name, such as a container ID, does
 *     not replace the name in the data directory.
 * @param requireValidConfig Whether an invalid configuration prevents every start. Otherwise the service starts from
 *     the last good one.
 * @param nativeCrypto Whether TLS uses the bundled native cryptography library. {@code false} selects the JDK's.
 */
@ConfigurationProperties(SpringSettings.PREFIX)
public record ServiceProperties(
        @Nullable String configFile,
        @DefaultValue(DEFAULT_DATA_DIR) String dataDir,
        @Nullable String nodeName,
        @DefaultValue("false") Boolean requireValidConfig,
        @DefaultValue("true") Boolean nativeCrypto,
        @DefaultValue Operator operator,
        @DefaultValue Viewer viewer,
        @DefaultValue Kubernetes kubernetes) {

    private static final String DEFAULT_DATA_DIR = "./data";

    public ServiceProperties {
        if (dataDir.isBlank()) {
            dataDir = DEFAULT_DATA_DIR;
        }
    }

    /** @param passwordFile Password file with further operators. Changes to its content are hot-reloaded. */
    public record Operator(@DefaultValue("") String passwordFile) {}

    /**
     * @param username User name of the read-only account for the web UI and API.
     * @param password Password or password hash of the read-only account. Empty disables it.
     * @param passwordFile Password file with further read-only accounts. Changes to its content are hot-reloaded.
     * @param payloads Whether read-only accounts can see payloads, user properties and correlation data.
     */
    public record Viewer(
            @DefaultValue("") String username,
            @DefaultValue("") String password,
            @DefaultValue("") String passwordFile,
            @DefaultValue("false") Boolean payloads) {

        @Override
        public String toString() {
            return "Viewer[username=" + username + ", payloads=" + payloads + "]";
        }
    }

    /**
     * @param configMap The mounted ConfigMap. Set by the chart.
     * @param statefulSet {@code true} enables coordinated scaling. Set by the chart.
     * @param podName Distinguishes pods with the same {@code node-name}. Set by the chart.
     * @param drainTimeout How long a removed replica drains. Set by the chart.
     */
    public record Kubernetes(
            @Nullable String configMap,
            @Nullable String statefulSet,
            @Nullable String podName,
            @DefaultValue("60s") Duration drainTimeout) {}

    /**
     * Reads the properties for code that runs before the application context. An invalid value gets its default here,
     * because loading the configuration reports it together with all other problems.
     */
    public static ServiceProperties of(ConfigurableEnvironment environment) {
        return bind(environment.getPropertySources(), new ValidationReport());
    }

    /** The name of the built-in operator. A placeholder that cannot be resolved stays in it. */
    public static String operatorName(ConfigurableEnvironment environment) {
        return Binder.get(environment)
                .bind("spring.security.user.name", String.class)
                .orElse("user");
    }

    /** Whether other instances may call this one. For code that runs before the configuration is loaded. */
    public static boolean hasPeers(ConfigurableEnvironment environment) {
        return usesKafka(environment) || early(environment, "cluster.enabled").matches("(?i)true|on|yes");
    }

    public static boolean usesKafka(ConfigurableEnvironment environment) {
        return early(environment, "engine.type").equalsIgnoreCase("kafka");
    }

    private static String early(ConfigurableEnvironment environment, String key) {
        return Binder.get(environment)
                .bind(SpringSettings.PREFIX + "." + key, String.class)
                .orElse("");
    }

    /**
     * Checks these properties. It runs at every reload too, although they are read only at startup, so that a mistake
     * shows before the next restart.
     */
    public static void validate(PropertySources sources, ValidationReport findings) {
        Viewer viewer = bind(sources, findings).viewer();
        if (viewer.username().isEmpty() && !viewer.password().isEmpty()) {
            findings.warn("mqtt-dq.viewer.password is set without mqtt-dq.viewer.username");
        }
        if (viewer.payloads()
                && viewer.password().isEmpty()
                && viewer.passwordFile().isEmpty()) {
            findings.warn("mqtt-dq.viewer.payloads has no effect without mqtt-dq.viewer.password or password-file");
        }
    }

    private static ServiceProperties bind(PropertySources sources, ValidationReport findings) {
        BindHandler reporter = new BindHandler() {
            @Override
            public @Nullable Object onFailure(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error) {
                ConfigurationProperty property = context.getConfigurationProperty();
                // Tolerate an unresolved placeholder, because the command "check" may run without the variables of the
                // service.
                if (property == null || !property.getValue().toString().contains("${")) {
                    findings.refuse(name.toString(), expected(target.getType().toClass()));
                }
                return null;
            }
        };
        return new Binder(ConfigurationPropertySources.from(sources), new PropertySourcesPlaceholdersResolver(sources))
                .bindOrCreate(SpringSettings.PREFIX, Bindable.of(ServiceProperties.class), reporter);
    }

    private static String expected(Class<?> type) {
        if (type == Boolean.class) {
            return "must be true or false";
        }
        if (type == Duration.class) {
            return "must be a duration such as 60s";
        }
        return type.isRecord() ? "must be a group of settings" : "must be text";
    }

    /** All settings by their key below the prefix, such as {@code viewer.username}. */
    public static Map<String, RecordComponent> byKey() {
        Map<String, RecordComponent> settings = new LinkedHashMap<>();
        collect("", ServiceProperties.class, settings);
        return settings;
    }

    private static void collect(String prefix, Class<?> type, Map<String, RecordComponent> settings) {
        for (RecordComponent component : type.getRecordComponents()) {
            String key = prefix + component.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
            if (component.getType().isRecord()) {
                collect(key + ".", component.getType(), settings);
            } else {
                settings.put(key, component);
            }
        }
    }
}
