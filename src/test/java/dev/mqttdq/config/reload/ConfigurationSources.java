package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.source.ConfigFileFormats;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** What a configuration is made of in a test: a file's text, Spring properties and variables of the system. */
public final class ConfigurationSources {

    private String name = "";
    private String text = "";
    private final Map<String, Object> properties = new LinkedHashMap<>();
    private final Map<String, String> variables = new HashMap<>();

    public static ConfigurationSources hocon(String text) {
        return file("test.hocon", text);
    }

    static ConfigurationSources file(String name, String text) {
        ConfigurationSources sources = new ConfigurationSources();
        sources.name = name;
        sources.text = text;
        return sources;
    }

    public static ConfigurationSources resource(String name) {
        return file(name, read(name));
    }

    public static ConfigurationSources properties(String name) {
        ConfigurationSources sources = new ConfigurationSources();
        Properties properties = new Properties();
        try (InputStream in = ConfigurationSources.class.getResourceAsStream("/config/" + name)) {
            properties.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        properties.stringPropertyNames().forEach(key -> sources.property(key, properties.getProperty(key)));
        return sources;
    }

    /** A bridge {@code b} and a remote {@code r}, whole and valid, with more fields of both. */
    public static ConfigurationSources valid(String bridgeFields, String remoteFields) {
        // Such fields need a decision on TLS.
        boolean needsDecision =
                remoteFields.matches("(?s).*(password|ssl).*") && !remoteFields.matches("(?s).*(\\benable|s://).*");
        return hocon("""
                bridges { b { remote = r, filter_topic = "a/#", remote_topic = "up/${topic}"
                %s
                } }
                remotes { r { server = "remote.example.com"
                %s
                } }
                """.formatted(bridgeFields, needsDecision ? remoteFields + "\nssl.enable = false" : remoteFields));
    }

    public ConfigurationSources property(String key, Object value) {
        properties.put(key, value);
        return this;
    }

    public ConfigurationSources variable(String name, String value) {
        variables.put(name, value);
        return this;
    }

    ConfigurableEnvironment environment() {
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .forEach(source -> environment.getPropertySources().remove(source.getName()));
        Properties texts = new Properties();
        environment.getPropertySources().addLast(new PropertiesPropertySource("systemProperties", texts));
        environment
                .getPropertySources()
                .addLast(new SystemEnvironmentPropertySource("systemEnvironment", new HashMap<>(variables)));
        environment.getPropertySources().addLast(new MapPropertySource("application", properties));
        return environment;
    }

    public ConfigurationLoader loader() {
        return new ConfigurationLoader(environment(), variables::get);
    }

    /** One that stores the site ID, so set {@code mqtt-dq.data-dir} first. */
    public ConfigurationLoader serviceLoader() {
        return ConfigurationLoader.ofService(environment(), variables::get);
    }

    public Configuration load() {
        return loader().load(ConfigFileFormats.parse(name, text));
    }

    /** Loads as for the last good copy, whose mistakes are warnings. */
    public Configuration loadToleratingMistakes() {
        return loader().load(ConfigFileFormats.parse(name, text), ValidationReport.toleratingMistakes());
    }

    public Configuration configuration() {
        return load();
    }

    public BridgeSettings bridge() {
        return configuration().bridges().values().iterator().next();
    }

    public BrokerSettings remote() {
        return configuration().remotes().values().iterator().next();
    }

    /** The problems for which the configuration is refused; none where it is not. */
    public List<Problem> problems() {
        try {
            load();
            return List.of();
        } catch (InvalidConfigurationException e) {
            return e.problems();
        }
    }

    private static String read(String name) {
        try (InputStream in = ConfigurationSources.class.getResourceAsStream("/config/" + name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
