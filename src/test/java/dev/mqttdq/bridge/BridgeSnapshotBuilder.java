package dev.mqttdq.bridge;

import dev.mqttdq.bridge.status.BacklogForecast;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.bridge.status.LinkReport;
import dev.mqttdq.bridge.status.LossReport;
import dev.mqttdq.bridge.status.MessageCounts;
import dev.mqttdq.bridge.status.SourceReport;
import dev.mqttdq.bridge.status.StatusRules;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.status.Pause;
import dev.mqttdq.status.Warning;
import dev.mqttdq.store.DropReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Builds snapshots for tests; starts from a healthy, empty bridge without rows. */
public final class BridgeSnapshotBuilder {

    private final String name;
    private String source = "local";
    private String remote = "cloud";
    private boolean enabled = true;
    private Local local = Local.SUBSCRIBED;
    private @Nullable String problem;
    private long[] counters = new long[4];
    private Map<String, Long> retriedByReason = Map.of();
    private Map<String, Long> dropByReason = Map.of();
    private final List<BufferSnapshot> buffers = new ArrayList<>();
    private final List<ConnectorSnapshot> connectors = new ArrayList<>();
    private final List<Warning> warnings = new ArrayList<>();
    private long deadLetters;
    private @Nullable String lastDeadLetter;
    private @Nullable Losing losing;
    private boolean paused;
    private long sinceAcknowledgedMillis;
    private @Nullable Instant since;
    private @Nullable Instant fullAt;
    private @Nullable Instant drainedAt;
    private long freeBytes;
    private long evictedDeadLetters;
    private final Map<String, Instant> findingStarts = new HashMap<>();

    private static final JsonMapper ROWS = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .build();

    private BridgeSnapshotBuilder(String name) {
        this.name = name;
    }

    public static BridgeSnapshotBuilder bridge(String name) {
        return new BridgeSnapshotBuilder(name);
    }

    /** One sound, empty partition and one idle connection. */
    public static BridgeSnapshotBuilder healthy(String name) {
        return bridge(name).buffer(0).connected(0, 0);
    }

    public BridgeSnapshotBuilder source(String broker) {
        source = broker;
        return this;
    }

    public BridgeSnapshotBuilder remote(String broker) {
        remote = broker;
        return this;
    }

    public BridgeSnapshotBuilder disabled() {
        enabled = false;
        return this;
    }

    public BridgeSnapshotBuilder local(Local state, @Nullable String problem) {
        local = state;
        this.problem = problem;
        return this;
    }

    public BridgeSnapshotBuilder counters(long enqueue, long dequeue, long publish, long drop) {
        counters = new long[] {enqueue, dequeue, publish, drop};
        return this;
    }

    public BridgeSnapshotBuilder retried(Map<String, Long> byReason) {
        retriedByReason = byReason;
        return this;
    }

    public BridgeSnapshotBuilder dropped(Map<DropReason, Long> byReason) {
        dropByReason = byReason.entrySet().stream()
                .collect(Collectors.toMap(count -> count.getKey().label(), Map.Entry::getValue));
        return this;
    }

    public BridgeSnapshotBuilder deadLetters(long count, String last) {
        deadLetters = count;
        lastDeadLetter = last;
        return this;
    }

    public BridgeSnapshotBuilder evictedDeadLetters(long count) {
        evictedDeadLetters = count;
        return this;
    }

    /** The other findings begin with the {@link #outlook}. */
    public BridgeSnapshotBuilder findingSince(String kind, Instant start) {
        findingStarts.put(kind, start);
        return this;
    }

    public BridgeSnapshotBuilder losing(DropReason reason, double perMinute) {
        losing = new Losing(reason.label(), perMinute);
        return this;
    }

    public BridgeSnapshotBuilder buffer(long buffered) {
        return buffer(bufferRow(buffers.size(), true, false, buffered, 0, 1_000, 0, null));
    }

    public BridgeSnapshotBuilder buffer(BufferSnapshot buffer) {
        buffers.add(buffer);
        return this;
    }

