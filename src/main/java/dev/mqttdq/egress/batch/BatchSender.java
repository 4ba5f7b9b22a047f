package dev.mqttdq.egress.batch;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.batch.BatchWait;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.egress.retry.HangUp;
import dev.mqttdq.egress.retry.HangUpEvidence;
import dev.mqttdq.egress.send.ConnectorState;
import dev.mqttdq.egress.send.Sender;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ClosePolicy.Action;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.store.DropReason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of all partitions in compressed batches. A <i>receiver</i>, another bridge, unpacks them and may
 * confirm them with <i>receipts</i>. A batch is <i>settled</i>, and its messages leave the queue, when the broker has
 * accepted it or, with {@code batch.receipts}, when the receiver has confirmed it, but never before an earlier batch.
 * Each batch names its predecessor, and the receiver reports a <i>gap</i> if it lacks that one or has no room. After
 * any failure, a <i>rewind</i> reads and packs all unsettled messages again; the receiver discards those that it
 * already has. Belongs to the connector's loop.
 */
public final class BatchSender extends Sender<BatchDelivery> {

    /** Limits the batches that are sent in vain while no receiver responds. */
    private static final int MAX_UNSETTLED = 128;

    /** Compressing takes milliseconds, and other connections share the thread. */
    private static final int MAX_BATCHES_PER_ITERATION = 2;

    /** The fixed header, packet ID and properties of a PUBLISH, with room for a topic alias. */
    private static final int PACKET_OVERHEAD = 16 + BatchWait.PROPERTY_BYTES;

    private final String topic;
    private final BatchPacker packer;
    private final BatchRefusals refusals = new BatchRefusals(hangUps);
    private final ReceiverConflicts conflicts = new ReceiverConflicts();
    private final BatchSizeSearch sizes;
    private final @Nullable ReceiptWatch receipts;

    /** The sent batches, oldest first. A requeued batch is removed even if it is still in flight. */
    private final Deque<BatchDelivery> unsettled = new ArrayDeque<>();

    private long resumeAt;

    /** The batches up to this number were settled or requeued by the last rewind. */
    private long rewoundAt;

    /**
     * The limit on unsettled batches. It restarts at one after a gap and grows with each settled batch, because a full
     * receiver discards the excess.
     */
    private int maxUnsettled = MAX_UNSETTLED;

    /**
     * The limit on the size of a batch after the receiver was full. It doubles with each settled batch, before their
     * number grows.
     */
    private long maxBytesAfterFull = Long.MAX_VALUE;

    private @Nullable DeliveryProblem rejection;

    public BatchSender(Parts parts, BridgeSettings settings) {
        super(parts, settings);
        topic = Objects.requireNonNull(settings.batch().topic());
        packer = new BatchPacker(context, feeds, outcomes(), () -> this.settings, conflicts);
        sizes = new BatchSizeSearch(settings.ackTimeout());
        receipts = settings.batch().receipts()
                ? new ReceiptWatch(
                        settings,
                        topic,
                        loop,
                        context.runtime().network().random(),
                        pump::runSoon,
                        this::receiptArrived)
                : null;
        resumeAt = now();
    }

    @Override
    protected void fill(PublishingConnection connection, ConnectorState state, boolean publishing) {
        if (!publishing || (receipts != null && !receipts.isSubscribed(connection))) {
            return;
        }
        if (now() - resumeAt < 0) {
            pump.runWithin(Duration.ofNanos(resumeAt - now()));
            return;
        }
        if (!refusals.parked().isEmpty() && refusals.suspect() == null) {
            StreamCursor due = nextRetry(refusals::parked);
            if (due != null) {
                refusals.retry(due);
            }
        }
        for (int sent = 0; sent < MAX_BATCHES_PER_ITERATION; sent++) {
            packer.collect(refusals::isParked);
            if (!sendNext(connection)) {
                return;
            }
        }
        pump.runSoon();
    }

