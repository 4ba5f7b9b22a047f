package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.format.annotation.DurationFormat.Style;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/** Logs, counts and keeps the {@link Warning}s of one bridge or queue. Thread-safe. */
public final class SourceMonitor {

    private static final Logger log = LoggerFactory.getLogger(SourceMonitor.class);
    private static final long EVENT_VISIBLE = Duration.ofMinutes(5).toNanos();

    private static final Set<WarningKind> LOSSES = EnumSet.of(
            WarningKind.SITE_CONFLICT,
            WarningKind.SESSION_LOST,
            WarningKind.BROKER_DROPS,
            WarningKind.BROKER_QUEUE_FULL,
            WarningKind.MESSAGE_DISCARDED,
            WarningKind.BATCH_LOST);

    private record Raised(Warning warning, long atNanos) {}

    private final String name;
    private final LongSupplier nanoTime;
    private final Map<WarningKind, Raised> raised = new EnumMap<>(WarningKind.class);
    private final Map<WarningKind, RepeatedWarning> eventWarnings = new EnumMap<>(WarningKind.class);
    private final RepeatedWarning batchWarnings;
    private final RepeatedWarning echoWarnings;

    /** Whether the messages of a {@code $queue/} filter look like those of a real queue. Absent until one arrives. */
    private final Map<TopicFilter, Boolean> realQueues = new HashMap<>();

    /** Sessions that were lost before that was known. */
    private long sessionsInDoubt;

    /** Whether the source has refused the credentials since the last connection. It outlasts a rebuild. */
    private boolean credentialsRefused;

    private long sessionsLost;
    private long brokerDrops;
    private long echoes;

    /** @param name of the bridge or queue, for the log */
    public SourceMonitor(String name, LongSupplier nanoTime) {
        this.name = name;
        this.nanoTime = nanoTime;
        batchWarnings = new RepeatedWarning(nanoTime);
        echoWarnings = new RepeatedWarning(nanoTime);
    }

