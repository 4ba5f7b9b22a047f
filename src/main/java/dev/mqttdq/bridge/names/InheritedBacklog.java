package dev.mqttdq.bridge.names;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.NameChange.Answer;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The backlog that a bridge had when its data directory started under a new node name. If the directory is a copy,
 * these messages are the original's, and must not be sent under this site's name. So the queue is set aside as an
 * orphan, and the bridge is paused, until the operator answers the {@link NameChange}. A renamed site then takes the
 * queue back, ahead of the messages that it has stored meanwhile. A copy leaves it.
 *
 * <p>The document {@code bridge.inherited/<bridge>.properties} names that orphan until then. Belongs to the bridge
 * manager's thread. Methods may block and throw {@code StorageException}.
 */
public final class InheritedBacklog {

    private static final int VERSION = 1;
    private static final String QUEUE = "queue";

    /** Stands in for the user in the pause, which the status shows as "Paused by …". */
    private static final String PAUSED_BY = "the change of the node name";

    private final String bridge;
    private final Catalog catalog;
    private final ActiveConfiguration configurations;
    private boolean unexamined;
    private boolean loaded;
    private @Nullable String queue;

    /** @param isConfiguredAtStart false for a bridge that a reload has added, whose backlog may be this site's own */
    public InheritedBacklog(
            String bridge, Catalog catalog, ActiveConfiguration configurations, boolean isConfiguredAtStart) {
        this.bridge = bridge;
        this.catalog = catalog;
        this.configurations = configurations;
        unexamined = isConfiguredAtStart && configurations.isNodeNameNew();
    }

    /** The orphaned queue that awaits the answer; null if there is none. */
    public @Nullable String queue() {
        if (!loaded && configurations.nameChange() != null) {
            queue = VersionedProperties.read(catalog, key(), VERSION)
                    .properties()
                    .getProperty(QUEUE);
            loaded = true;
        }
        return queue;
    }

    public Answer answer() {
        NameChange change = configurations.nameChange();
        return change == null ? Answer.RENAMED : change.answer();
    }

    /** Whether a backlog that the bridge has now must be set aside. */
    public boolean isInDoubt(BridgeSettings settings, Configuration configuration) {
        return unexamined && answer() == Answer.PENDING && queue() == null && dependsOnName(settings, configuration);
    }

    /** Whether the bridge's topics or accounts contain the node name or the site ID. Client IDs do not count. */
    private static boolean dependsOnName(BridgeSettings settings, Configuration configuration) {
        List<String> sections = List.of(
                "bridges." + settings.name() + ".",
                settings.remote().key() + ".",
                settings.source().key() + ".");
        return configuration.templates().keySet().stream()
                .filter(key -> !key.endsWith(".clientid_prefix"))
                .anyMatch(key -> sections.stream().anyMatch(key::startsWith));
    }

    /** Notes that the bridge has opened, so that its backlog may be its own from now on. */
    public void examined() {
        unexamined = false;
    }

    /** Records the name under which the queue is about to be set aside. */
    public void record(String orphan) {
        Properties stored = new Properties();
        stored.setProperty(QUEUE, orphan);
        new VersionedProperties(VERSION, stored).write(catalog, key());
        queue = orphan;
    }

    public void forget() {
        catalog.deleteDurably(key());
        queue = null;
    }

    public static Pause pause(Instant now) {
        return new Pause(now.truncatedTo(ChronoUnit.SECONDS), PAUSED_BY);
    }

    /** Whether this is the pause of {@link #pause}, and not an operator's. */
    public static boolean hasCaused(@Nullable Pause pause) {
        return pause != null && PAUSED_BY.equals(pause.by());
    }

    private String key() {
        return "bridge.inherited/" + bridge + ".properties";
    }
}
