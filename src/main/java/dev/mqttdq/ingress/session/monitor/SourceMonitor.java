package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SourceAbsence;
import dev.mqttdq.message.Moment;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.format.annotation.DurationFormat.Style;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/** Counts the losses at the source of one bridge or queue, and holds its {@link WarningRegistry}. Thread-safe. */
public final class SourceMonitor {

    private static final Logger log = LoggerFactory.getLogger(SourceMonitor.class);

    private final String name;
    private final WarningRegistry warnings;
    private final RepeatedWarning echoWarnings;
    private final SourceAbsence absence = new SourceAbsence();

    /** Whether the messages of a {@code $queue/} filter look like those of a real queue. Absent until one arrives. */
    private final Map<TopicFilter, Boolean> realQueues = new HashMap<>();

    /**
     * The sessions that were lost before it was known whether the filters read real queues, which would have kept the
     * messages.
     */
    private long sessionsInDoubt;

    /** Whether the source has refused the credentials since the last connection. It outlasts a rebuild. */
    private boolean credentialsRefused;

    /** With a deadline, no message from before this moment was missed. Null if unknown; it outlasts a rebuild. */
    private @Nullable Moment receivedUntil;

    private Duration deadlineGaps = Duration.ZERO;
    private long sessionsLost;
    private long brokerDrops;
    private long echoes;

    /** @param name of the bridge or queue, for the log */
    public SourceMonitor(String name, LongSupplier nanoTime) {
        this.name = name;
        warnings = new WarningRegistry(name, log, nanoTime);
        echoWarnings = new RepeatedWarning(nanoTime);
    }

    public SourceAbsence absence() {
        return absence;
    }

    public WarningRegistry registry() {
        return warnings;
    }

    /** The active warnings, most severe first. */
    public List<Warning> warnings() {
        return warnings.active();
    }

    public synchronized long sessionsLost() {
        return sessionsLost;
    }

    public synchronized long brokerDrops() {
        return brokerDrops;
    }

    public synchronized long echoes() {
        return echoes;
    }

    /** Counts a message that is skipped because this site has forwarded it. */
    public synchronized void countEcho() {
        echoes++;
    }

    /**
     * Logs that a message with this site's tag was skipped although it has another topic. It raises no warning, because
     * it may be a real echo whose topic a broker has rewritten.
     */
    public synchronized void echoOnOtherTopic(String topic) {
        echoWarnings.warn(
                log,
                "{}: a message for {} was skipped as an echo although this site published it on another topic."
                        + " If it is a reply, do not copy the user property mqtt-dq-site from the request",
                name,
                Printable.of(topic));
    }

    /** Whether all filters name queues of the broker, which outlive a session, and no message contradicts that. */
    public synchronized boolean readsBrokerQueues(LocalSubscription subscription) {
        List<TopicFilter> filters = subscription.filters();
        return !filters.isEmpty()
                && filters.stream()
                        .allMatch(filter -> filter.brokerQueue().isPresent() && realQueues.getOrDefault(filter, true));
    }

    /**
     * Notes that the session of {@code $queue/} filters was lost. The next messages show whether the broker has real
     * queues, in which case no message was lost.
     */
    synchronized void sessionOfQueuesLost() {
        sessionsInDoubt++;
    }

    /**
     * Records what a message reveals about a {@code $queue/} filter, and counts the lost sessions if it is no real
     * queue.
     *
     * @param real whether the message can only have come from a queue. One such message settles the question.
     */
    public synchronized void queueObserved(TopicFilter filter, boolean real) {
        if (!realQueues.merge(filter, real, Boolean::logicalOr) && sessionsInDoubt > 0) {
            sessionsLost += sessionsInDoubt;
            sessionsInDoubt = 0;
            warnings.raise(
                    WarningKind.SESSION_LOST,
                    "the broker has lost the session and its messages, and " + Printable.of(filter.value())
                            + " seems to be a shared subscription instead of a queue",
                    "Set mq.enable = true at EMQX, and use the form $queue/<name>/<filter>");
        }
    }

    /** @param moment null if the bridge has no deadline */
    public synchronized void setReceivedUntil(@Nullable Moment moment) {
        receivedUntil = moment;
    }

    /** The total length of the periods in which a bridge with a deadline may have missed messages. */
    public synchronized Duration deadlineGaps() {
        return deadlineGaps;
    }

    /**
     * Reports the period in which messages may have been missed. Call it when a bridge with a deadline has discarded
     * its session and subscribed in a new one.
     */
    public synchronized void sessionDiscarded(BrokerSettings source, Moment now) {
        Instant end = Instant.ofEpochMilli(now.systemMillis());
        Instant shownEnd = end.plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
        String period = "before the bridge started at " + shownEnd;
        if (receivedUntil != null) {
            Duration gap = receivedUntil.ageAt(now);
            deadlineGaps = deadlineGaps.plus(gap);
            period = "from %s to %s".formatted(end.minus(gap).truncatedTo(ChronoUnit.SECONDS), shownEnd);
        }
        warnings.raise(
                WarningKind.SESSION_DISCARDED,
                "messages published at %s %s may have been missed, because the deadline required a new session"
                        .formatted(source.displayName(), period),
                "If commands were sent in that time and are still wanted, publish them again");
    }

    synchronized void recordRefusal() {
        credentialsRefused = true;
    }

