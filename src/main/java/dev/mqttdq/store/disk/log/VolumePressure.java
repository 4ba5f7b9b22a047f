package dev.mqttdq.store.disk.log;

import dev.mqttdq.store.PartitionSettings.Growth;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides a volume among its logs. Each log with an automatic limit has a <em>floor</em>, below which it drops nothing.
 * When the volume is nearly full, whoever has filled it, the logs above their floor <em>give way</em> by dropping their
 * oldest messages: dead letters first, then the queues of disabled bridges, then the largest backlog. They drop one
 * segment at a time, and the volume is measured again in between, so that no more is dropped than necessary; see also
 * {@link UnfreedSpace}. Thread-safe.
 */
final class VolumePressure {

    private static final Logger log = LoggerFactory.getLogger(VolumePressure.class);

    /** Logs give way while less than this fraction of the volume is free. */
    private static final int SHORTAGE_DIVISOR = 20;

    /** The floor of a backlog is at least this fraction of the free space. */
    private static final int BACKLOG_FLOOR_DIVISOR = 10;

    private static final int DEAD_LETTER_FLOOR_DIVISOR = 20;

    /** A refused write counts for this long, which exceeds the pause between its retries. */
    private static final long REFUSAL_MILLIS = Duration.ofMinutes(1).toMillis();

    /** If the log that gives way makes no progress for this long, the next one takes over. */
    private static final long TURN_MILLIS = Duration.ofSeconds(5).toMillis();

    /**
     * What a log reports of itself.
     *
     * @param guaranteedBytes its floor on a volume that is large enough, but has little room
     * @param oldestBytes the part of {@code bytes} in its oldest segment; 0 if the log must not drop
     */
    record Usage(Growth growth, long guaranteedBytes, long bytes, long oldestBytes) {

        static final Usage NONE = new Usage(Growth.NONE, 0, 0, 0);

        /**
         * Whether the log can drop its oldest segment and stay at or above the floor. Only deleting a whole segment
         * frees space, and the newest always stays.
         */
        boolean canShrinkTo(long floorBytes) {
            return oldestBytes > 0 && bytes - oldestBytes >= Math.max(1, floorBytes);
        }
    }

    private final InstantSource clock;
    private final long maxFloorBytes;
    private final List<Member> members = new ArrayList<>();

    private final UnfreedSpace unfreed;

    /** The directory of the last log whose deleted segment was not freed at once. */
    private String unfreedAt = "";

    private volatile @Nullable String warning;

    private long refusedAtMillis;
    private long refusedBytes;
    private boolean quota;

    /**
     * Whether no segment has been dropped since the last refused write. Under a quota, the missing space cannot be
     * measured, so each refused write drops one segment.
     */
    private boolean unanswered;

    /** @param maxFloorBytes lets a test exceed a floor with few messages */
    VolumePressure(InstantSource clock, long maxFloorBytes) {
        this.clock = clock;
        this.maxFloorBytes = maxFloorBytes;
        unfreed = new UnfreedSpace(clock);
    }

    /** One open log. Guarded by its volume. */
    static final class Member {
        private Usage usage = Usage.NONE;
        private boolean givingWay;
        private long progressedAtMillis;
    }

    synchronized Member join() {
        Member member = new Member();
        members.add(member);
        return member;
    }

    synchronized void leave(Member member) {
        members.remove(member);
    }

    synchronized void update(Member member, Usage usage) {
        if (member.givingWay && usage.bytes() < member.usage.bytes()) {
            member.progressedAtMillis = clock.millis();
        }
        member.usage = usage;
    }

    /** @param despiteFreeSpace whether the volume reported enough free space, which indicates a quota */
    synchronized void writeRefused(long bytes, boolean despiteFreeSpace) {
        refusedBytes = wasWriteRefused() ? Math.max(refusedBytes, bytes) : bytes;
        refusedAtMillis = clock.millis();
        quota = despiteFreeSpace;
        unanswered = true;
    }

    synchronized boolean hasQuota() {
        return quota && wasWriteRefused();
    }

    private boolean wasWriteRefused() {
        return isRecent(refusedAtMillis, REFUSAL_MILLIS);
    }

    /** A log has deleted segments to make room, and the volume does not show it yet. */
    synchronized void notFreedYet(long deletedBytes, VolumeSpace after, String directory) {
        unfreed.add(deletedBytes, after);
        unfreedAt = directory;
    }

    /**
     * Returns the space on which the limits are based. It counts deleted segments as already freed, and reports no free
     * space while a quota refuses writes.
     */
    synchronized VolumeSpace effective(VolumeSpace measured) {
        unfreed.measured(measured);
        if (!unfreed.isOverdue()) {
            warning = null;
        } else if (warning == null) {
            warning = "deleting the oldest messages in " + unfreedAt + " has freed no space within a minute, so no more"
                    + " are dropped, and storing stops when the volume is full; delete the volume's snapshots, or free"
                    + " other space";
            log.warn("The volume is nearly full: {}", warning);
        }
        return hasQuota() ? measured.exhausted() : measured.plusFree(unfreed.expectedBytes());
    }

    /** Null unless dropping has stopped because it frees no space. Does not block. */
    @Nullable
    String warning() {
        return warning;
    }

    synchronized long floorBytes(Member member, VolumeSpace space) {
        return floorBytes(member.usage, space, shareBytes(space));
    }

