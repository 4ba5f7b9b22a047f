package dev.mqttdq.listener;

import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedJson;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The file of the listener's sessions. After the version, each line replaces the session of one client, and a line
 * without subscriptions removes it. The methods block, and writes are durable on return. One thread at a time may call.
 *
 * <pre>
 * {"version":1}
 * {"user":"pump-3","client":"a","expiry_s":3600,"subscriptions":[{"topic":"devices/pump-3/cmd/#"}]}
 * {"client":"b","expiry_s":60,"subscriptions":[{"topic":"$queue/q","id":7,"retain_as_published":true,"no_local":true}]}
 * {"client":"b","expiry_s":0,"subscriptions":[]}
 * </pre>
 */
final class SessionFile {

    static final String KEY = "listener-sessions.jsonl";

    private static final Logger log = LoggerFactory.getLogger(SessionFile.class);
    private static final int VERSION = 1;
    private static final String HEADER = "{\"version\":" + VERSION + "}\n";

    /** MQTT 5.0 section 3.8.2.1.2. */
    private static final int MAX_SUBSCRIPTION_IDENTIFIER = 268_435_455;

    /**
     * The result of a read.
     *
     * @param sessions the sessions, starting with the one that would be evicted first
     * @param problem why sessions may be missing; null if the file is intact
     * @param newer whether a newer release wrote the file, so that it must not be changed
     */
    record Content(List<StoredSession> sessions, @Nullable String problem, boolean newer) {}

    private final Catalog catalog;

    SessionFile(Catalog catalog) {
        this.catalog = catalog;
    }

    /**
     * Reads the most recently written sessions, up to this number. A damaged or unreadable file causes no exception,
     * and is reported in {@link Content#problem}.
     */
    Content read(int maxSessions) {
        LineReader reader = new LineReader(maxSessions);
        try {
            catalog.readLines(KEY, reader);
        } catch (StorageException e) {
            // Restore no session: the lines that could not be read may have replaced or removed any of those that were
            // read.
            return new Content(List.of(), String.valueOf(e.getMessage()), e.kind() == StorageException.Kind.NEWER);
        }
        String problem = null;
        if (reader.damagedLines > 0) {
            problem = catalog.locate(KEY) + " is damaged in " + reader.damagedLines + " of " + reader.lines + " lines";
        } else if (reader.exceededLimit) {
            problem = "the heap size (-Xmx) allows only the latest " + maxSessions;
        }
        return new Content(List.copyOf(reader.sessions.values()), problem, false);
    }

    private final class LineReader implements Consumer<String> {

        private final int maxSessions;
        private final Map<ClientName, StoredSession> sessions = new LinkedHashMap<>();
        private int lines;
        private int damagedLines;
        private boolean exceededLimit;

        LineReader(int maxSessions) {
            this.maxSessions = maxSessions;
        }

        @Override
        public void accept(String line) {
            lines++;
            try {
                if (lines == 1) {
                    checkVersion(line);
                } else {
                    apply(decode(JsonMapper.shared().readTree(line)));
                }
            } catch (JacksonException | IllegalArgumentException e) {
                damagedLines++;
                log.debug(
                        "Listener: skipped line {} of {}: {}",
                        lines,
                        KEY,
                        e.getClass().getSimpleName());
            }
        }

        private void checkVersion(String line) {
            JsonNode header = VersionedJson.read(line.getBytes(StandardCharsets.UTF_8), catalog.locate(KEY), VERSION);
            require(header.has("version"));
        }

        private void apply(StoredSession session) {
            sessions.remove(session.name());
            if (session.isResumable()) {
                sessions.put(session.name(), session);
            }
            if (sessions.size() > maxSessions) {
                sessions.remove(sessions.keySet().iterator().next());
                exceededLimit = true;
            }
        }
    }

    private static StoredSession decode(JsonNode line) {
        String user = line.has("user") ? text(line, "user") : null;
        long expirySeconds = line.path("expiry_s").asLong(-1);
        require(expirySeconds >= 0 && line.path("subscriptions").isArray());
        Map<String, Options> subscriptions = new LinkedHashMap<>(2);
        for (JsonNode subscription : line.path("subscriptions")) {
            String topic = text(subscription, "topic");
            int identifier = subscription.path("id").asInt(0);
            require(QueueTopic.parse(topic).isPresent()
                    || TopicFilter.problemOf(topic).isEmpty());
            require(identifier >= 0 && identifier <= MAX_SUBSCRIPTION_IDENTIFIER);
            subscriptions.put(
                    topic,
                    new Options(
                            identifier,
                            subscription.path("retain_as_published").asBoolean(false),
                            subscription.path("no_local").asBoolean(false)));
        }
        return new StoredSession(
                new ClientName(user, text(line, "client")), Duration.ofSeconds(expirySeconds), subscriptions);
    }

    private static String text(JsonNode object, String field) {
        require(object.path(field).isString());
        return object.path(field).asString();
    }

    private static void require(boolean valid) {
        if (!valid) {
            throw new IllegalArgumentException("a field is missing or invalid");
        }
    }

    /**
     * Replaces the file atomically.
     *
     * @throws StorageException if the write fails; the outdated file is then deleted, if possible
     */
    void replace(List<StoredSession> sessions) {
        writeOrDelete(() -> reorder(sessions));
    }

    /**
     * Replaces the file atomically with the same sessions in another order.
     *
     * @throws StorageException if the write fails; the old file is kept, because its sessions are still correct
     */
    void reorder(List<StoredSession> sessions) {
        catalog.write(KEY, encode(HEADER, sessions), Catalog.Durability.DURABLE);
    }

    /**
     * Appends changed sessions. Call it only if the previous write succeeded, because a failed write or a crash may
     * have left a partial line.
     *
     * @throws StorageException if the write fails; the outdated file is then deleted, if possible
     */
    void append(List<StoredSession> changes) {
        writeOrDelete(() -> {
            catalog.append(KEY, encode("", changes));
            catalog.sync(KEY);
        });
    }

    /**
     * Runs a write, and deletes the file if the write fails, because an outdated file is worse than none. It would
     * restore subscriptions that a client has removed, and the client's library would acknowledge messages that nobody
     * processes.
     */
    private void writeOrDelete(Runnable write) {
        try {
            write.run();
        } catch (StorageException e) {
            try {
                catalog.delete(KEY);
            } catch (StorageException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }

    private static byte[] encode(String header, List<StoredSession> sessions) {
        ByteArrayOutputStream text = new ByteArrayOutputStream(header.length()
                + sessions.stream().mapToInt(StoredSession::bytes).sum());
        text.writeBytes(header.getBytes(StandardCharsets.UTF_8));
        for (StoredSession session : sessions) {
            text.writeBytes(JsonMapper.shared().writeValueAsBytes(encode(session)));
            text.write('\n');
        }
        return text.toByteArray();
    }

    private static ObjectNode encode(StoredSession session) {
        ObjectNode line = JsonMapper.shared().createObjectNode();
        if (session.name().username() != null) {
            line.put("user", session.name().username());
        }
        line.put("client", session.name().clientId());
        line.put("expiry_s", session.expiry().toSeconds());
        ArrayNode subscriptions = line.putArray("subscriptions");
        session.subscriptions().forEach((topic, options) -> {
            ObjectNode subscription = subscriptions.addObject().put("topic", topic);
            if (!options.identifiers().isEmpty()) {
                subscription.put("id", options.identifiers().get(0));
            }
            if (options.retainAsPublished()) {
                subscription.put("retain_as_published", true);
            }
            if (options.noLocal()) {
                subscription.put("no_local", true);
            }
        });
        return line;
    }
}
