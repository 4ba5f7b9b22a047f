package dev.mqttdq.store.catalog;

import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.ClockOverlaps.Overlap;
import dev.mqttdq.store.catalog.ClockSetbacks.Setback;
import dev.mqttdq.version.BuildInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * The clock that stamps messages with their arrival time, and from which their ages are computed. It follows the system
 * clock, called the wall clock here, but leaves out the steps that it observes while the service runs. A <i>run</i> is
 * one execution of the service. The downtime between two runs counts towards a message's age, unless the wall clock
 * cannot have been right. Thread-safe.
 *
 * <ul>
 *   <li>A message has a <i>proven</i> age, which no step increases, and a <i>presumed</i> age. A step adds to the
 *       presumed age of the messages of earlier runs. It does not add to their proven age, because those runs may have
 *       had the same wrong clock.
 *   <li>A wall clock that is before the build's date or the last known time is probably wrong. If it catches up during
 *       a downtime, that downtime does not count for the messages that were stamped under the wrong clock.
 *   <li>A stamp that was made under a right wall clock keeps its {@linkplain #originalTime time}, whatever the wall
 *       clock shows when later runs start.
 * </ul>
 */
public final class MessageClock implements AgeClock, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MessageClock.class);

    private static final String KEY = "clock.properties";
    private static final int VERSION = 4;

    /**
     * The smallest difference between the wall clock and the monotonic clock that counts as a step. Smaller ones are
     * measurement noise.
     */
    private static final long STEP_MILLIS = 2_000;

    private static final int READ_ATTEMPTS = 3;

    /** The clock is saved only this often, because each save writes about 50 KB to the storage device. */
    private static final long SAVE_INTERVAL_MILLIS = Duration.ofHours(1).toMillis();

    /**
     * The margin that is added to a file's modification time. A power failure can undo the last updates of that time,
     * although the file's data is durable.
     */
    private static final long FILE_TIME_MARGIN_MILLIS = Duration.ofMinutes(1).toMillis();

    /** With shared storage, the downtime of a bridge is about the time that another instance needs to take it over. */
    private static final Duration FAILOVER = Duration.ofSeconds(10);

    private static final Duration MAX_DOWNTIME = Duration.ofDays(365);

    private final InstantSource messageClock;
    private final LongSupplier nanoTime;
    private final @Nullable Catalog catalog;
    private final long buildMillis;
    private final Duration downtime;

    /**
     * The lowest stamp that a step in this run leaves unchanged. It is the first stamp of this run or, once a step has
     * corrected a wrong clock, the first stamp that was made under that clock.
     */
    private long firstStamp;

    private volatile Alignment alignment;

    private final ClockSetbacks setbacks;

    /** Changes only in the constructor. */
    private ClockOverlaps overlaps = ClockOverlaps.NONE;

    /** Whether the wall clock of this run is before the build's date, or began before the end of the previous run. */
    private boolean behind;

    /**
     * Like {@link #behind}, but also set on weaker evidence. It is only reported, and must not affect any message's
     * age.
     */
    private volatile boolean seemsBehind;

    private long saveAt;

    /**
     * How this clock relates to the other clocks at present.
     *
     * @param skew wall clock minus monotonic clock
     * @param offset this clock minus wall clock
     * @param corrections the shifts that turn a stamp into its presumed time
     * @param downtimes the part of the corrections that does not come from steps
     * @param setbacks a copy of the setbacks that have not been made up for, for readers without the lock
     */
    private record Alignment(
            long skew, long offset, StampCorrections corrections, StampCorrections downtimes, List<Setback> setbacks) {

        /**
         * The offset that converts this stamp to wall time. If the wall clock was set back after the stamp, that is the
         * offset before the first such setback; otherwise it is the present offset.
         */
        long offsetAt(long stamp) {
            for (Setback setback : setbacks) {
                if (stamp < setback.firstStamp()) {
                    return setback.offset();
                }
            }
            return offset;
        }
    }

    public MessageClock(InstantSource messageClock, LongSupplier nanoTime, Catalog catalog) {
        this(messageClock, nanoTime, catalog, BuildInfo.TIME, limit -> 0);
    }

    /** @param lastWrite gives the wall time of the newest write to the store before a limit; 0 if there is none */
    public MessageClock(
            InstantSource messageClock,
            LongSupplier nanoTime,
            Catalog catalog,
            Instant buildTime,
            LongUnaryOperator lastWrite) {
        this.messageClock = messageClock;
        this.nanoTime = nanoTime;
        this.catalog = catalog;
        buildMillis = buildTime.toEpochMilli();
        Properties stored = load(catalog);
        setbacks = value(catalog, stored, "setbacks", "", ClockSetbacks::parse);
        long offset = number(catalog, stored, "offset");
        StampCorrections corrections = value(catalog, stored, "corrections", "", StampCorrections::parse);
        // Version 2 of the file does not distinguish steps from downtimes, so its forward corrections are taken as
        // downtimes.
        StampCorrections downtimes =
                value(catalog, stored, "downtimes", corrections.onlyForward().format(), StampCorrections::parse);
        overlaps = value(catalog, stored, "overlaps", "", ClockOverlaps::parse);
        alignment = align(measureSkew(), offset, corrections, downtimes);

        long wall = messageClock.millis();
        boolean hadSetbacks = false;
        behind = wall < buildMillis;
        if (stored.containsKey("reached")) {
            long reached = number(catalog, stored, "reached");
            boolean wasWrong = stored.containsKey("implausible") || reached - offset < buildMillis;
            if (wasWrong && setbacks.isEmpty()) {
                // Version 1 of the file does not record the first wrong stamp, so all its stamps count as wrong.
                setbacks.add(number(catalog, stored, "implausible"), offset);
            }
            hadSetbacks = !setbacks.isEmpty();
            alignment = resume(alignment, reached, wall, wasWrong);
        } else if (behind) {
            setbacks.add(wall + offset, offset);
            alignment = align(alignment.skew(), offset, corrections, downtimes);
        }
        firstStamp = wall + alignment.offset();
        boolean overlapped =
                stored.containsKey("reached") && skipOverlap(number(catalog, stored, "reached"), offset, lastWrite);
        downtime = measureDowntime(wall, number(catalog, stored, "reached") - offset, lastWrite);
        boolean beforeSetback = setbacks.all().stream()
                .anyMatch(setback -> wall + STEP_MILLIS < setback.firstStamp() - setback.offset());
        seemsBehind = behind || overlapped || beforeSetback;
        if (behind) {
            log.warn(
                    "The system clock ({}) is behind the build date or the previous run; the downtime does not count towards message age",
                    Instant.ofEpochMilli(wall));
        }
        if (behind || hadSetbacks || overlapped) {
            save();
            // Make the first poll save again. Otherwise, after a crash, the next run could begin with the same stamp as
            // this one.
            saveAt = 0;
        }
    }

    /**
     * The time since the previous run last saved the clock or wrote to the store.
     *
     * @param savedAt the wall time at which the previous run last saved the clock; 0 if it never did
     */
    private static Duration measureDowntime(long wall, long savedAt, LongUnaryOperator lastWrite) {
        long lastActive = Math.max(savedAt, lastWrite.applyAsLong(Long.MAX_VALUE));
        long millis = lastActive <= 0 ? 0 : Math.max(0, wall - lastActive);
        return Duration.ofMillis(Math.min(millis, MAX_DOWNTIME.toMillis()));
    }

    @Override
    public Duration downtime() {
        return downtime;
    }

    private Alignment align(long skew, long offset, StampCorrections corrections, StampCorrections downtimes) {
        return new Alignment(skew, offset, corrections, downtimes, setbacks.all());
    }

    /**
     * Moves this clock past the stamps that the previous run made after its last save, if this run would otherwise
     * repeat them. See {@link ClockOverlaps}.
     *
     * @return whether it skipped any
     */
    private boolean skipOverlap(long reached, long previousOffset, LongUnaryOperator lastWrite) {
        long nextSave = reached + SAVE_INTERVAL_MILLIS + FILE_TIME_MARGIN_MILLIS;
        long writtenAt = firstStamp < nextSave ? lastWrite.applyAsLong(nextSave - previousOffset) : 0;
        long lastStamp = writtenAt + previousOffset;
        if (writtenAt == 0 || lastStamp < firstStamp) {
            return false;
        }
        long skip = lastStamp + FILE_TIME_MARGIN_MILLIS - firstStamp;
        overlaps = overlaps.plus(firstStamp, firstStamp + skip);
        firstStamp += skip;
        setbacks.renumber(skip);
        Alignment before = alignment;
        alignment = align(
                before.skew(),
                before.offset() + skip,
                before.corrections().renumbered(skip),
                before.downtimes().renumbered(skip));
        return true;
    }

    /** Decides how much of the time since the previous run counts as age. */
    private Alignment resume(Alignment previous, long reached, long wall, boolean wasWrong) {
        long withoutDowntime = reached - wall;
        if (!wasWrong && (behind || withoutDowntime > previous.offset() + STEP_MILLIS)) {
            behind = true;
            setbacks.add(reached, previous.offset());
        }
        Setback recovered = behind ? null : setbacks.recover(withoutDowntime - STEP_MILLIS);
        if (recovered == null) {
            long offset = behind || wasWrong ? withoutDowntime : Math.max(previous.offset(), withoutDowntime);
            return align(previous.skew(), offset, previous.corrections(), previous.downtimes());
        }
        log.info(
                "The system clock was wrong in the previous run; the downtime does not count towards the age of its messages");
        long now = Math.max(reached, wall + recovered.offset());
        return align(
                previous.skew(),
                now - wall,
                previous.corrections().withoutDowntime(recovered.firstStamp(), reached, now),
                previous.downtimes().withoutDowntime(recovered.firstStamp(), reached, now));
    }

    /**
     * Creates a clock that is the plain wall clock, for shared storage. Instances that share messages need one time
     * base, so none of them can compensate for the steps of its own clock.
     */
    public MessageClock(InstantSource messageClock) {
        this.messageClock = messageClock;
        nanoTime = () -> TimeUnit.MILLISECONDS.toNanos(messageClock.millis());
        catalog = null;
        buildMillis = 0;
        downtime = FAILOVER;
        setbacks = new ClockSetbacks();
        alignment = align(0, 0, StampCorrections.NONE, StampCorrections.NONE);
    }

    /**
     * Reads the saved state. If the file stays unreadable, the clock starts without it, because that must not stop all
     * bridges.
     */
    private static Properties load(Catalog catalog) {
        for (int attempt = 1; ; attempt++) {
            try {
                return VersionedProperties.read(catalog, KEY, VERSION).properties();
            } catch (StorageException e) {
                if (e.kind() == StorageException.Kind.NEWER) {
                    throw e;
                }
                if (attempt == READ_ATTEMPTS) {
                    log.error(
                            "{}; replacing it, so message ages include earlier steps of the system clock",
                            e.getMessage());
                    return new Properties();
                }
            }
        }
    }

    private static long number(Catalog catalog, Properties stored, String name) {
        return value(catalog, stored, name, "0", Long::parseLong);
    }

    private static <T> T value(
            Catalog catalog, Properties stored, String name, String absent, Function<String, T> parser) {
        try {
            return parser.apply(stored.getProperty(name, absent));
        } catch (NumberFormatException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    catalog.locate(KEY) + " has an invalid " + name + "; restore or delete the file",
                    e);
        }
    }

    @Override
    public long millis() {
        while (true) {
            Alignment current = alignment;
            long wall = messageClock.millis();
            if (Math.abs(wall - monotonicMillis() - current.skew()) < STEP_MILLIS) {
                return wall + current.offset();
            }
            realign();
        }
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }

    @Override
    public long corrected(long stamp) {
        Alignment current = alignment;
        // Use the later of the two times, which gives the smaller age. A forward step then adds nothing to the age. A
        // backward step reduces it, because it shows that the downtime before this run may have been counted too long.
        long renumbered = overlaps.renumbered(stamp);
        return Math.max(
                current.downtimes().apply(renumbered), current.corrections().apply(renumbered));
    }

    @Override
    public long presumed(long stamp) {
        return alignment.corrections().apply(overlaps.renumbered(stamp));
    }

    /** Converts a stored message for a store that uses the plain wall clock. It keeps its proven age. */
    public ApplicationMessage inWallTime(ApplicationMessage message) {
        ApplicationMessage corrected = message.correctedBy(this);
        return corrected.withArrival(corrected.arrivedAtMillis() - alignment.offset());
    }

    /**
     * Converts a stamp to the time that it has by the present system clock. Only a step or a setback of that clock
     * changes the result.
     */
    public Instant toWallTime(long stamp) {
        Alignment current = alignment;
        return Instant.ofEpochMilli(withCorrectionsOfItsRun(stamp, current) - current.offset());
    }

    @Override
    public long originalTime(long stamp) {
        Alignment current = alignment;
        long offset = current.offsetAt(overlaps.renumbered(overlaps.beforeOverlap(stamp)));
        return withCorrectionsOfItsRun(stamp, current) - offset;
    }

    private long withCorrectionsOfItsRun(long stamp, Alignment current) {
        long earlier = overlaps.beforeOverlap(stamp);
        return current.corrections().apply(overlaps.renumbered(earlier)) + (stamp - earlier);
    }

    @Override
    public boolean isBehind() {
        return seemsBehind;
    }

    /** Reverses {@link #toWallTime}. If this wall time occurred in two runs, the stamp of the later run is returned. */
    public long toStamp(Instant wallTime) {
        Alignment current = alignment;
        long time = Math.addExact(wallTime.toEpochMilli(), current.offset());
        long reach = current.corrections().reach() + overlaps.length();
        long low = Math.subtractExact(time, reach);
        long high = Math.addExact(time, reach);
        for (Overlap overlap : overlaps.all()) {
            if (withCorrectionsOfItsRun(overlap.to(), current) <= time) {
                low = Math.max(low, overlap.to());
            }
        }
        while (low < high) {
            long middle = low + (high - low) / 2;
            if (withCorrectionsOfItsRun(middle, current) >= time) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private synchronized void realign() {
        Alignment before = alignment;
        long skew = measureSkew();
        long step = skew - before.skew();
        if (Math.abs(step) >= STEP_MILLIS / 2) {
            long offset = before.offset() - step;
            StampCorrections corrections = correctionsAfterStep(before, offset);
            alignment = align(skew, offset, corrections, before.downtimes());
            seemsBehind = behind;
            log.warn(
                    "The system clock stepped by {} s; the step counts only towards the Message Expiry of messages from before the start",
                    step / 1000);
            save();
        }
    }

    private StampCorrections correctionsAfterStep(Alignment before, long offset) {
        long wall = messageClock.millis();
        if (wall < buildMillis) {
            if (!behind) {
                setbacks.add(wall + offset, before.offset());
            }
            behind = true;
            return before.corrections();
        }
        Setback corrected = setbacks.recover(offset - STEP_MILLIS);
        if (corrected == null) {
            corrected = behind ? setbacks.latest() : new Setback(firstStamp, before.offset());
        }
        // Forget the remaining setbacks, because a clock that was just set is more credible than any earlier one.
        setbacks.clear();
        behind = false;
        firstStamp = Math.min(firstStamp, corrected.firstStamp());
        return before.corrections().plus(firstStamp, offset - corrected.offset());
    }

    /**
     * Measures wall clock minus monotonic clock. It retries if the thread was paused between the two readings, because
     * that would look like a step.
     */
    private long measureSkew() {
        while (true) {
            long before = monotonicMillis();
            long wall = messageClock.millis();
            if (monotonicMillis() - before < STEP_MILLIS / 10) {
                return wall - before;
            }
        }
    }

    private long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }

    /**
     * Reads the clock every second, so that a step is noticed even while no messages flow, and saves it when that is
     * due.
     */
    @Scheduled(fixedDelay = 1_000)
    synchronized void poll() {
        if (millis() >= saveAt) {
            save();
        }
    }

    private synchronized void save() {
        if (catalog == null) {
            return;
        }
        long now = millis();
        Properties state = new Properties();
        state.setProperty("offset", Long.toString(alignment.offset()));
        state.setProperty("reached", Long.toString(now));
        state.setProperty("setbacks", setbacks.format());
        state.setProperty("corrections", alignment.corrections().format());
        state.setProperty("downtimes", alignment.downtimes().format());
        state.setProperty("overlaps", overlaps.format());
        saveAt = now + SAVE_INTERVAL_MILLIS;
        try {
            new VersionedProperties(VERSION, state).write(catalog, KEY);
        } catch (StorageException e) {
            log.warn("Cannot save the clock offset: {}; retrying in an hour", e.getMessage());
        }
    }

    @Override
    public void close() {
        save();
    }
}
