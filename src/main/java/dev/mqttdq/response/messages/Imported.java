package dev.mqttdq.response.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The result of an import.
 *
 * @param imported Messages that are on disk; in a dry run, valid messages
 * @param expired Messages that were skipped, because they have expired or exceed the maximum age
 * @param outdated Messages that were skipped, because a last-value queue holds a newer value of their key
 * @param nextLine The first line that was not imported, if a limit stopped the import
 * @param problem That limit
 * @param preview Only in a dry run
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Imported(
        long imported,
        long expired,
        long outdated,
        @Nullable Long nextLine,
        @Nullable String problem,
        @Nullable Preview preview) {

    /** The largest part of an export that one request may have. Its last line may exceed this. */
    public static final int MAX_PART_BYTES = 4 << 20;

    /**
     * What the messages of a part are, and what would become of them.
     *
     * @param origins The bridges or queues, and their sites, that exported them; at most ten
     * @param expired Messages that would be skipped, because they have expired or exceed the maximum age
     * @param otherTopics Messages that this bridge would publish under another topic than their own bridge
     * @param topicExample The two topics of the first of them
     */
    @JsonNaming(SnakeCaseStrategy.class)
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Preview(
            List<String> origins,
            @Nullable Instant oldest,
            @Nullable Instant newest,
            long expired,
            long otherTopics,
            @Nullable String topicExample) {}
}
