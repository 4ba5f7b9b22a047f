package dev.mqttdq.response.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * The number of dead letters that a request moved back to their queue.
 *
 * @param refused Dead letters that stay, because they would displace a queued message or follow a newer value
 * @param problem Why the first of them stays
 * @param cursor Where to continue, if the request ended at {@code max_scanned}
 */
public record Resent(
        long resent,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long refused,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String problem,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String cursor) {}
