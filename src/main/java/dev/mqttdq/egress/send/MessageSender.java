package dev.mqttdq.egress.send;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.Hold;
import dev.mqttdq.egress.feed.Holds;
import dev.mqttdq.egress.feed.PartitionFeed;
import dev.mqttdq.egress.retry.AcceptedTopics;
import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.egress.retry.HangUpEvidence;
import dev.mqttdq.egress.retry.PublishFailure;
import dev.mqttdq.egress.retry.PublishFailure.Kind;
import dev.mqttdq.egress.retry.RetryBudget;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ClosePolicy.Action;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends each message as a packet of its own. Messages that were in flight at repeated closes of the connection are
 * <i>suspects</i>, and are sent one at a time to find a poison message. If the connection closes while a suspect is
 * alone in flight (a {@link HangUp}), its topic is <i>parked</i>: it waits while other topics continue, and is retried
 * alone when the {@code RetrySlots} allow it. Belongs to the connector's loop.
 */
public final class MessageSender extends Sender<Delivery> {

    private static final Logger log = LoggerFactory.getLogger(MessageSender.class);

    private static final long SLOT_CHECK_NANOS = Duration.ofMillis(250).toNanos();

    private static final long MIN_INTERVAL_CHECK_NANOS = Duration.ofMillis(10).toNanos();

    /** The status reports that messages are sent one at a time only if that lasts this long. */
    private static final long RESTRICTION_VISIBLE_NANOS = Duration.ofSeconds(5).toNanos();

    /** With {@code live_first}, new messages go first while the next message of the backlog is at least this old. */
    private static final long BACKLOG_MILLIS = 1_000;

    /**
     * A message that expires within this time does not count toward the automatic rate limit for a backlog (the
     * <i>pace</i>), so that it does not delay the next.
     */
    private static final long EXPIRES_SOON_MILLIS = 5_000;

    private static final DeliveryProblem RESTRICTED = new DeliveryProblem(
            DeliveryProblem.Cause.POISON_SUSPECTED,
            "the connection has closed repeatedly with the same messages in flight, so they are sent one at a time to find out whether one is the cause");

    private final AcceptedTopics acceptedTopics;
    private final PacedFeeds paced;
    private final SubscriberWatch subscribers;
    private final RetryBudget retryBudget;
    private boolean downgradeLogged;

    /** Counts the turns of the partitions for the {@link #retryBudget}. */
    private int budgetTurn;

    /** The retry of a parked topic. Nothing follows it until its result. */
    private @Nullable Delivery retry;

    /**
     * Whether this sender's only message was in flight among those of other publishers on a shared connection at the
     * last close.
     */
    private boolean interruptedAmongOthers;

    private boolean connected;
    private long nextSlotCheckNanos;

    public MessageSender(Parts parts, BridgeSettings settings) {
        super(parts, settings);
        acceptedTopics = hangUps.acceptedTopics();
        paced = new PacedFeeds(context.pace());
        if (settings.pacesBacklog() && context.pace().startsWithUnknownAges()) {
            feeds.forEach(feed -> paced.add(feed, now()));
        }
        subscribers = new SubscriberWatch(parts, settings, inflight, outcomes(), link);
        retryBudget = new RetryBudget(now());
        nextSlotCheckNanos = now();
    }

    SubscriberWatch subscribers() {
        return subscribers;
    }

    @Override
    public void reconfigure(BridgeSettings next) {
        super.reconfigure(next);
        if (!next.pacesBacklog()) {
            paced.clear();
        }
    }

    @Override
    public void connected(Connack limits, boolean moved) {
        super.connected(limits, moved);
        downgradeLogged &= moved;
        connected = true;
        acceptedTopics.connected(now());
        subscribers.connected(limits, moved, now());
    }

    @Override
    protected boolean isBacklogged() {
        // Nothing is read while a rate limit is reached, so the next message may still be on disk.
        boolean throttled = flow.throttledFor(now()) > 0;
        return feeds.any(throttled ? PartitionFeed::hasUnparked : PartitionFeed::hasNext);
    }

    @Override
    public boolean isRestricted() {
        return retry != null || feeds.any(PartitionFeed::hasSuspects);
    }

    @Override
    public void rewind() {
        feeds.forEach(PartitionFeed::rewind);
        subscribers.rewound();
    }

    @Override
    public boolean hasExpiredInflight() {
        return inflight.stream().anyMatch(delivery -> expiresWithin(0, delivery.message));
    }

    private boolean expiresWithin(long millis, StoredMessage stored) {
        InstantSource clock = context.runtime().messageClock();
        return Outgoing.expiry(stored.message().correctedBy(clock), settings, clock.millis() + millis) != null;
    }

