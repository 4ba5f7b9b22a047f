package dev.mqttdq.api;

import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.response.ApiError;
import dev.mqttdq.store.StorageException;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Locale;
import java.util.function.Supplier;
import org.apache.tomcat.util.http.InvalidParameterException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.json.JsonMapper;

/** The error responses of the REST API. */
@RestControllerAdvice
public class ApiErrors {

    private static final Logger log = LoggerFactory.getLogger(ApiErrors.class);

    public static ResponseEntity<ApiError> answer(HttpStatus status, @Nullable String message) {
        return answer(status, status.name(), message);
    }

    public static ResponseEntity<ApiError> answer(HttpStatus status, String code, @Nullable String message) {
        return PluginApi.json(status, new ApiError(code, message));
    }

    public static ResponseStatusException badRequest(@Nullable String reason) {
        return badRequest(reason, null);
    }

    public static ResponseStatusException badRequest(@Nullable String reason, @Nullable Throwable cause) {
        return new ResponseStatusException(HttpStatus.BAD_REQUEST, reason, cause);
    }

    /**
     * Runs code that validates the caller's input, and turns its {@link IllegalArgumentException} into a 400 response.
     */
    public static <T> T validating(Supplier<T> step) {
        try {
            return step.get();
        } catch (IllegalArgumentException e) {
            throw badRequest(e.getMessage(), e);
        }
    }

    /** Writes an error response for a request that has not reached a controller. */
    public static void write(HttpServletResponse response, HttpStatus status, String message) {
        response.setStatus(status.value());
        if (status == HttpStatus.SERVICE_UNAVAILABLE) {
            response.setHeader(HttpHeaders.RETRY_AFTER, PluginApi.RETRY_AFTER_SECONDS);
        }
        response.addHeader(HttpHeaders.CONTENT_TYPE, PluginApi.JSON);
        try {
            response.getOutputStream()
                    .write(JsonMapper.shared().writeValueAsBytes(new ApiError(status.name(), message)));
        } catch (IOException e) {
            log.debug("Client disconnected before the error response was sent", e);
        }
    }

    /** Creates a 400 response that lists each problem of the configuration. The problems contain no secrets. */
    public static ResponseEntity<ApiError> answer(InvalidConfigurationException invalid, String message) {
        HttpStatus status = HttpStatus.BAD_REQUEST;
        return PluginApi.json(status, new ApiError(status.name(), message, null, invalid.problems()));
    }

    @ExceptionHandler
    ResponseEntity<ApiError> unknown(UnknownBridgeException unknown) {
        return PluginApi.json(
                HttpStatus.NOT_FOUND, new ApiError("NOT_FOUND", "Bridge not found", unknown.bridge(), null));
    }

    @ExceptionHandler
    ResponseEntity<ApiError> invalid(InvalidConfigurationException invalid) {
        return answer(invalid, "Invalid configuration; nothing was changed");
    }

    @ExceptionHandler
    ResponseEntity<ApiError> refused(QueueRefusedException refused) {
        return switch (refused.kind()) {
            case NOT_FOUND -> answer(HttpStatus.NOT_FOUND, "Message queue not found");
            case ALREADY_EXISTS, MAX_QUEUE_COUNT_REACHED, BAD_REQUEST ->
                answer(HttpStatus.BAD_REQUEST, refused.kind().name(), refused.getMessage());
            case NOT_ENABLED -> answer(HttpStatus.SERVICE_UNAVAILABLE, "Not enabled");
            case NOT_READY -> answer(HttpStatus.SERVICE_UNAVAILABLE, "Not ready");
        };
    }

    /** Handles a request that a controller has rejected with an explicit status, such as one with an invalid body. */
    @ExceptionHandler
    ResponseEntity<ApiError> refused(ResponseStatusException refused) {
        return answer(HttpStatus.valueOf(refused.getStatusCode().value()), refused.getReason());
    }

    @ExceptionHandler
    ResponseEntity<ApiError> mistaken(MethodArgumentTypeMismatchException mistaken) {
        Class<?> wanted = mistaken.getRequiredType();
        String type = wanted == null ? "" : " of type " + wanted.getSimpleName().toLowerCase(Locale.ROOT);
        return answer(HttpStatus.BAD_REQUEST, mistaken.getName() + " must be a value" + type);
    }

    /** Handles malformed parameters, which the server detects when they are first read. */
    @ExceptionHandler
    ResponseEntity<ApiError> malformed(InvalidParameterException malformed) {
        return answer(HttpStatus.BAD_REQUEST, "Malformed query parameter, or too many parameters");
    }

    /** Handles a change that could not be stored, or a queue that must not be purged. */
    @ExceptionHandler
    ResponseEntity<ApiError> notStored(StorageException failure) {
        log.warn("API request failed: {}", failure.getMessage());
        return answer(HttpStatus.SERVICE_UNAVAILABLE, "Storage operation failed: " + failure.getMessage());
    }
}
