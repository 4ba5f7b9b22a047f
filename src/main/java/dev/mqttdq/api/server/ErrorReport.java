package dev.mqttdq.api.server;

import dev.mqttdq.api.ApiErrors;
import jakarta.servlet.http.HttpServletResponse;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ErrorReportValve;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/**
 * Gives error responses without a body the format of all other API errors. They come from Spring, from the actuator, or
 * from the server before it has parsed the request.
 *
 * <p>Public because Tomcat instantiates it by name.
 */
public final class ErrorReport extends ErrorReportValve {

    @Override
    protected void report(Request request, Response response, @Nullable Throwable failure) {
        HttpStatus status = HttpStatus.resolve(response.getStatus());
        if (status != null && status.isError() && response.getContentWritten() == 0) {
            ApiErrors.write(
                    (HttpServletResponse) response.getResponse(), status, message(status, response.getMessage()));
        }
    }

    private static String message(HttpStatus status, @Nullable String detail) {
        return switch (status) {
            case NOT_FOUND -> "No such endpoint";
            case BAD_REQUEST ->
                detail == null ? "Malformed request; check its path, parameters, headers and body" : detail;
            // Do not reveal the details of a server error.
            default -> detail == null || status.is5xxServerError() ? status.getReasonPhrase() : detail;
        };
    }
}
