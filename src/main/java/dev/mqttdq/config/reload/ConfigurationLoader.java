package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.advice.FilterMistakes;
import dev.mqttdq.config.advice.LikelyMistakes;
import dev.mqttdq.config.advice.hints.Guesses;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsReader;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.SiteValues;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.site.HostName;
import dev.mqttdq.config.site.SiteIdentity;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.ConfigMapSnapshot;
import dev.mqttdq.config.source.ConfigMapVersions;
import dev.mqttdq.config.source.ConfigMaps;
import dev.mqttdq.config.source.LastGoodFile;
import dev.mqttdq.config.source.LastKnownVariables;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.config.source.SpringSettings;
import dev.mqttdq.config.source.StartupProperties;
import dev.mqttdq.config.validation.ConfigurationRules;
import dev.mqttdq.config.value.VariableReference;
import java.io.File;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.StandardEnvironment;

/**
 * Binds a complete {@link Configuration} from the Spring environment and the configuration file, or rejects it with all
 * its problems. The environment overrides the file, key by key. Only <code>${EMQXDQ_NAME}</code> and {@link SiteValues}
 * are substituted.
 *
 * <p>Thread-safe; holds no configuration itself.
 */
public final class ConfigurationLoader {

    private final ConfigurableEnvironment environment;
    private final ServiceProperties properties;
    private final ConfigMaps configMaps;
    private final LastKnownVariables variables;
    private final Optional<ConfigFile> configFile;
    private final Optional<ConfigMapVersions> versions;
    private final boolean isService;
    private final Path dataDir;
    private final String nodeName;
    private final SiteIdentity site;
    private final Optional<LastGoodFile> lastGood;
    private volatile boolean keepSharedSessions;

    /**
     * Reads the file's path, the data directory and the node name, which never change afterwards.
     *
     * @param variables the environment variables, by name
     */
    public ConfigurationLoader(ConfigurableEnvironment environment, Function<String, @Nullable String> variables) {
        this(environment, variables, false);
    }

    /** The running service's loader, which also keeps the site's identity and the last good file. */
    public static ConfigurationLoader ofService(
            ConfigurableEnvironment environment, Function<String, @Nullable String> variables) {
        return new ConfigurationLoader(environment, variables, true);
    }

    private ConfigurationLoader(
            ConfigurableEnvironment environment, Function<String, @Nullable String> variables, boolean isService) {
        this.environment = environment;
        this.isService = isService;
        this.configMaps = new ConfigMaps(environment);
        this.variables = new LastKnownVariables(variables);
        this.properties = ServiceProperties.of(environment);
        this.configFile = nonBlank(properties.configFile()).map(file -> new ConfigFile(absolute(file)));
        this.dataDir = absolute(properties.dataDir());
        this.site = new SiteIdentity(
                dataDir,
                configuredName(),
                HostName::ofThisMachine,
                isService ? useOfService() : SiteIdentity.Use.COMMAND);
        this.nodeName = site.name();
        this.versions = configFile
                .filter(file -> properties.kubernetes().configMap() != null)
                .map(file -> new ConfigMapVersions(file, dataDir));
        this.lastGood =
                configFile.filter(file -> isService && versions.isEmpty()).map(file -> new LastGoodFile(file, dataDir));
    }

    /**
     * The configured node name. The pods of one site share it, so every pod but number 0 appends the suffix of its pod
     * name.
     */
    private @Nullable String configuredName() {
        String suffix = nonBlank(properties.kubernetes().podName())
                .map(pod -> "-" + pod.substring(pod.lastIndexOf('-') + 1))
                .filter(part -> !part.equals("-0"))
                .orElse("");
        return nonBlank(properties.nodeName()).map(name -> name + suffix).orElse(null);
    }

    private SiteIdentity.Use useOfService() {
        String engine = Binder.get(environment)
                .bind(SpringSettings.PREFIX + ".engine.type", String.class)
                .orElse("");
        return "kafka".equalsIgnoreCase(resolve(engine)) ? SiteIdentity.Use.SHARED_STORAGE : SiteIdentity.Use.SERVICE;
    }

    ConfigurationSource source() {
        return versions.isPresent() ? new ConfigMapSource(this, versions.get()) : new FileSource(this);
    }

    ResourceCheck resources() {
        return new ResourceCheck(environment);
    }

