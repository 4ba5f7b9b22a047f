package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.queues.dispatch.Dispatcher;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.response.queue.QueueFinding.Kind;
import dev.mqttdq.status.LossDetector;
import dev.mqttdq.status.Pause;
import dev.mqttdq.status.Warning;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionSnapshot;
import dev.mqttdq.store.QueueCounters;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives a queue's status findings, such as lost messages and stalled consumers. A loss is shown for some minutes
 * after it was noticed. Thread-safe.
 */
final class QueueStatus {

    /**
     * The drop reasons that are reported as losses. They include the retention limit: although the operator configured
     * it, it removes messages that were never consumed.
     */
    private static final List<DropReason> REPORTED = Stream.of(DropReason.values())
            .filter(reason -> !reason.isIntended() || reason == DropReason.TOO_OLD)
            .toList();

    /**
     * A detector for each drop reason. It is created only when that reason occurs, to save memory with thousands of
     * queues.
     */
    private final Map<DropReason, LossDetector> drops = new ConcurrentHashMap<>();

    private final QueueCounters counters;
    private final Evictions evictions;
    private final Predicate<DropReason> deadLettered;
    private final LossDetector clockSteps;
    private final LossDetector skippedOutcomes;
    private final Dispatcher.Counters dispatched;

    /**
     * @param notRunning why the queue does not run; null if it does
     * @param sourceProblem what is wrong with the configured source
     * @param isDeadLetterQueue whether it has no source, and is the {@code dead_letter_queue} of another queue
     */
    record Facts(
            MessageQueueSettings settings,
            PartitionSnapshot stored,
            IngressState session,
            @Nullable DeadLetters deadLetters,
            @Nullable String notRunning,
            @Nullable String sourceProblem,
            @Nullable String outcomeProblem,
            @Nullable String deadLetterProblem,
            @Nullable Pause pause,
            boolean isDeadLetterQueue) {}

    /**
     * The status of a queue.
     *
     * @param problem the messages of the first loss and of the most serious other finding, joined; null if there are
     *     only notices
     */
    record Result(List<QueueFinding> findings, @Nullable String problem) {}

    QueueStatus(
            QueueCounters counters,
            Dispatcher.Counters dispatched,
            Evictions evictions,
            Predicate<DropReason> deadLettered) {
        this.deadLettered = deadLettered;
        this.dispatched = dispatched;
        this.counters = counters;
        this.evictions = evictions;
        clockSteps = new LossDetector(() -> counters.ownDrop(DropReason.CLOCK_STEP));
        skippedOutcomes = new LossDetector(counters.skippedOutcomes()::sum);
    }

    Result assess(Facts queue, long nowNanos) {
        List<QueueFinding> losses = losses(queue, nowNanos);
        List<QueueFinding> others = conditions(queue, nowNanos);
        if (losses.isEmpty() && others.isEmpty()) {
            return new Result(List.of(), null);
        }
        String problem = Stream.concat(firstProblem(losses), firstProblem(others))
                .distinct()
                .collect(Collectors.joining("; "));
        return new Result(Stream.concat(losses.stream(), others.stream()).toList(), problem.isEmpty() ? null : problem);
    }

    private static Stream<String> firstProblem(List<QueueFinding> findings) {
        return findings.stream()
                .filter(finding -> !finding.has(QueueFinding.Severity.NOTICE))
                .map(QueueFinding::message)
                .limit(1);
    }

    private List<QueueFinding> losses(Facts queue, long nowNanos) {
        List<QueueFinding> found = new ArrayList<>();
        for (DropReason reason : REPORTED) {
            if (counters.drop(reason) == 0) {
                continue;
            }
            LossDetector recent =
                    drops.computeIfAbsent(reason, any -> new LossDetector(() -> counters.ownDrop(reason)));
            if (recent.hasRecentLoss(isKept(reason, queue), nowNanos)) {
                found.add(kindOf(reason)
                        .with(describe(reason, recent.isOngoing(nowNanos)) + evictions.latestGroups(reason)));
            }
        }
        DeadLetters letters = queue.deadLetters();
        if (letters != null && letters.isDropping(nowNanos)) {
            found.add(
                    Kind.DROPPING_DEAD_LETTERS.with(
                            letters.isStillDropping(nowNanos)
                                    ? "messages are being lost: the dead letters have reached dead_letter_bytes, so the oldest are dropped"
                                    : "messages were lost: the dead letters reached dead_letter_bytes, so the oldest were dropped"));
        }
        add(found, Kind.SOURCE_LOSS, withoutRefusals(queue.session()).loss());
        return found;
    }

    /**
     * The source's state without the warnings about refused clients. A refusal concerns one client, while the source
     * works for all others, so it is reported as a separate finding.
     */
    private static IngressState withoutRefusals(IngressState session) {
        return new IngressState(
                session.connected(),
                session.subscribed(),
                session.problem(),
                session.presence(),
                session.warnings().stream()
                        .filter(warning -> !warning.reportsRefusal())
                        .toList());
    }

