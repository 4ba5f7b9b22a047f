package dev.mqttdq.ingress.session;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.ingress.session.monitor.GrantChecks;
import dev.mqttdq.ingress.session.retained.RetainedReplay;
import dev.mqttdq.ingress.session.retained.SubscriptionIdentifiers;
import dev.mqttdq.ingress.session.stored.Grants;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.client.SharedSubscriptionProbe;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.mqtt.packet.Suback;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Subscribes a session to its filters on each connection. A refused filter is retried with back-off
 * ({@link FilterRequests}). When all are granted, the {@link EarlierFilters} are removed. Belongs to the session's
 * loop.
 */
final class FilterSubscriber {

    private static final Logger log = LoggerFactory.getLogger(FilterSubscriber.class);
    private static final Duration SUBACK_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SHARE_PROBE_INTERVAL = Duration.ofMinutes(5);
    private static final Duration COPY_POLL = Duration.ofSeconds(1);
    private static final int MAX_BACKLOG_POLLS = 30;
    private static final int MAX_MARKED_REPLAYS = 2;

    /** Values of the Retain Handling option. */
    private static final int SEND_RETAINED = 0;

    private static final int SEND_RETAINED_IF_NEW = 1;
    private static final int SEND_NO_RETAINED = 2;

    private final LocalSubscription subscription;
    private final SessionContext context;
    private final Intake intake;
    private final Grants grants;
    private final CatchUp catchUp;
    private final GrantChecks checks;
    private final FilterRequests requests = new FilterRequests();
    private final BackOff refusals = BackOff.ofSubscription();
    /**
     * When the refused filters are retried; null if no retry is pending. It outlives the connection, because on a bad
     * link no single connection may last until then.
     */
    private @Nullable Long retryAtNanos;

    private long arrivalsAtDisconnect;
    private boolean shareGroupVerified;

    /** Whether a new session has yet to request the retained messages. It outlives the connection. */
    private boolean lacksRetained;

    FilterSubscriber(LocalSubscription subscription, SessionContext context, Intake intake, Grants grants) {
        this.subscription = subscription;
        this.context = context;
        this.intake = intake;
        this.grants = grants;
        catchUp = new CatchUp(subscription, context, intake);
        checks = new GrantChecks(subscription, context.monitor());
    }

    void begin(ConnectionScope scope) {
        if (subscription.shareGroup() != null
                && scope.isV5()
                && !scope.connack().features().sharedSubscriptions()) {
            // Do not subscribe, because some brokers would grant the filter and deliver nothing. Any earlier
            // subscription stays in place.
            String problem = broker()
                    + " does not support shared subscriptions; set cluster.enabled = false or use a broker that does";
            log.error("{}: {}", subscription.bridge(), problem);
            scope.reportProblem(problem);
            return;
        }
        boolean isNew = !scope.connack().sessionPresent() || !context.store().exists(subscription);
        lacksRetained = (lacksRetained || isNew) && wantsRetainedAt(scope);
        EarlierFilters earlier = new EarlierFilters(
                subscription, context, catchUp, context.store().begin(subscription));
        if (subscription.needsIdentifiers() && !usesIdentifiers(scope)) {
            log.warn(
                    "{}: {} does not support subscription identifiers; messages that match several of {} may be duplicated",
                    subscription.bridge(),
                    broker(),
                    Printable.of(subscription.subscribedFilters().toString()));
        }
        List<TopicFilter> granted = grants.filters();
        // A granted filter is not requested again if that would replay retained messages. The exception is overlapping
        // filters, which need a new SUBSCRIBE to get their subscription identifiers.
        boolean keep =
                subscription.resubscribingReplays(scope.connack().features().version()) && !usesIdentifiers(scope);
        List<TopicFilter> held = keep ? granted : List.of();
        if (!scope.isV5()
                && subscription.filters().stream()
                        .anyMatch(filter ->
                                !held.contains(filter) && retainHandling(filter, granted) == SEND_NO_RETAINED)) {
            context.retained().skipOn(scope.connection());
        }
        requests.begin(subscription.filters(), held);
        requestNext(scope, earlier, true);
    }

    /**
     * Whether a new session requests the retained messages, so that a new site receives its settings. A fallback server
     * may have older ones, and after a change of the client ID they could overwrite newer messages.
     */
    private boolean wantsRetainedAt(ConnectionScope scope) {
        BrokerSettings source = subscription.source();
        boolean atFallback = !scope.connection().server().equals(source.broker());
        if (!context.retained().areWantedInNewSession()
                || (atFallback && source.link().returnsToPrimary())) {
            return false;
        }
        return context.store().clientIds(subscription.bridge(), source.server()).stream()
                .allMatch(subscription.clientId()::equals);
    }

    /** The wait before the earlier filters are unsubscribed. */
    CatchUp catchUp() {
        return catchUp;
    }

    /** Forgets the requests of a scope that has ended. */
    void reset() {
        checks.resumeEnded();
        requests.clear();
        RetainedReplay replay = context.retained().replay();
        if (replay != null) {
            replay.abandon();
        }
    }

