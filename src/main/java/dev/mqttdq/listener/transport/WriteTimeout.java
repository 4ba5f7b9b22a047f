package dev.mqttdq.listener.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.handler.timeout.IdleStateEvent;
import java.time.Duration;

/**
 * Detects a client whose socket has accepted no bytes for a whole timeout. A writer-idle event alone does not show
 * that: the write may have begun a moment ago, or be large and progress slowly. Confined to the channel's thread.
 */
public final class WriteTimeout {

    private static final int CHECKS_PER_TIMEOUT = 3;

    private final Channel channel;
    private Position position = Position.NONE;
    private int checksWithoutProgress;

    /**
     * How far the socket has got with the unsent data.
     *
     * @param buffer the identity hash of the oldest unsent buffer; with TLS, one packet has many buffers
     */
    private record Position(int buffer, long sentBytes) {
        static final Position NONE = new Position(0, -1);
    }

    public WriteTimeout(Channel channel) {
        this.channel = channel;
    }

    /** The writer-idle time whose events {@link #hasExpired} expects. */
    public static Duration checkInterval(Duration timeout) {
        return timeout.dividedBy(CHECKS_PER_TIMEOUT);
    }

    /** Returns whether the timeout has passed without progress. Call it for each writer-idle event. */
    public boolean hasExpired(IdleStateEvent event) {
        Position before = position;
        position = currentPosition();
        // The first idle event follows a completed write, so it counts as progress. The position cannot show that,
        // because the pooled buffer of the completed write may have been reused for the next one.
        if (event.isFirst() || position.equals(Position.NONE) || !position.equals(before)) {
            checksWithoutProgress = 0;
            return false;
        }
        return ++checksWithoutProgress >= CHECKS_PER_TIMEOUT;
    }

    /** Partial writes are visible only in the outbound buffer. */
    private Position currentPosition() {
        ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
        if (unsent == null || unsent.isEmpty()) {
            return Position.NONE;
        }
        return new Position(System.identityHashCode(unsent.current()), unsent.currentProgress());
    }
}
