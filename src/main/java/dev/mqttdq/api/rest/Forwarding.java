package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.queues.placement.Instances.Request;
import dev.mqttdq.queues.placement.Instances.Response;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.messages.Imported;
import dev.mqttdq.store.partition.PartitionQueues;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.stream.Stream;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Converts between servlet requests and the requests that one instance forwards to another. */
public final class Forwarding {
    private static final int MAX_BODY_BYTES = 1 << 20;

    /**
     * The largest body of one part of an import. It allows for a last line with the largest storable message in Base64.
     */
    private static final int MAX_IMPORT_BYTES =
            Imported.MAX_PART_BYTES + (int) (PartitionQueues.largestRecordBytes() / 2 * 3);

    private Forwarding() {}

    public static boolean isForwarded(HttpServletRequest request) {
        return request.isUserInRole(SecurityConfiguration.INSTANCE);
    }

    public static byte[] body(HttpServletRequest request) throws IOException {
        return body(request, request.getServletPath().endsWith(PluginApi.IMPORT) ? MAX_IMPORT_BYTES : MAX_BODY_BYTES);
    }

    static byte[] body(HttpServletRequest request, int maxBytes) throws IOException {
        byte[] body = request.getInputStream().readNBytes(maxBytes + 1);
        if (body.length > maxBytes) {
            throw new ResponseStatusException(
                    HttpStatus.CONTENT_TOO_LARGE, "The request body exceeds " + maxBytes + " bytes");
        }
        return body;
    }

    public static Request request(HttpServletRequest request, byte[] body) {
        String query = request.getQueryString();
        return new Request(
                request.getMethod(),
                request.getRequestURI().substring(request.getContextPath().length())
                        + (query == null ? "" : "?" + query),
                request.getContentType(),
                body,
                String.valueOf(request.getRemoteUser()),
                Stream.of(SecurityConfiguration.VIEWER, SecurityConfiguration.PAYLOADS)
                        .filter(request::isUserInRole)
                        .toList());
    }

    /** Creates a GET request for a peer, with the user and roles of the caller. */
    public static Request get(String path, HttpServletRequest request) {
        Request caller = request(request, new byte[0]);
        return new Request("GET", path, null, caller.body(), caller.user(), caller.roles());
    }

    static void copy(Response peerResponse, HttpServletResponse response) throws IOException {
        response.setStatus(peerResponse.status());
        response.setContentType(peerResponse.contentType());
        if (peerResponse.status() == HttpStatus.SERVICE_UNAVAILABLE.value()) {
            response.setHeader(HttpHeaders.RETRY_AFTER, PluginApi.RETRY_AFTER_SECONDS);
        }
        if (peerResponse.messageId() != null) {
            response.setHeader(MessageView.ID_HEADER, peerResponse.messageId());
        }
        response.getOutputStream().write(peerResponse.body());
    }

    /**
     * Parses the body of a peer's response. An error response becomes an exception with the same status and message.
     */
    public static JsonNode json(Response peerResponse) {
        JsonNode body = JsonMapper.shared().readTree(peerResponse.body());
        if (peerResponse.status() != HttpStatus.OK.value()) {
            throw new ResponseStatusException(
                    HttpStatus.valueOf(peerResponse.status()),
                    body.path("message").asString(""));
        }
        return body;
    }
}