    /**
     * Sends one batch if one is due, and returns whether it has made progress. If not, a response, a read or a timer
     * triggers the next try.
     */
    private boolean sendNext(PublishingConnection connection) {
        if (!mayAddBatch() || !flow.hasRoom(now())) {
            pumpAfter(flow.throttledFor(now()));
            return false;
        }
        StreamCursor suspect = refusals.suspect();
        StreamCursor only = suspect == null && receipts != null
                ? packer.nextAlone(receipts.isProbing() || !unsettled.isEmpty())
                : suspect;
        long dueIn = nanosUntilDue(only);
        if (dueIn > 0 || !flow.acquire(now())) {
            pumpAfter(dueIn > 0 ? dueIn : flow.throttledFor(now()));
            return false;
        }
        long maxPayload = maxPayload();
        long maxBytes = only == null ? Math.min(maxBytes(), maxPayload) : 1;
        BatchPacker.Packed batch = packer.next(maxBytes, maxPayload, only);
        if (batch != null) {
            OutboundPublish publish = new OutboundPublish(
                    topic, batch.payload(), Qos.AT_LEAST_ONCE.atMost(limits.maximumQos()), false, propertiesOf(batch));
            BatchDelivery delivery = new BatchDelivery(this, batch, publish, refusals.attempt(batch));
            inflight.add(delivery);
            unsettled.add(delivery);
            context.sending()
                    .batches()
                    .accept(BatchStats.ofSent(batch.messages(), batch.bytesBefore(), publish.packetSize()));
            transmit(connection, refusals.isActive(), List.of(delivery));
        } else {
            flow.returnPermit();
        }
        return true;
    }

    /** @param only the partition whose message travels alone, without waiting for others; null for none */
    private long nanosUntilDue(@Nullable StreamCursor only) {
        if (only == null) {
            return packer.nanosUntilDue();
        }
        return only.peek() == null ? Long.MAX_VALUE : 0;
    }

    private void pumpAfter(long nanos) {
        if (nanos > 0 && nanos < Long.MAX_VALUE) {
            pump.runWithin(Duration.ofNanos(nanos));
        }
    }

    private boolean mayAddBatch() {
        BatchDelivery oldest = unsettled.peek();
        if (oldest != null && oldest.batch().first().cursor().unconfirmed() != null) {
            // One more batch is sent, because a response to that one shows that the receiver has skipped this one. It
            // is delayed so that a full receiver can report that first: a receipt reports only the last gap.
            return unsettled.size() == 1
                    && oldest.isAccepted()
                    && now() - oldest.sentAtNanos() >= settings.ackTimeout().toNanos() / 4;
        }
        return isRestricted() || (receipts != null && receipts.isProbing())
                ? isIdle()
                : unsettled.size() < maxUnsettled;
    }

    private long maxBytes() {
        return LongStream.of(
                        settings.batch().maxBytes(),
                        link.packetBytes(),
                        refusals.maxBytes(),
                        sizes.maxBytes(),
                        maxBytesAfterFull)
                .min()
                .orElseThrow();
    }

    private MessageProperties propertiesOf(BatchPacker.Packed batch) {
        boolean v5 =
                settings.protoVer() == ProtocolVersion.V5 && limits.features().version() == ProtocolVersion.V5;
        boolean atAws = settings.remote().profile() == Profile.AWS_IOT_CORE;
        return v5 && batch.expires() ? BatchWait.properties(atAws) : MessageProperties.NONE;
    }

    /**
     * Whether a batch in flight has messages with an expiry. A resumed session would send it as it was packed, so the
     * outage would not count toward their age.
     */
    @Override
    public boolean hasExpiredInflight() {
        return inflight.stream().anyMatch(delivery -> delivery.batch().expires());
    }

    private long maxPayload() {
        Profile.Limits provider = settings.remote().limits();
        long packet = limits.maximumPacketSize() - PACKET_OVERHEAD - OutboundPublish.utf8Length(topic);
        return provider == null ? packet : Math.min(packet, provider.payload());
    }

    void accepted(BatchDelivery delivery) {
        refusals.accepted(delivery.batch(), now());
        settleInOrder();
    }

    private void settleInOrder() {
        while (!unsettled.isEmpty() && isDelivered(unsettled.element())) {
            BatchDelivery delivery = unsettled.remove();
            DeliveryRecord how = receipts == null ? delivery.record() : DeliveryRecord.RECEIPT;
            for (StreamCursor.Section section : delivery.batch().sections()) {
                section.cursor().settled(section);
                section.messages()
                        .forEach(message ->
                                outcomes().published(section.cursor().feed, message, delivery.sentAtNanos(), how));
            }
            // With receipts, the reason code "No matching subscribers" is not counted, because a receipt proves that a
            // receiver has the messages.
            if (receipts == null && delivery.hadNoSubscribers()) {
                outcomes().countNoSubscribers(delivery.batch().messages());
            }
            refusals.delivered(delivery.batch());
            sizes.confirmed(delivery.batch().payload().length, now());

            grow(delivery.batch().payload().length);
            rejection = null;
            progressed();
        }
        pump.runSoon();
    }

