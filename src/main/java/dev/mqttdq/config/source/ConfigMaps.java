package dev.mqttdq.config.source;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.cloud.kubernetes.commons.config.ConfigMapPropertySource;
import org.springframework.cloud.kubernetes.commons.config.SourceConfigProperties;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;
import org.springframework.util.StringUtils;

/**
 * Tracks the ConfigMaps and Secrets among the property sources. Spring Cloud provides an empty source for a missing or
 * empty one, and none after a failed read. A failed read is no request to remove bridges, so the last content stays
 * active. The last content also stays active if all ConfigMaps disappear.
 *
 * <p>Thread-safe.
 */
public final class ConfigMaps {

    /** The kinds of objects that Spring Cloud Kubernetes reads, each into one composite property source. */
    public enum Kind {
        CONFIG_MAP("ConfigMap", "configmap", "spring.cloud.kubernetes.config"),
        SECRET("Secret", "secret", "spring.cloud.kubernetes.secrets");

        private final String label;
        private final String inSourceNames;
        private final String properties;

        Kind(String label, String inSourceNames, String properties) {
            this.label = label;
            this.inSourceNames = inSourceNames;
            this.properties = properties;
        }

        private String composite() {
            return "composite-" + inSourceNames;
        }
    }

    /** A ConfigMap or Secret that Spring Cloud Kubernetes reads by its name. */
    public record Named(Kind kind, String name) {

        @Override
        public String toString() {
            return kind.label + " " + name;
        }
    }

    private final ConfigurableEnvironment environment;
    private final Map<Kind, List<Named>> declared = new ConcurrentHashMap<>();

    /** The last content of each source, by the name of its property source, in the order of precedence. */
    private final Map<Kind, Map<String, PropertySource<?>>> lastRead = new EnumMap<>(Kind.class);

    private volatile boolean seen;

    public ConfigMaps(ConfigurableEnvironment environment) {
        this.environment = environment;
    }

    /** Whether the Kubernetes API has responded, even if only with "not found". Changes are detected from then on. */
    public boolean isAnyRead() {
        return in(environment.getPropertySources().stream()).findAny().isPresent();
    }

    /** Whether no ConfigMap or Secret is pending: they have been read, or this instance uses none. */
    public boolean areKnown() {
        boolean readsConfigMaps = CloudPlatform.KUBERNETES.isActive(environment)
                && environment.getProperty(Kind.CONFIG_MAP.properties + ".enabled", Boolean.class, true);
        return (!readsConfigMaps || isAnyRead()) && unread().isEmpty();
    }

    /** The sources whose last read has failed. A source that is selected by labels has no name, and is never listed. */
    public List<Named> unread() {
        return Stream.of(Kind.values())
                .flatMap(kind -> unread(kind, environment.getPropertySources()).stream())
                .toList();
    }

    /** Whether a single ConfigMap is declared, as by default in every pod, and it has never had any content. */
    public boolean isUnused() {
        return !seen && declared.getOrDefault(Kind.CONFIG_MAP, List.of()).size() <= 1;
    }

    private List<Named> unread(Kind kind, PropertySources sources) {
        if (!(sources.get(kind.composite()) instanceof CompositePropertySource composite)) {
            return List.of();
        }
        return declared.computeIfAbsent(kind, this::readDeclaration).stream()
                .filter(named -> composite.getPropertySources().stream().noneMatch(source -> holds(source, named)))
                .toList();
    }

    /**
     * Reads the names of the sources that the Spring properties declare. It ignores the properties from ConfigMaps and
     * Secrets, as Spring Cloud does, which decides what to read before it has read any of them.
     */
    private List<Named> readDeclaration(Kind kind) {
        MutablePropertySources sources = new MutablePropertySources(environment.getPropertySources());
        sources.remove(ConfigMapSnapshot.PROPERTY_SOURCE);
        Stream.of(Kind.values()).forEach(each -> sources.remove(each.composite()));
        Binder binder = new Binder(
                ConfigurationPropertySources.from(sources), new PropertySourcesPlaceholdersResolver(sources));
        String defaultName = binder.bind(kind.properties + ".name", String.class)
                .orElseGet(() -> environment.getProperty("spring.application.name", "application"));
        List<SourceConfigProperties.Source> listed = binder.bind(
                        kind.properties + ".sources", Bindable.listOf(SourceConfigProperties.Source.class))
                .orElse(List.of());
        if (listed.isEmpty()) {
            return List.of(new Named(kind, defaultName));
        }
        return listed.stream()
                .map(SourceConfigProperties.Source::name)
                .filter(StringUtils::hasText)
                .distinct()
                .map(name -> new Named(kind, name))
                .toList();
    }

    /**
     * Whether the property source holds this ConfigMap or Secret. A source is named {@code kind.name.namespace}, or
     * {@code kind.name-profile.namespace} if only a profile's variant exists.
     */
    private boolean holds(PropertySource<?> source, Named named) {
        String prefix = named.kind.inSourceNames + "." + named.name;
        return source.getName().startsWith(prefix + ".")
                || Stream.of(environment.getActiveProfiles())
                        .anyMatch(profile -> source.getName().startsWith(prefix + "-" + profile + "."));
    }

    /** A copy of the property sources, in which the last content replaces that of a failed read. */
    public synchronized MutablePropertySources withLastRead() {
        MutablePropertySources sources = new MutablePropertySources(environment.getPropertySources());
        for (Kind kind : Kind.values()) {
            if (sources.get(kind.composite()) instanceof CompositePropertySource read) {
                CompositePropertySource completed = new CompositePropertySource(kind.composite());
                complete(kind, read.getPropertySources(), unread(kind, sources)).forEach(completed::addPropertySource);
                sources.replace(kind.composite(), completed);
            }
        }
        return sources;
    }

    private Collection<PropertySource<?>> complete(Kind kind, Collection<PropertySource<?>> read, List<Named> unread) {
        Map<String, PropertySource<?>> all = new LinkedHashMap<>();
        if (read.isEmpty() || !unread.isEmpty()) {
            // Starting with the last content keeps the order of precedence.
            all.putAll(lastRead.getOrDefault(kind, Map.of()));
        }
        read.forEach(source -> all.put(source.getName(), source));
        lastRead.put(kind, all);
        return all.values();
    }

    /**
     * Call before reading the property sources.
     *
     * @throws InvalidConfigurationException if all ConfigMaps are missing, empty or unreadable, and one had content
     */
    public void check(PropertySources sources) {
        if (in(sources.stream()).anyMatch(configMap -> !configMap.isEmpty())) {
            seen = true;
        } else if (seen) {
            throw new InvalidConfigurationException(List.of(
                    new Problem("ConfigMap", null, "is deleted, empty or unreadable; its last content stays active")));
        }
    }

    private static Stream<ConfigMapPropertySource> in(Stream<PropertySource<?>> sources) {
        return sources.flatMap(source -> source instanceof CompositePropertySource several
                        ? several.getPropertySources().stream()
                        : Stream.of(source))
                .filter(ConfigMapPropertySource.class::isInstance)
                .map(ConfigMapPropertySource.class::cast);
    }
}
