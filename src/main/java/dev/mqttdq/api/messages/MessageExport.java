package dev.mqttdq.api.messages;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.mqttdq.api.rest.MessageJson;
import dev.mqttdq.api.security.AuditLog;
import dev.mqttdq.response.MessagePage;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ContentDisposition;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.json.JsonMapper;

/** Streams stored messages as newline-delimited JSON, holding one page in memory per export. */
@Component
final class MessageExport {

    /** Each export occupies a request thread until it ends. */
    private final Semaphore slots = new Semaphore(4);

    private final AuditLog audit;

    MessageExport(AuditLog audit) {
        this.audit = audit;
    }

    /** Pages in the format of {@code GET …/messages}. */
    interface Pages {
        MessagePage read(@Nullable String cursor);
    }

    /**
     * One line of an export. Each line repeats the origin, because a header line would break the programs that expect a
     * message on every line.
     */
    record Line(
            @JsonUnwrapped MessageView message,
            @JsonUnwrapped ExportOrigin origin) {}

    /** @param origins gives the origin for the topic of a message */
    void stream(
            String fileName,
            Pages pages,
            Function<String, ExportOrigin> origins,
            HttpServletRequest request,
            HttpServletResponse response)
            throws IOException {
        if (!slots.tryAcquire()) {
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE, "Too many concurrent exports; retry when one has finished");
        }
        try {
            // Read before committing the response, so that an invalid request gets a normal error.
            MessagePage page = pages.read(null);
            // Write the audit entry before the first byte, so that an aborted export is recorded too.
            if (!MessageJson.isRedactedFor(request)) {
                audit.note(request);
            }
            response.setContentType("application/x-ndjson");
            response.setHeader(
                    HttpHeaders.CONTENT_DISPOSITION,
                    ContentDisposition.attachment().filename(fileName).build().toString());
            write(page, origins, response.getOutputStream());
            while (page.cursor() != null) {
                page = next(fileName, pages, page.cursor());
                write(page, origins, response.getOutputStream());
            }
        } finally {
            slots.release();
        }
    }

    private static void write(MessagePage page, Function<String, ExportOrigin> origins, OutputStream out)
            throws IOException {
        for (MessageView message : page.messages()) {
            String json = JsonMapper.shared().writeValueAsString(new Line(message, origins.apply(message.topic())));
            out.write(Responses.escapeForTerminal(json).getBytes(StandardCharsets.UTF_8));
            out.write('\n');
        }
        out.flush();
    }

    private static MessagePage next(String fileName, Pages pages, String cursor) {
        try {
            return pages.read(cursor);
        } catch (RuntimeException e) {
            // Attach the failure as suppressed. As a cause, it would match an exception handler, which ends the
            // response normally, but the client must see that the download was aborted.
            IllegalStateException abort =
                    new IllegalStateException("Export of " + fileName + " aborted at message " + cursor);
            abort.addSuppressed(e);
            throw abort;
        }
    }
}