    private void grow(long settledBytes) {
        if (maxBytesAfterFull < settings.batch().maxBytes()) {
            maxBytesAfterFull = 2 * Math.max(maxBytesAfterFull, settledBytes);
        } else {
            maxBytesAfterFull = Long.MAX_VALUE;
            maxUnsettled = Math.min(MAX_UNSETTLED, maxUnsettled + 1);
        }
    }

    private boolean isDelivered(BatchDelivery delivery) {
        List<StreamCursor.Section> sections = delivery.batch().sections();
        return receipts == null ? delivery.isAccepted() : sections.stream().allMatch(StreamCursor.Section::isConfirmed);
    }

    /** @param deadLetter the reason if the retry policy gives up, which it may only do for a single message */
    void rejected(BatchDelivery delivery, @Nullable DropReason deadLetter, RemoteException cause) {
        if (!unsettled.contains(delivery)) {
            return;
        }
        BatchPacker.Packed batch = delivery.batch();
        refusals.rejected(batch);
        if (deadLetter != null && batch.messages() == 1) {
            drop(delivery, deadLetter, String.valueOf(cause.getMessage()));
            resendAfter(Duration.ZERO);
        } else {
            rejection = new DeliveryProblem(
                    DeliveryProblem.Cause.REJECTED, outcomes().rejected(topic, refusals.failuresInARow(), cause));
            // A batch of half the size may be accepted at once, so only a batch that cannot be split any further backs
            // off.
            resendAfter(
                    batch.messages() > 1
                            ? Duration.ZERO
                            : retryPolicy().delays().after(delivery.number()));
        }
    }

    private void drop(BatchDelivery single, DropReason reason, String cause) {
        StreamCursor.Section section = single.batch().first();
        outcomes().drop(section.cursor().feed, section.messages().get(0), reason, single.number(), cause);
        rejection = null;
        refusals.clear();
    }

    private void resendAfter(Duration delay) {
        rewind();
        resumeAt = now() + delay.toNanos();
        pump.runSoon();
    }

    @Override
    public int countClose() {
        return refusals.countClose(inflight.stream()
                .mapToInt(delivery -> delivery.batch().payload().length)
                .max()
                .orElse(0));
    }

    @Override
    protected InFlight lonePacket() {
        BatchDelivery only = inflight.iterator().next();
        if (unsettled.size() != 1 || !unsettled.contains(only) || only.batch().messages() > 1) {
            return InFlight.SEVERAL;
        }
        return refusals.parked().containsKey(only.batch().first().cursor()) ? InFlight.RETRY : InFlight.ALONE;
    }

    @Override
    public boolean recordHangUp(RemoteException reason) {
        BatchDelivery single = unsettled.element();
        StreamCursor.Section section = single.batch().first();
        // Only "packet too large" is proof. Batches differ only in size, so any other defect would affect all of them.
        boolean defective = reason.code() == ReasonCodes.PACKET_TOO_LARGE;
        HangUp hangUp = hungUp(new HangUpEvidence.Attempt(
                section.firstOffset(),
                single.publish(),
                single.sentAtNanos(),
                refusals.parked().get(section.cursor()),
                reason,
                defective));
        refusals.park(section.cursor(), hangUp, single.batch().payload().length);
        return hangUp.isConclusive();
    }

    @Override
    protected void interrupt(RemoteException reason, Action action) {
        BatchDelivery oldest = oldestInflight();
        if (action == Action.DEAD_LETTER) {
            drop(unsettled.element(), DropReason.HUNG_UP, String.valueOf(reason.getMessage()));
        } else if (action == Action.SEND_SINGLY && oldest != null && unsettled.contains(oldest)) {
            refusals.suspected(oldest.batch());
            rejection = null;
        }
        requeue(reason);
    }

