package dev.mqttdq.api.security;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.message.Printable;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Records who changed something over HTTP, and when: every successful request whose method is not read-only, and every
 * export of payloads. The latest entries survive restarts in {@code audit.log} in the data directory; all
 * are in the service's log. Thread-safe.
 */
@RestController
public class AuditLog {

    private static final Logger log = LoggerFactory.getLogger(AuditLog.class);
    /** A request attribute that describes the action if the path and parameters do not. */
    public static final String WHAT = "dev.mqttdq.audit";

    private static final String KEY = "audit.log";
    private static final int VERSION = 1;
    private static final int KEPT = 1_000;
    private static final int KEPT_SENDS = 200;
    private static final Pattern SEND = Pattern.compile("POST /queue/[^/ ]+/messages[ ?]");
    private static final Pattern SEND_LINE = Pattern.compile("\"action\":\"" + SEND.pattern());
    private static final Pattern IMPORT = Pattern.compile("POST /(bridges|queue)/[^/ ]+" + PluginApi.IMPORT);
    private static final Pattern SEARCH_TEXT = Pattern.compile("(?<=[?&]contains=)[^&]+");
    private static final JsonMapper JSON = JsonMapper.shared();

    private final Catalog catalog;
    private final Deque<AuditEvent> entries = new ArrayDeque<>();
    private String lastImport = "";
    private Instant lastImportAt = Instant.EPOCH;

    AuditLog(Catalog catalog) {
        this.catalog = catalog;
        load();
    }

    private void load() {
        entries.clear();
        try {
            catalog.read(KEY)
                    .ifPresent(stored -> new String(stored, StandardCharsets.UTF_8)
                            .lines()
                            .forEach(line -> entries.add(JSON.readValue(line, AuditEvent.class))));
        } catch (StorageException | JacksonException e) {
            log.warn("Cannot load the audit log: {}", e.getMessage());
        }
    }

    /**
     * One change.
     *
     * @param from the client's address
     * @param action the method, path and parameters, without the common path prefix
     */
    record AuditEvent(Instant at, String user, String from, String action) {}

    /** The entries, newest first. */
    @GetMapping(PluginApi.BASE + "/audit")
    synchronized ResponseEntity<ObjectNode> latest() {
        if (catalog.isShared()) {
            load();
        }
        List<AuditEvent> latest = new ArrayList<>(entries);
        Collections.reverse(latest);
        return PluginApi.json(PluginApi.object().putPOJO("changes", latest));
    }

    /**
     * Records a request. The security filter calls this for every change, so a controller needs to call it only for a
     * read, such as an export.
     */
    public void note(HttpServletRequest request) {
        // Mask the search text, because it reveals part of a payload, and viewers can read this log.
        String query = request.getQueryString() == null
                ? ""
                : SEARCH_TEXT.matcher("?" + request.getQueryString()).replaceAll("******");
        Object what = request.getAttribute(AuditLog.WHAT);
        note(
                String.valueOf(request.getRemoteUser()),
                request.getRemoteAddr(),
                request.getMethod() + " " + request.getServletPath() + query + (what == null ? "" : " " + what));
    }

    synchronized void note(String user, String from, String action) {
        String shown = Printable.of(action.replace(PluginApi.BASE, "").replace(PluginApi.ROOT, ""));
        AuditEvent entry =
                new AuditEvent(Instant.now().truncatedTo(ChronoUnit.SECONDS), Printable.of(user), from, shown);
        log.info("audit: {} from {}: {}", entry.user(), from, shown);
        if (continuesImport(entry)) {
            return;
        }
        if (catalog.isShared()) {
            appendShared(entry);
            return;
        }
        entries.add(entry);
        trim(entries, one -> SEND.matcher(one.action()).lookingAt());
        try {
            catalog.write(KEY, bytes(entries.stream().map(AuditLog::line)), Catalog.Durability.DURABLE);
        } catch (StorageException e) {
            log.warn("Cannot save the audit log: {}", e.getMessage());
        }
    }

    /**
     * Whether the entry is a further part of an import that was recorded within the last minute. Such entries are not
     * stored, because the thousands of parts of a large import would displace the other changes.
     */
    private boolean continuesImport(AuditEvent entry) {
        Matcher request = IMPORT.matcher(entry.action());
        if (!request.lookingAt()) {
            return false;
        }
        String source = entry.user() + " " + entry.from() + " " + request.group();
        if (source.equals(lastImport)
                && Duration.between(lastImportAt, entry.at()).abs().toMinutes() == 0) {
            return true;
        }
        lastImport = source;
        lastImportAt = entry.at();
        return false;
    }

    /**
     * Removes the oldest entries beyond the limits. Entries for sent messages have a separate limit, so that a script
     * that sends many cannot displace the other changes.
     */
    private static <T> void trim(Deque<T> oldestFirst, Predicate<T> isSend) {
        int sends = 0;
        int others = 0;
        for (Iterator<T> newestFirst = oldestFirst.descendingIterator(); newestFirst.hasNext(); ) {
            if (isSend.test(newestFirst.next()) ? ++sends > KEPT_SENDS : ++others > KEPT) {
                newestFirst.remove();
            }
        }
    }

    private static byte[] bytes(Stream<String> lines) {
        return lines.collect(Collectors.joining("\n", "", "\n")).getBytes(StandardCharsets.UTF_8);
    }

    private static String line(AuditEvent entry) {
        return JSON.<ObjectNode>valueToTree(entry).put("version", VERSION).toString();
    }

    private void appendShared(AuditEvent entry) {
        catalog.update(KEY, stored -> {
                    Deque<String> lines = new String(stored.orElse(new byte[0]), StandardCharsets.UTF_8)
                            .lines()
                            .collect(Collectors.toCollection(ArrayDeque::new));
                    lines.add(line(entry));
                    trim(lines, SEND_LINE.asPredicate());
                    return bytes(lines.stream());
                })
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        log.warn("Cannot save the audit log: {}", failure.getMessage());
                    }
                });
    }
}
