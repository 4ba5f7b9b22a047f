package dev.mqttdq.ingress.batch;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.ingress.batch.PositionDocument.SavedStream;
import dev.mqttdq.message.Printable;
import dev.mqttdq.store.catalog.Catalog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lays out a bridge's {@link StreamPositions} in the catalog as a snapshot and numbered updates, so that a commit
 * writes only the streams that it has used. A new snapshot follows when the updates have cost twice its size, and their
 * keys are then reused. Not thread-safe.
 */
final class PositionLog {

    private static final Logger log = LoggerFactory.getLogger(PositionLog.class);

    /** The smallest cost of a write, because the disk writes whole pages. */
    private static final int PAGE_BYTES = 4 << 10;

    /** These two limits bound the disk space that the updates take, including outdated ones. */
    private static final int MAX_UPDATES = 512;

    private static final int MAX_UPDATE_BYTES = 64 << 10;

    /** A document to write. */
    record Write(String key, byte[] document) {}

    private final String bridge;
    private final RandomGenerator random;

    /** The random ID of the current snapshot, which its updates repeat; null if the next write must be a snapshot. */
    private @Nullable String generation;

    private List<Long> endOffsets = List.of();
    private int updates;
    private long remainingBytes;

    PositionLog(String bridge, RandomGenerator random) {
        this.bridge = bridge;
        this.random = random;
    }

    static String snapshotKey(String bridge) {
        return PositionStore.GROUP + "/" + bridge + ".json";
    }

    /**
     * The key of an update. It cannot equal the snapshot key of another bridge, because no bridge name contains a dot.
     */
    private static String updateKey(String bridge, int number) {
        return PositionStore.GROUP + "/" + bridge + "." + number + ".json";
    }

    /** The snapshot and its updates in order, up to the first damaged one. Blocks. */
    static List<PositionDocument> read(Catalog catalog, String bridge) {
        List<PositionDocument> documents = new ArrayList<>();
        Optional<PositionDocument> next = read(catalog, bridge, snapshotKey(bridge));
        String generation = next.map(PositionDocument::generation).orElse(null);
        while (next.isPresent()) {
            documents.add(next.get());
            next = read(catalog, bridge, updateKey(bridge, documents.size()))
                    .filter(update -> generation != null && generation.equals(update.generation()));
        }
        return documents;
    }

    private static Optional<PositionDocument> read(Catalog catalog, String bridge, String key) {
        try {
            return catalog.read(key).map(PositionDocument::decode);
        } catch (IllegalArgumentException e) {
            log.warn(
                    "{}: {} is damaged ({}); repeated batches may be stored twice",
                    bridge,
                    catalog.locate(key),
                    Printable.of(String.valueOf(e.getMessage())));
            return Optional.empty();
        }
    }

    /** Deletes the snapshot and all updates. Blocks. */
    static void delete(Catalog catalog, String bridge) {
        catalog.list(PositionStore.GROUP).stream()
                .filter(key -> key.startsWith(PositionStore.GROUP + "/" + bridge + "."))
                .forEach(catalog::delete);
    }

    /**
     * The write that makes the positions durable; null if they already are. Report its failure before the next call.
     */
    @Nullable
    Write next(StreamPositions positions, boolean listenOnly, List<Long> ends, long nowMillis) {
        List<SavedStream> changed = positions.takeChanged();
        if (generation != null && changed.isEmpty() && ends.equals(endOffsets)) {
            return null;
        }
        endOffsets = ends;
        if (generation != null && updates < MAX_UPDATES) {
            byte[] update = encode(listenOnly, changed);
            remainingBytes -= Math.max(update.length, PAGE_BYTES);
            if (remainingBytes >= 0 && update.length <= MAX_UPDATE_BYTES) {
                return new Write(updateKey(bridge, ++updates), update);
            }
        }
        generation = BatchHeader.newStreamId(random);
        byte[] snapshot = encode(listenOnly, positions.takeAll(nowMillis));
        updates = 0;
        remainingBytes = snapshot.length <= PAGE_BYTES ? 0 : 2L * snapshot.length;
        return new Write(snapshotKey(bridge), snapshot);
    }

    private byte[] encode(boolean listenOnly, List<SavedStream> streams) {
        return new PositionDocument(PositionDocument.VERSION, generation, listenOnly, endOffsets, streams).encode();
    }

    /**
     * Reports that the last write has failed. It may be missing on disk, so the next write is a snapshot and not an
     * update.
     */
    void failed() {
        generation = null;
    }
}