    @Override
    public void reconfigure(BridgeSettings next) {
        super.reconfigure(next);
        if (rejection != null) {
            rejection = null;
            resumeAt = now();
        }
    }

    @Override
    protected Collection<HangUp> parkedHangUps() {
        refusals.parked()
                .entrySet()
                .removeIf(parked ->
                        parked.getKey().feed.hasPassed(parked.getValue().offset()));
        return refusals.parked().values();
    }

    @Override
    public void rewind() {
        unsettled.clear();
        rewoundAt = packer.number();
        packer.cursors().forEach(StreamCursor::rewind);
    }

    private void receiptArrived(Receipt receipt) {
        ReceiptWatch watch = Objects.requireNonNull(receipts);
        if (conflicts.observe(receipt, packer.cursors(), now())) {
            context.sending().batches().accept(BatchStats.CONFLICT);
        }
        for (Receipt.StreamReport entry : receipt.streams()) {
            for (StreamCursor cursor : packer.cursors()) {
                if (entry.stored() != null && cursor.isAt(entry.id()) && cursor.confirm(entry.stored())) {
                    receiverResponded(watch);
                }
            }
        }
        settleInOrder();
        receipt.streams().forEach(entry -> handleRefusal(entry, watch));
        // A report about a batch that was already requeued must not cause another resend.
        List<BatchHeader.Section> unstored =
                receipt.streams().stream().flatMap(this::gapsInUnsettled).toList();
        // A gap at a section that names no predecessor cannot be a missing batch, so it means that the receiver has no
        // room.
        boolean full = unstored.stream().anyMatch(section -> section.after() == null);
        if (!full && hasSkippedOldest(unstored)) {
            oldestSkipped(watch);
        } else if (!unstored.isEmpty()) {
            maxUnsettled = 1;
            outcomes().countRetries(Reason.OTHER, inflightMessages());
            packer.cursors().stream()
                    .filter(cursor -> unstored.stream().anyMatch(section -> cursor.isAt(section.id())))
                    .forEach(StreamCursor::clearUnconfirmed);
            if (full
                    || unsettled.element().batch().sections().stream()
                            .anyMatch(StreamCursor.Section::isConfirmedInPart)) {
                maxBytesAfterFull = 1;
            }
            resendAfter(watch.gap(full));
        } else if (receipt.streams().stream().anyMatch(this::isGapInSettled)) {
            // Another receiver has confirmed that batch. This receiver discards all later ones until one names no
            // predecessor, as the first after a rewind does.
            resendAfter(Duration.ZERO);
        }
    }

    /** Whether the oldest batch has one message, and the receiver has responded only to what followed it. */
    private boolean hasSkippedOldest(List<BatchHeader.Section> unstored) {
        BatchDelivery oldest = unsettled.peek();
        if (oldest == null || oldest.batch().messages() > 1) {
            return false;
        }
        StreamCursor.Section single = oldest.batch().first();
        return !unstored.contains(single.header())
                && (unstored.stream().anyMatch(section -> single.cursor().isAt(section.id()))
                        || (single.cursor().unconfirmed() != null && isDelivered(unsettled.getLast())));
    }

    private void oldestSkipped(ReceiptWatch watch) {
        BatchDelivery oldest = unsettled.element();
        StreamCursor.Section single = oldest.batch().first();
        UnconfirmedMessage message =
                single.cursor().missed(single, oldest.batch().payload().length);
        outcomes().countRetries(Reason.OTHER, inflightMessages());
        if (message.skipped(settings.hangUpTimeout(), watch.resends(), now())) {
            drop(oldest, DropReason.HUNG_UP, watch.isolatedProblem(message).text());
            single.cursor().clearUnconfirmed();
        }
        maxUnsettled = 1;
        watch.reset();
        resendAfter(Duration.ZERO);
    }

    private void receiverResponded(ReceiptWatch watch) {
        if (watch.isProbing()) {
            resumeAt = now();
        }
        watch.reset();
        unconfirmed().forEach(message -> message.receiverResponded(now()));
    }

    private Stream<UnconfirmedMessage> unconfirmed() {
        return packer.cursors().stream().map(StreamCursor::unconfirmed).filter(Objects::nonNull);
    }