    @Override
    protected void fill(PublishingConnection connection, ConnectorState state, boolean publishing) {
        subscribers.advance(now());
        if (publishing) {
            resumeParkedTopic();
            beginLastingRetries();
            fillWindow(connection);
            feeds.forEach(this::endArrivalIntervals);
        }
        if (window.awaitsOnlyConfirmation() && isBlockedByQos0(state)) {
            connection.confirmQos0();
        }
    }

    private void endArrivalIntervals(PartitionFeed feed) {
        if (feed.endArrivalIntervals(context.runtime().messageClock()::millis)) {
            long tenth = settings.topicInterval().toNanos() / 10;
            pump.runWithin(Duration.ofNanos(Math.max(tenth, MIN_INTERVAL_CHECK_NANOS)));
        }
    }

    private void resumeParkedTopic() {
        if (now() - nextSlotCheckNanos < 0) {
            return;
        }
        nextSlotCheckNanos = now() + SLOT_CHECK_NANOS;
        Runnable resume = nextRetry(this::awaitingSlot);
        if (resume != null) {
            resume.run();
        }
    }

    /** Retries the topics that the remote keeps rejecting, as far as the budget allows. */
    private void beginLastingRetries() {
        while (feeds.any(feed -> feed.holds().hasLastingRetryDue()) && retryBudget.hasRoom(now())) {
            budgetTurn = (budgetTurn + 1) % feeds.all().size();
            Holds holds = feeds.all().get(budgetTurn).holds();
            if (holds.hasLastingRetryDue()) {
                holds.retryLasting(retryBudget);
            }
        }
    }

    /** Call it before a delivery that the remote has accepted is settled. */
    void accepted(Delivery delivery) {
        if (delivery.feed.holds().isLasting(delivery.message)) {
            retryBudget.fill(now());
        }
        if (delivery.publish().retain() && delivery.feed.holds().contains(delivery.message, Hold.REJECTED)) {
            context.sending().retainedOrder().acceptedAhead(delivery.message);
        }
        subscribers.accepted(delivery, now());
    }

    private Map<Runnable, HangUp> awaitingSlot() {
        Map<Runnable, HangUp> parked = new LinkedHashMap<>();
        // A sender that is already sending one message at a time could not use a slot now, and would later send two
        // retries in one interval.
        if (!isRestricted()) {
            feeds.forEach(feed -> feed.addAwaitingSlot(parked));
        }
        return parked;
    }

    @Override
    protected Collection<HangUp> parkedHangUps() {
        feeds.forEach(PartitionFeed::forgetDropped);
        return feeds.all().stream().flatMap(feed -> feed.hangUps().stream()).toList();
    }

    @Override
    public @Nullable DeliveryProblem closeProblem() {
        DeliveryProblem problem = super.closeProblem();
        if (problem != null || !connected) {
            return problem;
        }
        boolean isVisible = feeds.any(PartitionFeed::hasSuspects) && nanosSinceConnected() >= RESTRICTION_VISIBLE_NANOS;
        return isVisible ? RESTRICTED : null;
    }

    /** Invalid topics come last, because they can last for weeks and would hide every other problem. */
    @Override
    public @Nullable DeliveryProblem problem() {
        return feeds.problem(Hold.REJECTED, subscribers.reason(), Hold.INVALID_TOPIC);
    }

    /**
     * Counts a close against the messages in flight, and returns their highest count. A retry is skipped while others
     * are in flight, because it is not written until it is alone.
     */
    @Override
    public int countClose() {
        int highest = 0;
        for (Delivery delivery : inflight) {
            if (inflight.size() == 1 || !delivery.equals(retry)) {
                highest = Math.max(highest, delivery.feed.countClose(delivery.message));
            }
        }
        return highest;
    }

    @Override
    protected InFlight lonePacket() {
        return retry == null ? InFlight.ALONE : InFlight.RETRY;
    }

    @Override
    public boolean recordHangUp(RemoteException reason) {
        Delivery alone = inflight.iterator().next();
        HangUp hangUp = hungUp(new HangUpEvidence.Attempt(
                alone.message.offset(),
                alone.publish(),
                alone.sentAtNanos(),
                alone.feed.hangUp(alone.message),
                reason,
                ReasonCodes.namesDefect(reason.code())));
        alone.feed.hungUp(alone.message, hangUp);
        acceptedTopics.remove(alone.message.message().topic());
        return hangUp.isConclusive();
    }