    private long floorBytes(Usage usage, VolumeSpace space, long shareBytes) {
        long floor;
        if (usage.growth() == Growth.DEAD_LETTERS) {
            floor = Math.max(space.freeBytes() / DEAD_LETTER_FLOOR_DIVISOR, usage.guaranteedBytes());
        } else {
            long ofVolume = Math.min(usage.guaranteedBytes(), shareBytes);
            floor = Math.max(space.freeBytes() / BACKLOG_FLOOR_DIVISOR, ofVolume);
        }
        return Math.min(maxFloorBytes, floor);
    }

    /**
     * Returns the share of one large log if three quarters of the volume are divided equally. What a smaller log does
     * not use goes to the larger ones, so the share is raised until no further log falls below it. Every log calls this
     * each second, which is why it neither sorts nor allocates.
     */
    private long shareBytes(VolumeSpace space) {
        if (space.totalBytes() == 0) {
            return Long.MAX_VALUE;
        }
        long share = 0;
        while (true) {
            long left = space.totalBytes() - space.totalBytes() / VolumeSpace.KEPT_FREE_DIVISOR;
            long largest = 0;
            int largeLogs = 0;
            for (Member member : members) {
                long bytes = member.usage.bytes();
                if (member.usage.growth() == Growth.SET_ASIDE) {
                    continue;
                }
                largest = Math.max(largest, bytes);
                if (bytes < share) {
                    left -= bytes;
                } else {
                    largeLogs++;
                }
            }
            if (largeLogs == 0) {
                return left + largest;
            }
            if (left / largeLogs <= share) {
                return share;
            }
            share = left / largeLogs;
        }
    }

    /** Whether a backlog will soon depend on the free space to grow. */
    synchronized boolean hasBacklogNearFloor(VolumeSpace space) {
        long share = shareBytes(space);
        return members.stream()
                .map(member -> member.usage)
                .filter(usage -> usage.growth() == Growth.BACKLOG)
                .anyMatch(usage -> usage.bytes() > floorBytes(usage, space, share) / 4 * 3);
    }

    /** The space that dead letters hold above their floors. A backlog may count on it, because they shrink first. */
    synchronized long yieldingBytes(VolumeSpace space) {
        long share = shareBytes(space);
        return members.stream()
                .map(member -> member.usage)
                .filter(usage -> usage.growth() == Growth.DEAD_LETTERS)
                .mapToLong(usage -> Math.max(0, usage.bytes() - floorBytes(usage, space, share)))
                .sum();
    }

    /** Whether this log must drop its oldest segment now. If so, the others wait until {@link #gaveWay}. */
    synchronized boolean beginGivingWay(Member member, VolumeSpace space) {
        if (!isShort(space) || isAnyGivingWay() || unfreed.isOverdue()) {
            return false;
        }
        if (next(space).filter(member::equals).isEmpty()) {
            return false;
        }
        member.givingWay = true;
        member.progressedAtMillis = clock.millis();
        unanswered = false;
        return true;
    }

    /** Records that the log has deleted its segment, so that the next one can give way. */
    synchronized void gaveWay(Member member) {
        member.givingWay = false;
    }

    private boolean isAnyGivingWay() {
        return members.stream().anyMatch(one -> one.givingWay && isRecent(one.progressedAtMillis, TURN_MILLIS));
    }

    private boolean isShort(VolumeSpace space) {
        if (hasQuota()) {
            return unanswered && unfreed.expectedBytes() == 0;
        }
        // A failed measurement reports neither a size nor free space, and must not drop anything.
        return space.totalBytes() > 0 && (space.freeBytesAbove(SHORTAGE_DIVISOR) < 0 || endangersWrites(space));
    }

    /**
     * Whether {@link Headroom} is about to refuse writes. On a volume below 2 GB, that happens while more than a
     * twentieth is still free.
     */
    private boolean endangersWrites(VolumeSpace space) {
        long refused = wasWriteRefused() ? refusedBytes : 0;
        long margin = Math.max(space.reserveBytes(), refused);
        return space.freeBytes() < Headroom.unrestrictedBytes(space.reserveBytes()) + margin;
    }

    private Optional<Member> next(VolumeSpace space) {
        long share = shareBytes(space);
        Optional<Member> backlog = largestAboveFloor(Growth.BACKLOG, space, share);
        // The queue of a disabled bridge loses messages only if other messages would otherwise be dropped or refused.
        boolean isNeeded = backlog.isPresent() || (wasWriteRefused() && endangersWrites(space));
        Optional<Member> setAside =
                isNeeded ? largest(Growth.SET_ASIDE, usage -> usage.canShrinkTo(0)) : Optional.empty();
        return largestAboveFloor(Growth.DEAD_LETTERS, space, share)
                .or(() -> setAside)
                .or(() -> backlog);
    }

    private Optional<Member> largestAboveFloor(Growth growth, VolumeSpace space, long shareBytes) {
        return largest(growth, usage -> usage.canShrinkTo(floorBytes(usage, space, shareBytes)));
    }

    private Optional<Member> largest(Growth growth, Predicate<Usage> canShrink) {
        return members.stream()
                .filter(member -> !member.givingWay && member.usage.growth() == growth)
                .filter(member -> canShrink.test(member.usage))
                .max(Comparator.comparingLong(member -> member.usage.bytes()));
    }

    private boolean isRecent(long millis, long spanMillis) {
        return Math.abs(clock.millis() - millis) < spanMillis;
    }
}
