package dev.mqttdq.cluster.kubernetes;

import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.cluster.view.ReplicaState;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.lifecycle.DrainReport;
import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.lifecycle.DrainReport.State;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.lifecycle.ScaleDown;
import dev.mqttdq.startup.Phases;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.Order;

/**
 * Any pod but the first. It stays in standby until it is in the peer list and the first replica uses shared
 * subscriptions. If it connected to the brokers earlier, it would take over the first replica's sessions, or both would
 * receive the same messages.
 */
final class AdditionalReplica extends Replica {

    private static final Logger log = LoggerFactory.getLogger(AdditionalReplica.class);

    /**
     * After waiting this long for the first replica, the pod joins anyway, because duplicates are better than a replica
     * that never starts.
     */
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(5);

    private final ScaleDown scaleDown;
    private final ShutdownDrain drain;
    private final ListenerSources listener;
    /**
     * The number of dead letters of each bridge and queue. The last count of a stopped one is kept, because its dead
     * letters stay on this volume.
     */
    private final Map<String, Long> deadLetters = new HashMap<>();

    private String standbyReason = "";
    private long waitingSince;
    private volatile boolean joined;
    private volatile boolean ready;
    private volatile boolean drainRecorded;

    AdditionalReplica(Context context, ScaleDown scaleDown, ShutdownDrain drain, ListenerSources listener) {
        super(context);
        this.scaleDown = scaleDown;
        this.drain = drain;
        this.listener = listener;
        waitingSince = context.nanoTime().getAsLong();
        // Never leave cluster mode: without it, this pod would use the first replica's client IDs.
        context.configurations().holdClusterMode(true);
        // A member that has merely restarted joins at once, because the broker is already queueing its share of the
        // messages in its sessions.
        joined = context.cluster().enabled()
                && context.managers().stream().anyMatch(LifecycleManager::hasBrokerSessions);
        if (!joined) {
            standBy();
        }
    }

    @Override
    void poll() {
        if (!joined) {
            tryToJoin();
        }
        if (joined && context.isSharing()) {
            ready = true;
        }
        context.managers().forEach(manager -> deadLetters.putAll(manager.deadLetterCounts()));
        DrainReport report = scaleDown.report();
        boolean ended = report.state() == State.DRAINED || report.state() == State.EXPIRED;
        context.node().publish(new ReplicaState(joined, ended, ended ? leftover(report) : null, List.of(), List.of()));
        drainRecorded = ended
                && context.pod()
                        .firstAddress(context.cluster())
                        .flatMap(first -> query(first).join())
                        .filter(first -> !isActiveAt(first.replica()))
                        .isPresent();
    }

    private boolean isActiveAt(@Nullable ReplicaState first) {
        return first != null && first.active().contains(context.node().name());
    }

    private void tryToJoin() {
        standBy();
        long now = context.nanoTime().getAsLong();
        if (!context.pod().isListed(context.cluster())) {
            waitingSince = now;
            return;
        }
        if (!isAdmitted()) {
            if (now - waitingSince < JOIN_TIMEOUT.toNanos()) {
                return;
            }
            log.warn(
                    "{} did not confirm shared subscriptions within {} minutes, so messages may be duplicated."
                            + " Check that pod and mqtt-dq.cluster.secret",
                    context.pod().first(),
                    JOIN_TIMEOUT.toMinutes());
        }
        context.managers().forEach(LifecycleManager::activate);
        listener.setStandby(false);
        joined = true;
        log.info("Joined the cluster");
    }

    private boolean isAdmitted() {
        ClusterSettings cluster = context.cluster();
        Optional<ServerAddress> address = context.pod().firstAddress(cluster);
        if (address.isEmpty()) {
            return false;
        }
        // Report ready while the first replica runs an older release or has another secret. A rolling update replaces
        // that replica only once this pod is ready, so waiting would block the update.
        try {
            ReplicaState first = context.client()
                    .ask(address.get(), cluster.timeout())
                    .join()
                    .replica();
            ready = first == null;
            return first != null && first.sharing() && isActiveAt(first);
        } catch (CompletionException e) {
            ready = NestedExceptionUtils.getMostSpecificCause(e) instanceof PeerException;
            return false;
        }
    }

    private void standBy() {
        // Make the listener refuse clients. During a rolling update the pod is ready while in standby, so a Service may
        // send devices here.
        listener.setStandby(true);
        StatefulSetPod pod = context.pod();
        // Read this flag before the peer list. The list is updated before it is confirmed, so the other order could
        // take an outdated list for a confirmed one.
        boolean unconfirmed = context.configurations().isUnconfirmed();
        if (pod.isListed(context.cluster())) {
            standBy(Level.INFO, "waiting for " + pod.first() + " to use shared subscriptions");
        } else if (unconfirmed) {
            standBy(Level.INFO, "waiting for the current peer list from the Kubernetes API");
        } else {
            standBy(
                    Level.ERROR,
                    "this pod is not in mqtt-dq.cluster.peers and does not connect to the brokers."
                            + " Scale with the Helm value replicaCount, not with kubectl scale");
        }
    }

    private void standBy(Level level, String reason) {
        if (!reason.equals(standbyReason)) {
            standbyReason = reason;
            context.managers().forEach(manager -> manager.standBy(reason));
            log.atLevel(level).log("Standby: {}", reason);
            if (level == Level.ERROR) {
                context.events().warning("ReplicaNotConfigured", reason);
            }
        }
    }

    private @Nullable String leftover(DrainReport report) {
        long messages = report.all().mapToLong(Progress::remaining).sum();
        long dead = deadLetters.values().stream().mapToLong(Long::longValue).sum();
        long sessions = report.all().filter(part -> !part.sessionEnded()).count();
        return messages + dead + sessions == 0
                ? null
                : String.format(
                        Locale.ROOT, "%d messages, %d dead letters and %d broker sessions", messages, dead, sessions);
    }

    /**
     * Drains this pod on SIGTERM if a scale-down removes it, before any bean stops. The management context, which is a
     * child context, publishes this event too, and is ignored.
     */
    @EventListener
    @Order(Phases.Shutdown.DRAIN)
    void drainOnShutdown(ContextClosedEvent event) {
        if (joined && event.getApplicationContext().getParent() == null) {
            drain.runIfLeaving(() -> drainRecorded);
        }
    }

    @Override
    boolean isReady() {
        return ready;
    }
}
