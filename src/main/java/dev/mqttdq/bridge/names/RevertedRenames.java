package dev.mqttdq.bridge.names;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.BridgeLogs;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes that a configuration takes the rename of a bridge back, as the file from before that rename does. Such a
 * file has no {@code renamed_from}, so this class supplies it. Belongs to the bridge manager's thread.
 */
public final class RevertedRenames {

    private static final Logger log = LoggerFactory.getLogger(RevertedRenames.class);

    private final BridgeLogs logs;
    private final Function<String, Optional<String>> storedFormerName;

    /** @param storedFormerName the {@code renamed_from} with which a bridge has last run; may block */
    public RevertedRenames(BridgeLogs logs, Function<String, Optional<String>> storedFormerName) {
        this.logs = logs;
        this.storedFormerName = storedFormerName;
    }

    /** The first configuration of this process, with the renames that it takes back according to the stored state. */
    public Configuration atStart(Configuration written) {
        Configuration result = written;
        for (String stored : new TreeSet<>(logs.names())) {
            if (!written.bridges().containsKey(stored)) {
                result = revert(stored, result);
            }
        }
        return result;
    }

    private Configuration revert(String removed, Configuration configuration) {
        try {
            // A bridge of the former name that has a queue is another bridge, which was added after the rename.
            return storedFormerName
                    .apply(removed)
                    .filter(former -> configuration.bridges().containsKey(former))
                    .filter(former -> logs.find(former).isEmpty())
                    .map(former -> configuration.withImpliedRename(removed, former))
                    .orElse(configuration);
        } catch (StorageException e) {
            log.warn(
                    "Cannot read the former name of the removed bridge {}: {}; its queue stays an orphan",
                    removed,
                    e.getMessage());
            return configuration;
        }
    }

    /**
     * A reloaded configuration, with the renames that it takes back. It also keeps those that were supplied earlier, so
     * that an unrelated edit neither rebuilds their bridges nor interrupts a takeover.
     *
     * @param writtenBefore the previous configuration as it was loaded
     * @param before the same, as this class has returned it
     */
    public Configuration afterReload(Configuration writtenBefore, Configuration before, Configuration written) {
        Configuration result = written.revertingRenamesOf(before);
        for (Map.Entry<String, BridgeSettings> bridge : writtenBefore.bridges().entrySet()) {
            BridgeSettings applied = before.bridges().getOrDefault(bridge.getKey(), bridge.getValue());
            String former = applied.renamedFrom();
            if (former != null && bridge.getValue().renamedFrom() == null) {
                result = result.withImpliedRename(former, applied.name());
            }
        }
        return result;
    }
}