    @Override
    protected void interrupt(RemoteException reason, Action action) {
        connected = false;
        boolean newSuspicion = action == Action.SEND_SINGLY || (action == Action.PARK && retry == null);
        if (newSuspicion && !hasFewParkedTopics()) {
            acceptedTopics.requestHeadStart();
        }
        if (wasAlone(reason)) {
            Kind kind = action == Action.DEAD_LETTER ? Kind.POISON : Kind.INTERRUPTED_ALONE;
            inflight.iterator().next().complete(new PublishFailure(kind, reason));
        }
        if (action == Action.SEND_SINGLY) {
            interruptedAmongOthers |= inflight.size() == 1;
            feeds.forEach(PartitionFeed::suspectInflight);
        } else if (action == Action.RESEND_UNSUSPECTED) {
            feeds.forEach(PartitionFeed::clearSuspects);
        }
        // Parking does not read the partition again from the start, just as a rejection does not. Otherwise each retry
        // would read the whole parked backlog.
        if (action != Action.PARK && action != Action.DEAD_LETTER) {
            requeue(reason);
        }
    }

    /** Whether sending cannot continue before the written QoS 0 messages are settled. */
    private boolean isBlockedByQos0(ConnectorState state) {
        return !state.isPublishing()
                || isRestricted()
                || link.retained.awaitsConfirmation()
                || feeds.any(PartitionFeed::awaitsSettlement);
    }

    private void fillWindow(PublishingConnection connection) {
        long now = now();
        if (settings.liveFirst()) {
            feeds.forEach(feed ->
                    feed.replenishLive(oldest -> context.ageMillis(oldest) >= BACKLOG_MILLIS || paced.contains(feed)));
        }
        boolean onlySuspects = feeds.any(PartitionFeed::hasSuspects);
        int limit = onlySuspects ? 1 : Integer.MAX_VALUE;
        List<Delivery> deliveries = new ArrayList<>();
        int emptyFeeds = 0;
        while (retry == null
                && inflight.size() < limit
                && flow.hasRoom(now)
                && emptyFeeds < feeds.all().size()) {
            PartitionFeed feed = feeds.nextRoundRobin();
            boolean eligible = !onlySuspects || feed.hasSuspects();
            emptyFeeds = eligible && takeNext(feed, connection, deliveries, now) ? 0 : emptyFeeds + 1;
        }
        Delivery begunRetry = retry != null && deliveries.remove(retry) ? retry : null;
        if (!deliveries.isEmpty()) {
            // Sending alone blocks all publishers on a shared connection for a round trip. Do so only for a suspect
            // that was in flight among their messages.
            transmit(connection, onlySuspects && interruptedAmongOthers, deliveries);
        }
        if (begunRetry != null) {
            transmit(connection, true, List.of(begunRetry));
        }
        awaitPace(now);
        boolean throttled = flow.throttledFor(now) > 0;
        if (throttled) {
            pump.runWithin(Duration.ofNanos(flow.throttledFor(now)));
        }
        // Nothing is read under a rate limit, so that messages stay on disk, where keep = latest can still replace
        // them. With live_first, the backlog must be ready for its turn, because new messages could use every permit.
        if (!throttled || settings.liveFirst()) {
            feeds.forEach(feed -> feed.replenish(feed.readSize(window.readAhead(now))));
        }
    }

    private void awaitPace(long now) {
        long wait = paced.nanosUntilDue(now);
        if (wait > 0) {
            flow.heldBackBy(context.pace(), now);
            pump.runWithin(Duration.ofNanos(wait));
        }
    }

    /** Returns whether the feed had a message, sent or not. Only a message that is sent counts towards a rate. */
    private boolean takeNext(PartitionFeed feed, PublishingConnection connection, List<Delivery> deliveries, long now) {
        if (!feed.hasNext() || paced.mustWait(feed, now)) {
            return false;
        }
        if (!flow.acquire(now)) {
            if (!feeds.any(PartitionFeed::hasNextLive)) {
                flow.yieldPermit();
            }
            return false;
        }
        // New messages and the backlog alternate, because new messages could otherwise take all of the link. The pace
        // needs no such rule, because it leaves room for the backlog.
        StoredMessage stored = feed.next(settings.liveFirst() && !flow.isPaced());
        if (stored == null) {
            flow.returnPermit();
            return false;
        }
        if (!hasFewParkedTopics() && parkIfRisky(feed, stored, now)) {
            flow.returnPermit();
            pump.runSoon();
            return true;
        }
        Outgoing outgoing = outgoing(feed, stored, connection);
        if (outgoing instanceof Outgoing.Impossible impossible) {
            flow.returnPermit();
            parkOrDrop(feed, stored, impossible);
        } else if (outgoing instanceof Outgoing.Send send) {
            if (settings.pacesBacklog() && !expiresWithin(EXPIRES_SOON_MILLIS, stored)) {
                paced.sent(feed, context.ageMillis(stored), now);
            }
            OutboundPublish publish = send.publish();
            if (publish.retain()) {
                flow.sentRetained(now);
            }
            if (send.lowered()) {
                logDowngrade(publish);
            }
            deliveries.add(begin(feed, stored, publish));
        }
        return true;
    }

