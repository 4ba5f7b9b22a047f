package dev.mqttdq.egress.flow;

import dev.mqttdq.message.Qos;
import org.jspecify.annotations.Nullable;

/**
 * One connection's share of the window and the byte rate of a {@link RemoteLink}. It counts each message without
 * locking, and exchanges totals with the link before and after each <i>batch</i>, which here means one round of
 * sending. Belongs to the connector's loop.
 */
public final class LinkShare implements AutoCloseable {

    private static final int SMOOTHING = 8;

    public final RoundTrip roundTrip = new RoundTrip();
    public final RetainedQuota.Use retained;

    private final RemoteLink link;
    private final RemoteLink.Member member;
    private RemoteLink.Allowance allowance = RemoteLink.Allowance.UNLIMITED;
    private boolean wantsWindow;
    private long inflightBytes;

    /**
     * The window that is actually used. It grows toward the allowance only with this connection's own acknowledgements,
     * so that a larger allowance does not cause a burst.
     */
    private long pacedWindow = WindowController.INITIAL_BYTES;

    private long batchBytes;
    private long meanCost;
    private long acknowledgedBytes;
    private @Nullable Sent lastAcknowledged;

    /**
     * A message in flight.
     *
     * @param cost its bytes in the window; 0 for QoS 0, which is never acknowledged
     */
    public record Sent(long cost, long deliveredBefore, long atNanos) {}

    LinkShare(RemoteLink link, int priority, boolean autoWindow) {
        this.link = link;
        retained = link.retained.new Use();
        member = new RemoteLink.Member(priority, autoWindow);
        link.add(member);
    }

    /** Reports the acknowledgements since the last batch, and obtains a new allowance. */
    public void beginBatch(long now) {
        Sent last = lastAcknowledged;
        if (last != null) {
            long rtt = now - last.atNanos;
            roundTrip.measured(rtt);
            if (link.isManaged()) {
                link.acknowledged(acknowledgedBytes, last.deliveredBefore, last.atNanos, rtt, now);
            }
            lastAcknowledged = null;
        }
        update(0, now);
        pacedWindow = Math.max(
                WindowController.INITIAL_BYTES, Math.min(allowance.windowBytes(), pacedWindow + 2 * acknowledgedBytes));
        acknowledgedBytes = 0;
    }

    /**
     * @param wireBytes written since the last batch
     * @param backlogged whether more messages are ready
     */
    public void endBatch(long wireBytes, boolean backlogged, long now) {
        wantsWindow = backlogged && !hasWindow();
        update(wireBytes, now);
    }

    private void update(long wireBytes, long now) {
        batchBytes = 0;
        allowance = link.isManaged()
                ? link.update(member, inflightBytes, wireBytes, wantsWindow, now)
                : RemoteLink.Allowance.UNLIMITED;
    }

    public boolean hasWindow() {
        return !allowance.yields()
                && (inflightBytes == 0
                        || allowance.windowBytes() == Long.MAX_VALUE
                        || inflightBytes < Math.min(pacedWindow, allowance.windowBytes()));
    }

    /** Whether {@code max_bytes_per_second} and the retained messages in flight allow another message. */
    public boolean hasCredit() {
        return batchBytes < allowance.creditBytes() && !retained.awaitsConfirmation();
    }

    public Sent send(long bytes, Qos qos, long now) {
        Sent sent = new Sent(qos == Qos.AT_MOST_ONCE ? 0 : bytes, allowance.delivered(), now);
        inflightBytes += sent.cost();
        batchBytes += bytes;
        meanCost = meanCost == 0 ? sent.cost() : meanCost + (sent.cost() - meanCost) / SMOOTHING;
        return sent;
    }

    /** @param acknowledged whether the remote responded, on the connection on which it was sent */
    public void complete(Sent sent, boolean acknowledged) {
        inflightBytes -= sent.cost();
        if (acknowledged) {
            acknowledgedBytes += sent.cost;
            lastAcknowledged = sent;
        }
    }

    /** The window in messages of the recent size. */
    public long windowMessages() {
        return meanCost == 0 && allowance.windowBytes() != Long.MAX_VALUE
                ? 1
                : Math.max(1, allowance.windowBytes() / Math.max(1, meanCost));
    }

    /** The largest packet that suits the link's rate and its other users. */
    public long packetBytes() {
        return link.packetBytes(member);
    }

    public void setAwaitsSubscriber(boolean awaits) {
        member.awaitsSubscriber = awaits;
    }

    /**
     * Whether any connection to the remote has messages of a topic that had a subscriber before, but has had none since
     * the connect.
     */
    public boolean anyAwaitsSubscriber() {
        return link.anyAwaitsSubscriber();
    }

    @Override
    public void close() {
        retained.close();
        link.remove(member);
    }
}
