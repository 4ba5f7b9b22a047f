package dev.mqttdq.config.reload;

import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.source.ConfigFile;
import dev.mqttdq.config.source.ConfigFileFormats;
import dev.mqttdq.config.source.LastGoodFile;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The configuration file. Without a file, every version is empty, and all settings come from the environment. */
final class FileSource implements ConfigurationSource {

    private final ConfigurationLoader loader;

    FileSource(ConfigurationLoader loader) {
        this.loader = loader;
    }

    @Override
    public String fingerprint() {
        return loader.configFile().map(ConfigFile::fingerprint).orElse("");
    }

    @Override
    public Version newest() {
        return loader.configFile()
                .map(file -> version(file.read(), ValidationReport::new))
                .orElseGet(() -> new Version(Map.of(), loader::load, () -> {}));
    }

    @Override
    public Optional<Version> lastGood() {
        return loader.lastGood()
                .flatMap(LastGoodFile::text)
                .map(text -> version(text, ValidationReport::toleratingMistakes));
    }

    @Override
    public Optional<Instant> lastGoodSavedAt() {
        return loader.lastGood().flatMap(LastGoodFile::savedAt);
    }

    private Version version(String text, Supplier<ValidationReport> findings) {
        Map<String, Object> tree =
                ConfigFileFormats.parse(loader.configFile().orElseThrow().name(), text);
        return new Version(
                tree,
                () -> loader.load(tree, findings.get()),
                () -> loader.lastGood().ifPresent(copy -> copy.accepted(text)));
    }

    @Override
    public void save() {
        loader.lastGood().ifPresent(LastGoodFile::save);
    }
}
