package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stored messages. The cursor is null on the last page.
 *
 * @param notice The delivered messages that a search cannot find, and why
 * @param hints On an empty page, why the message may be missing
 */
public record MessagePage(
        List<MessageView> messages,
        @Nullable String cursor,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String notice,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> hints) {}
