package dev.mqttdq.simulation;

import dev.mqttdq.config.settings.BridgeSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The phase in which one or two faults stay, beside steady traffic well below the link's capacity. What they do not
 * touch has to keep moving, and what is stuck has to appear in the status.
 */
final class Liveness {

    static final List<Simulation.Topic> TOPICS = List.of(
            new Simulation.Topic("t1", 1),
            new Simulation.Topic("t2", 2),
            new Simulation.Topic(Message.RETAINED_TOPIC, 1));

    private static final Duration LENGTH = Duration.ofSeconds(110);
    private static final Duration MAX_DELAY = Duration.ofMinutes(1);
    /** The longest back-off, and the time to send the messages of the topic. */
    static final Duration AFTER_SUBSCRIBER_WAIT = Duration.ofSeconds(90);

    private static final int SEEDS_PER_PAIR = 5;

    /** A status may be ok for a moment, for example between a connect and the next close. */
    private static final Duration MAX_OK_WHILE_STUCK = Duration.ofSeconds(10);

    private static final Duration MAX_GAP_WHILE_DRAINING = Duration.ofSeconds(2);

    private final World world;
    private final Hosts hosts;
    private final Ledger ledger;
    private final List<LastingFault> faults = new ArrayList<>();

    /** The traffic of this phase that has not arrived yet. */
    private final List<Message> waiting = new ArrayList<>();

    /** For these, the seconds in which their topic was retried for a subscriber on an open connection. */
    private final Map<Message, Integer> subscriberWaits = new HashMap<>();

    private final Map<String, Long> problemShownAtNanos = new HashMap<>();
    private final Map<String, Long> deliveredAtNanos = new HashMap<>();
    private long startNanos;
    private boolean running;

    Liveness(World world, Hosts hosts) {
        this.world = world;
        this.hosts = hosts;
        ledger = world.ledger;
    }

    void run() {
        chooseFaults();
        Duration length = faults.stream().map(LastingFault::extraTime).reduce(LENGTH, Duration::plus);
        startNanos = world.scheduler.nanoTime();
        running = true;
        world.remote.policy(ConnectWatch.class).resetPeak();
        for (LastingFault fault : faults) {
            world.trace.fault(fault.event() + " for " + length.toSeconds() + " s");
            ledger.reach.occurred(fault.event());
            fault.begin(length);
        }
        for (String route : world.scenario.routes()) {
            // A longer phase gets no more messages.
            publishSteadily(route, 0, interval(route).multipliedBy(length.dividedBy(LENGTH)));
        }
        hosts.runFor(length);
        running = false;
        world.trace.fault("the lasting faults end");
        faults.forEach(LastingFault::end);
    }

    private void chooseFaults() {
        List<LastingFault> candidates = new ArrayList<>(new LastingBridgeFaults(world, hosts).all());
        candidates.addAll(new LastingClientFaults(world, hosts).all());

        candidates = applicable(candidates);
        for (LastingFault next :
                candidates.subList(0, Math.min(candidates.size(), 1 + world.lastingChoice.nextInt(2)))) {
            if (faults.stream().allMatch(chosen -> chosen.combinesWith(next) && next.combinesWith(chosen))) {
                faults.add(next);
            }
        }
        List<LastingFault> pairs = applicable(new LastingFaultPairs(world, hosts).all());
        if (!pairs.isEmpty() && (faults.isEmpty() || world.lastingChoice.nextInt(SEEDS_PER_PAIR) == 0)) {
            faults.clear();
            faults.add(pairs.get(0));
        }
    }

    /** In random order. */
    private List<LastingFault> applicable(List<LastingFault> all) {
        String only = System.getProperty("simulation.lasting", "");
        List<LastingFault> candidates = new ArrayList<>(all);
        Collections.shuffle(candidates, world.lastingChoice);
        candidates.removeIf(fault -> !fault.applies() || !fault.event().name().contains(only));
        return candidates;
    }

    /** With a window of one, a link that is cut often carries a message only every few round trips. */
    private Duration interval(String route) {
        Scenario scenario = world.scenario;
        boolean narrow =
                scenario.configuration(Scenario.MAIN_HOST).remotes().get("r").receiveMaximum() == 1
                        || (!scenario.route(route).queue()
                                && scenario.bridge(route).maxInflight() == 1);
        return Duration.ofSeconds(1).plus(narrow ? world.latency.multipliedBy(30) : Duration.ZERO);
    }

    private void publishSteadily(String route, int number, Duration interval) {
        if (running) {
            Simulation.Topic topic = TOPICS.get(number % TOPICS.size());
            waiting.add(world.publish(route, topic.name(), topic.qos(), 10, false));
            world.scheduler.after(interval, () -> publishSteadily(route, number + 1, interval));
        }
    }

