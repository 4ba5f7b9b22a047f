package dev.mqttdq.store.catalog;

import dev.mqttdq.message.AgeClock;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.version.BuildInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * The time base of message ages: the wall clock without the steps observed while running. Downtime counts as age,
 * unless the wall clock cannot have been right. Thread-safe.
 *
 * <ul>
 *   <li>A step belongs to the messages stamped since the start, which keep their age. Earlier messages keep their
 *       wall-clock time.
 *   <li>A wall clock before the build's date or the last known time is wrong. The messages that it stamps age only
 *       while the service runs, until the wall clock is plausible.
 * </ul>
 */
public final class MessageClock implements AgeClock, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MessageClock.class);

    private static final String KEY = "clock.properties";
    private static final int VERSION = 2;

    /** Earlier releases can read a file that needs no newer key. */
    private static final int VERSION_WITHOUT_CORRECTIONS = 1;

    /** Smaller differences between the two clocks are measurement noise. */
    private static final long STEP_MILLIS = 2_000;

    private static final int READ_ATTEMPTS = 3;

    /** Each save writes about 50 KB to the device. */
    private static final long SAVE_INTERVAL_MILLIS = Duration.ofHours(1).toMillis();

    private final InstantSource wallClock;
    private final LongSupplier nanoTime;
    private final @Nullable Catalog catalog;
    private final long buildMillis;

    /** The first stamp that a step of the wall clock belongs to. */
    private final long firstStamp;

    private volatile Alignment alignment;

    /** Whether the stamps from {@link #firstStamp} come from a wall clock that cannot be right. */
    private boolean implausible;

    private long storedOffset;
    private long saveAt;

    /**
     * @param skew wall clock minus monotonic clock
     * @param offset this clock minus wall clock
     */
    private record Alignment(long skew, long offset, StampCorrections corrections) {}

    public MessageClock(InstantSource wallClock, LongSupplier nanoTime, Catalog catalog) {
        this(wallClock, nanoTime, catalog, BuildInfo.TIME);
    }

    public MessageClock(InstantSource wallClock, LongSupplier nanoTime, Catalog catalog, Instant buildTime) {
        this.wallClock = wallClock;
        this.nanoTime = nanoTime;
        this.catalog = catalog;
        buildMillis = buildTime.toEpochMilli();
        Properties stored = load(catalog);
        storedOffset = number(catalog, stored, "offset");
        long reached = number(catalog, stored, "reached");
        StampCorrections corrections = value(catalog, stored, "corrections", "", StampCorrections::parse);
        boolean known = stored.containsKey("reached");
        // Earlier releases did not record the first implausible stamp, so all their stamps count as implausible.
        boolean wasImplausible = stored.containsKey("implausible") || (known && reached - storedOffset < buildMillis);
        long firstImplausible = number(catalog, stored, "implausible");

        long wall = wallClock.millis();
        implausible = wall < buildMillis || (known && wall + storedOffset < reached - STEP_MILLIS);
        // After a boot in the past, continue from the last known time. This is stored only if a step confirms it.
        long offset = known && implausible ? reached - wall : Math.max(storedOffset, reached - wall);
        long now = wall + offset;
        firstStamp = wasImplausible && implausible ? firstImplausible : now;
        if (wasImplausible && !implausible) {
            corrections = corrections.plus(now, now - reached).plus(firstImplausible, reached - now);
            log.info(
                    "The system clock was wrong in the previous run; the downtime does not count towards the age of its messages");
        } else if (implausible) {
            log.warn(
                    "The system clock is behind ({}); downtime does not count towards message age until it is set",
                    Instant.ofEpochMilli(wall));
        }
        alignment = new Alignment(measureSkew(), offset, corrections);
        if (implausible || wasImplausible) {
            save();
        }
    }

    /** The plain wall clock. Instances that share messages need one time base, so none can compensate its own steps. */
    public MessageClock(InstantSource wallClock) {
        this.wallClock = wallClock;
        nanoTime = () -> TimeUnit.MILLISECONDS.toNanos(wallClock.millis());
        catalog = null;
        buildMillis = 0;
        firstStamp = 0;
        alignment = new Alignment(0, 0, StampCorrections.NONE);
    }

    /** An unreadable file must not stop all bridges. */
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
            long wall = wallClock.millis();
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
        return alignment.corrections().apply(stamp);
    }

    /** Converts a stamp for display. */
    public Instant toWallTime(long stamp) {
        Alignment current = alignment;
        return Instant.ofEpochMilli(current.corrections().apply(stamp) - current.offset());
    }

    /** Reverses {@link #toWallTime}. */
    public long toStamp(Instant wallTime) {
        Alignment current = alignment;
        return current.corrections().firstStampAt(Math.addExact(wallTime.toEpochMilli(), current.offset()));
    }

    private synchronized void realign() {
        Alignment before = alignment;
        long skew = measureSkew();
        long step = skew - before.skew();
        if (Math.abs(step) >= STEP_MILLIS / 2) {
            long offset = before.offset() - step;
            alignment = new Alignment(skew, offset, before.corrections().plus(firstStamp, offset - storedOffset));
            storedOffset = offset;
            implausible = wallClock.millis() < buildMillis;
            log.warn(
                    "The system clock stepped by {} s; the step does not count towards the age of messages received since the start",
                    step / 1000);
            save();
        }
    }

    /** Retries if the thread was paused between the readings, which would look like a step. */
    private long measureSkew() {
        while (true) {
            long before = monotonicMillis();
            long wall = wallClock.millis();
            if (monotonicMillis() - before < STEP_MILLIS / 10) {
                return wall - before;
            }
        }
    }

    private long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }

    /** Observes steps while no messages flow. */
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
        state.setProperty("offset", Long.toString(storedOffset));
        state.setProperty("reached", Long.toString(now));
        if (implausible) {
            state.setProperty("implausible", Long.toString(firstStamp));
        }
        String corrections = alignment.corrections().format();
        if (!corrections.isEmpty()) {
            state.setProperty("corrections", corrections);
        }
        int version = implausible || !corrections.isEmpty() ? VERSION : VERSION_WITHOUT_CORRECTIONS;
        saveAt = now + SAVE_INTERVAL_MILLIS;
        try {
            new VersionedProperties(version, state).write(catalog, KEY);
        } catch (StorageException e) {
            log.warn("Cannot save the clock offset: {}; retrying in an hour", e.getMessage());
        }
    }

    @Override
    public void close() {
        save();
    }
}
