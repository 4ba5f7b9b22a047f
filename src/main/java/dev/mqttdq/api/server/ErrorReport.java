package dev.mqttdq.api.server;

import dev.mqttdq.api.ApiErrors;
import dev.mqttdq.api.PluginApi;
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
                    (HttpServletResponse) response.getResponse(),
                    status,
                    message(status, response.getMessage(), request.getRequestURI()));
        }
    }

    /**
     * A hint with the valid queue paths, if the unknown path resembles one. EMQX's manual has named these paths
     * differently from release to release.
     */
    private static String queueRoutes(String path) {
        if (path.matches(PluginApi.ROOT + "/(message_queues?|queues|mq)(/.*)?")) {
            return "; use %1$s/queues, %1$s/queue/{name} or %1$s/queues/config".formatted(PluginApi.ROOT);
        }
        return "";
    }

    private static String message(HttpStatus status, @Nullable String detail, @Nullable String path) {
        return switch (status) {
            case NOT_FOUND -> "No such endpoint" + queueRoutes(String.valueOf(path));
            case BAD_REQUEST ->
                detail == null ? "Malformed request; check its path, parameters, headers and body" : detail;
            // Do not reveal the details of a server error.
            default -> detail == null || status.is5xxServerError() ? status.getReasonPhrase() : detail;
        };
    }
}
