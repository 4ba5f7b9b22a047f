package dev.mqttdq.api.rest;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.config.settings.StorageSettings.WhenFull;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.egress.send.RemoteTopics;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.store.DropEstimate;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.engine.OrphanQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Predicts what a configuration change does to stored messages: which ones it drops, dead-letters, sends elsewhere, or
 * leaves in an <i>orphaned queue</i>, which is a backlog that no bridge delivers any more. It logs the same findings
 * when the change is applied. Only the configuration thread may call the methods of {@link ConfigurationListener}.
 */
@Component
final class LossForecast implements ConfigurationListener {

    private static final Logger log = LoggerFactory.getLogger(LossForecast.class);
    private static final String DROPS = "drops";
    private static final String QUEUED = "queued messages";
    private static final String DEAD_LETTERS = "dead letters";

    private final ActiveConfiguration configurations;
    private final BridgeOperations bridges;
    private final MessageQueues queues;
    private final MessageClock clock;
    private List<String> reserved = List.of();

    LossForecast(
            ActiveConfiguration configurations, BridgeOperations bridges, MessageQueues queues, MessageClock clock) {
        this.configurations = configurations;
        this.bridges = bridges;
        this.queues = queues;
        this.clock = clock;
        configurations.addListener(this);
    }

    @Override
    public List<Problem> reserve(Configuration active, Configuration candidate) {
        List<String> losses = new ArrayList<>();
        for (BridgeSettings present : active.bridges().values()) {
            if (present.enable()) {
                losses.addAll(ofBridge(present, candidate));
            }
        }
        losses.addAll(ofRecoveries(active, candidate));
        for (MessageQueueSettings next : candidate.queues().declared().values()) {
            Stream.concat(Stream.of(next.name()), Stream.ofNullable(next.renamedFrom()))
                    .flatMap(name -> queues.find(name).stream())
                    .findFirst()
                    .ifPresent(present ->
                            losses.addAll(ofQueue(present.definition().settings(), next)));
        }
        reserved = List.copyOf(losses);
        return List.of();
    }

    @Override
    public List<String> losses() {
        return reserved;
    }

    @Override
    public void configurationChanged(Configuration before, Configuration after, ConfigurationDiff diff) {
        reserved.forEach(log::warn);
    }

    private List<String> ofBridge(BridgeSettings present, Configuration candidate) {
        String name = present.name();
        BridgeSettings next = successor(name, candidate);
        if (next == null) {
            return leftBehind(present, "it is removed", "a bridge with renamed_from = " + name + " recovers them");
        }
        if (!next.enable() && !next.name().equals(name)) {
            return leftBehind(present, "its new name is disabled", "enabling " + next.name() + " recovers them");
        }
        if (!next.enable()) {
            return ofDisabled(present);
        }
        boolean moves =
                !isOnKafka() && !next.queue().baseDir().equals(present.queue().baseDir());
        if (moves && next.name().equals(name)) {
            return leftBehind(present, "queue.base_dir", "the former directory recovers them");
        }
        return Stream.of(
                        ofBacklogLimits(present, next),
                        ofNearlyFull(present, next),
                        ofInterval(present, next),
                        ofDeadline(present, next),
                        ofExclusions(present, next, candidate),
                        ofTopics(present, next),
                        ofDestination(present, next),
                        ofDeadLetters(
                                "Bridge " + name,
                                "queue.dead_letter_bytes",
                                present.queue().writtenDeadLetterBytes(),
                                next.queue().writtenDeadLetterBytes(),
                                () -> bridges.contents(name)),
                        ofCopies(present, next))
                .flatMap(Optional::stream)
                .toList();
    }

    /** The same bridge after the change, under any name; null if it is removed. */
    private static @Nullable BridgeSettings successor(String name, Configuration candidate) {
        if (candidate.bridges().containsKey(name)) {
            return candidate.bridges().get(name);
        }
        return candidate.bridges().values().stream()
                .filter(other -> name.equals(other.renamedFrom()))
                .max(Comparator.comparing(BridgeSettings::enable))
                .orElse(null);
    }

    private boolean isOnKafka() {
        return configurations.current().engine().isKafka();
    }

    private Consequence onBacklog(BridgeSettings bridge, String verb) {
        String name = bridge.name();
        return new Consequence(
                "Bridge " + name, verb, QUEUED, () -> bridges.contents(name).waiting());
    }

    private List<String> ofDisabled(BridgeSettings present) {
        return leftBehind(
                present,
                "enable",
                "the bridge starts empty, and renamed_from with the orphan's dated name recovers them");
    }

