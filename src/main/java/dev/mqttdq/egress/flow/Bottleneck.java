package dev.mqttdq.egress.flow;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import dev.mqttdq.message.Labelled;

/** What limits the throughput of a connection with a backlog. */
public enum Bottleneck implements Labelled {
    /** Nothing is waiting to be sent, or the connection is not publishing. */
    @JsonEnumDefaultValue
    NONE,
    /** The network or the remote is saturated. */
    LINK,
    /** The messages in flight fill the memory budget. */
    MEMORY,
    /** The remote's Receive Maximum or its profile. */
    RECEIVE_MAXIMUM,
    /** {@code max_inflight}. */
    WINDOW,
    /** A message or byte rate limit. */
    RATE_LIMIT;

    /** Combines the bottlenecks of two connections. It returns the one that an operator can change more easily. */
    public Bottleneck or(Bottleneck other) {
        return compareTo(other) > 0 ? this : other;
    }
}
