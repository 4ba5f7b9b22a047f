package dev.mqttdq.api.rest;

import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;
import tools.jackson.databind.JsonNode;

/**
 * Forwards each request about a bridge or a queue to the instance that owns it. A forwarded request is never forwarded
 * again.
 */
abstract class OwnerRouting implements HandlerInterceptor, WebMvcConfigurer {

    private final String kind;

    /** @param kind {@code bridge} or {@code queue}, for error messages */
    OwnerRouting(String kind) {
        this.kind = kind;
    }

    /** The bridge or queue that a request is about; null if it names none. */
    abstract @Nullable String subject(HttpServletRequest request);

    /** Whether this instance handles the request. Fails for a forwarded request that it cannot handle. */
    abstract boolean isHere(String name, HttpServletRequest request);

    abstract CompletableFuture<Response> send(String name, Request request);

    @Override
    public final boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
            throws IOException {
        String name = subject(request);
        if (name == null || isHere(name, request)) {
            return true;
        }
        Forwarding.copy(forward(name, request, Forwarding.body(request)), response);
        return false;
    }

    final Response forward(String name, HttpServletRequest request, byte[] body) {
        return await(name, Forwarding.request(request, body));
    }

    /** Sends a GET to the owner with the caller's roles. An error response becomes an exception. */
    final JsonNode get(String name, String path, HttpServletRequest request) {
        return Forwarding.json(await(name, Forwarding.get(path, request)));
    }

    private Response await(String name, Request request) {
        try {
            return send(name, request).join();
        } catch (CompletionException e) {
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "The " + kind + " owner is unreachable: " + PeerException.deepest(e),
                    e);
        }
    }

    final ResponseStatusException moving() {
        return new ResponseStatusException(
                HttpStatus.SERVICE_UNAVAILABLE, "The " + kind + " is moving to another instance; retry");
    }

    static @Nullable String pathVariable(HttpServletRequest request, String variable) {
        Map<?, ?> variables = (Map<?, ?>) request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE);
        return variables != null && variables.get(variable) instanceof String value ? value : null;
    }
}