    /** The active warnings, most severe first. */
    public synchronized List<Warning> warnings() {
        long now = nanoTime.getAsLong();
        raised.entrySet().removeIf(entry -> entry.getKey().event && now - entry.getValue().atNanos >= EVENT_VISIBLE);
        return raised.values().stream().map(Raised::warning).toList();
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

    /** This is only logged, because a broker that rewrites topics looks the same. */
    public synchronized void echoOnOtherTopic(String topic) {
        echoWarnings.warn(suppressed -> log.warn(
                "{}: a message for {} was skipped as an echo although this site published it on another topic."
                        + " If it is a reply, do not copy the user property mqtt-dq-site from the request{}",
                name,
                Printable.of(topic),
                RepeatedWarning.suppressed(suppressed)));
    }

    /** Whether all filters name queues of the broker, which outlive a session, and no message contradicts that. */
    public synchronized boolean readsBrokerQueues(LocalSubscription subscription) {
        List<TopicFilter> filters = subscription.filters();
        return !filters.isEmpty()
                && filters.stream()
                        .allMatch(filter -> filter.brokerQueue().isPresent() && realQueues.getOrDefault(filter, true));
    }

    /** The next messages show whether this was a loss. */
    synchronized void sessionOfQueuesLost() {
        sessionsInDoubt++;
    }

    /** @param real whether a message of this filter can only have come from a queue, which is proof */
    public synchronized void queueObserved(TopicFilter filter, boolean real) {
        if (!realQueues.merge(filter, real, Boolean::logicalOr) && sessionsInDoubt > 0) {
            sessionsLost += sessionsInDoubt;
            sessionsInDoubt = 0;
            warn(
                    WarningKind.SESSION_LOST,
                    true,
                    "the broker has lost the session and its messages, and " + Printable.of(filter.value())
                            + " seems to be a shared subscription instead of a queue",
                    "Set mq.enable = true at EMQX, and use the form $queue/<name>/<filter>");
        }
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

    /** Shows a warning, and logs it unless it is an unchanged condition. */
    public synchronized void warn(WarningKind kind, boolean degraded, String message, String advice) {
        Raised before = raised.get(kind);
        if (kind.event) {
            eventWarnings
                    .computeIfAbsent(kind, any -> new RepeatedWarning(nanoTime))
                    .warn(suppressed ->
                            log.warn("{}: {}. {}{}", name, message, advice, RepeatedWarning.suppressed(suppressed)));
        } else if (before == null || !before.warning.message().equals(message)) {
            log.warn("{}: {}. {}", name, message, advice);
        }
        show(kind, degraded, message, advice);
    }

    /** Shows that a message was dropped; the caller logs it. */
    public void messageDiscarded(String message, String advice) {
        show(WarningKind.MESSAGE_DISCARDED, true, message, advice);
    }

    /** The connection logs the refusal, and being disconnected already degrades the status. */
    void cannotConnect(WarningKind kind, String message, String advice) {
        show(kind, false, message, advice);
    }

    /** This is not logged, because it is the normal state with most brokers. */
    void lossUnobservable(String message, String advice) {
        show(WarningKind.LOSS_UNOBSERVABLE, false, message, advice);
    }

    /** Shows a refusal at the listener, which logs it. Null clears that. */
    public synchronized void clientRefused(@Nullable Warning refusal) {
        if (refusal == null) {
            clear(WarningKind.CLIENT_REFUSED);
        } else {
            raised.put(WarningKind.CLIENT_REFUSED, new Raised(refusal, nanoTime.getAsLong()));
        }
    }

    /** @param fullBridge holds up publishers that also publish to this bridge or queue; null if none does */
    public void publishersBlockedBy(@Nullable String fullBridge) {
        if (fullBridge == null) {
            clear(WarningKind.PUBLISHERS_BLOCKED);
        } else {
            show(
                    WarningKind.PUBLISHERS_BLOCKED,
                    true,
                    "bridge " + fullBridge
                            + " is full and has queue.when_full = wait, which holds up the topics that both receive",
                    "Restore delivery at bridge " + fullBridge
                            + ", raise its queue.max_total_bytes, or remove its queue.when_full");
        }
    }

    /** Like {@link #publishersBlockedBy}, which also clears it. */
    public void publishersBlockedByQueue(String queue) {
        show(
                WarningKind.PUBLISHERS_BLOCKED,
                true,
                "queue " + queue + " is full and has when_full = wait, which holds up the topics that both receive",
                "Add consumers to queue " + queue + ", raise its limits, or remove its when_full");
    }

    /** @param bridges have not subscribed to the topics that move to them; none clears the warning */
    public void moveAwaits(List<String> bridges) {
        if (bridges.isEmpty()) {
            clear(WarningKind.MOVE_PENDING);
        } else {
            String names = String.join(", ", bridges);
            warn(
                    WarningKind.MOVE_PENDING,
                    true,
                    "this bridge keeps receiving its former topics until they are subscribed by " + names,
                    "Fix the problem that the status of " + names + " reports");
        }
    }

    /** Shows or clears the wait for the backlog of an old subscription. It is normal after an edit. */
    public void unsubscribePending(BrokerSettings source, boolean pending) {
        if (!pending) {
            clear(WarningKind.UNSUBSCRIBE_PENDING);
            return;
        }
        String delay = source.fixedUnsubscribeDelay()
                .map(fixed -> DurationFormatterUtils.print(fixed, Style.COMPOSITE))
                .orElse("auto");
        show(
                WarningKind.UNSUBSCRIBE_PENDING,
                false,
                "the subscription from before an edit is kept so that its backlog arrives, and new messages can be duplicated ("
                        + source.key() + ".unsubscribe_delay = " + delay + ")",
                "No action is needed. Set that delay to 0 only if the broker keeps a backlog after UNSUBSCRIBE, as mosquitto does, and EMQX without durable sessions");
    }

    /** Does not degrade the status, because the bridge keeps its guarantees. */
    public void sparkplugReordered(String topic) {
        warn(
                WarningKind.SPARKPLUG_REORDERED,
                false,
                Printable.of(topic)
                        + " is a Sparkplug topic, which needs order across topics, but the bridge has several partitions",
                "Set buffer_pool_size = 1 and pool_size = 1");
    }

    /** A message was skipped for a site tag that another running instance has added. */
    public void siteConflict(String site, String topic) {
        warnRarely(
                WarningKind.SITE_CONFLICT,
                "another instance uses the same site '" + Printable.of(site) + "', so its message for "
                        + Printable.of(topic) + " was skipped as an echo",
                "Give each site its own value of site, such as ${site_id}");
    }

    /** A batch has arrived without its predecessor, and its sender does not ask for receipts. */
    public void batchLost(String topic) {
        warnRarely(
                WarningKind.BATCH_LOST,
                "a batch for " + Printable.of(topic) + " is missing",
                "Set batch.receipts = true at the sender, or enable persistence at the broker");
    }

    /** A sender that waits for receipts does not resend a missing batch, so something else has confirmed it. */
    public void gapNotResent(String topic) {
        warnRarely(
                WarningKind.BATCH_LOST,
                "the batches for " + Printable.of(topic)
                        + " are discarded, because an earlier one is missing and the sender does not resend it",
                "Make sure that no other receiver confirms this batch topic");
    }

    public void receiptsWithheld(String topic) {
        warnRarely(
                WarningKind.RECEIPT_FAILED,
                "the queue is full, so the receipts for " + Printable.of(topic)
                        + " are withheld and the sender keeps its messages",
                "Increase throughput to the remote, or raise queue.max_total_bytes");
    }

    public void receiptFailed(String message) {
        warnRarely(
                WarningKind.RECEIPT_FAILED,
                message,
                "Allow this service to publish below the batch topic; until then the sender keeps resending");
    }

    private synchronized void warnRarely(WarningKind kind, String message, String advice) {
        batchWarnings.warn(
                suppressed -> log.warn("{}: {}. {}{}", name, message, advice, RepeatedWarning.suppressed(suppressed)));
        show(kind, true, message, advice);
    }

    private synchronized void show(WarningKind kind, boolean degraded, String message, String advice) {
        Warning warning = new Warning(kind.label(), message, advice, degraded, degraded && LOSSES.contains(kind));
        raised.put(kind, new Raised(warning, nanoTime.getAsLong()));
    }

    synchronized boolean isActive(WarningKind kind) {
        return warnings().stream().anyMatch(warning -> warning.kind().equals(kind.label()));
    }

    synchronized void clear(WarningKind kind) {
        raised.remove(kind);
    }

    /** Conditions depend on the settings, so a rebuilt session determines them again. */
    public synchronized void clearConditions() {
        raised.keySet().removeIf(kind -> !kind.event);
    }
}