    /** Call it once a second for each route. */
    void check(String route, SimulatedService.Status status) {
        if (!running) {
            return;
        }
        long now = world.scheduler.nanoTime();
        if (!status.ok()) {
            problemShownAtNanos.put(route, now);
        }
        waiting.removeIf(this::hasEnded);
        long limit = MAX_DELAY
                .plus(
                        world.scenario.route(route).batched()
                                ? world.scenario.bridge(route).batch().maxDelay()
                                : Duration.ZERO)
                .toNanos();
        boolean stuck = false;
        for (Message message : waiting) {
            if (message.route.equals(route) && ledger.isWaitingPublisherConnected(waitingWith(message))) {
                subscriberWaits.merge(message, 1, Integer::sum);
            }
            if (message.route.equals(route)
                    && now - message.publishedAt > limit
                    && faults.stream().noneMatch(fault -> fault.isProcessing(message))) {
                stuck |= !isDraining(message.topic, now);
                long allowed = held(message).plus(connectLimitDelay(route)).toNanos() + limit;
                ledger.require(
                        now - startNanos <= allowed || waitsForSubscriber(message, now - limit),
                        "no progress during %s: %s still waits; status: %s",
                        this,
                        message,
                        status.text());
            }
        }
        if (stuck) {
            ledger.reach.checked(Reach.Invariant.VISIBLE);
            ledger.require(
                    now - problemShownAtNanos.getOrDefault(route, 0L) <= MAX_OK_WHILE_STUCK.toNanos(),
                    "%s is stuck during %s, but reports ok",
                    route,
                    this);
        }
    }

    /** The topics whose wait for a subscriber holds up this message. A single partition waits as a whole. */
    private Predicate<String> waitingWith(Message message) {
        BridgeSettings bridge = world.scenario.bridge(message.route);
        boolean isSingle = bridge != null && bridge.bufferPoolSize() == 1;
        return isSingle ? topic -> topic.startsWith(message.route + "/") : message.topic::equals;
    }

    /**
     * The wait counts connected time, so short connections prolong it. The bridge must still probe for the subscriber,
     * for which its waiting topics take turns.
     */
    private boolean waitsForSubscriber(Message message, long sinceNanos) {
        if (!ledger.lackedSubscriber(waitingWith(message), startNanos)
                || !ledger.lackedSubscriber(topic -> topic.startsWith(message.route + "/"), sinceNanos)) {
            return false;
        }
        Duration wait = subscriberWait(world.scenario.bridge(message.route));
        return !wait.isZero()
                && subscriberWaits.getOrDefault(message, 0)
                        <= wait.plus(AFTER_SUBSCRIBER_WAIT).toSeconds();
    }

    static Duration subscriberWait(BridgeSettings bridge) {
        return bridge.hasAutoSubscriberWait() ? Duration.ofMinutes(2) : bridge.subscriberWait();
    }

    /** A rate limit can keep a topic's messages late after a fault. The limit on their delay still applies. */
    private boolean isDraining(String topic, long now) {
        return now - deliveredAtNanos.getOrDefault(topic, 0L) <= MAX_GAP_WHILE_DRAINING.toNanos();
    }

    /** With a limit on connects, a fault that closes connections can use up the connects of a minute at once. */
    private Duration connectLimitDelay(String route) {
        boolean configured = world.scenario
                        .configuration(Scenario.MAIN_HOST)
                        .remotes()
                        .get("r")
                        .link()
                        .maxConnectsPerMinute()
                > 0;
        if (!configured && world.scenario.hasRemoteSource(route)) {
            // A subscriber spreads its connects, so a profile must not hold it up.
            return Duration.ZERO;
        }
        boolean limited = ConnectBounds.connectsPerMinute(world) > 0;
        return limited && world.remote.policy(ConnectWatch.class).peakPerMinute() >= Scenario.CONNECTS_PER_MINUTE
                ? Duration.ofMinutes(1)
                : Duration.ZERO;
    }

    private Duration held(Message message) {
        return faults.stream().map(fault -> fault.holds(message)).reduce(Duration.ZERO, Duration::plus);
    }

    private boolean hasEnded(Message message) {
        boolean ended = message.deliveries > 0 || message.excuse != null;
        if (message.deliveries > 0 || (ended && message.handedOver)) {
            deliveredAtNanos.put(message.topic, world.scheduler.nanoTime());
        }
        if (ended && held(message).isZero()) {
            ledger.reach.count(Reach.Invariant.PROGRESS, message.deliveries > 0 ? null : message.excuse);
        }
        return ended;
    }

    @Override
    public String toString() {
        return faults.stream().map(LastingFault::event).toList().toString();
    }
}
