package dev.mqttdq.response.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * The number of messages that match a query.
 *
 * @param snapshot Limits an export, a resend or a deletion to the counted messages
 * @param cursor Where to continue, if the request ended at {@code max_scanned}
 */
public record Counted(
        long count,
        String snapshot,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String cursor) {}
