package dev.mqttdq.api.server;

import dev.mqttdq.api.ApiErrors;
import jakarta.servlet.http.HttpServletResponse;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ErrorReportValve;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/**
 * Has whatever was refused without an answer look like all other errors of the API: by Spring, by the actuator, or by the server
 * itself before it knows what is asked for.
 *
 * <p>Public because Tomcat makes it by its name.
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
            // Nothing of a failure that is not about the request.
            default -> detail == null || status.is5xxServerError() ? status.getReasonPhrase() : detail;
        };
    }
}
