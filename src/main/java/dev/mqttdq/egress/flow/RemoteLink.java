package dev.mqttdq.egress.flow;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * Divides the in-flight window and the byte rate of one remote among its connections, weighted by priority. Only
 * connections that want more take part, so no capacity is wasted. An idle connection may send one message of any
 * size. So an alarm waits only for the link's own short queue, and no connection has to wake another. Thread-safe;
 * connections call it once per round of sending.
 */
final class RemoteLink {

    private static final double SECOND = 1e9;
    private static final double WEIGHT_PER_LEVEL = 8;

    /** The largest ratio between two weights, which keeps the lowest priorities from starving. */
    private static final double MAX_WEIGHT_RATIO = 64;

    private static final double BURST_SECONDS = 0.05;

    /**
     * A compressed batch of messages should take at most this long on the link. The next constant is a minimum size,
     * because a small batch compresses poorly.
     */
    private static final double BATCH_SECONDS = 2;

    private static final long MIN_BATCH_BYTES = 16 << 10;

    /**
     * The same limits if another bridge has a higher priority, because its messages wait behind the batches that are in
     * flight.
     */
    private static final double YIELDING_BATCH_SECONDS = 0.2;

    private static final long MIN_YIELDING_BATCH_BYTES = 2 << 10;

    /** One connection; guarded by the link. */
    static final class Member {
        private final int priority;
        private final boolean autoWindow;
        private double weight;
        private boolean windowed;
        private boolean outranked;
        private boolean wantsWindow;
        private long inflightBytes;

        /** Whether more than the link's whole window is in flight, when that last began, and how long it lasted. */
        private boolean exceedsWindow;

        private long exceededAt;
        private long exceededFor;

        /**
         * Whether it has messages of a topic that had a subscriber before, but has had none since the connect. Set
         * without the lock.
         */
        volatile boolean awaitsSubscriber;

        /** Bytes sent that the rate cap has not covered yet. */
        private double debt;

        Member(int priority, boolean autoWindow) {
            this.priority = priority;
            this.autoWindow = autoWindow;
        }
    }

    /**
     * What a connection may do until its next update.
     *
     * @param creditBytes may be sent under the rate cap; the last message may exceed it
     * @param delivered the total of bytes acknowledged on the link
     * @param yields whether it must send nothing, even if it is idle
     */
    record Allowance(long windowBytes, long creditBytes, long delivered, boolean yields) {
        static final Allowance UNLIMITED = new Allowance(Long.MAX_VALUE, Long.MAX_VALUE, 0, false);
    }

    /**
     * A message that exceeded the window. It is acknowledged all at once, so a small message that was sent near its end
     * would measure a multiple of the link's rate, and a backlog would then flood the link.
     */
    private record LargeTransfer(long bytes, long sentAt, long acknowledgedAt) {

        static final LargeTransfer NONE = new LargeTransfer(0, 0, 0);

        /** The bytes that had crossed the link by this time; 0 unless the transfer was in flight then. */
        long bytesBefore(long time) {
            boolean wasInFlight = time - sentAt > 0 && acknowledgedAt - time > 0;
            return wasInFlight ? (long) ((double) bytes * (time - sentAt) / (acknowledgedAt - sentAt)) : 0;
        }
    }

    private final long maxBytesPerSecond;
    final RetainedQuota retained;
    private final List<Member> members = new ArrayList<>();
    private final WindowController controller = new WindowController();
    private LargeTransfer lastLarge = LargeTransfer.NONE;
    private long delivered;
    private long repaidAt;
    private volatile boolean managed;

    /** Both rates are 0 for no cap. */
    RemoteLink(long maxBytesPerSecond, int maxRetainedPerSecond) {
        retained = new RetainedQuota(maxRetainedPerSecond);
        this.maxBytesPerSecond = maxBytesPerSecond;
    }

    synchronized void add(Member member) {
        members.add(member);
        rank();
    }

    synchronized void remove(Member member) {
        members.remove(member);
        rank();
    }

    synchronized boolean isUnused() {
        return members.isEmpty();
    }

    synchronized boolean anyAwaitsSubscriber() {
        return members.stream().anyMatch(member -> member.awaitsSubscriber);
    }

    /** False if no setting asks for coordination, so that connections can skip the lock. */
    boolean isManaged() {
        return managed;
    }

    private void rank() {
        List<Integer> levels = members.stream()
                .map(member -> member.priority)
                .distinct()
                .sorted()
                .toList();
        for (Member member : members) {
            int level = levels.indexOf(member.priority);
            member.weight = Math.pow(WEIGHT_PER_LEVEL, level);
            member.outranked = level < levels.size() - 1;
            // With several priorities, all connections use the shared window. Fixed windows would fill the link's
            // queue, in which priorities have no effect.
            member.windowed = member.autoWindow || levels.size() > 1;
        }
        managed = maxBytesPerSecond > 0 || members.stream().anyMatch(member -> member.windowed);
    }