    public BridgeSnapshotBuilder connected(long backlog, long inflight) {
        return connector(
                connectorRow(connectors.size(), ConnectorSnapshot.Status.CONNECTED, backlog, inflight, 0, null));
    }

    public BridgeSnapshotBuilder disconnected(String problem) {
        return connector(connectorRow(connectors.size(), ConnectorSnapshot.Status.DISCONNECTED, 0, 0, 0, problem));
    }

    public BridgeSnapshotBuilder connector(
            ConnectorSnapshot.Status status, DeliveryProblem.Cause cause, String problem) {
        return connector(new ConnectorSnapshot(connectors.size(), status, 0, 0, 0, problem, null, List.of(), cause));
    }

    public BridgeSnapshotBuilder warning(Warning warning) {
        warnings.add(warning);
        return this;
    }

    public BridgeSnapshotBuilder connector(ConnectorSnapshot connector) {
        connectors.add(connector);
        return this;
    }

    public BridgeSnapshotBuilder paused() {
        paused = true;
        return this;
    }

    /** How long it has been so, and where that leads. */
    public BridgeSnapshotBuilder outlook(
            Instant since, @Nullable Instant fullAt, @Nullable Instant drainedAt, long freeBytes) {
        this.since = since;
        this.fullAt = fullAt;
        this.drainedAt = drainedAt;
        this.freeBytes = freeBytes;
        return this;
    }

    public BridgeSnapshotBuilder sinceAcknowledgedMillis(long millis) {
        sinceAcknowledgedMillis = millis;
        return this;
    }

    /** Where a snapshot has more, that is 0 or null. */
    public static BufferSnapshot bufferRow(
            int index,
            boolean running,
            boolean broken,
            long buffered,
            long diskBytes,
            long limitBytes,
            long oldestAgeMs,
            @Nullable String problem) {
        Map<String, @Nullable Object> row = new HashMap<>();
        row.put("index", index);
        row.put("status", running ? "running" : "missing");
        row.put("broken", broken);
        row.put("buffered", buffered);
        row.put("disk_bytes", diskBytes);
        row.put("limit_bytes", limitBytes);
        row.put("oldest_age_ms", oldestAgeMs);
        row.put("problem", problem);
        return ROWS.convertValue(row, BufferSnapshot.class);
    }

    /** Where a snapshot has more, that is 0 or null. */
    public static ConnectorSnapshot connectorRow(
            int index,
            ConnectorSnapshot.Status status,
            long backlog,
            long inflight,
            long reconnects,
            @Nullable String problem) {
        Map<String, @Nullable Object> row = new HashMap<>();
        row.put("index", index);
        row.put("status", status.label());
        row.put("backlog", backlog);
        row.put("inflight", inflight);
        row.put("reconnects", reconnects);
        row.put("problem", problem);
        return ROWS.convertValue(row, ConnectorSnapshot.class);
    }

    public BridgeSnapshot build() {
        if (since != null) {
            snapshot().findings().forEach(finding -> findingStarts.putIfAbsent(finding.kind(), since));
        }
        return snapshot();
    }

    private BridgeSnapshot snapshot() {
        BridgeSnapshot snapshot = new BridgeSnapshot(
                name,
                source,
                remote,
                enabled,
                false,
                null,
                new MessageCounts(
                        counters[0],
                        counters[1],
                        counters[2],
                        counters[3],
                        dropByReason,
                        retriedByReason,
                        0,
                        0,
                        0,
                        0,
                        0),
                buffers,
                connectors,
                new LossReport(deadLetters, lastDeadLetter, losing, false, false, evictedDeadLetters),
                new BacklogForecast(
                        since, fullAt, fullAt == null ? null : "limit", drainedAt, freeBytes, findingStarts),
                local,
                problem,
                StatusRules.isStalled(Duration.ofMillis(sinceAcknowledgedMillis), buffers),
                false,
                new SourceReport(warnings, 0, 0, 0, 0),
                LinkReport.NONE,
                CompletenessReport.NONE,
                null,
                null);
        return paused ? snapshot.with(new Pause(Instant.parse("2026-01-15T09:00:00Z"), "ann")) : snapshot;
    }
}