    private List<String> leftBehind(BridgeSettings bridge, String cause, String remedy) {
        String stored;
        try {
            QueueContents contents = bridges.contents(bridge.name());
            long queued = contents.waiting().estimates().stream()
                    .mapToLong(DropEstimate::messages)
                    .sum();
            long deadLetters = contents.deadLetters().count();
            if (queued + deadLetters == 0) {
                return List.of();
            }
            stored = "its %s %s and %s %s".formatted(queued, QUEUED, deadLetters, DEAD_LETTERS);
        } catch (StorageException | UnknownBridgeException e) {
            stored = "any %s and %s".formatted(QUEUED, DEAD_LETTERS);
        }
        return List.of("Bridge %s: this change leaves %s in an orphaned queue (%s); %s"
                .formatted(bridge.name(), stored, cause, remedy));
    }

    /**
     * Warns about each orphaned queue that a bridge takes over through the change while it has limits that may drop
     * messages. An orphaned queue is not open, so its messages cannot be counted, and the warning only names the
     * limits.
     */
    private List<String> ofRecoveries(Configuration active, Configuration candidate) {
        List<String> losses = new ArrayList<>();
        for (BridgeSettings next : candidate.bridges().values()) {
            BridgeSettings present = active.bridges().get(next.name());
            List<String> limits = writtenLimits(next);
            Set<String> names = recoveredNames(present, next);
            // List the orphaned queues only if necessary, because that reads their volumes, which may hang.
            if (next.enable() && !limits.isEmpty() && !names.isEmpty()) {
                bridges.orphans().stream()
                        .map(OrphanQueue::bridge)
                        .filter(names::contains)
                        .distinct()
                        .map(orphan ->
                                "Bridge %s: this change recovers the orphaned queue %s, and drops any of its messages beyond %s"
                                        .formatted(next.name(), orphan, String.join(", ", limits)))
                        .forEach(losses::add);
            }
        }
        return losses;
    }

    /**
     * The names under which the bridge looks for an orphaned queue to take over after the change, but not before it.
     */
    private static Set<String> recoveredNames(@Nullable BridgeSettings present, BridgeSettings next) {
        Set<String> names = new HashSet<>();
        if (present == null || !present.queue().baseDir().equals(next.queue().baseDir())) {
            names.add(next.name());
        }
        String former = next.renamedFrom();
        boolean isAdopted = present != null && present.enable() && Objects.equals(former, present.renamedFrom());
        if (former != null && !isAdopted) {
            names.add(former);
        }
        return names;
    }

    private static List<String> writtenLimits(BridgeSettings bridge) {
        StorageSettings queue = bridge.queue();
        Map<String, Boolean> limits = new TreeMap<>(Map.of(
                "queue.max_total_bytes", !queue.hasAutomaticLimit() && queue.whenFull() != WhenFull.WAIT,
                "queue.dead_letter_bytes", !queue.hasAutomaticDeadLetterLimit(),
                "queue.max_age", !queue.maxAge().isZero(),
                "queue.keep", queue.keep() == Keep.LATEST,
                "topic_interval_ms", !bridge.topicInterval().isZero()));
        return limits.keySet().stream().filter(limits::get).toList();
    }

    private Optional<String> ofBacklogLimits(BridgeSettings bridge, BridgeSettings successor) {
        StorageSettings present = bridge.queue();
        StorageSettings next = successor.queue();
        return onBacklog(bridge, DROPS)
                .addIf(
                        lowersSizeLimit(bridge, successor),
                        "queue.max_total_bytes",
                        stored -> stored.aboveFileBytes(next.maxTotalBytes()))
                .addIf(
                        ageLimit(next.maxAge()) < ageLimit(present.maxAge()),
                        "queue.max_age",
                        stored -> stored.olderThan(next.maxAge(), clock))
                .addIf(
                        next.keep() == Keep.LATEST && present.keep() != Keep.LATEST,
                        "queue.keep",
                        stored -> stored.abovePerKey(1, ApplicationMessage::topic))
                .describe();
    }

    /**
     * Whether the change lowers the size limit of the present partitions. It does not if their number changes too: the
     * bridge then creates new partitions, and drains the present ones without a size limit.
     */
    private boolean lowersSizeLimit(BridgeSettings present, BridgeSettings next) {
        return next.bufferPoolSize() == present.bufferPoolSize()
                && sizeLimit(next.queue()) < sizeLimit(present.queue());
    }

