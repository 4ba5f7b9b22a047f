package dev.mqttdq.egress;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.config.Profile;
import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.egress.ConnectorSnapshot.Status;
import dev.mqttdq.egress.RemotePublisher.Deliveries;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.Connack;
import dev.mqttdq.mqtt.ConnectionLog;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.Network.Lane;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.RemoteException;
import dev.mqttdq.mqtt.RemoteException.Reason;
import dev.mqttdq.mqtt.SessionListener;
import dev.mqttdq.mqtt.SessionRuntime;
import dev.mqttdq.mqtt.SessionSettings;
import dev.mqttdq.mqtt.SupervisedSession;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.Settlement;
import dev.mqttdq.store.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.support.GenericMessage;

/**
 * One connection to the remote and the partitions that are published through it.
 *
 * <p>Guarantees: a message is settled only when the remote acknowledged it (QoS 0: when it was written), or when it was
 * dropped for a reason that is counted and logged. Per topic, first arrivals at the remote are in the order of storing.
 * At most {@code min(max_inflight, Receive Maximum)} messages are unanswered at a time. Whatever is unanswered when a
 * connection ends is read from disk and sent again, in order, on the next: at least once, with at most that many
 * duplicates for each loss of a connection.
 *
 * <p>A message that the remote refuses is tried again by itself, the later ones of its topic behind it; the connection and
 * all other topics go on. An answer that does not come for {@code ack_timeout_s}, while it would be the next, renews the
 * connection.
 *
 * <p><b>Remotes that hang up at a message</b> say nothing else about it, so it has to be found. When a connection ended before
 * anything was acknowledged, or with a message unanswered that was so on the one before, what was unanswered is sent one by one.
 * Only who is alone then is to blame: neither attempts nor hang-ups are counted to its neighbours.
 *
 * <p>Messages that were already under way behind a refused one of their topic may overtake it.
 *
 * <p>Belongs to a loop on the thread that serves its connection, so that answers are heard where they come, and connectors of a
 * bridge use several processors; {@link #snapshot} and {@link #lastProgressNanos} may be called from any thread.
 */
final class Connector implements SessionListener<PublishingConnection> {

    /** MQTT 5.0 section 2.4: some brokers have a limit that they do not announce. */
    private static final int PACKET_TOO_LARGE = 0x95;

    private static final Logger log = LoggerFactory.getLogger(Connector.class);
    private static final Duration SCAN = Duration.ofSeconds(1);
    private static final Duration IDLE_CHECK = Duration.ofMillis(20);
    /** So often the remote may end the connection at a message that is alone; then it is a dead letter. */
    private static final int MOST_HANG_UPS = 3;

    private static final BackOff REFUSED = new BackOff();

    private final Shared shared;
    private final int index;
    private final String name;
    private final EventLoop loop;
    private final SupervisedSession session;
    private BridgeSettings settings;
    private RateLimit rateLimit;
    private List<PartitionFeed> feeds;

    private @Nullable PublishingConnection connection;
    private Connack limits = Connack.UNLIMITED;
    private boolean started;
    private boolean loweredWarned;
    private boolean paused;
    /** Whether the connection is to end as soon as all is answered. */
    private boolean renewing;

    private @Nullable Runnable whenRenewed;
    private boolean pausedForRate;
    private boolean pumpDue;
    private int turn;
    private int inflight;
    /** Those of them with QoS 2. */
    private int exactlyOnce;

    private long connections;
    /** Whether anything was acknowledged on this connection. */
    private boolean proved;
    /** The message whose answer is the next to be expected, and since when that is so. */
    private @Nullable Delivery next;

    private long nextSince;
    /** See {@link #lastProgressNanos}. */
    private volatile long lastProgress;
    /** Why it is not connected, or which message the remote still refuses. */
    private @Nullable String problem = ConnectorSnapshot.NOT_YET;

    private volatile ConnectorSnapshot snapshot;

    /**
     * What the connectors of one bridge have in common.
     *
     * @param outbound where attempts to publish go
     * @param drops so that a warning of the bridge is said now and then only, not one of each connector
     */
    record Shared(
            SessionRuntime runtime,
            MessageChannel outbound,
            SendingContext sending,
            ConnectionLog connections,
            RepeatedWarning drops,
            RepeatedWarning refusals) {}

    /** @param rateLimit that of the whole bridge */
    Connector(Shared shared, int index, BridgeSettings settings, RateLimit rateLimit, List<PartitionQueue> partitions) {
        this.shared = shared;
        this.index = index;
        this.settings = settings;
        this.rateLimit = rateLimit;
        name = settings.name() + "-connector-" + index;
        Lane lane = shared.runtime().network().lane();
        loop = lane.loopOfBridge(
                settings.name(), "connector-" + index, shared.runtime().loop()::nanoTime);
        feeds = feeds(partitions);
        session = SupervisedSession.publishing(shared.connections(), loop, lane, this::session, new BackOff(), this);
        lastProgress = loop.nanoTime();
        snapshot = snapshot(0);
    }

