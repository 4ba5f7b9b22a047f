package dev.mqttdq.ingress.batch;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import dev.mqttdq.batch.PositionRange;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.VersionedJson;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.json.JsonMapper;

/**
 * A snapshot of all {@link StreamPositions}, or an update with some of them. Version 1 has only snapshots, and lacks
 * the nullable fields.
 *
 * @param generation an ID that is random for each snapshot, and that its updates repeat
 * @param listenOnly the bridge's setting, which is needed to drain its session after it was removed
 * @param endOffsets the end offset of each partition when the document was written. Later messages carry their
 *     positions in their keys.
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonPropertyOrder({"version", "generation", "listen_only", "end_offsets", "streams"})
record PositionDocument(
        int version,
        @Nullable String generation,
        @Nullable Boolean listenOnly,
        List<Long> endOffsets,
        List<SavedStream> streams) {

    static final int VERSION = 2;

    PositionDocument {
        endOffsets = List.copyOf(endOffsets);
        streams = List.copyOf(streams);
    }

    @JsonNaming(SnakeCaseStrategy.class)
    @JsonPropertyOrder({"topic", "id", "seen_at", "settled_below", "successors", "complete", "partial"})
    record SavedStream(
            String topic,
            String id,
            long seenAt,
            @Nullable Long settledBelow,
            @Nullable Integer successors,
            List<PositionRange> complete,
            List<PositionRange> partial) {

        SavedStream {
            Objects.requireNonNull(topic, "topic is missing");
            Objects.requireNonNull(id, "id is missing");
            complete = List.copyOf(complete);
            partial = List.copyOf(partial);
        }
    }

    /**
     * @throws StorageException of kind NEWER for a later version
     * @throws IllegalArgumentException if the document is damaged
     */
    static PositionDocument decode(byte[] json) {
        try {
            PositionDocument document = JsonMapper.shared()
                    .treeToValue(
                            VersionedJson.read(json, "the document of stream positions", VERSION),
                            PositionDocument.class);
            if (document == null) {
                throw new IllegalArgumentException("it is empty");
            }
            return document;
        } catch (JacksonException e) {
            throw new IllegalArgumentException(e.getOriginalMessage(), e);
        }
    }

    byte[] encode() {
        return JsonMapper.shared().writeValueAsBytes(this);
    }
}