    SiteIdentity site() {
        return site;
    }

    /** The stored copy of the last good file; empty for a command, a ConfigMap, or without a file. */
    Optional<LastGoodFile> lastGood() {
        return lastGood;
    }

    /** Whether an invalid configuration prevents every start. */
    boolean requiresValidConfig() {
        return properties.requireValidConfig();
    }

    /**
     * Loads a file without the Spring environment.
     *
     * @param node the site's node name; null selects the one that the service would have
     * @throws InvalidConfigurationException with all problems
     */
    public static Configuration ofFile(Path file, @Nullable String node, Function<String, @Nullable String> variables) {
        return ofFile(file, node, variables, new ValidationReport());
    }

    public static Configuration ofFile(
            Path file, @Nullable String node, Function<String, @Nullable String> variables, ValidationReport findings) {
        Map<String, Object> properties = new HashMap<>();
        properties.computeIfAbsent(
                SpringSettings.PREFIX + ".node-name",
                key -> node == null ? variables.apply("MQTT_DQ_NODE_NAME") : node);
        properties.computeIfAbsent(SpringSettings.PREFIX + ".data-dir", key -> variables.apply("MQTT_DQ_DATA_DIR"));
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        environment.getPropertySources().addFirst(new MapPropertySource("site", properties));
        return new ConfigurationLoader(environment, variables).load(new ConfigFile(file).tree(), findings);
    }

    /**
     * While this is set, the default client IDs for subscribing stay those of a cluster, even if the configuration
     * disables cluster mode.
     */
    void keepSharedSessions(boolean keep) {
        keepSharedSessions = keep;
    }

    /** The versions of the service's ConfigMap; empty unless the file is one of its keys. */
    Optional<ConfigMapVersions> versions() {
        return versions;
    }

    public Optional<ConfigFile> configFile() {
        return configFile;
    }

    ConfigMaps configMaps() {
        return configMaps;
    }

    /** Whether no source is missing; in a cluster, the Kubernetes API may not have responded yet. */
    boolean isComplete() {
        return configMaps.areKnown();
    }

    /**
     * Loads the current content of all sources.
     *
     * @throws InvalidConfigurationException with all problems
     */
    public Configuration load() {
        return versions.map(known -> load(known.newest()))
                .orElseGet(() -> load(configFile.map(ConfigFile::tree).orElse(Map.of())));
    }

    /** The configuration as it would be with this tree in the file. */
    public Configuration load(Map<String, Object> tree) {
        return load(tree, new ValidationReport());
    }

    Configuration load(Map<String, Object> tree, ValidationReport findings) {
        return load(tree, configMaps.withLastRead(), findings);
    }

    /** The configuration as it would be with this version of the ConfigMap. */
    public Configuration load(ConfigMapSnapshot snapshot) {
        return load(snapshot, new ValidationReport());
    }

    Configuration load(ConfigMapSnapshot snapshot, ValidationReport findings) {
        MutablePropertySources sources = configMaps.withLastRead();
        install(snapshot, sources);
        return load(tree(snapshot), sources, findings);
    }

    /** Makes the Spring properties of a valid version visible to the rest of the service. */
    void install(ConfigMapSnapshot snapshot) {
        install(snapshot, environment.getPropertySources());
    }

    private static void install(ConfigMapSnapshot snapshot, MutablePropertySources sources) {
        if (sources.contains(ConfigMapSnapshot.PROPERTY_SOURCE)) {
            sources.replace(ConfigMapSnapshot.PROPERTY_SOURCE, snapshot.properties());
        } else {
            sources.addAfter(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, snapshot.properties());
        }
    }

