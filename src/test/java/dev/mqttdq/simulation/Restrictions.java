package dev.mqttdq.simulation;

import dev.mqttdq.simulation.ModelBroker.Publication;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** What a broker, or a balancer in front of it, refuses. Each is off until a script or a random fault sets it. */
final class Restrictions implements BrokerPolicy {
    private static final int NOT_AUTHORIZED = 0x87;
    private static final long QUOTA_PERIOD_NANOS = Duration.ofSeconds(10).toNanos();

    /** The topics on which it closes the connection, as AWS IoT Core does. */
    Predicate<String> hangsUpOn = topic -> false;

    /** Of the DISCONNECT that precedes such a close, or one for a rate limit; 0 for none. */
    int disconnectCode;

    /** The topics that its ACL denies. Only MQTT 5 is affected, as older versions lose such messages. */
    Predicate<String> denies = topic -> false;

    /** It closes the connection on a message beyond this many in ten seconds, over all connections; 0 for no limit. */
    int quota;

    /** Decides for each new connection whether the balancer closes it. */
    BooleanSupplier reachesDeadNode = () -> false;

    boolean ignoresPings;
    private final Scheduler scheduler;
    private final Deque<Long> acceptedAtNanos = new ArrayDeque<>();
    private double tokensPerSecond;
    private int burst;
    private double tokens;
    private long refilledAtNanos;

    Restrictions(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** It closes the connection on a message that finds this token bucket empty; a rate of 0 ends the limit. */
    void limitRate(double perSecond, int burst) {
        tokensPerSecond = perSecond;
        this.burst = burst;
        tokens = burst;
    }

    @Override
    public Verdict onConnect(ModelConnection connection) {
        return reachesDeadNode.getAsBoolean() ? Verdict.CLOSE : Verdict.ACCEPT;
    }

    @Override
    public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
        if (hangsUpOn.test(message.topic())) {
            return Verdict.disconnect(disconnectCode);
        }
        if (!isWithinQuota() || !takeToken()) {
            return Verdict.disconnect(disconnectCode);
        }
        return connection.v5 && message.qos() > 0 && denies.test(message.topic())
                ? Verdict.reject(NOT_AUTHORIZED)
                : Verdict.ACCEPT;
    }

    private boolean isWithinQuota() {
        long now = scheduler.nanoTime();
        acceptedAtNanos.removeIf(time -> now - time >= QUOTA_PERIOD_NANOS);
        return quota == 0 || (acceptedAtNanos.size() < quota && acceptedAtNanos.add(now));
    }

    private boolean takeToken() {
        tokens = Math.min(burst, tokens + (scheduler.nanoTime() - refilledAtNanos) / 1e9 * tokensPerSecond);
        refilledAtNanos = scheduler.nanoTime();
        if (tokens < 1) {
            return tokensPerSecond == 0;
        }
        tokens--;
        return true;
    }

    @Override
    public boolean answersPing() {
        return !ignoresPings;
    }
}
