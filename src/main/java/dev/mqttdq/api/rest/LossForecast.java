package dev.mqttdq.api.rest;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationListener;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.settings.StorageSettings.Keep;
import dev.mqttdq.config.settings.StorageSettings.WhenFull;
import dev.mqttdq.egress.send.RemoteTopics;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.store.DropEstimate;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.catalog.MessageClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Says before a change how many stored messages its lower limits drop or its topics do not fit, and logs that when it
 * is applied. The listener's methods belong to the configuration's thread.
 */
@Component
final class LossForecast implements ConfigurationListener {

    private static final Logger log = LoggerFactory.getLogger(LossForecast.class);
    private static final String DROPS = "drops";

    private final BridgeOperations bridges;
    private final MessageQueues queues;
    private final MessageClock clock;
    private List<String> reserved = List.of();

    LossForecast(
            ActiveConfiguration configurations, BridgeOperations bridges, MessageQueues queues, MessageClock clock) {
        this.bridges = bridges;
        this.queues = queues;
        this.clock = clock;
        configurations.addListener(this);
    }

    @Override
    public List<Problem> reserve(Configuration active, Configuration candidate) {
        List<String> losses = new ArrayList<>();
        for (BridgeSettings next : candidate.bridges().values()) {
            Stream.concat(Stream.of(next.name()), Stream.ofNullable(next.renamedFrom()))
                    .flatMap(name -> Stream.ofNullable(active.bridges().get(name)))
                    .filter(present -> present.enable() && next.enable())
                    .forEach(present -> {
                        losses.addAll(ofBridge(present.name(), present.queue(), next.queue()));
                        ofTopics(present, next).ifPresent(losses::add);
                    });
        }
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

    private List<String> ofBridge(String name, StorageSettings present, StorageSettings next) {
        LowerLimits backlog = new LowerLimits();
        backlog.addIf(
                dropsAbove(next.whenFull(), next.maxTotalBytes())
                        < dropsAbove(present.whenFull(), present.maxTotalBytes()),
                "queue.max_total_bytes",
                stored -> stored.aboveFileBytes(next.maxTotalBytes()));
        backlog.addIf(
                ageLimit(next.maxAge()) < ageLimit(present.maxAge()),
                "queue.max_age",
                stored -> stored.olderThan(next.maxAge(), clock));
        backlog.addIf(
                next.keep() == Keep.LATEST && present.keep() != Keep.LATEST,
                "queue.keep",
                stored -> stored.abovePerKey(1, ApplicationMessage::topic));
        LowerLimits letters = new LowerLimits();
        letters.addIf(
                next.deadLetterBytes() < present.deadLetterBytes(),
                "queue.dead_letter_bytes",
                stored -> stored.aboveRecordBytes(next.deadLetterBytes()));
        LowerLimits copies = new LowerLimits();
        copies.addIf(
                next.keepDelivered().compareTo(present.keepDelivered()) < 0,
                "queue.keep_delivered",
                stored -> stored.olderThan(next.keepDelivered(), clock));
        String subject = "Bridge " + name;
        return Stream.of(
                        backlog.describe(
                                subject,
                                DROPS,
                                "queued messages",
                                () -> bridges.contents(name).waiting()),
                        letters.describe(
                                subject,
                                DROPS,
                                "dead letters",
                                () -> bridges.contents(name).deadLetters().messages()),
                        copies.describe(
                                subject,
                                DROPS,
                                "copies for a replay",
                                () -> bridges.replays(name)
                                        .map(replays -> replays.delivered().stored())
                                        .orElse(new StoredMessages(List.of()))))
                .flatMap(Optional::stream)
                .toList();
    }

    /** The queued messages that have a valid topic at the remote now, and none after the change. */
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
        LowerLimits backlog = new LowerLimits();
        backlog.addIf(canFail && !edited.isEmpty(), String.join(", ", edited), stored -> stored.matching(losesTopic));
        return backlog.describe(
                        "Bridge " + present.name(),
                        "leaves no valid topic for",
                        "queued messages",
                        () -> bridges.contents(present.name()).waiting())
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

    /** Any thread may call. */
    List<String> ofQueue(MessageQueueSettings present, MessageQueueSettings next) {
        LowerLimits backlog = new LowerLimits();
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
        LowerLimits letters = new LowerLimits();
        letters.addIf(
                next.deadLetterBytes() < present.deadLetterBytes(),
                "dead_letter_bytes",
                stored -> stored.aboveRecordBytes(next.deadLetterBytes()));
        String name = present.name();
        String subject = "Queue " + name;
        String verb = next.deadLetterLimits() ? "dead-letters" : DROPS;
        return Stream.of(
                        backlog.describe(
                                subject,
                                verb,
                                "queued messages",
                                () -> queues.contents(name).waiting()),
                        letters.describe(
                                subject,
                                DROPS,
                                "dead letters",
                                () -> queues.contents(name).deadLetters().messages()))
                .flatMap(Optional::stream)
                .toList();
    }

    private static long dropsAbove(WhenFull whenFull, long limit) {
        return whenFull == WhenFull.WAIT ? Long.MAX_VALUE : limit;
    }

    private static long ageLimit(Duration maxAge) {
        return maxAge.isZero() ? Long.MAX_VALUE : maxAge.toMillis();
    }

    /** The limits of one store that a change lowers. Each drops the oldest messages, so the strictest decides. */
    private static final class LowerLimits {

        private final Map<String, ToLongFunction<DropEstimate>> bySetting = new LinkedHashMap<>();

        void addIf(boolean lowered, String setting, ToLongFunction<DropEstimate> dropped) {
            if (lowered) {
                bySetting.put(setting, dropped);
            }
        }

        Optional<String> describe(String subject, String verb, String contents, Supplier<StoredMessages> store) {
            if (bySetting.isEmpty()) {
                return Optional.empty();
            }
            Set<String> causes = new TreeSet<>();
            long dropped = 0;
            long total = 0;
            try {
                for (DropEstimate partition : store.get().estimates()) {
                    total += partition.messages();
                    dropped += strictest(partition, causes);
                }
            } catch (StorageException | QueueRefusedException | UnknownBridgeException e) {
                return Optional.of("%s: this change %s any %s beyond %s; they cannot be counted here (%s)"
                        .formatted(subject, verb, contents, String.join(", ", bySetting.keySet()), e.getMessage()));
            }
            if (dropped == 0) {
                return Optional.empty();
            }
            return Optional.of("%s: this change %s about %s of its %s %s (%s)"
                    .formatted(subject, verb, dropped, total, contents, String.join(", ", causes)));
        }

        /** Adds the settings that drop anything to the causes. */
        private long strictest(DropEstimate partition, Set<String> causes) {
            long largest = 0;
            for (Map.Entry<String, ToLongFunction<DropEstimate>> limit : bySetting.entrySet()) {
                long dropped = limit.getValue().applyAsLong(partition);
                if (dropped > 0) {
                    causes.add(limit.getKey());
                }
                largest = Math.max(largest, dropped);
            }
            return largest;
        }
    }
}