    /** Stores the grants so far, and records which SUBSCRIBE may have caused the disconnect. */
    void disconnected(RemoteException reason) {
        grants.add(requests.granted());
        if (reason.mayHaveStartedSession()) {
            grants.clear();
        }
        // If messages have arrived, do not blame the granted filters for the disconnect. Their SUBACK may only have
        // been stuck behind the backlog.
        boolean delivering = intake.arrivals() > arrivalsAtDisconnect;
        arrivalsAtDisconnect = intake.arrivals();
        requests.disconnected(reason, delivering ? grants.filters() : List.of());
    }

    /**
     * Requests the retained messages by repeating the subscriptions, which replays them without interrupting the live
     * messages.
     */
    void requestRetained(ConnectionScope scope, RetainedReplay.Request request) {
        Profile profile = subscription.source().profile();
        requestRetained(scope, request, profile != null && profile.isEmqx() ? 0 : MAX_MARKED_REPLAYS);
    }

    /**
     * Requests a replay, and repeats it if no retained message arrives. A <i>marked</i> replay uses a special
     * subscription identifier for the retained copies (see {@link RetainedReplay}), but EMQX cancels such a replay. If
     * no copy arrives, the request is therefore repeated without the mark. That would duplicate a message that was
     * retained in the meantime, so in that case a marked replay is tried again first.
     */
    private void requestRetained(ConnectionScope scope, RetainedReplay.Request request, int markedAttempts) {
        List<TopicFilter> filters = requests.granted().stream()
                .filter(context.retained().policy()::replays)
                .toList();
        RetainedReplay replay =
                new RetainedReplay(request, scope.connection(), scope.connack(), filters, markedAttempts > 0);
        context.retained().replayBegins(replay);
        // A replay needs up to two requests per filter.
        Duration sent = paced(
                scope,
                filters,
                subscribeInterval().multipliedBy(2),
                filter -> replay.subscribe(subscription, filter, identifier(scope, filter)));
        scope.schedule(sent, () -> awaitSubacks(scope, () -> !replay.isUnansweredOn(scope.connection())));
        awaitCopy(
                scope,
                replay,
                MAX_BACKLOG_POLLS,
                () -> requestRetained(scope, request, replay.hasSeenLiveRetained() ? markedAttempts - 1 : 0));
    }

    /**
     * Runs {@code missing} if no retained copy arrives. Copies may be queued behind a backlog, so it waits for silence,
     * or for a limited number of polls, because steady traffic never falls silent.
     */
    private void awaitCopy(ConnectionScope scope, RetainedReplay replay, int pollsLeft, Runnable missing) {
        long before = intake.arrivals();
        boolean answered = !replay.isUnansweredOn(scope.connection());
        boolean wasIdle = intake.isIdle();
        scope.schedule(COPY_POLL, () -> {
            if (!replay.mayBeCancelledOn(scope.connection())) {
                return;
            }
            boolean silent = intake.arrivals() == before;
            if (answered && (pollsLeft <= 0 || (silent && wasIdle))) {
                missing.run();
            } else {
                awaitCopy(scope, replay, silent ? pollsLeft : pollsLeft - 1, missing);
            }
        });
    }

    /** @param changed whether the session has gained a filter or a connection since the last report */
    private void requestNext(ConnectionScope scope, EarlierFilters earlier, boolean changed) {
        List<TopicFilter> filters = requests.next();
        if (filters.isEmpty()) {
            allAnswered(scope, earlier, changed);
            return;
        }
        List<TopicFilter> granted = grants.filters();
        List<Boolean> results = new ArrayList<>();
        Duration sent = paced(
                scope,
                filters,
                subscribeInterval(),
                filter -> send(scope, filter, granted, suback -> {
                    results.add(requests.answered(filter, suback));
                    refusal().ifPresent(scope::reportProblem);
                    if (results.size() == filters.size()) {
                        Runnable next = () -> requestNext(scope, earlier, changed || results.contains(true));
                        if (requests.hasNext()) {
                            scope.schedule(subscribeInterval(), next);
                        } else {
                            next.run();
                        }
                    }
                }));
        scope.schedule(sent, () -> awaitSubacks(scope, () -> results.size() == filters.size()));
    }

    private void send(ConnectionScope scope, TopicFilter filter, List<TopicFilter> granted, Consumer<Suback> handler) {
        requests.sent(filter);
        scope.connection()
                .subscribe(
                        subscription.onWire(filter),
                        identifier(scope, filter),
                        subscription.source().subscribeQos(),
                        retainHandling(filter, granted),
                        scope.onResponse(handler));
    }

    private void allAnswered(ConnectionScope scope, EarlierFilters earlier, boolean changed) {
        checks.resumeEnded();
        grants.add(requests.granted());
        requests.lowestQos().ifPresent(checks::subscribed);
        if (changed) {
            context.retained().subscriptionsChanged(scope.connack().sessionPresent());
        }
        if (!requests.needsRetry()) {
            refusals.reset();
            retryAtNanos = null;
            lacksRetained = false;
            allGranted(scope, earlier);
            return;
        }
        long now = context.runtime().loop().nanoTime();
        if (retryAtNanos == null) {
            retryAtNanos = now + refusals.next().toNanos();
        }
        Duration delay = Duration.ofNanos(Math.max(0, retryAtNanos - now));
        Runnable retry = () -> {
            retryAtNanos = null;
            requests.retry();
            requestNext(scope, earlier, false);
        };
        refusal().ifPresentOrElse(refusal -> scope.retry(refusal, delay, retry), () -> scope.schedule(delay, retry));
    }

