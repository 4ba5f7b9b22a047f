package dev.mqttdq.response.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The result of an import.
 *
 * @param imported Messages that are on disk; in a dry run, valid messages
 * @param expired Messages that were skipped, because they have expired or exceed the maximum age
 * @param nextLine The first line that was not imported, if a limit stopped the import
 * @param problem That limit
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Imported(
        long imported,
        long expired,
        @Nullable Long nextLine,
        @Nullable String problem) {}
