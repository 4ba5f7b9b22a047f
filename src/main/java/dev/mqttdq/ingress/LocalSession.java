package dev.mqttdq.ingress;

import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.Profile;
import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.ingress.IngressState.Presence;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.Network;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.RemoteException.Reason;
import dev.mqttdq.mqtt.SessionListener;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.mqtt.SharedSubscriptionProbe;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.SupervisedSession;
import dev.mqttdq.mqtt.TakeoverDetector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The persistent session at the source of a bridge, with its subscriptions. A refused filter is requested again with
 * back-off ({@link FilterRequests}); once the broker has granted all, filters of an earlier configuration are taken out of the session.
 *
 * <p>{@link #leave} has the broker forget the session without losing what it holds for it. The filters are unsubscribed, so that
 * other members of its share group get what comes from now on. What the broker had queued before goes on coming in. Only when
 * there is no more of it, and all of it is stored and acknowledged, is the session ended.
 *
 * <p>No packet says that a broker has nothing left. So it is asked to unsubscribe again and again: it has nothing left when
 * it has answered at least twice, and nothing came from before an answer until a second after it. Silence alone could as
 * well be a broker that hangs. Where the connection is lost meanwhile, all begins anew on the next.
 *
 * <p>Belongs to the loop; any thread may ask for {@link #state}.
 */
final class LocalSession implements SessionListener<SubscribingConnection> {

    private static final Logger log = LoggerFactory.getLogger(LocalSession.class);
    private static final Duration SUBACK_DEADLINE = Duration.ofSeconds(30);
    private static final Duration SILENCE = Duration.ofSeconds(1);
    private static final Duration SHARE_PROBE_INTERVAL = Duration.ofMinutes(5);
    private static final int MAX_GROUP_OVERLAP_SECONDS = 30;

    private final LocalSubscription subscription;
    private final LocalSessionNotes notes;
    private final EventLoop loop;
    private final IngressAdapter messages;
    private final SupervisedSession session;
    private final Network network;
    private final SessionChecks checks;
    private final TakeoverDetector takeovers;
    private final Membership membership;
    private final ResumedBacklog backlog = new ResumedBacklog();
    private final FilterRequests requests = new FilterRequests();
    private final BackOff refusals = BackOff.ofSubscription();
    private @Nullable String loggedProblem;
    private int disconnects;
    private long arrivalsAtDisconnect;
    private boolean shareGroupVerified;

    private boolean started;
    private Presence presence = Presence.STAYING;
    /** The broker has nothing left: from now on it is connected to only to have it forget the session. */
    private boolean emptied;

    private @Nullable SubscribingConnection current;
    private Connack connack = Connack.UNLIMITED;
    /** Changes with the connection and with what is wanted of it: answers to what was asked before are not heard. */
    private int round;

    private volatile IngressState state = IngressState.INITIAL;
    private final CompletableFuture<Void> subscribed = new CompletableFuture<>();

    /** @param messages takes what comes in, and knows what is not stored yet */
    LocalSession(
            LocalSubscription subscription,
            LocalSessionNotes notes,
            SessionRuntime runtime,
            ReceiveBudget handOver,
            IngressAdapter messages,
            MessageListener consumer) {
        network = runtime.network();
        checks = new SessionChecks(subscription, messages.monitor());
        takeovers = new TakeoverDetector(subscription.wireClientId());
        membership = new Membership(
                subscription.clientId(),
                subscription.source().server(),
                notes,
                subscription.wanted().filter());
        this.subscription = subscription;
        this.notes = notes;
        this.messages = messages;
        loop = runtime.loop();
        session = SupervisedSession.subscribing(
                        new ConnectionLog(subscription.bridge(), loop::nanoTime),
                        loop,
                        runtime.network().nextIoThread(),
                        () -> subscription.sessionSettings(sessionExpiry()),
                        membership,
                        handOver,
                        subscription.source().isLocal()
                                ? BackOff.ofLocalBroker(network.random())
                                : new BackOff(network.random()),
                        this,
                        consumer)
                .guardedBy(runtime.lease());
    }

    /** Zero ends the drained session, unless other bridges still subscribe in it. */
    private Duration sessionExpiry() {
        BrokerSettings source = subscription.source();
        return emptied && !notes.hasOtherMembers(subscription.clientId(), source.server())
                ? Duration.ZERO
                : source.sessionExpiry();
    }

    IngressState state() {
        return state;
    }

    /** Done when the broker has granted the subscription for the first time. */
    CompletableFuture<Void> subscribed() {
        return subscribed;
    }

    private void tell(boolean connected, boolean subscribed, @Nullable String problem) {
        state = new IngressState(connected, subscribed, problem, presence);
        if (subscribed) {
            this.subscribed.complete(null);
        }
    }

    /** The present connection; null for none. */
    @Nullable
    SubscribingConnection current() {
        return current;
    }

    private void setCurrent(@Nullable SubscribingConnection connection) {
        current = connection;
        requests.clear();
        loggedProblem = null;
        round++;
    }

    void start() {
        started = true;
        backlog.disconnected(messages.arrivals());
        connect();
    }

    private void connect() {
        BrokerSettings source = subscription.source();
        if (source.address() == null) {
            String problem = source.key() + ".server is " + source.server() + ", and that variable is not set";
            tell(false, false, problem);
            log.error("{}: {}", subscription.bridge(), problem);
        } else {
            session.start();
        }
    }

    void stop() {
        started = false;
        if (session.isConnecting()) {
            forgetGrants();
        }
        session.stop();
        setCurrent(null);
    }

    void renew(RemoteException reason) {
        session.renew(reason);
    }

    /** Login or certificates are new. The broker keeps the session, and what it holds for it. */
    void reconnect() {
        if (session.isConnecting()) {
            forgetGrants();
        }
        session.reconnect();
    }

    /** The broker has taken an acknowledgement. */
    void proved(SubscribingConnection connection) {
        if (connection == current) {
            session.proved();
        }
    }

    void leave() {
        if (presence == Presence.STAYING) {
            presence = Presence.LEAVING;
            membership.setLeaving(true);
            tell(state.connected(), false, current == null ? state.problem() : null);
            if (current != null) {
                beginWith(current);
            }
        }
    }

    void stay() {
        if (presence != Presence.STAYING) {
            presence = Presence.STAYING;
            membership.setLeaving(false);
            if (emptied) {
                emptied = false;
                session.stop();
            }
            tell(state.connected(), false, null);
            if (current != null) {
                beginWith(current);
            } else if (started) {
                connect();
            }
        }
    }

    @Override
    public void connected(SubscribingConnection connection, Connack connack) {
        if (emptied) {
            session.stop();
            notes.ended(subscription.clientId());
            presence = Presence.LEFT;
            tell(false, false, null);
            log.info("{}: drained and ended the session at {}", subscription.bridge(), called());
            return;
        }
        this.connack = connack;
        if (connack.sessionPresent()) {
            backlog.resumed();
        }
        takeovers.connected(loop.nanoTime());
        checks.connected(connack, notes.exists(subscription));
        if (!connack.sessionPresent() || connection.isSessionInDoubt()) {
            forgetGrants();
        }
        tell(true, false, null);
        beginWith(connection);
    }

    /** Subscribes or unsubscribes, whichever is wanted now. */
    private void beginWith(SubscribingConnection connection) {
        setCurrent(connection);
        if (presence == Presence.STAYING && lacksSharedSubscriptions()) {
            // Some brokers would grant the filter and deliver nothing. Any earlier subscription stays in place.
            String problem = called()
                    + " does not support shared subscriptions; set cluster.enabled = false or use a broker that does";
            log.error("{}: {}", subscription.bridge(), problem);
            tell(true, false, problem);
        } else if (presence == Presence.STAYING) {
            subscribe(connection);
        } else {
            notes.leaving(subscription);
            unsubscribe(connection, true);
        }
    }

    @Override
    public void disconnected(RemoteException reason) {
        disconnects++;
        backlog.disconnected(messages.arrivals());
        recordGrants();
        if (reason.mayHaveStartedSession()) {
            forgetGrants();
        }
        // The SUBACK for a filter that is delivering may only have been stuck behind the backlog.
        boolean delivering = messages.arrivals() > arrivalsAtDisconnect;
        boolean refused = requests.disconnected(reason, delivering ? notes.confirmed(subscription) : List.of());
        takeovers.disconnected(reason, refused, loop.nanoTime());
        arrivalsAtDisconnect = messages.arrivals();
        checkForTakeover();
        setCurrent(null);
        tell(
                false,
                false,
                emptied
                        ? null
                        : Objects.requireNonNullElse(
                                takeovers.conflict(loop.nanoTime()), String.valueOf(reason.getMessage())));
    }

    void connectNow() {
        session.reconnectAfter(Duration.ZERO);
    }

    /** Repeating a subscription replays retained messages without interrupting it. */
    void requestRetained(RetainedReplay.Request request) {
        if (current == null || presence != Presence.STAYING) {
            return;
        }
        List<TopicFilter> filters = requests.granted().stream()
                .filter(messages.retainedPolicy()::restores)
                .toList();
        SubscribingConnection connection = current;
        RetainedReplay replay = new RetainedReplay(request, connection, connack, filters);
        messages.replayBegins(replay);
        // A replay takes up to two requests per filter.
        Duration sent = paced(
                filters,
                subscribeInterval().multipliedBy(2),
                filter -> replay.subscribe(subscription, filter, identifier(filter)));
        later(sent, () -> awaitSubacks(connection, () -> !replay.isUnansweredOn(connection)));
    }

    void windowSaturated(int ceiling) {
        if (!messages.dropWatch().hasCounter()) {
            checks.windowSaturated(ceiling);
        }
    }

    int disconnects() {
        return disconnects;
    }

    /** Called once a second. */
    void check() {
        checkForTakeover();
        checks.blockedBy(current == null ? List.of() : current.blockedBy());
        int limit = backlog.sample(messages.arrivals());
        if (limit > 0 && !messages.dropWatch().hasCounter()) {
            checks.backlogReached(limit);
        }
    }

    private void checkForTakeover() {
        checks.clientIdConflict(takeovers.conflict(loop.nanoTime()));
    }

    private boolean isV5() {
        return connack.features().version() == ProtocolVersion.V5;
    }

    private boolean lacksSharedSubscriptions() {
        return subscription.shareGroup() != null
                && isV5()
                && !connack.features().sharedSubscriptions();
    }

    private boolean isNumbered() {
        return subscription.areCopiesNumbered() && connack.features().subscriptionIdentifiers();
    }

    private int identifier(TopicFilter filter) {
        return isNumbered() ? Copies.identifier(filter) : 0;
    }

    private int retainHandling(TopicFilter filter) {
        if (messages.retainedPolicy().restores(filter)) {
            return 2;
        }
        int configured = subscription.source().retainHandling();
        return configured == 0 && notes.confirmed(subscription).contains(filter) ? 1 : configured;
    }

    private void subscribe(SubscribingConnection connection) {
        List<String> earlier = notes.begin(subscription);
        if (subscription.areCopiesNumbered() && !isNumbered()) {
            log.warn(
                    "{}: {} does not support subscription identifiers; messages that match several of {} may be duplicated",
                    subscription.bridge(),
                    called(),
                    Printable.of(subscription.subscribedFilters().toString()));
        }
        // A filter that a new one overlaps needs an identifier, so it is requested again.
        boolean keep = subscription.askingAgainReplays(connack.features().version()) && !isNumbered();
        List<TopicFilter> held = keep ? notes.confirmed(subscription) : List.of();
        if (!isV5()
                && subscription.filters().stream()
                        .anyMatch(filter -> !held.contains(filter) && retainHandling(filter) == 2)) {
            messages.skipRetainedOn(connection);
        }
        requests.begin(subscription.filters(), held);
        requestNext(connection, earlier, true);
    }

    /** @param changed whether the session has gained a filter or a connection since the last report */
    private void requestNext(SubscribingConnection connection, List<String> earlier, boolean changed) {
        List<TopicFilter> filters = requests.next();
        if (filters.isEmpty()) {
            allAnswered(connection, earlier, changed);
            return;
        }
        List<Boolean> grants = new ArrayList<>();
        Duration sent = paced(filters, subscribeInterval(), filter -> {
            requests.sent(filter);
            connection.subscribe(
                    subscription.onWire(filter),
                    identifier(filter),
                    subscription.source().subscribeQos(),
                    retainHandling(filter),
                    answer(suback -> {
                        grants.add(requests.answered(filter, suback));
                        refusal().ifPresent(problem -> tell(true, false, problem));
                        if (grants.size() == filters.size()) {
                            Runnable next = () -> requestNext(connection, earlier, changed || grants.contains(true));
                            if (requests.hasNext()) {
                                later(subscribeInterval(), next);
                            } else {
                                next.run();
                            }
                        }
                    }));
        });
        later(sent, () -> awaitSubacks(connection, () -> grants.size() == filters.size()));
    }

    private Optional<String> refusal() {
        return requests.refusal().map(refusal -> called() + " refuses " + refusal);
    }

    /** Keeps to the provider's subscription rate. */
    private Duration subscribeInterval() {
        Profile profile = subscription.source().profile();
        return profile == null ? Duration.ZERO : profile.subscribeInterval();
    }

    /** Returns the time that all requests take. */
    private Duration paced(List<TopicFilter> filters, Duration interval, Consumer<TopicFilter> request) {
        Duration delay = Duration.ZERO;
        for (TopicFilter filter : filters) {
            later(delay, () -> request.accept(filter));
            delay = delay.plus(interval);
        }
        return delay;
    }

    private void allAnswered(SubscribingConnection connection, List<String> earlier, boolean changed) {
        recordGrants();
        requests.lowestQos().ifPresent(checks::subscribed);
        if (changed) {
            messages.subscriptionsChanged(connack.sessionPresent());
        }
        Optional<String> refusal = refusal();
        if (refusal.isEmpty()) {
            refusals.reset();
            granted(connection, earlier);
            return;
        }
        // The round goes on, so that a replay of the granted filters can complete.
        Duration delay = refusals.next();
        report(refusal.get(), delay);
        later(delay, () -> {
            requests.retryRefused();
            requestNext(connection, earlier, false);
        });
    }

    /** The session is new, or may be. Without another SUBSCRIBE, the bridge could stay connected and receive nothing. */
    private void forgetGrants() {
        if (notes.exists(subscription)) {
            notes.confirm(subscription, List.of());
        }
    }

    private void recordGrants() {
        if (!requests.granted().isEmpty()) {
            notes.confirm(
                    subscription,
                    Stream.concat(notes.confirmed(subscription).stream(), requests.granted().stream())
                            .toList());
        }
    }

    /** A resumed session sends its backlog ahead of the SUBACK, which can take long on a slow link. */
    private void awaitSubacks(SubscribingConnection connection, BooleanSupplier complete) {
        later(SUBACK_DEADLINE, () -> {
            if (complete.getAsBoolean()) {
                return;
            }
            if (connection.isReceiving()) {
                awaitSubacks(connection, complete);
            } else {
                session.renew(new RemoteException(
                        Reason.TIMEOUT,
                        "timeout: no SUBACK from " + called() + " within " + SUBACK_DEADLINE.toSeconds() + " s"));
            }
        });
    }

    private void granted(SubscribingConnection connection, List<String> earlier) {
        log.atLevel(state.problem() == null ? Level.DEBUG : Level.INFO)
                .log(
                        "{}: subscribed to {}",
                        subscription.bridge(),
                        Printable.of(String.join(", ", subscription.subscribedFilters())));
        messages.dropWatch().subscribe(connection, connack.sessionPresent());
        String group = subscription.shareGroup();
        if (group != null && !isV5()) {
            verifyShareGroup(connection, group, earlier, messages.arrivals());
        } else {
            tell(true, true, null);
            retire(connection, earlier, MAX_GROUP_OVERLAP_SECONDS);
        }
    }

    /** Earlier filters stay subscribed until a message has proved that the share group works. */
    private void verifyShareGroup(
            SubscribingConnection connection, String group, List<String> earlier, long arrivalsBefore) {
        Consumer<Boolean> result = answer(delivered -> {
            boolean verified = delivered || (earlier.isEmpty() && messages.arrivals() > arrivalsBefore);
            checks.shareGroupVerified(verified);
            shareGroupVerified = verified;
            tell(true, true, null);
            if (verified) {
                retire(connection, earlier, MAX_GROUP_OVERLAP_SECONDS);
            } else {
                later(SHARE_PROBE_INTERVAL, () -> verifyShareGroup(connection, group, earlier, arrivalsBefore));
            }
        });
        if (shareGroupVerified) {
            result.accept(true);
        } else {
            var unused = SharedSubscriptionProbe.run(network, subscription.source(), subscription.clientId(), group)
                    .thenAccept(result);
        }
    }

    /** Some brokers queue per share group and discard that queue with its last member, so a remote's old group is drained first. */
    private void retire(SubscribingConnection connection, List<String> earlier, int secondsLeft) {
        if (secondsLeft == 0
                || subscription.source().isLocal()
                || earlier.stream().noneMatch(filter -> filter.startsWith("$share/"))) {
            takeOut(connection, earlier);
            return;
        }
        long before = messages.arrivals();
        later(
                SILENCE,
                () -> retire(
                        connection,
                        earlier,
                        messages.arrivals() == before && messages.areSettled() ? 0 : secondsLeft - 1));
    }

    private String called() {
        return subscription.source().called();
    }

    private void askAgain(String problem, Duration delay, Runnable question) {
        report(problem, delay);
        round++;
        later(delay, question);
    }

    private void report(String problem, Duration delay) {
        log.atLevel(problem.equals(loggedProblem) ? Level.DEBUG : Level.WARN)
                .log("{}: {}; retrying in {} s", subscription.bridge(), problem, delay.toSeconds());
        loggedProblem = problem;
        tell(true, false, problem);
    }

    /**
     * Unsubscribes filters of an earlier configuration; not before the new one is granted, or messages that match both would be
     * missed. What the broker has not confirmed stays noted, and is tried again on the next connection.
     */
    private void takeOut(SubscribingConnection connection, List<String> earlier) {
        if (earlier.isEmpty()) {
            notes.settled(subscription);
            return;
        }
        if (!notes.mayUnsubscribe()) {
            later(SILENCE, () -> takeOut(connection, earlier));
            return;
        }
        connection.unsubscribe(earlier, this.<@Nullable RemoteException>answer(refusal -> {
            if (refusal == null) {
                notes.settled(subscription);
            } else {
                log.warn(
                        "{}: {} refused to unsubscribe {}: {}",
                        subscription.bridge(),
                        called(),
                        Printable.of(String.join(", ", earlier)),
                        refusal.getMessage());
            }
        }));
    }

    private void unsubscribe(SubscribingConnection connection, boolean first) {
        long before = messages.arrivals();
        boolean settledBefore = messages.areSettled();
        List<String> filters = Stream.concat(
                        subscription.subscribedFilters().stream(), notes.earlierFilters(subscription).stream())
                .toList();
        connection.unsubscribe(filters, this.<@Nullable RemoteException>answer(refusal -> {
            if (refusal != null) {
                String problem = called() + " refused to unsubscribe: " + refusal.getMessage();
                askAgain(problem, BackOff.STEADY, () -> unsubscribe(connection, true));
                return;
            }
            later(SILENCE, () -> {
                boolean silent = messages.arrivals() == before && settledBefore && messages.areSettled();
                if (silent && !first) {
                    end();
                } else {
                    unsubscribe(connection, false);
                }
            });
        }));
    }

    private void end() {
        stop();
        emptied = true;
        tell(false, false, null);
        start();
    }

    /** Hears an answer on the loop, in the round in which it was asked for. */
    private <T extends @Nullable Object> Consumer<T> answer(Consumer<T> action) {
        int asked = round;
        return result -> loop.execute(() -> {
            if (asked == round) {
                action.accept(result);
            }
        });
    }

    /** Runs a task after a delay, if that is still the same round. */
    private void later(Duration delay, Runnable task) {
        int asked = round;
        loop.schedule(delay, () -> {
            if (asked == round) {
                task.run();
            }
        });
    }
}
