package dev.mqttdq.fleet;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedJson;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Keeps the sites across restarts, as gzipped JSON in the catalog. They are spread over several documents, because a
 * Kafka record holds only 1 MB. Instances that share a catalog see the same messages, so any of them may overwrite a
 * document. Confined to one thread.
 */
final class SiteStore {

    private static final Logger log = LoggerFactory.getLogger(SiteStore.class);

    /**
     * Version 2 adds each report's {@code instance}, and {@code name_shared}; 3 adds {@code queue_waiting}; 4 adds
     * {@code queue_oldest_age_ms} and {@code link_bytes}; 5 adds {@code queues}; 6 adds {@code orphaned}, each
     * bridge's claim, and the documents of {@link HistoryStore}.
     */
    static final int VERSION = 6;

    private static final int PARTS = 8;

    private final Catalog catalog;
    private final String origin;

    /** The content of each document, so that unchanged ones are not written again. */
    private final Map<Integer, Content> stored = new HashMap<>();

    /** Refers to its sites weakly, because it would otherwise keep a second, outdated report of each in memory. */
    private record Content(int size, Set<Site> sites) {

        static Content of(Set<Site> sites) {
            Set<Site> weak = Collections.newSetFromMap(new WeakHashMap<>());
            weak.addAll(sites);
            return new Content(sites.size(), weak);
        }

        boolean isSameAs(Set<Site> current) {
            return size == current.size() && sites.containsAll(current);
        }
    }

    private record Document(int version, String origin, Set<Site> sites) {}

    /** @param origin identifies the source and the topic; sites that were stored for another origin are ignored */
    SiteStore(Catalog catalog, String origin) {
        this.catalog = catalog;
        this.origin = origin;
    }

    List<Site> load() {
        List<Site> all = new ArrayList<>();
        for (int part = 0; part < PARTS; part++) {
            try {
                Optional<byte[]> bytes = catalog.read(key(part));
                Set<Site> sites = bytes.isPresent() ? sitesIn(bytes.get()) : Set.of();
                stored.put(part, Content.of(sites));
                all.addAll(sites);
            } catch (IOException | JacksonException | StorageException e) {
                log.warn(
                        "Fleet: cannot load {} ({}); its sites return with their next status message",
                        catalog.locate(key(part)),
                        e.toString());
            }
        }
        return all;
    }

    private Set<Site> sitesIn(byte[] bytes) throws IOException {
        return decode(bytes, origin, Document.class).map(Document::sites).orElse(Set.of());
    }

    /** Empty if the document was stored for another origin. */
    static <T> Optional<T> decode(byte[] bytes, String origin, Class<T> type) throws IOException {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            JsonNode document = VersionedJson.read(in.readAllBytes(), "the table of sites", VERSION);
            if (!origin.equals(document.path("origin").stringValue(""))) {
                return Optional.empty();
            }
            return Optional.of(JsonMapper.shared().treeToValue(document, type));
        }
    }

    /**
     * Writes the documents whose sites have changed.
     *
     * @throws StorageException if a document cannot be written; the next call retries it and the remaining ones
     */
    void save(List<Site> sites) {
        Map<Integer, Set<Site>> parts = sites.stream()
                .collect(Collectors.groupingBy(
                        site -> Math.floorMod(site.name().hashCode(), PARTS), Collectors.toSet()));
        for (int part = 0; part < PARTS; part++) {
            Set<Site> content = parts.getOrDefault(part, Set.of());
            Content before = stored.get(part);
            if (before == null || !before.isSameAs(content)) {
                catalog.write(key(part), encode(new Document(VERSION, origin, content)), Catalog.Durability.DURABLE);
                stored.put(part, Content.of(content));
            }
        }
    }

    static byte[] encode(Object document) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(JsonMapper.shared().writeValueAsBytes(document));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static String key(int part) {
        return "fleet/sites-" + part + ".json.gz";
    }
}
