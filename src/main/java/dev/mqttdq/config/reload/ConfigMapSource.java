package dev.mqttdq.config.reload;

import dev.mqttdq.config.source.ConfigMapSnapshot;
import dev.mqttdq.config.source.ConfigMapVersions;
import java.util.Optional;

/** The mounted ConfigMap, whose file and Spring properties form one version. */
final class ConfigMapSource implements ConfigurationSource {

    private final ConfigurationLoader loader;
    private final ConfigMapVersions versions;

    ConfigMapSource(ConfigurationLoader loader, ConfigMapVersions versions) {
        this.loader = loader;
        this.versions = versions;
    }

    @Override
    public String fingerprint() {
        return versions.newest().fingerprint();
    }

    @Override
    public Version newest() {
        return version(versions.newest());
    }

    @Override
    public Optional<Version> lastGood() {
        return versions.lastGood().map(this::version);
    }

    @Override
    public Optional<Version> fallback() {
        return Optional.of(version(versions.fallback()));
    }

    private Version version(ConfigMapSnapshot snapshot) {
        return new Version(loader.tree(snapshot), () -> loader.load(snapshot), () -> {
            versions.accepted(snapshot);
            loader.install(snapshot);
        });
    }

    @Override
    public void poll() {
        versions.pollMount();
    }
}