    private Configuration load(Map<String, Object> tree, MutablePropertySources sources, ValidationReport findings) {
        Map<String, Object> ofFile = SettingsTree.of(Settings.OF_FILE, tree, findings, Guesses.HINTS);
        configMaps.check(sources);
        ServiceProperties.validate(sources, findings);
        Map<String, Object> all = new SpringSettings(sources).over(ofFile, findings);
        SettingsReader reader = new SettingsReader(
                findings,
                Guesses.HINTS,
                variables,
                variables::current,
                dataDir,
                new SiteValues(nodeName, () -> site.siteId(findings), site::localPrefix),
                keepSharedSessions);
        Configuration configuration = reader.read(
                Settings.ALL,
                all,
                "",
                Map.of(
                        "local.name",
                        BrokerSettings.LOCAL,
                        "dataDir",
                        dataDir,
                        "nodeName",
                        nodeName,
                        "variables",
                        reader.variables(),
                        "templates",
                        reader.templates(),
                        "notices",
                        List.of()));
        ConfigurationRules.check(configuration, findings);
        LikelyMistakes.warn(configuration, findings);
        if (isService) {
            FilterMistakes.refuseUnsetExclusions(configuration, findings);
        }

        findings.throwIfAny();
        refuseExclusionsOfEnvironment(configuration, ofFile, all);
        return configuration.with(findings.notices());
    }

    /**
     * Checks strictly the exclusions that come from a variable or a Spring property. Mistakes in the last good file are
     * tolerated because that text has run before, but these values may have changed since, and would then let private
     * topics through.
     */
    private static void refuseExclusionsOfEnvironment(
            Configuration configuration, Map<String, Object> ofFile, Map<String, Object> all) {
        ValidationReport strict = new ValidationReport();
        configuration.bridges().forEach((name, bridge) -> {
            boolean fromVariable = configuration.variables().containsKey("bridges." + name + ".exclude_topic");
            if (fromVariable || !Objects.equals(exclusionIn(ofFile, name), exclusionIn(all, name))) {
                FilterMistakes.checkExclusions(configuration, bridge, strict);
            }
        });
        strict.throwIfAny();
    }

    private static @Nullable Object exclusionIn(Map<String, Object> tree, String bridge) {
        return SettingsTree.map(SettingsTree.map(tree.get("bridges")).get(bridge))
                .get("exclude_topic");
    }

    Map<String, Object> tree(ConfigMapSnapshot snapshot) {
        return snapshot.tree(configFile.orElseThrow().name());
    }

    /**
     * The settings for which a variable or a Spring property overrides the file, by key, each with a description of its
     * source.
     */
    public Map<String, String> overrides(Map<String, Object> ofFile) {
        Map<String, String> overrides = new TreeMap<>();
        new SpringSettings(configMaps.withLastRead())
                .sources(ofFile)
                .forEach((key, source) -> overrides.put(TreeChanges.shown(key), SpringSettings.describe(source, key)));
        return overrides;
    }

    /** Resolves a variable reference; null if the variable is not set. */
    public @Nullable String resolve(String value) {
        Optional<String> name = VariableReference.nameIn(value);
        return name.isPresent() ? variables.peek(name.get()) : value;
    }

    /** The names of the variables that a configuration refers to and that are not set, sorted. */
    List<String> unsetVariables(Configuration configuration) {
        return configuration.variables().values().stream()
                .filter(reference -> resolve(reference) == null)
                .flatMap(reference -> VariableReference.nameIn(reference).stream())
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * The variables of the active configuration whose secret file was removed. It also forgets the remembered values of
     * all variables that this configuration does not use.
     */
    List<String> removedSecrets(Configuration active) {
        variables.forgetAllExcept(active.variables().values().stream()
                .flatMap(reference -> VariableReference.nameIn(reference).stream())
                .collect(Collectors.toSet()));
        return secretsDirectory().map(variables::removedFrom).orElse(List.of());
    }

    Optional<Path> secretsDirectory() {
        return nonBlank(environment.getProperty(SecretFiles.DIRECTORY)).map(name -> Path.of(name.stripTrailing()));
    }

    /** The name and the fingerprint of each variable's file. */
    Set<String> secretFingerprints() {
        File[] files = secretsDirectory().map(Path::toFile).map(File::listFiles).orElse(null);
        if (files == null) {
            return Set.of();
        }
        return Stream.of(files)
                .filter(file -> file.getName().startsWith("EMQXDQ_") && file.isFile())
                .map(file -> file.getName() + " " + new ConfigFile(file.toPath()).fingerprint())
                .collect(Collectors.toUnmodifiableSet());
    }

    StartupProperties startupProperties() {
        return StartupProperties.of(environment);
    }

    private static Optional<String> nonBlank(@Nullable String value) {
        return Optional.ofNullable(value).filter(text -> !text.isBlank());
    }

    private static Path absolute(String path) {
        return Path.of(path).toAbsolutePath().normalize();
    }
}
