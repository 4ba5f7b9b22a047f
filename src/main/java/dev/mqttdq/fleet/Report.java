package dev.mqttdq.fleet;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.mqttdq.message.Printable;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * A site's report of its bridges. Its texts are untrusted, and bounded in length.
 *
 * @param time when the report was created, by the site's clock
 * @param orphaned the messages in the queues of removed and disabled bridges, which nothing delivers
 */
public record Report(
        Instant time,
        String version,
        List<Bridge> bridges,
        Instance instance,
        @JsonSetter(nulls = Nulls.AS_EMPTY) long orphaned) {

    private static final int MAX_BRIDGES = 1_000;

    /** The largest accepted count. It is low enough that the sum over a site's bridges fits into a long. */
    private static final long MAX_COUNT = 1_000_000_000_000_000L;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,200}");
    private static final Pattern TIME = Pattern.compile("[12]\\d{3}-.{1,40}");

    /**
     * The form of a certificate's expiry time. It allows any year, because a certificate that never expires has the
     * year 9999.
     */
    private static final Pattern ANY_YEAR = Pattern.compile("\\d{4}-.{1,40}");

    private static final Pattern ID = Pattern.compile("[A-Za-z0-9-]{1,64}");

    /** Supplies a default for a missing instance, because sites that were stored in format version 1 have none. */
    public Report {
        instance = Objects.requireNonNullElse(instance, Instance.UNKNOWN);
    }

    /** The report of a site without orphaned messages. */
    public Report(Instant time, String version, List<Bridge> bridges, Instance instance) {
        this(time, version, bridges, instance, 0);
    }

    /**
     * The reporting process. Each field is null if the site does not report it.
     *
     * @param id the ID of the process, which changes with each start
     * @param problem why its status is degraded, apart from its bridges
     * @param configHash a hash that is equal for sites with the same configuration file
     * @param freeBytes the free space on its fullest volume
     * @param certificateExpiry the earliest expiry among its certificates
     * @param queueWaiting the backlog of its message queues
     * @param queueOldestAgeMs the age of the oldest message in those queues that consumers should keep up with
     * @param queues further statistics of its message queues
     * @param linkBytes the bytes that the links to all its remotes have carried this month
     * @param fallback names the fallback servers that it uses. It is not stored, because it is soon outdated.
     */
    @JsonNaming(SnakeCaseStrategy.class)
    public record Instance(
            @Nullable String id,
            @Nullable String problem,
            @Nullable String configHash,
            @Nullable Long freeBytes,
            @Nullable Instant certificateExpiry,
            @Nullable Long queueWaiting,
            @Nullable Long queueOldestAgeMs,
            @Nullable Queues queues,
            @Nullable Long linkBytes,
            @JsonIgnore @Nullable String fallback) {

        public static final Instance UNKNOWN = new Instance(null, null, null, null, null, null, null, null, null, null);
    }

    /**
     * Sums over a site's message queues.
     *
     * @param oldest the queue to which {@code queueOldestAgeMs} refers; null if the site has no such queue
     */
    @JsonNaming(SnakeCaseStrategy.class)
    public record Queues(
            long drop, long deadLetters, @Nullable String oldest) {

        static final Queues NONE = new Queues(0, 0, null);
    }

    /**
     * The state of one bridge, with the fields that the status message has for it.
     *
     * @param complete null if it makes no claim
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    @JsonNaming(SnakeCaseStrategy.class)
    public record Bridge(
            String name,
            String status,
            @Nullable String reason,
            long waiting,
            long diskBytes,
            long oldestAgeMs,
            long publish,
            long drop,
            long deadLetters,
            @Nullable Claim complete,
            @Nullable String renamedFrom) {

        public boolean healthy() {
            return status.equals("ok") || status.equals("disabled");
        }
    }

    /**
     * Reads an online status message. Unknown fields are ignored, so that sites can run newer releases.
     *
     * @throws IllegalArgumentException with a cause that quotes nothing from the message
     */
    static Report of(JsonNode message) {
        JsonNode bridges = message.path("bridges");
        if (!bridges.isArray() || bridges.size() > MAX_BRIDGES) {
            throw new IllegalArgumentException("bridges must be a list of at most " + MAX_BRIDGES);
        }
        List<Bridge> all = bridges.valueStream().map(Report::bridge).toList();
        if (all.stream().map(Bridge::name).distinct().count() < all.size()) {
            throw new IllegalArgumentException("two bridges have the same name");
        }
        return new Report(
                time(message, "time", TIME),
                text(message, "version"),
                all,
                instance(message),
                count(message, "orphaned"));
    }

    private static Instance instance(JsonNode message) {
        return new Instance(
                id(message, "instance"),
                message.hasNonNull("problem") ? text(message, "problem") : null,
                id(message, "config_hash"),
                message.hasNonNull("free_bytes") ? count(message, "free_bytes", Long.MAX_VALUE) : null,
                message.hasNonNull("certificate_expiry") ? time(message, "certificate_expiry", ANY_YEAR) : null,
                optionalCount(message, "queue_waiting"),
                optionalCount(message, "queue_oldest_age_ms"),
                message.hasNonNull("queue_drop") ? queues(message) : null,
                optionalCount(message, "link_bytes"),
                message.hasNonNull("fallback") ? text(message, "fallback") : null);
    }

    private static Queues queues(JsonNode message) {
        return new Queues(
                count(message, "queue_drop"),
                count(message, "queue_dead_letters"),
                message.hasNonNull("queue_oldest") ? text(message, "queue_oldest") : null);
    }

    private static @Nullable Long optionalCount(JsonNode message, String field) {
        return message.hasNonNull(field) ? count(message, field) : null;
    }

    private static @Nullable String id(JsonNode message, String field) {
        String id = message.hasNonNull(field) ? text(message, field) : null;
        if (id != null && !ID.matcher(id).matches()) {
            throw new IllegalArgumentException(field + " must be up to 64 letters, digits and '-'");
        }
        return id;
    }

    private static Instant time(JsonNode message, String field, Pattern form) {
        String text = text(message, field);
        try {
            return Instant.parse(form.matcher(text).matches() ? text : "");
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException(field + " must be an ISO 8601 timestamp", e);
        }
    }

    private static Bridge bridge(JsonNode bridge) {
        String name = text(bridge, "name");
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("a bridge's name must be up to 200 letters, digits, '_' and '-'");
        }
        return new Bridge(
                name,
                text(bridge, "status"),
                bridge.hasNonNull("reason") ? text(bridge, "reason") : null,
                count(bridge, "waiting"),
                count(bridge, "disk_bytes"),
                count(bridge, "oldest_age_ms"),
                count(bridge, "publish"),
                count(bridge, "drop"),
                count(bridge, "dead_letters"),
                bridge.hasNonNull("complete") ? claim(bridge.path("complete")) : null,
                bridge.hasNonNull("renamed_from") ? text(bridge, "renamed_from") : null);
    }

    private static Claim claim(JsonNode claim) {
        JsonNode doubts = claim.path("doubts");
        if (!claim.isObject() || !(doubts.isObject() || doubts.isMissingNode())) {
            throw new IllegalArgumentException("complete and its doubts must be objects");
        }
        if (claim.has("from") != claim.has("until")) {
            throw new IllegalArgumentException("complete must have both from and until, or neither");
        }
        if (!claim.has("from")) {
            return Claim.PENDING;
        }
        Map<Doubt, Long> times = new EnumMap<>(Doubt.class);
        for (Map.Entry<String, JsonNode> doubt : doubts.properties()) {
            times.merge(Doubt.of(doubt.getKey()), checkedCount(doubt.getValue(), "a doubt", MAX_COUNT), Math::max);
        }
        return new Claim(count(claim, "from"), count(claim, "until"), Reason.of(text(claim, "reason")), times);
    }

    private static String text(JsonNode object, String field) {
        if (!object.path(field).isString()) {
            throw new IllegalArgumentException(field + " must be text");
        }
        // Encoding to UTF-8 and back replaces unpaired surrogates, which could not be written to any output.
        return new String(
                Printable.of(object.path(field).asString()).getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }

    private static long count(JsonNode object, String field) {
        return count(object, field, MAX_COUNT);
    }

    private static long count(JsonNode object, String field, long max) {
        JsonNode value = object.path(field);
        return value.isMissingNode() ? 0 : checkedCount(value, field, max);
    }

    private static long checkedCount(JsonNode value, String field, long max) {
        if (!value.isIntegralNumber() || !value.canConvertToLong() || value.asLong() < 0 || value.asLong() > max) {
            throw new IllegalArgumentException(field + " must be a count");
        }
        return value.asLong();
    }
}
