package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The number of messages that a request deleted.
 *
 * @param inflight Those that a consumer may already have; absent if 0
 * @param skipped Selected messages that were not deleted, because they were in flight; absent if 0
 * @param topics The topics of the deleted messages by ID, if the request named IDs
 * @param cursor Where to continue, if the request ended at {@code max_scanned}
 */
public record Deleted(
        long deleted,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long inflight,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long skipped,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @Nullable
        Map<String, String> topics,

        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String cursor) {

    public Deleted(long deleted) {
        this(deleted, 0, 0, null, null);
    }
}