    /**
     * The size at which a partition drops messages. The limit {@code auto} counts as unlimited with the disk engine,
     * because it never falls below the size that a partition has already reached.
     */
    private long sizeLimit(StorageSettings queue) {
        boolean grows = queue.hasAutomaticLimit() && !isOnKafka();
        return grows ? Long.MAX_VALUE : dropsAbove(queue.whenFull(), queue.maxTotalBytes());
    }

    private Optional<String> ofNearlyFull(BridgeSettings present, BridgeSettings next) {
        return onBacklog(present, "leaves almost no room beside")
                .addIf(
                        lowersSizeLimit(present, next),
                        "queue.max_total_bytes",
                        stored -> stored.nearlyFills(next.queue().maxTotalBytes()) ? stored.messages() : 0)
                .describe()
                .filter(finding -> !finding.contains(Consequence.UNCOUNTED))
                .map(finding -> finding + "; new messages soon drop the oldest");
    }

    private Optional<String> ofInterval(BridgeSettings present, BridgeSettings next) {
        return onBacklog(present, DROPS)
                .addIf(
                        next.topicInterval().compareTo(present.topicInterval()) > 0,
                        "topic_interval_ms",
                        stored -> stored.thinned(next.topicInterval(), clock))
                .describe();
    }

    /**
     * Predicts the messages that a new or shorter {@code deadline} dead-letters. If the bridge had no deadline, that is
     * all of them, because a message that was stored without one has no known age and counts as late.
     */
    private Optional<String> ofDeadline(BridgeSettings present, BridgeSettings next) {
        return onBacklog(present, "dead-letters")
                .addIf(
                        ageLimit(next.deadline()) < ageLimit(present.deadline()),
                        "deadline",
                        stored -> present.hasDeadline() ? stored.olderThan(next.deadline(), clock) : stored.messages())
                .describe();
    }

    /**
     * Predicts the queued messages that {@code exclude_topic} withdraws from delivery. An exclusion spares queued
     * messages while another bridge sends their topics to the same remote, so removing that other bridge can withdraw
     * them too.
     */
    private Optional<String> ofExclusions(BridgeSettings present, BridgeSettings next, Configuration candidate) {
        Configuration active = configurations.current();
        Predicate<ApplicationMessage> withdrawn =
                message -> candidate.withdraws(message.topic(), next) && !active.withdraws(message.topic(), present);
        boolean mayWithdraw =
                !next.excluded().all().isEmpty() && !active.bridges().equals(candidate.bridges());
        boolean isEdited = !next.excluded().equals(present.excluded());
        return onBacklog(present, "excludes")
                .addIf(mayWithdraw, "exclude_topic", stored -> stored.matching(withdrawn))
                .describe()
                .filter(finding -> isEdited || !finding.contains(Consequence.UNCOUNTED))
                .map(finding -> finding + "; " + fateOfExcluded(next));
    }

    private static String fateOfExcluded(BridgeSettings settings) {
        if (settings.queue().deadLetterBytes() == 0) {
            return "they are dropped, because queue.dead_letter_bytes is 0";
        }
        if (settings.queue().hasAutomaticDeadLetterLimit()) {
            return "they become dead letters";
        }
        return "they become dead letters, of which the oldest are dropped beyond queue.dead_letter_bytes";
    }

    private Optional<String> ofDestination(BridgeSettings present, BridgeSettings next) {
        BrokerSettings before = present.remote();
        BrokerSettings after = next.remote();
        boolean otherServer = !before.server().equals(after.server());
        // The text does not name the account, because a user name can be a secret.
        String destination = otherServer ? "the new server of " + after.displayName() : "another account";
        return onBacklog(present, "redirects")
                .addIf(otherServer, "server", DropEstimate::messages)
                .addIf(!before.username().equals(after.username()), "username", DropEstimate::messages)
                .describe()
                .map(finding -> finding + "; they are sent to " + destination);
    }

    /**
     * Predicts the dead letters that a changed size limit drops. {@code present} and {@code next} are the limits as
     * configured, in which a negative value means {@code auto}.
     */
    private Optional<String> ofDeadLetters(
            String subject, String setting, long present, long next, Supplier<QueueContents> contents) {
        long limit = StorageSettings.deadLetterBytes(next);
        String condition = next < 0 && !isOnKafka() ? ", once less than a quarter of the volume is free" : "";
        return new Consequence(
                        subject,
                        DROPS,
                        DEAD_LETTERS,
                        () -> contents.get().deadLetters().messages())
                .addIf(
                        next != present && (present < 0 || limit < present),
                        setting + condition,
                        stored -> stored.aboveRecordBytes(limit))
                .describe();
    }

