package dev.mqttdq.simulation;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.simulation.Reach.Event;
import dev.mqttdq.simulation.Reach.Invariant;
import dev.mqttdq.store.engine.PartitionLog;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The delivery guarantees as code. It sees each message at the source, in the store and at the destination. A fault
 * excuses only the messages that it touches.
 */
final class Ledger {

    /** Longer than the keep-alive and the acknowledgement timeout need to notice a dead link. */
    private static final Duration STUCK = Duration.ofSeconds(150);

    /** Longer than the minute after a recovery, in which no topic is parked. */
    private static final Duration STARVED = Duration.ofSeconds(75);

    /** How long a settlement may take to survive a kill. */
    private static final Duration WRITTEN = Duration.ofMillis(100);

    /** A written settlement waits a second for the next fsync, whose step can be as late as that of the write. */
    private static final Duration SYNCED = WRITTEN.plusSeconds(1).plus(WRITTEN);

    /** The longest back-off before a failed write is retried. */
    private static final Duration STORAGE_RECOVERY = Duration.ofSeconds(31);

    /** A write that fails beside free space indicates a quota, and a backlog above its floor then stops growing. */
    private static final Duration QUOTA_REMEMBERED = Duration.ofMinutes(1);

    private static final byte[] TIME_PREFIX = ("{\"" + Message.TIME_FIELD + "\":").getBytes(StandardCharsets.UTF_8);

    private static final String AROUND_FAULT = "it was settled around a crash or disk fault";

    private static final String DROPPED = "was dropped as configured, before a fault undid that";
    private static final String OVERSIZED = "exceeds max_packet_size";
    private static final String DISABLED = "its bridge was disabled";

    final Reach reach = new Reach();
    final FaultHistory faults;
    final SubscriberWaits subscriberWaits;
    final RetryLimits retryLimits = new RetryLimits();

    private final Scheduler scheduler;
    private final Trace trace;
    private final Function<String, Route> routes;
    private final Duplicates duplicates;
    private final Ordering ordering = new Ordering(reach);
    private final List<Message> messages = new ArrayList<>();
    private final Map<String, Counters> counters = new HashMap<>();
    private final Map<String, Message> lastDelivered = new HashMap<>();
    private final Map<String, Message> lastRetained = new HashMap<>();
    private final Map<String, Message> newestWritten = new HashMap<>();

    /** By topic. After a redelivery, it is older than the newest. */
    private final Map<String, Message> lastWritten = new HashMap<>();

    private final Map<String, Message> newestStored = new HashMap<>();
    private final Map<String, Long> lastDeliveryAt = new HashMap<>();
    private final Map<String, Long> noSubscriberAt = new HashMap<>();

    /** For each of those topics, whether the client that published it is connected. */
    private final Map<String, BooleanSupplier> waitingPublishers = new HashMap<>();

    /** The topic that has no subscriber at all, for a lasting fault. */
    @Nullable
    String abandonedTopic;

    private final Map<String, Integer> deadLettersInARow = new HashMap<>();
    private final Map<String, Long> lastExplained = new HashMap<>();
    final FreeSpace freeSpace = new FreeSpace();

    /** Bridges that were disabled and have not subscribed again yet. */
    private final Set<String> purging = new HashSet<>();

    /** Retained topics with {@code live_first} whose source has hidden the retain flag, as MQTT 3.1.1 does. */
    private final Set<String> unflagged = new HashSet<>();

    /** Topics with a replay, of which only the retained value has to be current. */
    private final Set<String> replayed = new HashSet<>();

    /** By host. */
    private final Map<String, BooleanSupplier> leases = new HashMap<>();

    private final Map<String, Long> runningSince = new HashMap<>();

    /**
     * By host: what killed processes have settled without an fsync. A power failure undoes it until a later one has
     * caught up.
     */
    private final Map<String, List<Message>> unsyncedAtKill = new HashMap<>();

    private final Map<String, Receptions> receptions = new HashMap<>();

    private long sentOfDisabledBridges;

