package dev.mqttdq.store.index;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.OrderKey;
import dev.mqttdq.store.Append;
import dev.mqttdq.store.BacklogExpiry;
import dev.mqttdq.store.Overtaking;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.engine.OffsetBitmap;
import dev.mqttdq.store.engine.SettledOffsets;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What a partition knows about a bridge's backlog: when its messages expire, and which go ahead of the others. It sees
 * each message once. Those that are stored after it has caught up are not read for it, so an outage usually costs no
 * further reading, and a reconnect never does. Not thread-safe; owned by the partition's thread.
 */
public final class BacklogScan {

    private static final long NONE = Long.MAX_VALUE;

    /** A new message that has waited this long, or up to twice that, joins the history. Later ones are more current. */
    private static final long FRESH_MILLIS = 5_000;

    /** Messages that do not go ahead leave gaps between the settled ones, and those take memory. */
    private static final int MAX_GAPS = MemoryBudget.OF_PROCESS.settlementGaps() / 2;

    private static final int MAX_RARE_AT_ONCE = 1_000;
    private static final int QUEUED_PER_RARE = 10;

    /** Leaves a receiver of batches room to remember as many new messages. */
    private static final int MAX_RARE_SENT_TWICE = 250;

    /** Sending them twice then adds at most a twentieth to the drain. */
    private static final int QUEUED_PER_SENT_TWICE = 20;

    private final SettledOffsets settled;
    private final InstantSource clock;
    private final IndexBudget budget;
    private ExpiryForecast expiry = new ExpiryForecast();
    private RareTopics rareTopics;

    /**
     * The messages of rare topics, and the new ones that have been dispatched. They go ahead until they are settled.
     */
    private final OffsetBitmap chosen = new OffsetBitmap();

    /**
     * The new messages that have not been dispatched, and go before all others: with {@link Overtaking#newMessages},
     * or as the only one of a rare topic.
     */
    private final OffsetBitmap fresh = new OffsetBitmap();

    private Overtaking overtaking = Overtaking.NONE;
    private long maxAgeMillis = Long.MAX_VALUE;

    /** All unsettled messages before it have been seen. */
    private long nextOffset;

    /** No chosen message before it is due. */
    private long dueFrom;

    private long markedOffset;
    private long markedAtMillis;

    public BacklogScan(SettledOffsets settled, InstantSource clock, IndexBudget budget) {
        this.settled = settled;
        this.clock = clock;
        this.budget = budget;
        rareTopics = new RareTopics(settled, budget, this::choose);
        nextOffset = settled.low();
    }

    private void choose(long offset) {
        chosen.add(offset);
        dueFrom = Math.min(dueFrom, offset);
    }

    public long nextOffset() {
        return nextOffset;
    }

    /** @param page the next unsettled messages from {@link #nextOffset} on; empty if there are none */
    public void read(List<StoredMessage> page, long endOffset) {
        long nowMillis = clock.millis();
        page.forEach(stored -> add(stored.offset(), stored.message(), nowMillis));
        if (page.isEmpty()) {
            nextOffset = endOffset;
        }
        if (nextOffset == endOffset && overtaking.rareTopics()) {
            rareTopics.beginChoosing(maxRare(endOffset - settled.low()));
        }
    }

    /** If most of a backlog went first, an alarm would wait for nearly all of it. */
    private int maxRare(long queued) {
        if (overtaking.sentTwice()) {
            return (int) Math.min(MAX_RARE_SENT_TWICE, queued / QUEUED_PER_SENT_TWICE);
        }
        return (int) Math.min(MAX_RARE_AT_ONCE, Math.max(RareTopics.MAX_RARE_MESSAGES, queued / QUEUED_PER_RARE));
    }

    private void add(long offset, ApplicationMessage message, long nowMillis) {
        nextOffset = offset + 1;
        boolean isRare = rareTopics.add(offset, message, nowMillis);
        if (isRare && rareTopics.hasOnlyOne(message.topic())) {
            fresh.add(offset);
        }
        boolean goesAhead = isRare || fresh.contains(offset);
        Long expirySeconds = message.properties().messageExpiry();
        long lifetime = expirySeconds == null ? maxAgeMillis : Math.min(maxAgeMillis, 1000 * expirySeconds);
        if (lifetime != Long.MAX_VALUE && !goesAhead) {
            expiry.add(offset, AgeClock.corrected(clock, message.arrivedAtMillis()) + lifetime, nowMillis);
        }
    }

