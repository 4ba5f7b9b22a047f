package dev.mqttdq.response.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The result of an import.
 *
 * @param imported Messages that are on disk; in a dry run, valid messages
 * @param expired Messages that were skipped, because they have expired or exceed the maximum age
 * @param outdated Messages that were skipped, because a last-value queue holds a newer value of their key
 * @param repeated Messages that were skipped, because an earlier request with this {@code id} had their lines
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
        long repeated,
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
     * @param warnings Why the messages may not belong here
     */
    @JsonNaming(SnakeCaseStrategy.class)
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Preview(
            List<String> origins,
            @Nullable Instant oldest,
            @Nullable Instant newest,
            long expired,
            List<Warning> warnings) {

        public Preview {
            // A service of an older release omits the warnings.
            warnings = Objects.requireNonNullElse(warnings, List.of());
        }
    }

    /**
     * A reason why some messages of the imported part may not belong in this bridge or queue.
     *
     * @param kind {@code delivered}, {@code other_origin}, {@code other_topics}, {@code excluded} or {@code unmatched}
     * @param text Continues a sentence that begins with the number of messages
     */
    public record Warning(String kind, long messages, String text) {}
}