    private void allGranted(ConnectionScope scope, EarlierFilters earlier) {
        log.atLevel(scope.hasProblem() ? Level.INFO : Level.DEBUG)
                .log(
                        "{}: subscribed to {}",
                        subscription.bridge(),
                        Printable.of(String.join(", ", subscription.subscribedFilters())));
        context.dropWatch().subscribe(scope.connection(), scope.connack().sessionPresent());
        String group = subscription.shareGroup();
        if (group != null && !scope.isV5()) {
            verifyShareGroup(scope, group, earlier, intake.arrivals());
        } else {
            scope.reportSubscribed();
            earlier.remove(scope);
        }
    }

    /**
     * Tests whether the share group delivers messages, which MQTT 3.1.1 does not announce. Earlier filters stay
     * subscribed until a message has proved that it does.
     */
    private void verifyShareGroup(ConnectionScope scope, String group, EarlierFilters earlier, long arrivalsBefore) {
        Consumer<Boolean> result = scope.onResponse(delivered -> {
            shareGroupVerified = delivered || (earlier.isEmpty() && intake.arrivals() > arrivalsBefore);
            checks.shareGroupVerified(shareGroupVerified);
            scope.reportSubscribed();
            if (shareGroupVerified) {
                earlier.remove(scope);
            } else {
                scope.schedule(SHARE_PROBE_INTERVAL, () -> verifyShareGroup(scope, group, earlier, arrivalsBefore));
            }
        });
        if (shareGroupVerified) {
            result.accept(true);
        } else {
            var unused = SharedSubscriptionProbe.run(
                            context.runtime().network(), subscription.source(), subscription.clientId(), group)
                    .thenAccept(result);
        }
    }

    /**
     * Replaces the connection if the SUBACKs do not arrive in time. The wait continues while data arrives, because a
     * resumed session sends its backlog ahead of the SUBACK. It also continues while EMQX may be loading a large
     * backlog: EMQX is silent meanwhile, and destroys the session if the client connects again, so only the keep-alive
     * may end that wait. A ping response shows that the load is over.
     */
    private void awaitSubacks(ConnectionScope scope, BooleanSupplier complete) {
        boolean mayBeLoading =
                scope.connack().sessionPresent() && scope.connection().pingResponses() == 0;
        scope.schedule(SUBACK_TIMEOUT, () -> {
            if (complete.getAsBoolean()) {
                checks.resumeEnded();
                return;
            }
            if (scope.connection().isReceiving()) {
                awaitSubacks(scope, complete);
            } else if (mayBeLoading && !subscription.source().keepalive().isZero()) {
                checks.resumeIsSlow(SUBACK_TIMEOUT);
                awaitSubacks(scope, complete);
            } else {
                scope.fail(new RemoteException(
                        Reason.TIMEOUT,
                        "timeout: no SUBACK from " + broker() + " within " + SUBACK_TIMEOUT.toSeconds() + " s"));
            }
        });
    }

    /** Schedules the requests at this interval, and returns the time that all of them take. */
    private static Duration paced(
            ConnectionScope scope, List<TopicFilter> filters, Duration interval, Consumer<TopicFilter> request) {
        Duration delay = Duration.ZERO;
        for (TopicFilter filter : filters) {
            scope.schedule(delay, () -> request.accept(filter));
            delay = delay.plus(interval);
        }
        return delay;
    }

    /** The pause between two SUBSCRIBE packets that the provider's rate limit requires. */
    private Duration subscribeInterval() {
        Profile profile = subscription.source().profile();
        return profile == null ? Duration.ZERO : profile.subscribeInterval();
    }

    private boolean usesIdentifiers(ConnectionScope scope) {
        return subscription.needsIdentifiers() && scope.connack().features().subscriptionIdentifiers();
    }

    private int identifier(ConnectionScope scope, TopicFilter filter) {
        return usesIdentifiers(scope) ? SubscriptionIdentifiers.of(filter) : 0;
    }

    private int retainHandling(TopicFilter filter, List<TopicFilter> granted) {
        // A retained message may be of any age, so it cannot meet a deadline.
        if (context.retained().policy().restores(filter)
                || !context.deadline().get().isZero()) {
            return SEND_NO_RETAINED;
        }
        int configured = subscription.source().retainHandling();
        if (configured == BrokerSettings.AUTO_RETAIN_HANDLING) {
            return lacksRetained ? SEND_RETAINED_IF_NEW : SEND_NO_RETAINED;
        }
        return configured == SEND_RETAINED && granted.contains(filter) ? SEND_RETAINED_IF_NEW : configured;
    }

    private Optional<String> refusal() {
        return requests.refusal().map(refusal -> broker() + " refuses " + refusal);
    }

    private String broker() {
        return subscription.source().displayName();
    }
}
