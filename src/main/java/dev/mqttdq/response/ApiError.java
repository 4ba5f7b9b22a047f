package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The body of every error response. */
public record ApiError(
        String code,
        String message,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String bridge,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<?> problems) {

    public ApiError(String code, @Nullable String message) {
        this(code, String.valueOf(message), null, null);
    }
}
