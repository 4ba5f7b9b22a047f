package dev.mqttdq.config.reload;

import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.source.ConfigMapSnapshot;
import dev.mqttdq.config.source.ConfigMapVersions;
import java.util.Optional;
import java.util.function.Supplier;

/** The mounted ConfigMap, whose file and Spring properties form one version. */
record ConfigMapSource(ConfigurationLoader loader, ConfigMapVersions versions) implements ConfigurationSource {

    @Override
    public String fingerprint() {
        return versions.newest().fingerprint();
    }

    @Override
    public Version newest() {
        return version(versions.newest(), ValidationReport::new);
    }

    @Override
    public Optional<Version> lastGood() {
        return versions.lastGood().map(snapshot -> version(snapshot, ValidationReport::toleratingMistakes));
    }

    @Override
    public Optional<Version> fallback() {
        ConfigMapSnapshot snapshot = versions.fallback();
        return Optional.of(version(snapshot, () -> reportForFallback(snapshot, versions)));
    }

    /**
     * A report that tolerates likely mistakes if the snapshot is the last good version, which has run before. Any other
     * version is validated strictly.
     */
    static ValidationReport reportForFallback(ConfigMapSnapshot snapshot, ConfigMapVersions versions) {
        boolean isLastGood = versions.lastGood().equals(Optional.of(snapshot));
        return isLastGood ? ValidationReport.toleratingMistakes() : new ValidationReport();
    }

    private Version version(ConfigMapSnapshot snapshot, Supplier<ValidationReport> findings) {
        return new Version(loader.tree(snapshot), () -> loader.load(snapshot, findings.get()), () -> {
            versions.accepted(snapshot);
            loader.install(snapshot);
        });
    }

    @Override
    public void poll() {
        versions.pollMount();
    }
}