    /** Halves a batch that the receiver cannot unpack, and dead-letters a single message. */
    private void handleRefusal(Receipt.StreamReport entry, ReceiptWatch watch) {
        Receipt.Refusal refusal = entry.refused();
        if (refusal == null) {
            return;
        }
        for (BatchDelivery delivery : unsettled) {
            BatchPacker.Packed batch = delivery.batch();
            if (batch.number() == refusal.batch() && batch.startsAt(entry.id(), refusal.position())) {
                if (batch.messages() == 1) {
                    drop(
                            delivery,
                            DropReason.INVALID_BATCH,
                            "the receiver cannot unpack its batch: " + Printable.of(refusal.cause()));
                } else {
                    outcomes().countRetries(Reason.OTHER, inflightMessages());
                    refusals.refused(batch);
                }
                receiverResponded(watch);
                resendAfter(Duration.ZERO);
                return;
            }
        }
    }

    private boolean isGapInSettled(Receipt.StreamReport entry) {
        Long number = entry.gap();
        long firstUnsettled = unsettled.isEmpty()
                ? packer.number() + 1
                : unsettled.element().batch().number();
        return number != null
                && number > rewoundAt
                && number < firstUnsettled
                && packer.cursors().stream().anyMatch(cursor -> cursor.isAt(entry.id()));
    }

    private Stream<BatchHeader.Section> gapsInUnsettled(Receipt.StreamReport entry) {
        return unsettled.stream()
                .map(BatchDelivery::batch)
                .filter(batch -> Objects.equals(entry.gap(), batch.number()))
                .flatMap(batch -> batch.sections().stream())
                .filter(section -> section.header().id().equals(entry.id()) && !section.isConfirmed())
                .map(section -> section.header());
    }

    @Override
    public @Nullable RemoteException checkAckTimeout(@Nullable PublishingConnection connection) {
        RemoteException timeout = super.checkAckTimeout(connection);
        if (timeout != null || receipts == null) {
            return timeout;
        }
        BatchDelivery oldest = unsettled.peek();
        if (receipts.isOverdue(oldest != null && oldest.isAccepted() ? oldest : null) && oldest != null) {
            receiptTimedOut(oldest.batch(), receipts);
        } else if (oldest == null && packer.waitingMessages() == 0 && feeds.isExhausted()) {
            receipts.reset();
            packer.cursors().forEach(StreamCursor::clearUnconfirmed);
        } else if (unconfirmed().findAny().isPresent()) {
            // The back-off of an unconfirmed message may have ended.
            pump.runSoon();
        }
        return connection == null ? null : receipts.checkSubscription(connection);
    }

    private void receiptTimedOut(BatchPacker.Packed batch, ReceiptWatch watch) {
        outcomes().countRetries(Reason.TIMEOUT, inflightMessages());
        resendAfter(watch.timedOut());
        maxUnsettled = 1;
        if (batch.messages() == 1) {
            StreamCursor.Section single = batch.first();
            single.cursor().missed(single, batch.payload().length).timedOut(resumeAt, watch.resends());
        }
        sizes.timedOut(batch.payload().length, batch.messages(), now());
    }

    @Override
    public @Nullable DeliveryProblem problem() {
        if (receipts != null) {
            DeliveryProblem missing = unconfirmed()
                    .filter(UnconfirmedMessage::isIsolated)
                    .findFirst()
                    .map(receipts::isolatedProblem)
                    .orElse(receipts.problem());
            if (missing != null) {
                return missing;
            }
        }
        if (refusals.failuresInARow() < 2) {
            return null;
        }
        if (rejection != null && (isBehind() || packer.waitingMessages() > 0)) {
            return rejection;
        }
        return packer.waitingMessages() + unsettled.size() == 0
                ? null
                : new DeliveryProblem(
                        DeliveryProblem.Cause.POISON_SUSPECTED,
                        "the connection fails after publishing to " + Printable.of(topic)
                                + "; retrying with smaller batches");
    }

    @Override
    public long inflightMessages() {
        return unsettled.stream()
                .mapToLong(delivery -> delivery.batch().messages())
                .sum();
    }

    @Override
    public long backlog() {
        return feeds.backlog() + packer.waitingMessages();
    }

    @Override
    protected boolean isBacklogged() {
        return packer.nanosUntilDue() <= 0;
    }

    @Override
    public boolean isRestricted() {
        return refusals.isActive();
    }
}