    /** Returns whether the source had refused the credentials before this connection. */
    synchronized boolean recordLogin() {
        boolean afterRefusal = credentialsRefused;
        credentialsRefused = false;
        return afterRefusal;
    }

    synchronized void countLostSession() {
        sessionsLost++;
    }

    synchronized void countBrokerDrops(long messages) {
        brokerDrops += messages;
    }

    /** Shows that a message was dropped; the caller logs it. */
    public void messageDiscarded(String message, String advice) {
        warnings.raise(WarningKind.MESSAGE_DISCARDED, message, advice);
    }

    /**
     * Shows a refusal at the listener as a warning, or clears that warning if it is null. The listener logs the refusal
     * itself.
     */
    public synchronized void clientRefused(@Nullable Warning refusal) {
        if (refusal != null) {
            warnings.raise(refusal);
        }
        for (WarningKind kind : List.of(WarningKind.PUBLISH_REFUSED, WarningKind.SUBSCRIPTION_REFUSED)) {
            if (refusal == null || !refusal.is(kind)) {
                warnings.clear(kind);
            }
        }
    }

    /**
     * @param fullBridge the bridge that holds up publishers which also publish to this bridge or queue; null if none
     *     does
     */
    public void publishersBlockedBy(@Nullable String fullBridge) {
        if (fullBridge == null) {
            warnings.clear(WarningKind.PUBLISHERS_BLOCKED);
        } else {
            warnings.raise(
                    WarningKind.PUBLISHERS_BLOCKED,
                    "bridge " + fullBridge
                            + " is full and has queue.when_full = wait, which holds up the topics that both receive",
                    "Restore delivery at bridge " + fullBridge
                            + ", raise its queue.max_total_bytes, or remove its queue.when_full");
        }
    }

    /** Like {@link #publishersBlockedBy}, for a full message queue. That method also clears this warning. */
    public void publishersBlockedByQueue(String queue) {
        warnings.raise(
                WarningKind.PUBLISHERS_BLOCKED,
                "queue " + queue + " is full and has when_full = wait, which holds up the topics that both receive",
                "Add consumers to queue " + queue + ", raise its limits, or remove its when_full");
    }

    /**
     * @param bridges the bridges that have not yet subscribed to the topics that an edit has moved to them; an empty
     *     list clears the warning
     */
    public void moveAwaits(List<String> bridges) {
        if (bridges.isEmpty()) {
            warnings.clear(WarningKind.MOVE_PENDING);
        } else {
            String names = String.join(", ", bridges);
            warnings.raise(
                    WarningKind.MOVE_PENDING,
                    "this bridge keeps receiving its former topics until they are subscribed by " + names,
                    "Fix the problem that the status of " + names + " reports");
        }
    }

    /** Shows or clears the wait for the backlog of an old subscription. It is normal after an edit. */
    public void unsubscribePending(BrokerSettings source, boolean pending) {
        if (!pending) {
            warnings.clear(WarningKind.UNSUBSCRIBE_PENDING);
            return;
        }
        String delay = source.fixedUnsubscribeDelay()
                .map(fixed -> DurationFormatterUtils.print(fixed, Style.COMPOSITE))
                .orElse("auto");
        warnings.raise(
                WarningKind.UNSUBSCRIBE_PENDING,
                "the subscription from before an edit is kept so that its backlog arrives, and new messages can be duplicated ("
                        + source.key() + ".unsubscribe_delay = " + delay + ")",
                "No action is needed. Set that delay to 0 only if the broker keeps a backlog after UNSUBSCRIBE, as mosquitto does, and EMQX without durable sessions");
    }

    /** A message was skipped for a site tag that another running instance has added. */
    public void siteConflict(String site, String topic) {
        warnings.raise(
                WarningKind.SITE_CONFLICT,
                "another instance uses the same site '" + Printable.of(site) + "', so its message for "
                        + Printable.of(topic) + " was skipped as an echo",
                "Give each site its own value of site, such as ${site_id}");
    }

    /**
     * Warns that a batch is lost: a later one has arrived without it, and its sender does not ask for receipts, so it
     * will not resend it.
     */
    public void batchLost(String topic) {
        warnings.raise(
                WarningKind.BATCH_LOST,
                "a batch for " + Printable.of(topic) + " is missing",
                "Set batch.receipts = true at the sender, or enable persistence at the broker");
    }

    /**
     * Warns that a sender that waits for receipts does not resend a missing batch, which means that another receiver
     * has confirmed it.
     */
    public void gapNotResent(String topic) {
        warnings.raise(
                WarningKind.BATCH_LOST,
                "the batches for " + Printable.of(topic)
                        + " are discarded, because an earlier one is missing and the sender does not resend it",
                "Make sure that no other receiver confirms this batch topic");
    }

    public void receiptsWithheld(String topic) {
        warnings.raise(
                WarningKind.RECEIPT_FAILED,
                "the queue is full, so the receipts for " + Printable.of(topic)
                        + " are withheld and the sender keeps its messages",
                "Increase throughput to the remote, or raise queue.max_total_bytes");
    }

    public void receiptFailed(String message) {
        warnings.raise(
                WarningKind.RECEIPT_FAILED,
                message,
                "Allow this service to publish below the batch topic; until then the sender keeps resending");
    }

    /**
     * Clears the warnings about the state of the session. They depend on the settings, so a rebuilt session determines
     * them again.
     */
    public void clearConditions() {
        warnings.clearSession();
        clientRefused(null);
    }
}