    /** With a clean start, for the disk is the only memory. */
    private SessionSettings session() {
        return SessionSettings.ofPublisher(
                settings.remote(),
                settings.protoVer(),
                ClientIds.of(settings, shared.sending().node(), index),
                settings.keepalive());
    }

    private List<PartitionFeed> feeds(List<PartitionQueue> partitions) {
        HeapShare share = shared.runtime().network().held();
        return partitions.stream()
                .map(queue -> new PartitionFeed(queue, loop, this::pump, share, () -> settings))
                .toList();
    }

    void feedFrom(List<PartitionQueue> partitions) {
        feeds.forEach(PartitionFeed::close);
        feeds = feeds(partitions);
        turn = 0;
        pump();
    }

    void reconfigure(BridgeSettings settings, RateLimit rateLimit) {
        this.settings = settings;
        this.rateLimit = rateLimit;
        feeds.forEach(PartitionFeed::reconsider);
        pump();
    }

    /** Sends nothing while paused; the connection stays. All that waits is on disk only then, where it can be deleted. */
    void pause(boolean paused) {
        this.paused = paused;
        whenIdle(() -> {
            if (this.paused) {
                feeds.forEach(PartitionFeed::rewind);
                publishSnapshot();
            }
        });
        pump();
    }

    void start() {
        started = true;
        settings.remote().unresolvedVariable().ifPresentOrElse(this::waitForVariable, session::start);
        scan();
        publishSnapshot();
    }

    private void waitForVariable(String variable) {
        problem = "environment variable " + variable + " is not set, so there is no server to connect to";
        if (index == 0) {
            log.error("{}: {}; messages are kept on disk", settings.name(), problem);
        }
    }

    /** Sends no more; what is in flight may still be answered until {@link #stop}, and when it is, that is told. */
    void quiesce(Runnable answered) {
        started = false;
        whenIdle(answered);
    }

    private void whenIdle(Runnable task) {
        if (inflight == 0) {
            task.run();
        } else {
            loop.schedule(IDLE_CHECK, () -> whenIdle(task));
        }
    }

    /**
     * Makes a new connection, when all that is in flight on the present one is answered; sends nothing more on that.
     *
     * @param whenConnected run then, unless this is called again before
     */
    void renew(Runnable whenConnected) {
        whenRenewed = whenConnected;
        if (started && !renewing) {
            renewing = true;
            whenIdle(() -> {
                renewing = false;
                session.reconnect();
            });
        }
    }

    void stop() {
        started = false;
        session.stop();
        connection = null;
        feeds.forEach(PartitionFeed::close);
    }

    /** Where all that changes it is to be called. */
    EventLoop loop() {
        return loop;
    }

    ConnectorSnapshot snapshot() {
        return snapshot;
    }

    private ConnectorSnapshot snapshot(long backlog) {
        Status status = connection == null ? Status.DISCONNECTED : Status.CONNECTED;
        return new ConnectorSnapshot(index, status, backlog, inflight, Math.max(0, connections - 1), problem);
    }

    /** When the remote last took a message, or there was none to send, up to a second ago; on the loop's clock. */
    long lastProgressNanos() {
        return lastProgress;
    }

    /**
     * An attempt has ended, on the thread of the connection, which is the loop's.
     *
     * @param refusal why the remote did not take the message, or it could not be sent; null where it is through
     */
    @SuppressWarnings("ReferenceEquality") // an attempt is itself
    void answered(Delivery delivery, @Nullable RemoteException refusal) {
        if (delivery.feed().inflight().get(delivery.stored().offset()) != delivery) {
            return;
        }
        inflight--;
        exactlyOnce -= delivery.isExactlyOnce() ? 1 : 0;
        if (delivery.provesConnection(refusal)) {
            proved = true;
            session.proved();
        }
        if (refusal == null) {
            lastProgress = now();
            delivery.feed().settle(delivery.stored(), Settlement.PUBLISHED);
            shared.sending()
                    .publishLatency()
                    .accept(delivery.stored().message(), Duration.ofNanos(lastProgress - delivery.sentAtNanos()));
            problem = delivery.past().attempts() > 0 ? null : problem;
        } else {
            // There is something to be logged.
            loop.runNow(() -> refused(delivery, refusal));
        }
        pumpSoon();
    }

