package dev.mqttdq.fleet;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;

/**
 * Keeps the sites' histories across restarts. They are much larger than the last reports, and each report changes them.
 * So they have documents of their own, which are written in turn, one at a time. After a crash, a history is continued
 * with the stored last report. Confined to one thread.
 */
final class HistoryStore {

    private static final Logger log = LoggerFactory.getLogger(HistoryStore.class);

    /** Keeps a document of the largest fleet below the 1 MB of a Kafka record. */
    private static final int PARTS = 64;

    private final Catalog catalog;
    private final String origin;
    private final BitSet unsaved = new BitSet(PARTS);
    private int nextPart;

    private record Document(int version, String origin, Map<String, SiteHistory> sites) {}

    /** @param origin as for {@link SiteStore} */
    HistoryStore(Catalog catalog, String origin) {
        this.catalog = catalog;
        this.origin = origin;
    }

    Map<String, SiteHistory> load() {
        Map<String, SiteHistory> histories = new HashMap<>();
        for (int part = 0; part < PARTS; part++) {
            try {
                Optional<byte[]> bytes = catalog.read(key(part));
                if (bytes.isPresent()) {
                    SiteStore.decode(bytes.get(), origin, Document.class)
                            .ifPresent(document -> histories.putAll(document.sites()));
                }
            } catch (IOException | JacksonException | StorageException e) {
                log.warn(
                        "Fleet: cannot load {} ({}); only the current claims of its sites are known",
                        catalog.locate(key(part)),
                        e.toString());
            }
        }
        return histories;
    }

    /**
     * Writes the next document that has changed.
     *
     * @return false if none has
     * @throws StorageException if it cannot be written; it is retried in its next turn
     */
    boolean saveNext(Histories histories) {
        histories.takeChanged().forEach(site -> unsaved.set(partOf(site)));
        if (unsaved.isEmpty()) {
            return false;
        }
        int following = unsaved.nextSetBit(nextPart);
        int part = following < 0 ? unsaved.nextSetBit(0) : following;
        nextPart = part + 1;
        Map<String, SiteHistory> content = new HashMap<>();
        histories.all().forEach((site, history) -> {
            if (partOf(site) == part) {
                content.put(site, history);
            }
        });
        byte[] document = SiteStore.encode(new Document(SiteStore.VERSION, origin, content));
        catalog.write(key(part), document, Catalog.Durability.DURABLE);
        unsaved.clear(part);
        return true;
    }

    /** @throws StorageException if a document cannot be written */
    void saveAll(Histories histories) {
        boolean saved = true;
        while (saved) {
            saved = saveNext(histories);
        }
    }

    private static int partOf(String site) {
        return Math.floorMod(site.hashCode(), PARTS);
    }

    private static String key(int part) {
        return "fleet/history-" + part + ".json.gz";
    }
}
