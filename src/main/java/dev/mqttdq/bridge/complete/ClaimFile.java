package dev.mqttdq.bridge.complete;

import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The document {@code bridge.complete/<bridge>.properties}, which carries a claim over a restart. Methods may block and
 * throw {@link StorageException}. Not thread-safe.
 */
public final class ClaimFile {

    private static final Logger log = LoggerFactory.getLogger(ClaimFile.class);

    private static final String GROUP = "bridge.complete";
    private static final String SUFFIX = ".properties";
    private static final String DOUBT = "doubt.";
    private static final int VERSION = 1;

    /**
     * A claim as it is stored. Its times are those of the message clock.
     *
     * @param node the node name under which it was made
     * @param queue the location of the queue that it describes
     */
    record Content(String node, String queue, long from, long until, Reason reason, Map<Doubt, Long> doubts) {}

    private final Catalog catalog;
    private final String key;

    /** False once the document is known to be absent, so that a series of losses costs one deletion. */
    private boolean mayExist = true;

    ClaimFile(Catalog catalog, String bridge) {
        this.catalog = catalog;
        key = GROUP + "/" + bridge + SUFFIX;
    }

    /** Deletes the claims of removed bridges, because they miss messages until they are added again. */
    public static void deleteExcept(Catalog catalog, Predicate<String> isConfigured) {
        for (String key : catalog.list(GROUP)) {
            String file = key.substring(GROUP.length() + 1);
            if (file.endsWith(SUFFIX) && !isConfigured.test(file.substring(0, file.length() - SUFFIX.length()))) {
                catalog.deleteDurably(key);
            }
        }
    }

    /** Empty if the document is missing or unreadable. The bridge must run in either case. */
    Optional<Content> read() {
        try {
            Properties stored = VersionedProperties.read(catalog, key, VERSION).properties();
            return stored.isEmpty() ? Optional.empty() : Optional.of(parse(stored));
        } catch (StorageException | NumberFormatException e) {
            log.warn("Cannot read {}: {}; the complete period starts again", catalog.locate(key), e.getMessage());
            return Optional.empty();
        }
    }

    private static Content parse(Properties stored) {
        Map<Doubt, Long> doubts = new EnumMap<>(Doubt.class);
        for (String name : stored.stringPropertyNames()) {
            if (name.startsWith(DOUBT)) {
                doubts.put(Doubt.of(name.substring(DOUBT.length())), Long.parseLong(stored.getProperty(name)));
            }
        }
        return new Content(
                stored.getProperty("node", ""),
                stored.getProperty("queue", ""),
                Long.parseLong(stored.getProperty("from", "")),
                Long.parseLong(stored.getProperty("until", "")),
                Reason.of(stored.getProperty("reason", "")),
                doubts);
    }

    void write(Content claim) {
        Properties stored = new Properties();
        stored.setProperty("node", claim.node);
        stored.setProperty("queue", claim.queue);
        stored.setProperty("from", Long.toString(claim.from));
        stored.setProperty("until", Long.toString(claim.until));
        stored.setProperty("reason", claim.reason.label());
        claim.doubts.forEach((doubt, millis) -> stored.setProperty(DOUBT + doubt.label(), millis.toString()));
        mayExist = true;
        new VersionedProperties(VERSION, stored).write(catalog, key);
    }

    /** Works on a full disk too. */
    void delete() {
        if (mayExist) {
            // A missing directory could not be fsynced.
            if (!catalog.list(GROUP).isEmpty()) {
                catalog.deleteDurably(key);
            }
            mayExist = false;
        }
    }
}