    /** The size up to which one packet neither delays other bridges nor risks a timeout. */
    synchronized long packetBytes(Member member) {
        double measured = member.outranked && !controller.isRateRecent() ? 0 : controller.bytesPerSecond();
        double rate = maxBytesPerSecond > 0 ? Math.min(measured, (double) maxBytesPerSecond) : measured;
        return member.outranked
                ? Math.max(MIN_YIELDING_BATCH_BYTES, (long) (rate * YIELDING_BATCH_SECONDS))
                : Math.max(MIN_BATCH_BYTES, (long) (rate * BATCH_SECONDS));
    }

    /** Records a batch of acknowledgements; the other arguments describe its last message. */
    synchronized void acknowledged(long bytes, long deliveredAtSend, long sentAt, long rtt, long now) {
        delivered += bytes;
        long sinceSend = delivered - deliveredAtSend - lastLarge.bytesBefore(sentAt);
        if (bytes > controller.windowBytes()) {
            lastLarge = new LargeTransfer(bytes, sentAt, now);
        }
        controller.acknowledged(Math.max(bytes, sinceSend), sentAt, rtt, now);
    }

    /** @param sentBytes since the last update */
    synchronized Allowance update(Member member, long inflightBytes, long sentBytes, boolean wantsWindow, long now) {
        member.inflightBytes = inflightBytes;
        member.wantsWindow = wantsWindow;
        long credit = Long.MAX_VALUE;
        if (maxBytesPerSecond > 0) {
            repay(now);
            member.debt += sentBytes;
            long senders = members.stream()
                    .filter(other -> other == member || other.debt > 0)
                    .count();
            credit = (long) Math.ceil(maxBytesPerSecond * BURST_SECONDS / senders - member.debt);
        }
        long window = member.windowed ? windowOf(member, now) : Long.MAX_VALUE;
        return new Allowance(window, credit, delivered, member.outranked && yields(member, now));
    }

    /**
     * After a message that exceeded the window, a connection lets the backlog of a higher priority go first. Otherwise
     * a series of pictures would take almost all of a link with a deep buffer. It waits at most as long as that message
     * took, so that a stalled connection cannot block it.
     */
    private boolean yields(Member member, long now) {
        boolean exceedsWindow = member.inflightBytes > controller.windowBytes();
        if (exceedsWindow && !member.exceedsWindow) {
            member.exceededAt = now;
        } else if (member.exceedsWindow) {
            member.exceededFor = now - member.exceededAt;
        }
        member.exceedsWindow = exceedsWindow;
        return member.exceededFor > 0
                && now - member.exceededAt < 2 * member.exceededFor
                && members.stream().anyMatch(other -> other.priority > member.priority && other.wantsWindow);
    }

    /** It runs twice in each round of sending, for up to hundreds of connections, so it uses no streams or lists. */
    private long windowOf(Member member, long now) {
        boolean isIdle = true;
        boolean isContested = false;
        for (Member other : members) {
            isIdle &= other.inflightBytes == 0;
            isContested |= other != member && other.wantsWindow;
        }
        if (isIdle) {
            controller.idle(now);
        }
        long window = controller.windowBytes();
        long used = 0;
        long uncontested = 0;
        for (Member other : members) {
            long bytes = other == member ? 0 : countedBytes(other, member, window);
            used += bytes;
            uncontested += other.wantsWindow ? 0 : bytes;
        }
        if (!isContested) {
            return window - used;
        }
        double share = shares(other -> other == member || other.wantsWindow).applyAsDouble(member);
        return Math.min((long) ((window - uncontested) * share), window - used);
    }

    /**
     * Returns the bytes in flight of another connection that reduce this one's window. Any connection can exceed its
     * share with one large message. That counts only if it has a higher priority, because it limits this one to one
     * message per round trip.
     */
    private static long countedBytes(Member other, Member member, long window) {
        boolean isLargeOfPeer = other.priority == member.priority && other.inflightBytes > window;
        return isLargeOfPeer || other.priority < member.priority ? 0 : other.inflightBytes;
    }

    /**
     * Pays off the members' {@link Member#debt debts} with the bytes that the rate cap has allowed since the last call.
     * The share that one member does not need goes to the others.
     */
    private void repay(long now) {
        List<Member> debtors = new ArrayList<>(members);
        debtors.removeIf(member -> member.debt <= 0);
        if (!debtors.isEmpty() && now - repaidAt <= 0) {
            return;
        }
        double budget = (now - repaidAt) / SECOND * maxBytesPerSecond;
        repaidAt = now;
        do {
            ToDoubleFunction<Member> shares = shares(member -> member.debt > 0);
            double offered = budget;
            for (Member debtor : debtors) {
                double paid = Math.min(debtor.debt, offered * shares.applyAsDouble(debtor));
                debtor.debt -= paid;
                budget -= paid;
            }
        } while (debtors.removeIf(member -> member.debt <= 0));
    }

    private ToDoubleFunction<Member> shares(Predicate<Member> contends) {
        double heaviest = 0;
        for (Member member : members) {
            heaviest = Math.max(heaviest, contends.test(member) ? member.weight : 0);
        }
        double floor = heaviest / MAX_WEIGHT_RATIO;
        double sum = 0;
        for (Member member : members) {
            sum += contends.test(member) ? Math.max(floor, member.weight) : 0;
        }
        double total = sum;
        return member -> Math.max(floor, member.weight) / total;
    }
}
