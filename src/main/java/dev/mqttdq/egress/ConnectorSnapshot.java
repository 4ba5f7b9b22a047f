package dev.mqttdq.egress;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.mqttdq.message.Labelled;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * One connection to the remote at one moment; or those with the same index on several nodes, added up.
 *
 * @param status partial: differs between nodes; missing: never initialised; unknown: no node answered
 * @param backlog Messages in connectors, not yet sent
 * @param inflight Messages sent, not yet acknowledged
 * @param reconnects Reconnects to the remote
 * @param problem Why it is disconnected or cannot deliver; null if it works
 * @param server The primary or fallback server in use; null while disconnected
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.ALWAYS)
public record ConnectorSnapshot(
        int index,
        Status status,
        long backlog,
        long inflight,
        long reconnects,
        @Nullable String problem,
        @Nullable String server) {

    /** The problem of one that has neither been connected yet nor failed to. */
    static final String NOT_YET = "not connected yet";

    /** Whether it has neither been connected yet nor failed to. */
    public boolean untried() {
        return NOT_YET.equals(problem);
    }

    public boolean connected() {
        return status == Status.CONNECTED;
    }

    /** Together with the same connector of another node. */
    public ConnectorSnapshot plus(ConnectorSnapshot other) {
        return new ConnectorSnapshot(
                index,
                status == other.status ? status : Status.PARTIAL,
                backlog + other.backlog,
                inflight + other.inflight,
                reconnects + other.reconnects,
                problem == null ? other.problem : problem,
                server == null ? other.server : server);
    }

    /** The same where its partitions have handed out so many messages whose end is not yet recorded on disk. */
    public ConnectorSnapshot handedOut(long messages) {
        long unsent = Math.min(messages, backlog);
        return new ConnectorSnapshot(index, status, unsent, messages - unsent, reconnects, problem, server);
    }

    public enum Status implements Labelled {
        CONNECTED,
        DISCONNECTED,
        /** Differs between the nodes. */
        PARTIAL,
        /** Never initialised. */
        MISSING,
        /** No node told. */
        @JsonEnumDefaultValue
        UNKNOWN
    }
}