    /** Whether a message that is dropped for this reason is kept as a dead letter. */
    private boolean isKept(DropReason reason, Facts queue) {
        MessageQueueSettings settings = queue.settings();
        DeadLetters own = queue.deadLetters();
        // With dead_letter_bytes = 0, the queue discards each letter that no dead_letter_queue accepts. That has
        // happened if it has received a letter and holds none.
        boolean stored = settings.deadLetterBytes() > 0 || own == null || own.last() == null || own.count() > 0;
        return stored && (reason.makesDeadLetter() || deadLettered.test(reason));
    }

    private static Kind kindOf(DropReason reason) {
        return switch (reason) {
            case GROUP_LIMIT -> Kind.GROUP_LIMIT;
            case TOO_OLD -> Kind.RETENTION;
            default -> Kind.DROPPING;
        };
    }

    private static String describe(DropReason reason, boolean ongoing) {
        String start = ongoing ? "messages are being lost: " : "messages were lost: ";
        String atLimit = ongoing
                ? "%s has reached %s, so its oldest messages are dropped"
                : "%s reached %s, so its oldest messages were dropped";
        return start
                + switch (reason) {
                    case LIMIT ->
                        atLimit.formatted("the queue", "limits.max_message_count or limits.max_message_bytes");
                    case GROUP_LIMIT -> atLimit.formatted("a group", "limits.max_group_message_count");
                    case MAX_DELIVERIES, CLOCK_STEP -> reason.label() + " (dead_letter_bytes keeps no dead letters)";
                    case TOO_OLD -> "no consumer acknowledged them within data_retention_period";
                    case KEY_FAILED -> reason.label() + " (key_expression yields no key; the log names their topics)";
                    default -> reason.label() + " (the log has the details)";
                };
    }

    /** The findings other than losses, the most serious first. */
    private List<QueueFinding> conditions(Facts queue, long nowNanos) {
        List<QueueFinding> found = new ArrayList<>();
        add(found, Kind.NOT_RUNNING, queue.notRunning());
        if (queue.stored().waitsAtLimit()) {
            found.add(Kind.FULL.with(
                    "the queue is full and when_full is wait, so publishers wait; add consumers, or raise its limits"));
        } else {
            String ofBacklog = queue.stored().problem();
            add(found, Kind.STORAGE, ofBacklog == null ? queue.deadLetterProblem() : ofBacklog);
        }
        add(found, Kind.SOURCE, queue.sourceProblem());
        add(found, Kind.SOURCE, withoutRefusals(queue.session()).problemOrWarning());
        if (queue.pause() != null) {
            found.add(paused(queue.pause(), queue));
        }
        Optional.ofNullable(dispatched.silentFinding).ifPresent(found::add);
        found.addAll(dispatched.findings);
        queue.session().warnings().stream()
                .filter(Warning::reportsRefusal)
                .forEach(refusal -> found.add(Kind.CLIENT_REFUSED.with(refusal.message() + ". " + refusal.advice())));
        if (skippedOutcomes.hasRecentLoss(false, nowNanos)) {
            found.add(
                    Kind.OUTCOMES.with(
                            "some messages have left without an outcome, which could not be stored; check the disk and the outcome_queue"));
        } else {
            add(found, Kind.OUTCOMES, queue.outcomeProblem());
        }
        if (clockSteps.hasRecentLoss(false, nowNanos) && isKept(DropReason.CLOCK_STEP, queue)) {
            found.add(
                    Kind.DEAD_LETTERS.with(
                            "messages expired only because the system clock stepped, and became dead letters; resend those that are still valid"));
        } else if (queue.deadLetters() != null && queue.deadLetters().count() > 0) {
            found.add(Kind.DEAD_LETTERS.with(
                    "undelivered messages are kept as dead letters; fix the cause and resend them"));
        }
        boolean isUnread = queue.stored().messages() > 0 && dispatched.consumers.get() == 0;
        if (isUnread && queue.isDeadLetterQueue()) {
            found.add(
                    Kind.DEAD_LETTERS.with("it holds the dead letters of other queues; fix the cause and resend them"));
        }
        boolean needsConsumers =
                queue.settings().expectsConsumers() && !queue.settings().holdsOutcomes();
        if (needsConsumers && isUnread && !queue.isDeadLetterQueue()) {
            found.add(Kind.NO_CONSUMERS.with("the queue has a backlog, and no consumer is connected"));
        }
        return found;
    }

    private static QueueFinding paused(Pause pause, Facts queue) {
        String message = "paused " + pause.origin() + ": messages are stored but not delivered";
        boolean nearsLimit = Pause.nearsLimit(
                        queue.stored().messages(), queue.settings().maxMessages())
                || Pause.nearsLimit(queue.stored().liveBytes(), queue.settings().maxMessageBytes());
        if (nearsLimit) {
            return Kind.PAUSED.with(QueueFinding.Severity.WARNING, message + ", and the queue nears its limit");
        }
        return Kind.PAUSED.with(message);
    }

    private static void add(List<QueueFinding> findings, Kind kind, @Nullable String message) {
        if (message != null) {
            findings.add(kind.with(message));
        }
    }
}