    private void refused(Delivery delivery, RemoteException refusal) {
        int attempt = delivery.past().attempts() + 1;
        boolean tooLarge = refusal.code() == PACKET_TOO_LARGE;
        if (tooLarge || isLast(attempt)) {
            drop(
                    delivery.feed(),
                    delivery.stored(),
                    tooLarge ? DropReason.PACKET_TOO_LARGE : DropReason.RETRIES_EXHAUSTED,
                    attempt,
                    String.valueOf(refusal.getMessage()));
            return;
        }
        countRetries(refusal.reason(), 1);
        shared.refusals()
                .warn(suppressed -> log.warn(
                        "{}: a message for {} was {} (attempt {}); it is tried again, {} more like this since the last line",
                        name,
                        Printable.of(delivery.publish().topic()),
                        refusal.getMessage(),
                        attempt,
                        suppressed));
        if (attempt > 1) {
            // Once may be a moment's overload.
            problem = "a message for " + Printable.of(delivery.publish().topic()) + " was " + refusal.getMessage();
        }
        delivery.feed().retryLater(delivery, REFUSED.after(attempt));
    }

    /** Whether a message has used up {@code max_publish_retries}: so many attempts in all, 0 acting as 1, -1 without end. */
    private boolean isLast(int attempt) {
        int most = settings.maxPublishRetries();
        return most >= 0 && attempt >= Math.max(1, most);
    }

    @Override
    public void connected(PublishingConnection connection, Connack connack) {
        this.connection = connection;
        Profile.Limits profile = settings.remote().limits();
        limits = profile == null ? connack : connack.within(profile);
        problem = null;
        loweredWarned = false;
        lastProgress = now();
        proved = false;
        connections++;
        pump();
        if (whenRenewed != null && !renewing) {
            whenRenewed.run();
            whenRenewed = null;
        }
    }

    @Override
    public void disconnected(RemoteException reason) {
        problem = reason.getMessage();
        if (connection == null) {
            countRetries(reason.reason() == Reason.REASON_CODE ? Reason.CONNECT_FAILED : reason.reason(), 1);
        } else {
            connection = null;
            countRetries(reason.reason() == Reason.TIMEOUT ? Reason.TIMEOUT : Reason.CONNECTION_LOST, inflight);
            giveBack(reason);
            inflight = 0;
            exactlyOnce = 0;
        }
        publishSnapshot();
    }

    private void countRetries(Reason reason, long messages) {
        if (messages > 0) {
            shared.sending().retries().merge(reason.label(), messages, Long::sum);
        }
    }

    private void giveBack(RemoteException reason) {
        List<Delivery> unanswered = feeds.stream()
                .flatMap(feed -> feed.inflight().values().stream())
                .toList();
        boolean alone = unanswered.size() == 1 && !reason.isOfOthers();
        boolean careful = !proved
                || unanswered.stream().anyMatch(delivery -> delivery.past().cut());
        for (Delivery delivery : unanswered) {
            Attempts.Past past = delivery.past().cut(alone, reason.isHangUp());
            String why = String.valueOf(reason.getMessage());
            if (past.hangUps() >= MOST_HANG_UPS) {
                drop(delivery.feed(), delivery.stored(), DropReason.HUNG_UP, past.attempts(), why);
            } else if (alone && isLast(past.attempts())) {
                drop(delivery.feed(), delivery.stored(), DropReason.RETRIES_EXHAUSTED, past.attempts(), why);
            } else {
                delivery.feed().cutOff(delivery.stored(), past, careful);
            }
        }
        feeds.forEach(PartitionFeed::rewind);
    }

    /** When all answers are heard that came together. */
    private void pumpSoon() {
        if (!pumpDue) {
            pumpDue = true;
            loop.execute(() -> {
                pumpDue = false;
                pump();
            });
        }
    }

    private void pump() {
        feeds.forEach(PartitionFeed::recordPublished);
        PublishingConnection current = connection;
        if (current == null || !started || paused || renewing) {
            publishSnapshot();
            return;
        }
        int empty = 0;
        List<Delivery> deliveries = new ArrayList<>();
        boolean careful = feeds.stream().anyMatch(PartitionFeed::hasSuspects);
        while ((careful ? inflight == 0 : hasRoom()) && empty < feeds.size() && !pausedForRate) {
            PartitionFeed feed = feeds.get(turn);
            turn = (turn + 1) % feeds.size();
            boolean mayGo = !careful || feed.hasSuspects();
            empty = mayGo && takeOne(feed, deliveries) ? 0 : empty + 1;
        }
        if (!deliveries.isEmpty()) {
            shared.outbound().send(new GenericMessage<>(new Deliveries(current, careful, deliveries)));
        }
        if (!pausedForRate) {
            feeds.forEach(feed -> feed.replenish(settings.maxInflight()));
        }
        publishSnapshot();
    }

