package dev.mqttdq.api.security;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.file.WholeFile;
import dev.mqttdq.message.Printable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Who changed something over HTTP, and when: whatever was asked for with another method than those that read, and was done. The
 * last {@value #KEPT} stay in {@code audit.log} in the data directory over restarts; all are in the service's log. Thread-safe.
 */
@RestController
public class AuditLog {

    private static final Logger log = LoggerFactory.getLogger(AuditLog.class);
    /** An attribute of requests whose path and parameters do not tell what they do. */
    public static final String WHAT = "dev.mqttdq.audit";

    private static final int KEPT = 1_000;
    private static final JsonMapper JSON = JsonMapper.shared();

    private final Path file;
    private final Deque<Entry> entries = new ArrayDeque<>();

    AuditLog(ConfigurationStates configurations) {
        file = configurations.current().configuration().dataDir().resolve("audit.log");
        if (Files.exists(file)) {
            try {
                for (String line : Files.readAllLines(file, StandardCharsets.UTF_8)) {
                    entries.add(JSON.readValue(line, Entry.class));
                }
            } catch (IOException | JacksonException e) {
                log.warn("audit.log could not be read: {}", e.toString());
            }
        }
    }

    /**
     * One change.
     *
     * @param from the address
     * @param action method and path with its parameters, without what all paths begin with
     */
    record Entry(Instant at, String user, String from, String action) {}

    /** The latest first. */
    @GetMapping(PluginApi.BASE + "/audit")
    synchronized ResponseEntity<ObjectNode> latest() {
        List<Entry> latest = new ArrayList<>(entries);
        Collections.reverse(latest);
        return PluginApi.json(PluginApi.object().putPOJO("changes", latest));
    }

    synchronized void note(String user, String from, String action) {
        String shown = Printable.of(action.replace(PluginApi.BASE, "").replace(PluginApi.ROOT, ""));
        Entry entry = new Entry(Instant.now().truncatedTo(ChronoUnit.SECONDS), Printable.of(user), from, shown);
        log.info("audit: {} from {}: {}", entry.user(), from, shown);
        entries.add(entry);
        if (entries.size() > KEPT) {
            entries.removeFirst();
        }
        StringBuilder lines = new StringBuilder();
        entries.forEach(one -> lines.append(JSON.writeValueAsString(one)).append('\n'));
        try {
            if (Files.isDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent()))) {
                WholeFile.replace(file, StandardCharsets.UTF_8.encode(lines.toString()), false, WholeFile::create);
            }
        } catch (IOException e) {
            log.warn("audit.log could not be written: {}", e.toString());
        }
    }
}