    private Optional<String> ofCopies(BridgeSettings present, BridgeSettings next) {
        Duration period = next.queue().keepDelivered();
        return onCopies(present)
                .addIf(
                        period.compareTo(present.queue().keepDelivered()) < 0,
                        "queue.keep_delivered",
                        stored -> stored.olderThan(period, clock))
                .describe();
    }

    private Consequence onCopies(BridgeSettings bridge) {
        return new Consequence(
                "Bridge " + bridge.name(),
                DROPS,
                "copies for a replay",
                () -> bridges.replays(bridge.name())
                        .map(replays -> replays.delivered().stored())
                        .orElse(new StoredMessages(List.of())));
    }

    /** Predicts the queued messages that have a valid topic at the remote now, but none after the change. */
    private Optional<String> ofTopics(BridgeSettings present, BridgeSettings next) {
        boolean canFail = next.remoteTopic().selectsLevels() || next.remote().profile() != null;
        boolean sameProfile = present.remote().profile() == next.remote().profile()
                && present.remote().profileLimits().equals(next.remote().profileLimits());
        List<String> edited = new ArrayList<>();
        if (!present.remoteTopic().equals(next.remoteTopic())) {
            edited.add("remote_topic");
        }
        if (!Objects.equals(present.stripPrefix(), next.stripPrefix())) {
            edited.add("strip_prefix");
        }
        if (!sameProfile) {
            edited.add("the remote's profile");
        }
        Predicate<ApplicationMessage> losesTopic =
                message -> RemoteTopics.fits(present, message.topic()) && !RemoteTopics.fits(next, message.topic());
        return onBacklog(present, "leaves no valid topic for")
                .addIf(canFail && !edited.isEmpty(), String.join(", ", edited), stored -> stored.matching(losesTopic))
                .describe()
                .map(finding -> finding + "; " + fateOfInvalidTopics(next));
    }

    private static String fateOfInvalidTopics(BridgeSettings settings) {
        if (settings.queue().deadLetterBytes() == 0) {
            return "they are dropped, because queue.dead_letter_bytes is 0";
        }
        if (settings.batch().isEnabled()) {
            return "they become dead letters, of which the oldest are dropped beyond queue.dead_letter_bytes";
        }
        return "they become dead letters, or stay queued once those are nearly full";
    }

    /** Predicts what new settings do to the messages and dead letters of a message queue. Any thread may call this. */
    List<String> ofQueue(MessageQueueSettings present, MessageQueueSettings next) {
        String name = present.name();
        String subject = "Queue " + name;
        String verb = next.deadLetterLimits() ? "dead-letters" : DROPS;
        Consequence backlog = new Consequence(
                subject, verb, QUEUED, () -> queues.contents(name).waiting());
        backlog.addIf(
                dropsAbove(next.whenFull(), next.maxMessages()) < dropsAbove(present.whenFull(), present.maxMessages()),
                "limits.max_message_count",
                stored -> stored.aboveCount(next.maxMessages()));
        backlog.addIf(
                dropsAbove(next.whenFull(), next.maxMessageBytes())
                        < dropsAbove(present.whenFull(), present.maxMessageBytes()),
                "limits.max_message_bytes",
                stored -> stored.aboveRecordBytes(next.maxMessageBytes()));
        backlog.addIf(
                next.retention().compareTo(present.retention()) < 0,
                "data_retention_period",
                stored -> stored.olderThan(next.retention(), clock));
        boolean regrouped = next.groupLevels() != present.groupLevels() && next.maxGroupMessages() < Long.MAX_VALUE;
        backlog.addIf(
                next.hasGroups() && (regrouped || next.maxGroupMessages() < present.maxGroupMessages()),
                "limits.max_group_message_count",
                stored -> stored.abovePerKey(
                        next.maxGroupMessages(), message -> Objects.requireNonNull(next.groupOf(message.topic()))));
        Optional<String> letters = ofDeadLetters(
                subject,
                "dead_letter_bytes",
                present.writtenDeadLetterBytes(),
                next.writtenDeadLetterBytes(),
                () -> queues.contents(name));
        return Stream.of(backlog.describe(), letters).flatMap(Optional::stream).toList();
    }

    private static long dropsAbove(WhenFull whenFull, long limit) {
        return whenFull == WhenFull.WAIT ? Long.MAX_VALUE : limit;
    }

    private static long ageLimit(Duration maxAge) {
        return maxAge.isZero() ? Long.MAX_VALUE : maxAge.toMillis();
    }
}
