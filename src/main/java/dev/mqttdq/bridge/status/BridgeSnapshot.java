package dev.mqttdq.bridge.status;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.Nulls;
import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.status.Pause;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The state of a bridge at one moment, on one node or summed over several with {@link #plus}. Nodes exchange it, and
 * the REST API, web UI, health and metrics show it. Related figures form groups with their own {@code plus}, and are
 * flat in JSON. Nodes of older releases omit a new figure, which is then 0, false, empty or null.
 *
 * <p>The components that only serve as input for {@link StatusRules} are sent to peers alone. The descriptions of the
 * others are copied into the OpenAPI document.
 *
 * @param source The broker it is subscribed at: local, or the name of a remote
 * @param remote The broker it forwards to: the name of a remote, or local
 * @param paused Whether an operator stopped it from sending
 * @param pause Since when and by whom it is paused. Absent unless it is
 * @param local the session at the source, in the worst state of any node
 * @param problem why messages are not received correctly, or why the bridge does not run; null if there is no problem
 * @param stalled whether there is a backlog and no message was acknowledged for {@link StatusRules#STALL_LIMIT}
 * @param incomplete whether a node did not respond
 * @param batches Figures of a batched link. Absent unless the bridge has batch.topic or unbatch
 * @param owner With the Kafka engine, the node that runs it; empty while none does. Absent with the disk engine
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.ALWAYS)
@JsonIgnoreProperties(
        value = {"enabled", "local", "problem", "stalled", "incomplete"},
        allowSetters = true)
@JsonPropertyOrder({
    "name",
    "source",
    "remote",
    "owner",
    "config_state",
    "runtime_state",
    "status",
    "status_reason",
    "advice",
    "findings",
    "starting",
    "outlook",
    "paused",
    "pause",
    "local_connected",
    "counts",
    "buffered",
    "backlog",
    "inflight",
    "oldest_age_ms",
    "disk_bytes",
    "limit_bytes",
    "completeness",
    "losses",
    "source_report",
    "link",
    "batches",
    "buffers",
    "connectors"
})
public record BridgeSnapshot(
        @JsonSetter(nulls = Nulls.FAIL) String name,
        @Nullable String source,
        @Nullable String remote,
        boolean enabled,
        boolean paused,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Pause pause,
        @JsonUnwrapped MessageCounts counts,
        List<BufferSnapshot> buffers,
        List<ConnectorSnapshot> connectors,
        @JsonUnwrapped LossReport losses,
        @JsonUnwrapped BacklogForecast outlook,
        Local local,
        @Nullable String problem,
        boolean stalled,
        boolean incomplete,
        @JsonUnwrapped SourceReport sourceReport,
        @JsonUnwrapped LinkReport link,
        @JsonUnwrapped CompletenessReport completeness,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable BatchStats batches,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String owner) {

    public static final String NO_OWNER = "";

    public BridgeSnapshot {
        buffers = List.copyOf(buffers);
        connectors = List.copyOf(connectors);
    }

    private @Nullable String problemWith(BridgeSnapshot other) {
        if (enabled != other.enabled) {
            return enabled ? problem : other.problem;
        }
        return problem == null ? other.problem : problem;
    }

    /** Adds the same bridge of another node. If it is disabled there, only its counters matter. */
    public BridgeSnapshot plus(BridgeSnapshot other) {
        return new BridgeSnapshot(
                name,
                source == null ? other.source : source,
                remote == null ? other.remote : remote,
                enabled || other.enabled,
                paused || other.paused,
                pause == null ? other.pause : pause,
                counts.plus(other.counts),
                sum(buffers, other.buffers, BufferSnapshot::index, BufferSnapshot::plus),
                sum(connectors, other.connectors, ConnectorSnapshot::index, ConnectorSnapshot::plus),
                losses.plus(other.losses),
                outlook.plus(other.outlook),
                local.compareTo(other.local) > 0 ? local : other.local,
                problemWith(other),
                stalled || other.stalled,
                incomplete || other.incomplete,
                sourceReport.plus(other.sourceReport),
                link.plus(other.link),
                completeness.plus(other.completeness),
                either(batches, other.batches, BatchStats::plus),
                owner == null ? other.owner : owner);
    }

    /**
     * Combines the reports of two nodes. With the Kafka engine, both describe the same messages, so only the owner's
     * report is used.
     */
    public BridgeSnapshot merge(BridgeSnapshot other) {
        if (owner == null) {
            return plus(other);
        }
        if (lacksOwner() && other.lacksOwner()) {
            // Only the last owner knows the backlog.
            return buffers.isEmpty() ? other : this;
        }
        return lacksOwner() ? other : this;
    }

    /**
     * Returns a copy with the backlog and dead letters of the last snapshot from when the bridge ran here. The messages
     * that its connectors held count as buffered again.
     */
    public BridgeSnapshot withBacklogOf(BridgeSnapshot last, Duration since) {
        List<BufferSnapshot> closed = last.buffers.stream()
                .map(buffer -> new BufferSnapshot(
                        buffer.index(),
                        BufferSnapshot.Status.MISSING,
                        buffer.buffered() + last.heldByConnector(buffer.index()),
                        buffer.diskBytes(),
                        buffer.limitBytes(),
                        buffer.oldestAgeMs() == 0 ? 0 : buffer.oldestAgeMs() + since.toMillis(),
                        null,
                        false))
                .toList();
        LossReport stored = new LossReport(
                last.losses.deadLetters(),
                last.losses.lastDeadLetter(),
                losses.losing(),
                false,
                false,
                losses.evictedDeadLetters());
        return Records.copy(BridgeSnapshot.class, this, Map.of("buffers", closed, "losses", stored));
    }

    private long heldByConnector(int index) {
        return connectors.stream()
                .filter(connector -> connector.index() == index)
                .mapToLong(connector -> connector.backlog() + connector.inflight())
                .sum();
    }

    public boolean hasRemoteSource() {
        return source != null && !source.equals(BrokerSettings.LOCAL) && !source.equals(BrokerSettings.LISTENER);
    }

    public boolean lacksOwner() {
        return NO_OWNER.equals(owner);
    }

    public BridgeSnapshot ownedBy(String node) {
        return Records.copy(BridgeSnapshot.class, this, Map.of("owner", node));
    }

    static <T> @Nullable T either(@Nullable T one, @Nullable T other, BinaryOperator<T> both) {
        if (one == null || other == null) {
            return one == null ? other : one;
        }
        return both.apply(one, other);
    }

    /**
     * Adds the MQTT version and the warnings of a running bridge's connections. The warnings about the remote become
     * notices, because a problem there loses no message.
     *
     * @param version the version in use at the remote; null while disconnected
     */
    public BridgeSnapshot withLinks(@Nullable ProtocolVersion version, List<Warning> ofSource, List<Warning> ofRemote) {
        List<Warning> warnings = Stream.concat(
                        ofSource.stream(),
                        ofRemote.stream()
                                .filter(warning -> !ofSource.contains(warning))
                                .map(Warning::asNotice))
                .toList();
        return Records.copy(
                BridgeSnapshot.class,
                withLink(version == null ? Map.of() : Map.of("protoVer", version.label())),
                Map.of("sourceReport", sourceReport.plus(new SourceReport(warnings, 0, 0, 0, 0))));
    }

    private BridgeSnapshot withLink(Map<String, ?> components) {
        return Records.copy(
                BridgeSnapshot.class, this, Map.of("link", Records.copy(LinkReport.class, link, components)));
    }

    /** Adds the earlier of the next connection attempts at the source and at the remote, in whole seconds. */
    public BridgeSnapshot withNextAttempt(
            InstantSource clock, Optional<Duration> atSource, Optional<Duration> atRemote) {
        return Stream.concat(atSource.stream(), atRemote.stream())
                .min(Duration::compareTo)
                .map(wait -> clock.instant().plus(wait).truncatedTo(ChronoUnit.SECONDS))
                .map(time -> withLink(Map.of("nextAttemptAt", time)))
                .orElse(this);
    }

    /** Adds the byte counts of the remotes that it uses, from those of all remotes. */
    public BridgeSnapshot withTraffic(Map<String, Long> thisMonth, Map<String, Long> lastMonth) {
        return withLink(Map.of("linkBytes", ofItsRemotes(thisMonth), "linkBytesLastMonth", ofItsRemotes(lastMonth)));
    }

    private Map<String, Long> ofItsRemotes(Map<String, Long> byRemote) {
        Map<String, Long> own = new TreeMap<>(byRemote);
        own.keySet().removeIf(name -> !name.equals(source) && !name.equals(remote));
        return own;
    }

    /** Marks it as paused, with a warning that leaves the status unchanged. */
    public BridgeSnapshot with(Pause current) {
        Warning warning = WarningKind.PAUSED.with(
                "Paused " + current.origin() + "; messages collect on disk",
                "Resume the bridge to deliver the backlog");
        SourceReport report = new SourceReport(List.of(warning), 0, 0, 0, 0).plus(sourceReport);
        return Records.copy(
                BridgeSnapshot.class, this, Map.of("paused", true, "pause", current, "sourceReport", report));
    }

    public BridgeSnapshot with(CompletenessReport claim) {
        return Records.copy(BridgeSnapshot.class, this, Map.of("completeness", claim));
    }

    BridgeSnapshot with(BacklogForecast next) {
        return Records.copy(BridgeSnapshot.class, this, Map.of("outlook", next));
    }

    /** The contribution of a node that did not respond. Adding it changes only {@code incomplete}. */
    public static BridgeSnapshot missing(String name) {
        return new BridgeSnapshot(
                name,
                null,
                null,
                false,
                false,
                null,
                MessageCounts.NONE,
                List.of(),
                List.of(),
                LossReport.NONE,
                BacklogForecast.UNKNOWN,
                Local.SUBSCRIBED,
                null,
                false,
                true,
                SourceReport.NONE,
                LinkReport.NONE,
                CompletenessReport.NONE,
                null,
                null);
    }

    private static <T> List<T> sum(List<T> some, List<T> others, Function<T, Integer> index, BinaryOperator<T> plus) {
        return List.copyOf(Stream.concat(some.stream(), others.stream())
                .collect(Collectors.toMap(index, Function.identity(), plus, TreeMap::new))
                .values());
    }

    /** History samples of the bridges that are enabled and have an owner. */
    public static List<History.Sample> samples(List<BridgeSnapshot> bridges) {
        return bridges.stream()
                .filter(bridge -> bridge.enabled && !bridge.lacksOwner())
                .map(bridge -> new History.Sample(
                        bridge.name,
                        bridge.counts.enqueue(),
                        bridge.counts.publish(),
                        bridge.counts.drop(),
                        bridge.counts.enqueue() - bridge.counts.dequeue(),
                        bridge.status().label()))
                .toList();
    }

    /** The configured state. */
    @JsonProperty
    String configState() {
        return enabled ? "enabled" : "disabled";
    }

    /** The state of its workers and stores. */
    @JsonProperty
    public RuntimeState runtimeState() {
        return StatusRules.runtimeState(this);
    }

    /** The overall status. */
    @JsonProperty
    public BridgeStatus status() {
        return StatusRules.status(this);
    }

    /** Why it is not ok; null when it is. The first sentence names any message loss. */
    @JsonProperty
    public @Nullable String statusReason() {
        return StatusRules.reason(this);
    }

    /** The recommended action; null if none is needed. */
    @JsonProperty
    public @Nullable String advice() {
        return StatusRules.advice(this);
    }

    /** Each problem with its own time and remedy, losses first. Empty when the status is ok. */
    @JsonProperty
    public List<BridgeFinding> findings() {
        return FindingList.of(this);
    }

    /** Whether the status is not ok only because the bridge is starting. */
    @JsonProperty
    boolean starting() {
        return StatusRules.isStarting(this);
    }

    /** Whether it is subscribed at its source. */
    @JsonProperty
    public boolean localConnected() {
        return local == Local.SUBSCRIBED;
    }

    /** Messages on disk, not yet handed to a connector. */
    @JsonProperty
    public long buffered() {
        return buffers.stream().mapToLong(BufferSnapshot::buffered).sum();
    }

    /** Messages in connectors, not yet sent. */
    @JsonProperty
    public long backlog() {
        return connectors.stream().mapToLong(ConnectorSnapshot::backlog).sum();
    }

    /** Messages sent, not yet acknowledged. */
    @JsonProperty
    public long inflight() {
        return connectors.stream().mapToLong(ConnectorSnapshot::inflight).sum();
    }

    /** Age of the oldest message; 0 if there is none. */
    @JsonProperty
    public long oldestAgeMs() {
        return buffers.stream().mapToLong(BufferSnapshot::oldestAgeMs).max().orElse(0);
    }

    /** Bytes of all its files. */
    @JsonProperty
    public long diskBytes() {
        return buffers.stream().mapToLong(BufferSnapshot::diskBytes).sum();
    }

    /** Combined size limit of its partitions. */
    @JsonProperty
    long limitBytes() {
        return buffers.stream().mapToLong(BufferSnapshot::limitBytes).sum();
    }

    /**
     * Messages that are lost.
     *
     * @param reason The most frequent recent drop reason; one that makes dead letters only if there is no other
     * @param perMinute Average since the loss began
     */
    @JsonNaming(SnakeCaseStrategy.class)
    public record Losing(String reason, double perMinute) {

        Losing plus(Losing other) {
            boolean otherIsWorse = Losses.makesDeadLetters(reason) && !Losses.makesDeadLetters(other.reason);
            return new Losing(otherIsWorse ? other.reason : reason, perMinute + other.perMinute);
        }
    }

    /** The state of the source session, from best to worst. */
    public enum Local {
        /** The source has confirmed the subscription. A disabled bridge also reports this. */
        @JsonEnumDefaultValue
        SUBSCRIBED,
        /** Accepts no new messages, because this instance is being removed. */
        DRAINING,
        /** Connected, and waiting for SUBACK. */
        SUBSCRIBING,
        /** The partitions are being opened, which precedes connecting. */
        OPENING,
        DISCONNECTED,
        /** The broker refuses the subscription. */
        REFUSED,
        /** It receives messages that this bridge, or one in the opposite direction, has already forwarded. */
        LOOPING
    }
}