    private void parkOrDrop(PartitionFeed feed, StoredMessage stored, Outgoing.Impossible impossible) {
        // An edit can correct the remote topic, but not an invalid Response Topic.
        boolean isCorrectable = impossible.reason() == DropReason.INVALID_TOPIC
                && !RemoteTopics.fits(settings, stored.message().topic());
        boolean parked = isCorrectable && outcomes().parkIfDeadLettersAreFull(feed, stored, impossible.detail());
        if (!parked) {
            outcomes().drop(feed, stored, impossible.reason(), 0, impossible.detail());
        }
    }

    /**
     * Parks a topic that may close the connection, while the connect budget allows no reconnect or the accepted topics
     * go first. The other topics then need not wait. Returns whether it has parked the topic.
     */
    private boolean parkIfRisky(PartitionFeed feed, StoredMessage stored, long now) {
        if (acceptedTopics.contains(stored.message().topic()) || feed.hangUp(stored) != null) {
            return false;
        }
        if (feed.isUntestedSuspect(stored) && !canAffordHangUp()) {
            feed.parkSuspect(stored, HangUp.untested(stored.offset(), RESTRICTED.text(), now));
            return true;
        }
        long headStart = acceptedTopics.headStartNanos(now);
        if (headStart > 0) {
            feed.hold(stored, Hold.HEAD_START, Duration.ofNanos(headStart));
        }
        return headStart > 0;
    }

    /** Puts a message of a feed in flight. The window must have room for it. */
    Delivery begin(PartitionFeed feed, StoredMessage message, OutboundPublish publish) {
        Delivery delivery = new Delivery(this, feed, message, publish);
        inflight.add(delivery);
        feed.sent(message);
        subscribers.sent(delivery);
        if (feed.hangUp(message) != null) {
            retry = delivery;
        }
        return delivery;
    }

    private Outgoing outgoing(PartitionFeed feed, StoredMessage stored, PublishingConnection connection) {
        if (context.sending().excluded().test(stored.message().topic())) {
            return Outgoing.excluded();
        }
        long nowMillis = context.runtime().messageClock().millis();
        ApplicationMessage message = context.forwarded(feed, stored, settings);
        if (settings.hasDeadline()) {
            long seconds = Deadlines.secondsLeft(
                    stored, settings.deadline(), context.runtime().now());
            if (seconds <= 0) {
                return Deadlines.missed(stored, context.runtime().now());
            }
            message = message.expiringWithin(seconds, nowMillis);
        }
        Outgoing outgoing = Outgoing.of(message, settings, limits, nowMillis)
                .retainedInOrder(stored, context.sending().retainedOrder());
        if (hasNewerRetainedInflight(feed, stored)) {
            outgoing = outgoing.withoutRetain();
        }
        return connection.canConfirmQos0() ? outgoing : outgoing.acknowledged(limits);
    }

    /** On a slow link, a retry can be due before the remote has responded to the newer messages of its topic. */
    private boolean hasNewerRetainedInflight(PartitionFeed feed, StoredMessage stored) {
        if (feed.failures(stored).attempts() == 0) {
            return false;
        }
        return inflight.stream()
                .filter(other -> other.feed.equals(feed) && other.publish().retain())
                .filter(other -> other.message.offset() > stored.offset())
                .anyMatch(newer ->
                        newer.message.message().topic().equals(stored.message().topic()));
    }

    private void logDowngrade(OutboundPublish publish) {
        if (!downgradeLogged) {
            downgradeLogged = true;
            log.warn(
                    "{}: the remote's limits require a lower QoS or no retain flag; publishing to {} with QoS {} and retain={}",
                    settings.name(),
                    Printable.of(publish.topic()),
                    publish.qos().value(),
                    publish.retain());
        }
    }

    @Override
    void completed(Transmission packet, @Nullable PublishFailure failure) {
        super.completed(packet, failure);
        if (failure == null) {
            progressed();
            if (retrySlots.parkedTopics() > 0 && packet instanceof Delivery delivery) {
                acceptedTopics.add(delivery.message.message().topic());
            }
        }
        interruptedAmongOthers &= !isResponse(failure);
        if (retry != null && retry.equals(packet)) {
            HangUp ended = isResponse(failure) ? retry.feed.responded(retry.message) : null;
            if (ended != null && failure == null) {
                hangUps.retryAccepted(ended, retry.message.offset(), now());
            }
            retry = null;
            nextSlotCheckNanos = now();
        }
    }
}