    /** Whether one more message may be unanswered. Whether that is one of QoS 2 is known only when it is taken. */
    private boolean hasRoom() {
        return inflight < Math.min(settings.maxInflight(), limits.receiveMaximum())
                && (settings.protoVer() == ProtocolVersion.V5 || exactlyOnce < Connack.MOST_EXACTLY_ONCE_BEFORE_V5);
    }

    /** Returns whether the feed had a message, sent or not. */
    private boolean takeOne(PartitionFeed feed, List<Delivery> deliveries) {
        Duration wait = feed.hasNext() ? rateLimit.acquire(now()) : Duration.ZERO;
        if (!wait.isZero()) {
            pausedForRate = true;
            loop.schedule(wait, () -> {
                pausedForRate = false;
                pump();
            });
            return false;
        }
        StoredMessage stored = feed.next();
        if (stored == null) {
            return false;
        }
        Outgoing outgoing = Outgoing.of(
                stored.message(), settings, limits, shared.runtime().wallClock().millis());
        if (outgoing instanceof Outgoing.Impossible impossible) {
            drop(feed, stored, impossible.reason(), 0, impossible.detail());
        } else if (outgoing instanceof Outgoing.Send send) {
            if (send.lowered()) {
                warnOfLimits();
            }
            Delivery delivery = new Delivery(this, feed, stored, send.publish(), feed.past(stored), now());
            inflight++;
            exactlyOnce += delivery.isExactlyOnce() ? 1 : 0;
            feed.sent(delivery);
            deliveries.add(delivery);
        }
        return true;
    }

    private void drop(PartitionFeed feed, StoredMessage stored, DropReason reason, int attempts, String detail) {
        problem = connection != null && attempts > 0 ? null : problem;
        BridgeMessage message = stored.message();
        if (reason == DropReason.EXPIRED || reason == DropReason.TOO_OLD) {
            feed.settle(stored, Settlement.dropped(reason));
        } else {
            DeadLetter letter = new DeadLetter(
                    message,
                    reason,
                    attempts,
                    detail,
                    shared.runtime().wallClock().millis());
            feed.setAside(
                    stored,
                    Settlement.dropped(reason),
                    whenKept -> shared.sending().deadLetters().keep(letter, whenKept));
        }
        shared.drops()
                .warn(suppressed -> log.warn(
                        "mqtt_dq_publish_dropped: bridge={} topic={} bytes={} qos={} retain={} reason={}: {}; {} more dropped"
                                + " since the last line",
                        settings.name(),
                        Printable.of(message.topic()),
                        message.payload().length,
                        message.qos().value(),
                        message.retain(),
                        reason.label(),
                        detail,
                        suppressed));
    }

    private void warnOfLimits() {
        if (!loweredWarned) {
            loweredWarned = true;
            log.warn(
                    "{}: the remote takes at most QoS {}{}; messages are sent so on this connection",
                    name,
                    limits.maximumQos().value(),
                    limits.retainAvailable() ? "" : " and no retained messages");
        }
    }

    /** Looks for answers that do not come. */
    private void scan() {
        loop.schedule(SCAN, () -> {
            if (!started) {
                return;
            }
            feeds.forEach(PartitionFeed::acquitIfEmpty);
            renewIfOverdue();
            if (inflight == 0 && feeds.stream().noneMatch(PartitionFeed::isBehind)) {
                lastProgress = now();
            }
            scan();
        });
    }

    /** Brokers answer in order. Over a thin link, each message takes its time, so it counts from when it is the next. */
    @SuppressWarnings("ReferenceEquality") // an attempt is itself
    private void renewIfOverdue() {
        Delivery oldest = feeds.stream()
                .flatMap(feed -> feed.inflight().values().stream().limit(1))
                .min((one, other) -> Long.compare(one.sentAtNanos() - other.sentAtNanos(), 0))
                .orElse(null);
        if (oldest != next) {
            next = oldest;
            nextSince = now();
        } else if (oldest != null && now() - nextSince >= settings.ackTimeout().toNanos()) {
            session.renew(new RemoteException(
                    Reason.TIMEOUT,
                    "no acknowledgement from the remote of a message for "
                            + Printable.of(oldest.publish().topic()) + " for "
                            + settings.ackTimeout().toSeconds() + " s"));
        }
    }

    private void publishSnapshot() {
        long backlog = 0;
        for (PartitionFeed feed : feeds) {
            backlog += feed.backlog();
        }
        snapshot = snapshot(backlog);
    }

    private long now() {
        return loop.nanoTime();
    }
}