    public void stored(List<Append> appends, long firstOffset) {
        long nowMillis = clock.millis();
        forgetStale(firstOffset, nowMillis);
        long offset = firstOffset;
        for (Append append : appends) {
            if (overtaking.newMessages() && mayOvertakeItsTopic(append.message(), append.key())) {
                fresh.add(offset);
            }
            if (offset == nextOffset) {
                add(offset, append.message(), nowMillis);
            }
            offset++;
        }
    }

    /** After a restart, an overtaken retained message would leave the older state at the remote. */
    private boolean mayOvertakeItsTopic(ApplicationMessage message, @Nullable String key) {
        boolean isOld = Append.isReplayed(key) || Append.isResent(key);
        boolean keepsOrder = message.retain() || OrderKey.isSparkplug(message.topic());
        return !isOld && !keepsOrder && settled.gaps() < MAX_GAPS;
    }

    /** Only a new message moves the mark, so without one the messages behind it become stale too. */
    private void forgetStaleAfterSilence(long nowMillis) {
        if (nowMillis - markedAtMillis >= 2 * FRESH_MILLIS) {
            fresh.clear();
        }
    }

    private void forgetStale(long offset, long nowMillis) {
        forgetStaleAfterSilence(nowMillis);
        if (nowMillis - markedAtMillis >= FRESH_MILLIS) {
            fresh.remove(0, markedOffset);
            markedOffset = offset;
            markedAtMillis = nowMillis;
        }
    }

    /**
     * Messages that are chosen stay so, because later ones of their topics may have gone ahead already.
     *
     * @param nextMaxAgeMillis {@link Long#MAX_VALUE} for no limit. After a change, the backlog is read again.
     */
    public void configure(Overtaking next, long nextMaxAgeMillis) {
        if (overtaking.newMessages() && !next.newMessages()) {
            fresh.clear();
        }
        forgetStaleAfterSilence(clock.millis());
        overtaking = next;
        if (nextMaxAgeMillis != maxAgeMillis) {
            maxAgeMillis = nextMaxAgeMillis;
            expiry = new ExpiryForecast();
            rareTopics.close();
            rareTopics = new RareTopics(settled, budget, this::choose);
            nextOffset = settled.low();
        }
        if (!next.rareTopics()) {
            rareTopics.endChoosing();
        }
    }

    /**
     * The next offset that goes ahead and is due, or {@link Long#MAX_VALUE}.
     *
     * @param isDue tests an unsettled message
     */
    public long nextAhead(LongPredicate isDue) {
        for (Long first = fresh.first(); first != null; first = fresh.first()) {
            if (!settled.contains(first) && isDue.test(first)) {
                break;
            }
            fresh.remove(first);
        }
        long firstFresh = fresh.ceiling(0);
        if (firstFresh != NONE) {
            return firstFresh;
        }
        long next = chosen.ceiling(dueFrom);
        while (next != NONE && (settled.contains(next) || !isDue.test(next))) {
            dueFrom = next + 1;
            next = chosen.ceiling(dueFrom);
        }
        return next;
    }

    /** The lowest chosen offset from this one on, dispatched or not; or {@link Long#MAX_VALUE}. */
    public long nextChosen(long from) {
        return chosen.ceiling(from);
    }

    public void dispatchedAhead(long offset) {
        chosen.add(offset);
    }

    /** Messages that were dispatched or deferred are due again. */
    public void requeued() {
        dueFrom = 0;
    }

    public void settled(long offset) {
        chosen.remove(offset);
    }

    /** @param queued the number of unsettled messages */
    public BacklogExpiry expiry(long queued) {
        return expiry.at(clock.millis(), settled.low(), queued);
    }

    /** Releases the memory. */
    public void close() {
        rareTopics.close();
    }
}
