package dev.mqttdq.api.server;

import dev.mqttdq.api.ApiErrors;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.cluster.view.QueueNode;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;
import org.apache.coyote.ActionCode;
import org.apache.coyote.InputBuffer;
import org.apache.coyote.http11.filters.IdentityInputFilter;
import org.apache.tomcat.util.net.ApplicationBufferHandler;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Limits the resources of a request before authentication. A quarter of the threads is reserved for the kubelet's
 * probes, and another for requests whose body is still arriving; a request that finds no free thread among the rest
 * gets a 503. A body is read up to 4 MB, and only on demand; authentication does not read it.
 */
final class AdmissionValve extends ValveBase {

    /** The maximum size of a request body. No legitimate configuration is larger. */
    private static final int MAX_BODY = 4 << 20;

    /** A peer's batch can include the largest storable message, a sixteenth of the heap, in Base64. */
    private static final long MAX_PEER_BODY =
            2L * MAX_BODY + Runtime.getRuntime().maxMemory() / 8;

    private static final long MAX_IMPORT_BODY = Integer.MAX_VALUE;

    private final Semaphore reading;
    private final Semaphore withBody;
    private final Semaphore lingering;

    AdmissionValve(int threads) {
        super(true);
        reading = new Semaphore(threads - 2 * (threads / 4));
        withBody = new Semaphore(threads / 4);
        lingering = new Semaphore(threads / 8);
    }

    @Override
    public void invoke(Request request, Response response) throws IOException, ServletException {
        Semaphore threads = request.isFinished() ? reading : withBody;
        if (isProbe(request)) {
            getNext().invoke(request, response);
        } else if (threads.tryAcquire()) {
            try {
                serve(request, response);
            } finally {
                threads.release();
            }
        } else {
            ApiErrors.write(
                    (HttpServletResponse) response.getResponse(),
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "Too many concurrent requests; retry shortly");
            hangUp(request, response);
        }
    }

    /** Whether the request is a health probe that cannot block: it has no body and no password to check. */
    private static boolean isProbe(Request request) {
        String path = request.getRequestURI();
        // A request that is not valid HTTP has no path.
        return path != null
                && (path.endsWith("/health/liveness") || path.endsWith("/health/readiness"))
                && request.isFinished()
                && request.getHeader(HttpHeaders.AUTHORIZATION) == null;
    }

    private void serve(Request request, Response response) throws IOException, ServletException {
        org.apache.coyote.Request raw = request.getCoyoteRequest();
        InputBuffer body = raw.getInputBuffer();
        raw.setInputBuffer(new BoundedBody(raw, body, maxBody(request)));
        try {
            getNext().invoke(request, response);
        } finally {
            raw.setInputBuffer(body);
        }
        if (!request.isAsync() && !request.isFinished()) {
            response.finishResponse();
            if (!raw.hasExpectation() && lingering.tryAcquire()) {
                try {
                    discard(raw);
                } finally {
                    lingering.release();
                }
            }
            hangUp(request, response);
        }
    }

    private static long maxBody(Request request) {
        String path = String.valueOf(request.getDecodedRequestURI());
        if (path.endsWith(PluginApi.IMPORT)) {
            // An import needs no limit here. Its reader bounds the memory itself, and reports which line is too long.
            return MAX_IMPORT_BODY;
        }
        return path.startsWith(request.getContextPath() + QueueNode.PATH + "/") ? MAX_PEER_BODY : MAX_BODY;
    }

    /**
     * Discards the rest of the body, because a client that is still sending at the close may miss the response. Only a
     * few requests may do this at once.
     */
    private static void discard(org.apache.coyote.Request request) throws IOException {
        ApplicationBufferHandler nowhere = new IdentityInputFilter(0);
        while (!request.isFinished() && request.getBytesRead() < 2 * MAX_BODY && request.doRead(nowhere) > 0) {}
    }

    /** Closes the connection; otherwise Tomcat would block a thread on the rest of the body. */
    private static void hangUp(Request request, Response response) throws IOException {
        response.finishResponse();
        request.getCoyoteRequest().action(ActionCode.DISABLE_SWALLOW_INPUT, null);
    }

    private record BoundedBody(org.apache.coyote.Request request, InputBuffer body, long limit) implements InputBuffer {

        @Override
        public int doRead(ApplicationBufferHandler handler) throws IOException {
            if (Math.max(request.getContentLengthLong(), request.getBytesRead()) > limit) {
                throw new ResponseStatusException(
                        HttpStatus.CONTENT_TOO_LARGE, "The request body exceeds " + limit + " bytes");
            }
            return body.doRead(handler);
        }

        @Override
        public int available() {
            return body.available();
        }
    }
}
