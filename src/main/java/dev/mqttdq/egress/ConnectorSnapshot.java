package dev.mqttdq.egress;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.message.Labelled;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * One connection to the remote at one moment, or the sum of those with the same index on several nodes.
 *
 * @param status partial: differs between nodes; missing: never initialised; unknown: no node answered
 * @param backlog Messages in connectors, not yet sent
 * @param inflight Messages sent, not yet acknowledged
 * @param reconnects Reconnects to the remote
 * @param problem Why it is disconnected or cannot deliver; null if it works
 * @param server The primary or fallback server in use; null while disconnected
 * @param holds Why some messages wait while it is connected: rejected, invalid_topic, hung_up, head_start,
 *     no_subscriber, no_local_subscriber, interrupted, retained_interval or former_partition
 * @param cause classifies the problem; sent to peers, but not shown in the REST API
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.ALWAYS)
@JsonIgnoreProperties(value = "cause", allowSetters = true)
public record ConnectorSnapshot(
        int index,
        Status status,
        long backlog,
        long inflight,
        long reconnects,
        @Nullable String problem,
        @Nullable String server,
        List<String> holds,
        DeliveryProblem.Cause cause) {

    public ConnectorSnapshot {
        holds = List.copyOf(Objects.requireNonNullElse(holds, List.of()));
        cause = Objects.requireNonNullElse(cause, DeliveryProblem.Cause.OTHER);
    }

    /** Null if it works. */
    public @Nullable DeliveryProblem typedProblem() {
        return problem == null ? null : new DeliveryProblem(cause, problem);
    }

    /** Whether its first connection attempt has not ended. */
    public boolean untried() {
        return cause == DeliveryProblem.Cause.NOT_CONNECTED_YET;
    }

    public boolean connected() {
        return status == Status.CONNECTED;
    }

    /** Adds the same connector of another node. */
    public ConnectorSnapshot plus(ConnectorSnapshot other) {
        return new ConnectorSnapshot(
                index,
                status == other.status ? status : Status.PARTIAL,
                backlog + other.backlog,
                inflight + other.inflight,
                reconnects + other.reconnects,
                problem == null ? other.problem : problem,
                server == null ? other.server : server,
                Stream.concat(holds.stream(), other.holds.stream()).distinct().toList(),
                problem == null ? other.cause : cause);
    }

    /**
     * Adjusts the backlog and the messages in flight so that they add up to this number: the messages that the
     * connector has read from its partitions, and whose removal is not on disk yet.
     */
    public ConnectorSnapshot withDispatched(long messages) {
        long unsent = Math.min(messages, backlog);
        return new ConnectorSnapshot(
                index, status, unsent, messages - unsent, reconnects, problem, server, holds, cause);
    }

    public enum Status implements Labelled {
        CONNECTED,
        DISCONNECTED,
        /** Differs between the nodes. */
        PARTIAL,
        /** Never initialised. */
        MISSING,
        /** No node responded. */
        @JsonEnumDefaultValue
        UNKNOWN
    }
}
