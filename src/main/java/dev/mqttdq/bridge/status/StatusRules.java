package dev.mqttdq.bridge.status;

import dev.mqttdq.bridge.status.BridgeSnapshot.Local;
import dev.mqttdq.bridge.status.BridgeSnapshot.Losing;
import dev.mqttdq.bridge.status.LossRules.Loss;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.ConnectorSnapshot.Status;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.DeliveryProblem.Cause;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.status.ConnectAdvice;
import dev.mqttdq.status.Pause;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.PartitionSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the status of a bridge from its snapshot, as a pure function. The status is {@link BridgeStatus#OK} exactly
 * if there is no reason. Problems are classified by their {@link Cause}, never by their text, which can contain topics.
 *
 * <p>The first finding that applies decides, in this order: disabled; workers missing, store broken or subscription
 * refused ({@code error}); no connector connected ({@code disconnected}); any other impairment ({@code partial}).
 */
public final class StatusRules {

    /** How long messages may wait without any acknowledgement before a bridge is no longer called ok. */
    public static final Duration STALL_LIMIT = Duration.ofSeconds(30);

    private static final Duration NOTICEABLE_DELAY = Duration.ofSeconds(3);

    /** A finding, and the condition under which it applies. */
    private record Rule(Finding finding, Predicate<BridgeSnapshot> applies) {}

    /** The impairments of a running bridge. While all connectors are connected, the first that applies decides. */
    private static final List<Rule> WHILE_CONNECTED = List.of(
            new Rule(Finding.LOCAL_DISCONNECTED, bridge -> bridge.local() == Local.DISCONNECTED),
            new Rule(Finding.STARTING, bridge -> bridge.local() == Local.OPENING),
            new Rule(
                    Finding.MOVE_PENDING, bridge -> bridge.local() == Local.SUBSCRIBING && pendingMove(bridge) != null),
            new Rule(Finding.SUBSCRIBING, bridge -> bridge.local() == Local.SUBSCRIBING),
            new Rule(Finding.LOOPING, bridge -> bridge.local() == Local.LOOPING),
            new Rule(Finding.PAUSED, bridge -> bridge.paused() && nearsLimit(bridge)),
            new Rule(Finding.MULTIPLE_RECEIVERS, bridge -> warning(bridge, WarningKind.MULTIPLE_RECEIVERS) != null),
            new Rule(Finding.NO_RECEIPTS, StatusRules::lacksReceipts),
            new Rule(Finding.INVALID_TOPICS, bridge -> hasRemoteProblem(bridge, Cause.INVALID_TOPIC)),
            new Rule(Finding.AWAITING_SUBSCRIBER, bridge -> hasRemoteProblem(bridge, Cause.NO_SUBSCRIBERS)),
            // A remote that responds with errors has not stalled, even if only rejected messages are left.
            new Rule(Finding.REFUSING, bridge -> bridge.stalled() && hasRemoteProblem(bridge, Cause.REJECTED)),
            new Rule(Finding.STALLED, bridge -> bridge.stalled() && !hasRemoteProblem(bridge, Cause.REJECTED)),
            new Rule(Finding.DRAINING, bridge -> bridge.local() == Local.DRAINING),
            new Rule(Finding.STORE_DAMAGED, bridge -> storeProblem(bridge) != null),
            new Rule(Finding.SOURCE_WARNING, bridge -> sourceWarning(bridge) != null),
            new Rule(Finding.DEAD_LETTERING, StatusRules::isDeadLettering),
            new Rule(Finding.PUBLISHERS_WAIT, bridge -> waitingPublishers(bridge) != null),
            new Rule(Finding.UNSTABLE, StatusRules::isRemoteUnstable),
            new Rule(
                    Finding.REFUSING,
                    bridge -> remoteProblem(bridge) != null && !hasRemoteProblem(bridge, Cause.INVALID_TOPIC)),
            new Rule(Finding.INVALID_TOPICS, bridge -> invalidTopicProblem(bridge) != null),
            new Rule(Finding.RATE_TOO_LOW, bridge -> lowRate(bridge) != null),
            new Rule(Finding.CLIENT_REFUSED, bridge -> clientRefusal(bridge) != null),
            new Rule(Finding.MOVE_PENDING, bridge -> pendingMove(bridge) != null),
            new Rule(Finding.LOSING, bridge -> LossRules.of(bridge) != null),
            new Rule(Finding.CLUSTER_PARTIAL, BridgeSnapshot::incomplete));

    private StatusRules() {}

    static RuntimeState runtimeState(BridgeSnapshot bridge) {
        if (!bridge.enabled()) {
            return RuntimeState.PURGED;
        }
        boolean sound = bridge.buffers().stream().allMatch(buffer -> !buffer.broken() && buffer.problem() == null);
        return sound && !workersMissing(bridge) ? RuntimeState.RUNNING : RuntimeState.DEGRADED;
    }

    static BridgeStatus status(BridgeSnapshot bridge) {
        return finding(bridge).status;
    }

    /** A sentence on any message loss, and then one on any other problem with its error; null if the status is ok. */
    static @Nullable String reason(BridgeSnapshot bridge) {
        Finding finding = finding(bridge);
        Loss loss = LossRules.of(bridge);
        if (loss == null) {
            return reason(finding, bridge);
        }
        return isOnly(loss, finding, bridge) ? loss.sentence() : loss.sentence() + ". " + reason(finding, bridge);
    }

    /** The reason in the wording of the EMQX plugin's API. */
    public static @Nullable String pluginReason(BridgeSnapshot bridge) {
        return finding(bridge) == Finding.DISABLED
                ? "Bridge disabled in config; workers stopped and queue purged"
                : reason(bridge);
    }

    /** Whether the finding adds nothing to the loss. */
    private static boolean isOnly(Loss loss, Finding finding, BridgeSnapshot bridge) {
        return finding == Finding.LOSING
                || (loss.warning() != null && loss.warning().equals(warningBehind(finding, bridge)));
    }

    private static @Nullable String reason(Finding finding, BridgeSnapshot bridge) {
        long setAside = bridge.counts().setAside();
        if (finding == Finding.DISABLED && setAside > 0) {
            return finding.sentence + "; " + setAside + (setAside == 1 ? " message" : " messages") + " set aside";
        }
        DeliveryProblem error = error(finding, bridge);
        String sentence = withSource(bridge.source(), finding.sentence);
        return error == null || sentence == null ? sentence : sentence + ": " + error.text();
    }

    /** Fills in the placeholder for the source broker. */
    static @Nullable String withSource(@Nullable String source, @Nullable String template) {
        if (template == null) {
            return null;
        }
        if (BrokerSettings.LISTENER.equals(source)) {
            return template.replaceAll("the \\{source} (buffers|keeps the) messages", "publishers wait")
                    .replace("{source}", "listener");
        }
        boolean local = source == null || source.equals(BrokerSettings.LOCAL);
        return template.replace("{source}", local ? "local broker" : "source '" + source + "'");
    }

    /** The recommended actions, in the order of the reason; null if none is needed. */
    static @Nullable String advice(BridgeSnapshot bridge) {
        Finding finding = finding(bridge);
        Loss loss = LossRules.of(bridge);
        if (loss == null) {
            return advice(finding, bridge, false);
        }
        String other = isOnly(loss, finding, bridge) ? null : advice(finding, bridge, true);
        return other == null || other.equals(loss.advice()) ? loss.advice() : loss.advice() + ". " + other;
    }

    static @Nullable String advice(Finding finding, BridgeSnapshot bridge, boolean losing) {
        if (bridge.owner() != null && (finding == Finding.STORE_BROKEN || finding == Finding.STORE_DAMAGED)) {
            return "Check the Kafka topic named in the error, and who may change it";
        }
        Warning warning = finding.isDisconnect() ? warning(bridge, WarningKind.BANNED) : null;
        warning = warning == null ? warningBehind(finding, bridge) : warning;
        if (warning != null) {
            return warning.advice();
        }
        DeliveryProblem error = error(finding, bridge);
        if (finding == Finding.NONE_CONNECTED && error != null) {
            String section =
                    BrokerSettings.LOCAL.equals(bridge.remote()) ? BrokerSettings.LOCAL : "remotes." + bridge.remote();
            if (error.cause() == Cause.CREDENTIALS_REFUSED) {
                return ConnectAdvice.credentials(section);
            }
            if (error.cause() == Cause.CERTIFICATE_UNTRUSTED) {
                return ConnectAdvice.certificate(section);
            }
        }
        if (error != null && error.cause() == Cause.CLIENT_ID_CONFLICT) {
            return "Check the broker's log for this client ID, and give each site its own clientid_prefix";
        }
        if (error != null && error.cause() == Cause.TRANSFER_INTERRUPTED) {
            return "Check the link, or send smaller messages";
        }
        if (error != null && error.cause().isUnstableConnection()) {
            return "Check the remote's log, quota, ACL rules and message limits"
                    + (losing ? "" : "; queued messages stay on disk");
        }
        if (finding == Finding.STALLED && error != null && error.cause() == Cause.REJECTED) {
            return "Check the remote's ACL rules and quota for the rejected topic";
        }
        Warning disconnects = warning(bridge, WarningKind.FREQUENT_DISCONNECTS);
        if (disconnects != null && finding.isDisconnect()) {
            return disconnects.advice();
        }
        if (finding == Finding.OK) {
            return bridge.paused() ? null : throughputAdvice(bridge);
        }
        if (losing || finding.advice == null) {
            return withSource(bridge.source(), finding.advice);
        }
        return withSource(bridge.source(), finding.advice + finding.reassurance());
    }

    private static @Nullable String throughputAdvice(BridgeSnapshot bridge) {
        Bottleneck bottleneck = bridge.link().bottleneck();
        if (bottleneck == Bottleneck.WINDOW && bridge.oldestAgeMs() > STALL_LIMIT.toMillis()) {
            return "The in-flight window limits throughput: set max_inflight = auto";
        }
        if (bottleneck == Bottleneck.RECEIVE_MAXIMUM && bridge.oldestAgeMs() > NOTICEABLE_DELAY.toMillis()) {
            return "The remote's in-flight limit (Receive Maximum) limits throughput: raise it at the remote (in mosquitto"
                    + " max_inflight_messages; in EMQX mqtt.max_inflight, and for over 100 QoS 2 messages also"
                    + " mqtt.max_awaiting_rel, with profile_limits.max_inflight_qos2 here), raise pool_size and"
                    + " buffer_pool_size, or set batch.topic";
        }
        if (bridge.outlook().fullAt() != null && bridge.link().bottleneck() == Bottleneck.RATE_LIMIT) {
            return "The backlog is growing behind a rate limit: raise max_publish_rate, or the remote's max_bytes_per_second";
        }
        if (bridge.outlook().fullAt() != null) {
            return "The backlog is growing: increase throughput to the remote, or raise queue.max_total_bytes";
        }
        if (bridge.link().pace() > 0) {
            return "The backlog is sent at " + bridge.link().pace()
                    + " messages a second, to protect the remote's subscribers; max_publish_rate = 0 sends at full speed";
        }
        return null;
    }

    private static boolean nearsLimit(BridgeSnapshot bridge) {
        return bridge.buffers().stream()
                .anyMatch(buffer -> buffer.buffered() > 0 && Pause.nearsLimit(buffer.diskBytes(), buffer.limitBytes()));
    }

    /** Whether the status is not ok only because the bridge is starting. */
    static boolean isStarting(BridgeSnapshot bridge) {
        Finding finding = finding(bridge);
        boolean starting =
                finding == Finding.STARTING || finding == Finding.CONNECTING || finding == Finding.SUBSCRIBING;
        return starting && LossRules.of(bridge) == null;
    }

    /**
     * Whether there is a backlog and the remote acknowledges nothing. Age alone is no stall: a long backlog stays older
     * than the limit while it drains.
     *
     * @param idle time since a message was last delivered, or none was queued
     */
    public static boolean isStalled(Duration idle, List<BufferSnapshot> buffers) {
        return idle.compareTo(STALL_LIMIT) > 0
                && buffers.stream().anyMatch(buffer -> buffer.oldestAgeMs() > STALL_LIMIT.toMillis());
    }

    /**
     * The finding that decides the status. It changes when the condition of the bridge changes, but not with the text
     * of an error.
     */
    static Finding finding(BridgeSnapshot bridge) {
        if (!bridge.enabled()) {
            return anyProblem(bridge) == null ? Finding.DISABLED : Finding.NOT_PURGED;
        }
        if (bridge.lacksOwner()) {
            return Finding.NO_OWNER;
        }
        if (bridge.buffers().stream().anyMatch(BufferSnapshot::broken)) {
            boolean onlyFull = bridge.buffers().stream()
                    .filter(BufferSnapshot::broken)
                    .allMatch(buffer -> PartitionSettings.FULL.equals(buffer.problem()));
            return onlyFull ? Finding.QUEUE_FULL : Finding.STORE_BROKEN;
        }
        if (warning(bridge, WarningKind.TASK_FAILED) != null) {
            return Finding.TASK_FAILED;
        }
        if (bridge.local() == Local.OPENING
                && bridge.buffers().isEmpty()
                && bridge.connectors().isEmpty()) {
            return Finding.STARTING;
        }
        if (workersMissing(bridge)) {
            return Finding.WORKERS_MISSING;
        }
        if (bridge.local() == Local.REFUSED) {
            return Finding.SUBSCRIPTION_REFUSED;
        }
        return isConnected(bridge) ? whileConnected(bridge) : notAllConnected(bridge);
    }

    /** The deciding {@link #finding}, and then all others that apply. Some of them may overlap. */
    static List<Finding> applicable(BridgeSnapshot bridge) {
        List<Finding> found = new ArrayList<>(List.of(finding(bridge)));
        if (!bridge.enabled() || bridge.lacksOwner() || workersMissing(bridge)) {
            return found;
        }
        if (bridge.local() == Local.REFUSED) {
            found.add(Finding.SUBSCRIPTION_REFUSED);
        }
        if (!isConnected(bridge)) {
            found.add(notAllConnected(bridge));
        }
        WHILE_CONNECTED.stream().filter(rule -> rule.applies.test(bridge)).forEach(rule -> found.add(rule.finding));
        return found;
    }

    private static boolean isConnected(BridgeSnapshot bridge) {
        return bridge.connectors().stream().allMatch(ConnectorSnapshot::connected);
    }

    private static Finding notAllConnected(BridgeSnapshot bridge) {
        List<Status> connectors =
                bridge.connectors().stream().map(ConnectorSnapshot::status).toList();
        if (connectors.stream().allMatch(Status.UNKNOWN::equals)) {
            return Finding.NO_NODE_RESPONDED;
        }
        if (connectors.contains(Status.CONNECTED) || connectors.contains(Status.PARTIAL)) {
            return Finding.SOME_CONNECTED;
        }
        if (bridge.local() == Local.DRAINING) {
            return Finding.DRAINING_DISCONNECTED;
        }
        boolean untried = bridge.connectors().stream().allMatch(ConnectorSnapshot::untried);
        return untried ? Finding.CONNECTING : Finding.NONE_CONNECTED;
    }

    private static Finding whileConnected(BridgeSnapshot bridge) {
        for (Rule rule : WHILE_CONNECTED) {
            if (rule.applies.test(bridge)) {
                return rule.finding;
            }
        }
        return Finding.OK;
    }

    private static boolean hasRemoteProblem(BridgeSnapshot bridge, Cause cause) {
        DeliveryProblem problem = remoteProblem(bridge);
        return problem != null && problem.cause() == cause;
    }

    private static boolean lacksReceipts(BridgeSnapshot bridge) {
        return bridge.connectors().stream().anyMatch(connector -> connector.cause() == Cause.NO_RECEIPTS);
    }

    private static boolean isDeadLettering(BridgeSnapshot bridge) {
        LossReport losses = bridge.losses();
        Losing losing = losses.losing();
        boolean keepsDeadLetters = losses.deadLetters() > 0 && losses.lastDeadLetter() != null;
        return losing != null && Losses.makesDeadLetters(losing.reason()) && keepsDeadLetters;
    }

    private static boolean isRemoteUnstable(BridgeSnapshot bridge) {
        DeliveryProblem problem = remoteProblem(bridge);
        return problem != null && problem.cause().isUnstableConnection();
    }

    private static boolean workersMissing(BridgeSnapshot bridge) {
        boolean bufferMissing = bridge.buffers().isEmpty()
                || bridge.buffers().stream().anyMatch(buffer -> buffer.status() == BufferSnapshot.Status.MISSING);
        boolean connectorMissing = bridge.connectors().isEmpty()
                || bridge.connectors().stream().anyMatch(connector -> connector.status() == Status.MISSING);
        return bufferMissing || connectorMissing;
    }

    static @Nullable DeliveryProblem error(Finding finding, BridgeSnapshot bridge) {
        if (finding.error == null) {
            Warning warning = warningBehind(finding, bridge);
            return warning == null ? null : other(warning.message());
        }
        DeliveryProblem exact = finding.error.apply(bridge);
        return exact == null ? anyProblem(bridge) : exact;
    }

    /** Why a partition cannot store messages, or else why one has lost some. */
    static @Nullable DeliveryProblem storeProblem(BridgeSnapshot bridge) {
        return first(Stream.concat(bridge.buffers().stream().filter(BufferSnapshot::broken), bridge.buffers().stream())
                .map(buffer -> other(buffer.problem())));
    }

    /**
     * The problem of the source session, or why the bridge does not run. It is classified as a client ID conflict if
     * the session has also raised that warning.
     */
    static @Nullable DeliveryProblem bridgeProblem(BridgeSnapshot bridge) {
        String text = bridge.problem();
        boolean conflict = (bridge.local() == Local.DISCONNECTED || bridge.local() == Local.DRAINING)
                && warning(bridge, WarningKind.CLIENT_ID_CONFLICT) != null;
        return text != null && conflict ? new DeliveryProblem(Cause.CLIENT_ID_CONFLICT, text) : other(text);
    }

    /** The warnings that degrade the status and have no finding of their own. */
    static Stream<Warning> sourceWarnings(BridgeSnapshot bridge) {
        return bridge.sourceReport().warnings().stream()
                .filter(warning -> warning.degraded() && !warning.reportsRefusal())
                .filter(warning -> !warning.equals(pendingMove(bridge)) && !warning.equals(waitingPublishers(bridge)))
                .filter(warning -> !warning.is(WarningKind.PUBLISH_RATE_TOO_LOW));
    }

    private static @Nullable Warning sourceWarning(BridgeSnapshot bridge) {
        return sourceWarnings(bridge).findFirst().orElse(null);
    }

    private static @Nullable Warning pendingMove(BridgeSnapshot bridge) {
        return warning(bridge, WarningKind.MOVE_PENDING);
    }

    private static @Nullable Warning lowRate(BridgeSnapshot bridge) {
        return warning(bridge, WarningKind.PUBLISH_RATE_TOO_LOW);
    }

    private static @Nullable Warning waitingPublishers(BridgeSnapshot bridge) {
        return warning(bridge, WarningKind.PUBLISHERS_BLOCKED);
    }

    private static @Nullable Warning clientRefusal(BridgeSnapshot bridge) {
        return bridge.sourceReport().warnings().stream()
                .filter(Warning::reportsRefusal)
                .findFirst()
                .orElse(null);
    }

    private static @Nullable Warning warning(BridgeSnapshot bridge, WarningKind... kinds) {
        return bridge.sourceReport().warnings().stream()
                .filter(warning -> Stream.of(kinds).anyMatch(warning::is))
                .findFirst()
                .orElse(null);
    }

    /** The warning that has caused a finding; null if the finding does not come from a warning. */
    static @Nullable Warning warningBehind(Finding finding, BridgeSnapshot bridge) {
        return switch (finding) {
            case TASK_FAILED -> warning(bridge, WarningKind.TASK_FAILED);
            case MULTIPLE_RECEIVERS -> warning(bridge, WarningKind.MULTIPLE_RECEIVERS);
            case LOCAL_DISCONNECTED ->
                warning(
                        bridge,
                        WarningKind.CREDENTIALS_REFUSED,
                        WarningKind.CERTIFICATE_UNTRUSTED,
                        WarningKind.SESSION_RESUMING);
            case SUBSCRIBING -> warning(bridge, WarningKind.SESSION_RESUMING);
            case SOURCE_WARNING -> sourceWarning(bridge);
            case PUBLISHERS_WAIT -> waitingPublishers(bridge);
            case MOVE_PENDING -> pendingMove(bridge);
            case RATE_TOO_LOW -> lowRate(bridge);
            case CLIENT_REFUSED -> clientRefusal(bridge);
            default -> null;
        };
    }

    static @Nullable DeliveryProblem remoteProblem(BridgeSnapshot bridge) {
        DeliveryProblem found = null;
        for (ConnectorSnapshot connector : bridge.connectors()) {
            found = DeliveryProblem.moreUrgent(found, connector.typedProblem());
        }
        return found;
    }

    static @Nullable DeliveryProblem invalidTopicProblem(BridgeSnapshot bridge) {
        return first(bridge.connectors().stream()
                .filter(connector -> connector.cause() == Cause.INVALID_TOPIC)
                .map(ConnectorSnapshot::typedProblem));
    }

    static @Nullable DeliveryProblem anyProblem(BridgeSnapshot bridge) {
        return first(Stream.of(storeProblem(bridge), bridgeProblem(bridge), remoteProblem(bridge)));
    }

    static @Nullable DeliveryProblem other(@Nullable String text) {
        return text == null ? null : new DeliveryProblem(Cause.OTHER, text);
    }

    private static @Nullable DeliveryProblem first(Stream<@Nullable DeliveryProblem> problems) {
        return problems.filter(Objects::nonNull).findFirst().orElse(null);
    }
}