    Ledger(Scheduler scheduler, Trace trace, Function<String, Route> routes) {
        this.scheduler = scheduler;
        this.trace = trace;
        this.routes = routes;
        faults = new FaultHistory(scheduler);
        subscriberWaits = new SubscriberWaits(scheduler, faults);
        duplicates = new Duplicates(scheduler, reach);
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
    void require(boolean invariant, String violation, Object... arguments) {
        if (!invariant) {
            scheduler.fail(new AssertionError(violation.formatted(arguments)));
        }
    }

    Message create(String route, String topic, int qos, int bytes, boolean poison) {
        Message message = new Message(messages.size(), route, topic, qos, bytes, poison, scheduler.nanoTime());
        messages.add(message);
        ordering.published(message);
        if (purging.contains(route)) {
            message.excuse(DISABLED);
        } else if (routes.apply(route).limitsSize() && bytes > Scenario.MAX_PACKET_BYTES) {
            message.excuse(OVERSIZED);
        }
        return message;
    }

    Message find(byte[] bytes, int end) {
        return messages.get(Message.id(bytes, end));
    }

    Message of(byte[] payload) {
        Message message = find(payload, payload.length);
        byte[] original = hasTime(payload) ? withoutTime(message, payload) : payload;
        require(Arrays.equals(original, message.payload()), "the payload of %s is damaged", message);
        return message;
    }

    /** Reads a message of a batch. */
    Message ofBatch(ApplicationMessage carried) {
        Message message = of(carried.payload());
        message.batchedWithoutTime |= !hasTime(carried.payload()) && carried.firstArrivalMillis(-1) == -1;
        return message;
    }

    private static boolean hasTime(byte[] payload) {
        int length = TIME_PREFIX.length;
        return payload.length > length && Arrays.equals(payload, 0, length, TIME_PREFIX, 0, length);
    }

    /** Reverses {@code arrival_field} and {@code arrival_wrap}, and checks the time. */
    private byte[] withoutTime(Message message, byte[] payload) {
        JsonNode object = JsonMapper.shared().readTree(payload);
        requireRightTime(message, object.required(Message.TIME_FIELD));
        // The text keeps what parsing would drop, such as the white space before a number.
        String text = new String(payload, StandardCharsets.UTF_8);
        String afterTime = text.substring(text.indexOf(',') + 1);
        JsonNode value = object.get(Message.WRAP_FIELD);
        if (value == null) {
            reach.occurred(Event.STAMPED_OBJECT);
            return ("{" + afterTime).getBytes(StandardCharsets.UTF_8);
        }
        reach.occurred(Event.WRAPPED_PAYLOAD);
        String original = value.isString()
                ? value.stringValue()
                : afterTime.substring(afterTime.indexOf(':') + 1, afterTime.length() - 1);
        return original.getBytes(StandardCharsets.UTF_8);
    }

    /** It must be a time at which the message was stored. Only without the sender's may a receiver use its own. */
    private void requireRightTime(Message message, JsonNode time) {
        long value = time.isString() ? Instant.parse(time.stringValue()).toEpochMilli() : time.longValue();
        LongPredicate matches = millis -> value == millis || value == millis / 1000;
        boolean right = message.arrivals.stream().anyMatch(matches::test)
                || (message.batchedWithoutTime
                        && message.receiverArrivals.stream().anyMatch(matches::test));
        require(right, "%s has the time %s, but arrived at %s", message, time, message.arrivals);
    }

    /** A bridge stores it with this time, which may be ahead by a second to be distinct. */
    void stamped(Message message, long arrivalMillis, boolean atReceiver) {
        long now = scheduler.clock().millis();
        long published = now
                - Duration.ofNanos(scheduler.nanoTime() - message.publishedAt).toMillis()
                - 1;
        require(
                arrivalMillis >= published && arrivalMillis <= now + 1_000,
                "%s is stored at %d with the time %d",
                message,
                now,
                arrivalMillis);
        (atReceiver ? message.receiverArrivals : message.arrivals).add(arrivalMillis);
    }

    Counters counters(String route) {
        return counters.computeIfAbsent(route, any -> new Counters(reach));
    }

    Receptions receptions(String host) {
        return receptions.computeIfAbsent(host, any -> new Receptions(reach));
    }

    void processStarted(String host, BooleanSupplier holdsLease) {
        leases.put(host, holdsLease);
        runningSince.put(host, scheduler.nanoTime());
        for (String route : List.copyOf(counters.keySet())) {
            if (routes.apply(route).host().equals(host)) {
                counters.remove(route).end();
            }
        }
    }

    /** @param retained the current values at the sources */
    void runEnded(List<Message> retained) {
        retained.stream()
                .filter(this::mustBeLast)
                .forEach(current -> reach.count(Invariant.LAST_VALUE, whyNotLast(current)));
        counters.values().forEach(Counters::end);
    }

    void sentBySource(Message message, boolean redelivery) {
        duplicates.mayStoreAgain(message);
        counters(message.route).sentBySource();
        // The retained copy of a delivered message has no excuse.
        if (DISABLED.equals(message.excuse) || purging.contains(message.route)) {
            sentOfDisabledBridges++;
        }
        if (redelivery) {
            reach.occurred(Event.REDELIVERY_BY_SOURCE);
        }
    }

    /** The service has written it to a connection. */
    void sent(Message message) {
        duplicates.sent(message);
        message.attempts++;
        inFlight(message);
    }

    void inFlight(Message message) {
        if (message.firstSentAt == 0) {
            message.firstSentAt = scheduler.nanoTime();
        }
    }

    /** The broker has received it from the service, whatever it does with it. */
    void published(Message message) {
        requireLease(routes.apply(message.route).lastHost(), message);
    }

    void publishedInBatch(Message message) {
        requireLease(routes.apply(message.route).host(), message);
    }

    private void requireLease(String host, Message message) {
        require(leases.getOrDefault(host, () -> true).getAsBoolean(), "%s was published without a lease", message);
    }

    void rejected(Message message) {
        message.rejections++;
        message.rejectedAt = scheduler.nanoTime();
        if (routes.apply(message.route).queue()) {
            ordering.mayBeLate(message, "was rejected or left unanswered by a consumer");
        }
    }

    /** A retained value is exempt, because its loss would count as an outdated state. */
    boolean mayLackSubscriber(Message message) {
        return routes.apply(message.route).hasLateSubscriber() && !message.isRetained() && !faults.isEmpty();
    }

    /** The bridge retries it during {@code subscriber_wait_s}, so it stays pending until it is settled. */
    void reachedNoSubscriber(Message message, long connectedAt, BooleanSupplier isPublisherConnected) {
        waitingPublishers.put(message.topic, isPublisherConnected);
        reach.occurred(Event.NO_SUBSCRIBER);
        message.handedOver = true;
        subscriberWaits.unheard(message, connectedAt);
        noSubscriberAt.put(message.topic, scheduler.nanoTime());
    }

    /** Whether a publish to one of these topics has found no subscriber since then. */
    boolean lackedSubscriber(Predicate<String> topics, long sinceNanos) {
        return noSubscriberAt.entrySet().stream()
                .anyMatch(missed -> topics.test(missed.getKey()) && missed.getValue() >= sinceNanos);
    }

    /** Whether one of these topics has ever lacked a subscriber, and its publisher is connected now. */
    boolean isWaitingPublisherConnected(Predicate<String> topics) {
        return waitingPublishers.entrySet().stream()
                .anyMatch(publisher ->
                        topics.test(publisher.getKey()) && publisher.getValue().getAsBoolean());
    }

    void rejectionStillInTransit(Message message) {
        message.rejectedAt = scheduler.nanoTime();
    }

    void acknowledgedToSource(Message message) {
        if (!message.acknowledged && OVERSIZED.equals(message.excuse)) {
            messages.subList(message.id + 1, messages.size()).stream()
                    .filter(later -> later.route.equals(message.route) && !later.written)
                    .forEach(later -> later.behindOversizedAt = scheduler.nanoTime());
        }
        message.acknowledged = true;
        require(
                message.stored || message.excuse != null,
                "%s was acknowledged to the source before it was stored",
                message);
    }

    /** The source has lost its session, which the guarantees do not cover. */
    void lostAtSource(Message message) {
        if (message.contents == null) {
            message.guaranteed = message.stored;
        } else if (!routes.apply(message.route).receipts()) {
            message.contents.stream()
                    .filter(lost -> lost.receptions == 0)
                    .forEach(lost -> lost.excuse("the broker lost its batch, which had no receipts"));
        } else {
            message.contents.forEach(lost -> lost.hungUp = true);
        }
    }

    void batchAccepted(Message batch) {
        if (!routes.apply(batch.route).receipts()) {
            for (Message message : batch.contents) {
                message.waitingSince = message.handedOver ? message.waitingSince : scheduler.nanoTime();
                message.handedOver = true;
            }
        }
    }

    /** With or without a documented cause. */
    boolean wasOvertaken(Message message) {
        return ordering.isOvertaken(message) || ordering.isExempt(message);
    }

    /** Later batches may pass this one, unless receipts keep the order. */
    void batchReordered(Message batch) {
        if (!routes.apply(batch.route).receipts()) {
            for (Message message : batch.contents) {
                message.inDelayedBatch = true;
                ordering.mayBeLate(message, "its batch was delayed, and had no receipts");
            }
        }
    }

    /** The receiver of a batched link begins its append. */
    void receiving(Message message) {
        message.handedOver = true;
        message.receiverWrites++;
        duplicates.queued(message);
    }

    void received(Message message) {
        trace.add("the receiver stored " + message);
        message.receptions++;
        require(
                receptions(routes.apply(message.route).lastHost()).stored(message),
                "the receiver stored %s twice",
                message);
    }

    void receivedByListener(ApplicationMessage stored) {
        Message message = of(stored.payload());
        trace.add("the listener stored " + message);
        reach.occurred(Event.STORED_BY_LISTENER);
        require(receptions(Scenario.LISTENER).stored(message), "the listener stored %s twice", message);
    }

    void settledByReceiver(Message message) {
        trace.add("the receiver settled " + message);
        recordSettlement(message);
        if (message.deliveries == 0 && message.excuse == null && isTooOld(message, routes.apply(message.route))) {
            // The sender has passed the rest of its queue.max_age on as an expiry.
            dropped(message, Event.TOO_OLD);
        } else if (message.deliveries == 0) {
            require(
                    message.excuse != null,
                    "the receiver settled %s, but neither delivered nor dead-lettered it",
                    message);
        }
    }

    /** Disabling a bridge purges its queue and ends its session. */
    void disabled(String route) {
        purging.add(route);
        messages.stream()
                .filter(message -> message.route.equals(route) && message.deliveries == 0)
                .forEach(message -> message.excuse(DISABLED));
    }

    /** In a shared session, another bridge receives these messages and counts them as unmatched. */
    long sentOfDisabledBridges() {
        return sentOfDisabledBridges;
    }

    void subscribedAgain(String route) {
        purging.remove(route);
    }

    /** An append that a crash interrupts may still be recovered, and then replaces older values. */
    void appending(Message message) {
        require(duplicates.appending(message), "%s is stored more often than the source sent it", message);
        message.written = true;
        message.writes++;
        if (!routes.apply(message.route).batched()) {
            duplicates.queued(message);
        }
        lastWritten.put(message.topic, message);
        newestWritten.merge(message.topic, message, (one, other) -> one.id > other.id ? one : other);
    }

    void appendFailed(Message message) {
        reach.occurred(Event.FAILED_APPEND);
        duplicates.mayStoreAgain(message);
    }

    /** @param owner the name of the log's bridge, or of the queue */
    void stored(String owner, Message message) {
        trace.add(owner + " stored " + message);
        require(owner.startsWith(message.route), "%s stored %s of another route", owner, message);
        message.stored = true;
        newestStored.merge(message.topic, message, (one, other) -> one.id > other.id ? one : other);
        message.guaranteed = true;
        counters(message.route).stored();
    }

    /** @param log its state after an append */
    void queueGrew(PartitionLog log) {
        if (log.totals().messages() > routes.apply(Scenario.QUEUE).maxMessages()) {
            messages.stream()
                    .filter(message -> message.route.equals(Scenario.QUEUE) && message.stored)
                    .forEach(message -> message.overLimit |= message.isPending());
        }
    }

    /**
     * A message that the limit has evicted stays in the log until its dead letter is stored, so a restart brings it
     * back.
     */
    void queueOpened() {
        messages.stream()
                .filter(message -> message.overLimit && message.isPending() && ordering.isOvertaken(message))
                .forEach(message -> ordering.mayBeLate(message, "a restart undid its eviction"));
    }

    /** A message whose dead letter a failing disk has not stored is still in the queue at the next start. */
    private void deadLettersUndone(String host, Predicate<Message> isStopped) {
        messages.stream()
                .filter(isStopped)
                .filter(message -> message.isPending() && ordering.isOvertaken(message) && isDeliveredBy(host, message))
                .filter(message -> isStorageImpaired(host) && hasFailed(message, routes.apply(message.route)))
                .forEach(message -> ordering.mayBeLate(message, "a restart undid its dead letter"));
    }

    void replayed(Message message) {
        trace.add("replaying " + message);
        require(message.isPassedOn(), "%s is replayed although it was never delivered", message);
        message.replays++;
        duplicates.mayStoreAgain(message);
        counters(message.route).sentBySource();
        replayed.add(message.topic);
    }

    /**
     * The messages that a replay of this period, which ends now, must send to be complete, unless they have an
     * exemption.
     */
    Map<Message, Optional<String>> replayable(String route, Duration period) {
        long now = scheduler.nanoTime();
        Map<Message, Optional<String>> exemptions = new LinkedHashMap<>();
        for (Message message : messages) {
            if (message.route.equals(route)
                    && message.completedAt > Math.max(0, now - period.toNanos()) + SYNCED.toNanos()
                    && message.completedAt < now - SYNCED.toNanos()) {
                if (message.settledLate && message.firstSentAt < now - period.toNanos()) {
                    exemptions.put(message, Optional.of("a disk fault delayed its settlement into the period"));
                } else {
                    exemptions.put(message, message.copied ? Optional.empty() : whyNoCopy(message));
                }
            }
        }
        return exemptions;
    }

    private Optional<String> whyNoCopy(Message message) {
        return Optional.ofNullable(message.excuse)
                .or(() -> Optional.ofNullable(message.mayLackCopy))
                .or(() -> Optional.of(AROUND_FAULT).filter(any -> duplicates.maySettlementBeUndone(message)));
    }

    /** A retained value that a bridge sends again gets no copy, even if the bridge has missed the original. */
    void restored(Message message) {
        if (message.completedAt == 0) {
            message.mayLackCopy = "it was restored as a retained value";
        }
    }

    void copied(String host, Message message) {
        message.copied |= routes.apply(message.route).host().equals(host);
    }

    void storedWithoutRetainFlag(Message message) {
        boolean sourceHidesFlag = message.isRetained() && message.sentOverMqtt3;
        if (sourceHidesFlag && routes.apply(message.route).liveFirst()) {
            unflagged.add(message.topic);
        }
    }

    /** Whether an older message may follow on this topic, so that only its retained value has to be current. */
    private boolean mayEndWithOlder(String topic) {
        return replayed.contains(topic) || unflagged.contains(topic);
    }

    void retainedAtDestination(Message message) {
        lastRetained.put(message.topic, message);
        message.retainedAtDestination = true;
    }

    void deadLettered(Message message) {
        trace.add("dead-lettered " + message);
        reach.occurred(Event.DEAD_LETTER);
        Route route = routes.apply(message.route);
        // A queue may also keep what its limits drop.
        boolean limited = route.queue() && (isTooOld(message, route) || route.maxMessages() < Long.MAX_VALUE);
        require(
                message.excuse != null || hasFailed(message, route) || limited,
                "%s became a dead letter after %d attempts",
                message,
                message.attempts);
        message.excuse("is a dead letter");
        if (!message.provenDefective) {
            deadLettersInARow.merge(message.route, 1, Integer::sum);
        }
    }

    /** The route's dead letters without proof since its last delivery. Each doubles the wait for the next. */
    int deadLettersInARow(String route) {
        return deadLettersInARow.getOrDefault(route, 0);
    }

    /** Only proof or a setting may give a message up. */
    private boolean hasFailed(Message message, Route route) {
        return message.provenDefective
                || retryLimits.areExceeded(message.route, message, scheduler.nanoTime())
                || (route.batched() && retryLimits.areExceeded(route.receiver(), message, scheduler.nanoTime()));
    }

    boolean isTooOld(Message message, Route route) {
        long maxAge = route.maxAge().toNanos();
        return maxAge > 0 && scheduler.nanoTime() - message.publishedAt >= maxAge - 1_000_000;
    }

    /** @param log the state of its log just before */
    void settled(Message message, PartitionLog log) {
        trace.add(message.route + " settled " + message);
        Route route = routes.apply(message.route);
        message.settlements++;
        Message newestValue = newestStored.getOrDefault(message.topic, message);
        if (route.keepsLatest() && newestValue.id > message.id && isOverflowing(route, log)) {
            newestValue.overflowingAt = scheduler.nanoTime();
        }
        message.dropUndone = route.batched() && route.receipts() && message.settlements > message.writes;
        counters(message.route).settled(message);
        if (route.batched()) {
            if (mayLoseWrites(route.host())) {
                message.mayLackCopy = AROUND_FAULT;
            }
        } else {
            recordSettlement(message);
        }
        boolean delivered = message.isPassedOn();
        // With keep = latest, a message that is delivered but not confirmed can still be replaced.
        if (delivered
                && message.completedAt == 0
                && !(route.keepsLatest() && newestWritten.get(message.topic).id > message.id)) {
            message.completedAt = scheduler.nanoTime();
            message.settledLate = isStorageImpaired(route.host());
            if (isTooOld(message, route) || isOverflowing(route, log)) {
                message.mayLackCopy = "a limit may have dropped it before its acknowledgement";
            }
        }
        boolean reachedNobody = message.unheard && message.deliveries == 0;
        if (reachedNobody && message.excuse == null) {
            message.excuse = whyUnheardIsGivenUp(message, route, log);
        }
        boolean mayBeLimited = route.keepsLatest() || isTooOld(message, route) || isOverflowing(route, log);
        subscriberWaits.settled(message, message.excuse == null && !mayBeLimited);
        if (message.excuse != null && !message.excuse.equals("is a dead letter")) {
            reach.exempt(Invariant.NO_LOSS, message.excuse);
            return;
        }
        reach.checked(Invariant.NO_LOSS);
        // Without a receipt, a limit or a newer value may drop a message that the receiver has only begun to write.
        boolean replaced = route.keepsLatest() && newestStored.getOrDefault(message.topic, message).id > message.id;
        boolean mayBeDropped = route.batched()
                && route.receipts()
                && message.receptions == 0
                && (replaced || isTooOld(message, route) || isOverflowing(route, log));
        if ((!delivered || reachedNobody || mayBeDropped) && message.excuse == null) {
            requireCauseOfDrop(message, route, log);
        }
    }

    private @Nullable String whyUnheardIsGivenUp(Message message, Route route, PartitionLog log) {
        if (hasFailed(message, route)) {
            return "it had no subscriber at its last allowed attempt";
        }
        if (route.ordersAllTopics() && log.totals().diskShare() > 0.9 * route.maxBytes()) {
            return "it had no subscriber, and its only partition was nearly full";
        }
        return subscriberWaits.whyGivenUp(message, route, messages.subList(message.id + 1, messages.size()));
    }

    private void requireCauseOfDrop(Message message, Route route, PartitionLog log) {
        boolean replaceable = route.keepsLatest() || isRepeated(message);
        Message newest = newestWritten.get(message.topic);
        if (replaceable && newestStored.getOrDefault(message.topic, message).id > message.id) {
            dropped(message, Event.REPLACED);
        } else if (isTooOld(message, route)) {
            dropped(message, Event.TOO_OLD);
        } else if (isOverflowing(route, log) || message.overflowingAt == scheduler.nanoTime()) {
            dropped(message, Event.OVERFLOW);
        } else if (!route.keepsDeadLetters() && hasFailed(message, route)) {
            dropped(message, Event.GIVEN_UP);
        } else if (replaceable && newest.id > message.id) {
            // Recovery has found an interrupted append. Whatever its QoS, the value that replaces another must arrive.
            message.needsSuccessor = true;
            dropped(message, Event.REPLACED);
        } else if (route.keepsLatest() && message.qos != 1 && lastWritten.get(message.topic).id < message.id) {
            // A redelivery arrives last, as at any subscriber. The newer message is not stored again with its QoS.
            message.excuse("an older message was redelivered after it, and replaced it");
        } else {
            // A second copy may replace the first, and a redelivery a newer message that the source will resend too.
            // The message then stays pending.
            require(
                    replaceable && (message.writes > 1 || !message.acknowledged),
                    "%s was settled, but neither delivered nor dead-lettered",
                    message);
        }
    }

    private boolean isOverflowing(Route route, PartitionLog log) {
        boolean hasQuota = faults.within(QUOTA_REMEMBERED, route.host(), Fault.DISK_EXHAUSTED::equals);
        if (freeSpace.forcesDrops(log, hasQuota)) {
            reach.occurred(Event.OVERFLOW_WITHOUT_ROOM);
            return true;
        }
        return log.totals().diskShare() > route.maxBytes() || log.totals().messages() > route.maxMessages();
    }

    private void dropped(Message message, Event cause) {
        reach.occurred(cause);
        message.excuse(DROPPED);
    }

    private void recordSettlement(Message message) {
        duplicates.settled(message);
        if (mayLoseWrites(routes.apply(message.route).lastHost())) {
            duplicates.settlementMayBeUndone(message);
        }
    }

    private boolean mayLoseWrites(String host) {
        return isStorageImpaired(host) || faults.within(Duration.ZERO, host, Fault.LEASE_LOSS::equals);
    }

    boolean isStorageImpaired(String host) {
        return faults.within(STORAGE_RECOVERY, host, Fault::affectsStorage);
    }

    /** A bridge has stopped, so it no longer waits for acknowledgements. A shared connection outlasts that. */
    void bridgeStopped(String host, String name) {
        deadLettersUndone(host, message -> name.startsWith(message.route));
        for (Message message : messages) {
            if (isDeliveredBy(host, message) && (name.startsWith(message.route) || Scenario.isReceiver(name))) {
                duplicates.abandonDeliveries(message);
            }
        }
    }

    /**
     * The queue runs again after it lost its lease. It could not settle what its consumers have acknowledged since
     * then.
     */
    void queueTakenBack() {
        messages.stream()
                .filter(message -> message.route.equals(Scenario.QUEUE))
                .forEach(duplicates::abandonDeliveries);
    }

    /**
     * These settlements may never be durable. A sender then repeats its batch, but that is no cause for a duplicate
     * behind the receiver.
     */
    void settlementsUnrecorded(String host, List<Message> unrecorded) {
        for (Message message : unrecorded) {
            if (isDeliveredBy(host, message)) {
                duplicates.settlementMayBeUndone(message);
            } else {
                message.mayLackCopy = AROUND_FAULT;
            }
        }
    }

    private boolean isDeliveredBy(String host, Message message) {
        return routes.apply(message.route).lastHost().equals(host);
    }

    private boolean isRepeated(Message message) {
        return message.isRetained() && routes.apply(message.route).repeatsRetained();
    }

    /**
     * The remote broker has accepted it, or a consumer has acknowledged it.
     *
     * @param connection later connections have higher numbers
     */
    void delivered(Message message, String topic, int connection) {
        trace.add("delivered " + message);
        Route route = routes.apply(message.route);
        require(topic.equals((route.queue() ? "" : "out/") + message.topic), "%s was delivered to %s", message, topic);
        explained(message.route);
        lastDeliveryAt.put(message.route, scheduler.nanoTime());
        deadLettersInARow.remove(message.route);
        subscriberWaits.heard(message);
        Message previous = lastDelivered.put(message.topic, message);
        if (route.liveFirst() && message.deliveries == 0 && previous != null && previous.id > message.id) {
            reach.occurred(Event.LIVE_FIRST);
        }
        require(
                duplicates.delivered(message, connection),
                "%s was duplicated, although no fault had touched it",
                message);
        if (message.deliveries > 0) {
            require(!faults.isEmpty() || isRepeated(message), "%s was duplicated although nothing had failed", message);
        } else if (route.keepsOrderOf(message) && !unflagged.contains(message.topic)) {
            if (route.queue() && message.writes > 1 && isTooOld(message, route)) {
                ordering.mayBeLate(message, "its first copy expired, and the source sent it again");
            }
            Message newer = ordering.firstDelivery(message, whyReturned(message));
            require(newer == null, "%s was delivered after %s; its excuse: %s", message, newer, message.excuse);
        }
        message.deliveries++;
    }

    /** An excuse for a loss waives the order only if the message was indeed gone, and something has brought it back. */
    private @Nullable String whyReturned(Message message) {
        if (message.excuse == null) {
            return null;
        }
        if (DISABLED.equals(message.excuse)) {
            return DISABLED;
        }
        if (message.writes > 1 || message.receiverWrites > 1) {
            return "one copy was given up or lost, and it was stored again";
        }
        if (duplicates.maySettlementBeUndone(message)) {
            return "it was given up, and a fault undid that";
        }
        return message.batchDelayed ? "it was given up while its batch was delayed" : null;
    }

    /**
     * The disk begins to fail or hang, or the log is fenced, so what was settled just before may never become durable.
     */
    void writesFail(String host) {
        settlementsUnrecorded(host, recentlySettled(host, this::timeToSync));
    }

    void processKilled(String host) {
        settlementsUnrecorded(host, recentlySettled(host, message -> WRITTEN));
        boolean wasRunning = runningSince.containsKey(host);
        List<Message> unsynced = processEnded(host);
        if (wasRunning) {
            unsynced.addAll(recentlySettled(host, this::timeToSync));
        }
    }

    /**
     * Returns the host's entry in {@link #unsyncedAtKill}, which is empty if this process had the time for an fsync.
     */
    private List<Message> processEnded(String host) {
        deadLettersUndone(host, any -> true);
        List<Message> unsynced = unsyncedAtKill.computeIfAbsent(host, any -> new ArrayList<>());
        Long since = runningSince.remove(host);
        if (since != null && scheduler.nanoTime() - since > SYNCED.toNanos() && !isStorageImpaired(host)) {
            unsynced.clear();
        }
        return unsynced;
    }

    /** @param window how long a settlement of this message takes to become durable */
    private List<Message> recentlySettled(String host, Function<Message, Duration> window) {
        return messages.stream()
                .filter(message -> {
                    long since = scheduler.nanoTime() - window.apply(message).toNanos();
                    return isDeliveredBy(host, message)
                            ? duplicates.isSettledSince(message, since)
                            : routes.apply(message.route).host().equals(host)
                                    && message.completedAt > 0
                                    && message.completedAt >= since;
                })
                .toList();
    }

    /**
     * A torn write may keep the later of two unacknowledged messages, ahead of the redelivery of the earlier one. With
     * {@code queue.sync = os}, whatever was stored may be lost.
     */
    void powerFailed(String host) {
        writesFail(host);
        settlementsUnrecorded(host, processEnded(host));
        unsyncedAtKill.remove(host);
        for (Message message : messages) {
            boolean storedHere = routes.apply(message.route).host().equals(host);
            if ((storedHere && message.written && !message.stored)
                    || (isDeliveredBy(host, message) && message.receiverWrites > 0 && message.receptions == 0)) {
                ordering.mayBeLate(message, "a power failure tore its write");
            }
            if (storedHere && message.stored && !routes.apply(message.route).fsync()) {
                duplicates.settlementMayBeUndone(message);
                message.mayBeLostFromLog = true;
                if (message.deliveries == 0) {
                    message.excuse("the power failed with queue.sync = os");
                }
            }
        }
    }

    private Duration timeToSync(Message message) {
        Route route = routes.apply(message.route);
        return SYNCED.plus(
                (route.batched() ? Scenario.RECEIVER_COMMIT_INTERVAL : route.commitInterval()).multipliedBy(2));
    }

    /** The route makes progress, or there is a visible reason why it does not. */
    void explained(String route) {
        lastExplained.put(route, scheduler.nanoTime());
    }

    /** The route reports no problem. */
    void reportedOk(String route) {
        long now = scheduler.nanoTime();
        if (now - lastExplained.getOrDefault(route, 0L) > STUCK.toNanos()) {
            pending(messages.size()).stream()
                    .filter(message -> message.route.equals(route) && now - message.waitingSince > STUCK.toNanos())
                    .findFirst()
                    .ifPresent(stuck -> require(false, "%s reports ok while %s is stuck", route, stuck));
        }
    }

    /** While all faults so far concern single topics, a bridge has to keep delivering the others. */
    void requireHealthyTopicsToFlow(String name) {
        long since = scheduler.nanoTime() - STARVED.toNanos();
        Route route = routes.apply(name);
        if (route.queue()
                || route.batched()
                || lastDeliveryAt.getOrDefault(name, 0L) > since
                || faults.ever(fault -> !fault.affectsOneTopic())) {
            return;
        }
        Set<String> poisoned = messages.stream()
                .filter(message -> message.poison)
                .map(message -> message.topic)
                .collect(Collectors.toSet());
        for (Message message : pending(messages.size())) {
            require(
                    !message.route.equals(name)
                            || Math.max(message.publishedAt, message.behindOversizedAt) > since
                            || poisoned.contains(message.topic)
                            || message.topic.endsWith(Faults.DENIED_SUFFIX),
                    "%s is stalled by another topic",
                    message);
        }
    }

    /** Whether an older message has overwritten this current value at the destination, without a documented cause. */
    boolean isOverwritten(Message current) {
        return mustBeLast(current) && !current.equals(last(current.topic)) && whyNotLast(current) == null;
    }

    private boolean mustBeLast(Message current) {
        return current.deliveries > 0
                && routes.apply(current.route).keepsOrderOf(current)
                && (current.retainedAtDestination || !mayEndWithOlder(current.topic));
    }

    private Message last(String topic) {
        return (mayEndWithOlder(topic) ? lastRetained : lastDelivered).get(topic);
    }

    private @Nullable String whyNotLast(Message current) {
        Message last = last(current.topic);
        if (DISABLED.equals(current.excuse)) {
            return DISABLED;
        }
        if (current.mayBeLostFromLog) {
            return "the power failed with queue.sync = os";
        }
        if (last == null || last.equals(current)) {
            return null;
        }
        if (current.excuse != null && last.excuse != null) {
            return current.excuse;
        }
        if (last.mayBeLostFromLog && last.excuse != null && last.receptions > 0) {
            return "a delayed batch overwrote it, whose sender had lost it with queue.sync = os";
        }
        if (DISABLED.equals(last.excuse) && last.batchDelayed) {
            return "a delayed batch overwrote it, whose sender had been purged";
        }
        if (DROPPED.equals(last.excuse) && last.batchDelayed) {
            return "a delayed batch overwrote it, whose sender had dropped it as configured";
        }
        if (last.inDelayedBatch) {
            return "a delayed batch without receipts overwrote it";
        }
        boolean mayBeLate = ordering.isExempt(last) && !isRetainedByRetry(last, current);
        return mayBeLate ? "a message that may be late overwrote it" : null;
    }

    /** A rejected message may arrive late, but without its retain flag, unless its bridge was created anew. */
    private boolean isRetainedByRetry(Message late, Message current) {
        Route route = routes.apply(late.route);
        if (route.batched() || late.rejections == 0 || late.writes > 1) {
            return false;
        }
        boolean sameBridge = late.firstSentAt > runningSince.getOrDefault(route.host(), Long.MAX_VALUE)
                && !faults.ever(Set.of(Fault.RENAME, Fault.REMOVE, Fault.DISABLE, Fault.LEASE_LOSS)::contains);
        return sameBridge && current.retainedAtDestination && late.equals(lastRetained.get(late.topic));
    }

    int size() {
        return messages.size();
    }

    /** Of the first so many messages, those that still have to be delivered. */
    List<Message> pending(int first) {
        return messages.subList(0, first).stream()
                .filter(message -> message.isPending() || (message.needsSuccessor && !hasSuccessor(message)))
                .toList();
    }

    private boolean hasSuccessor(Message replaced) {
        return messages.subList(replaced.id + 1, messages.size()).stream()
                .anyMatch(newer -> newer.topic.equals(replaced.topic)
                        && newer.written
                        && (newer.deliveries > 0 || newer.excuse != null));
    }

    long deliveredCount() {
        return messages.stream().filter(message -> message.deliveries > 0).count();
    }
}
