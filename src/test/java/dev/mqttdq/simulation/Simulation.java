package dev.mqttdq.simulation;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/**
 * One run, determined by its seed: the settings, the traffic, the faults and the order of tasks. Faults happen for some
 * minutes of virtual time. Then everything heals, and the backlog has to drain. The {@link Liveness} phase follows.
 */
final class Simulation {

    /** The hash is equal for equal runs. */
    record Result(long hash, long delivered) {}

    private static final Duration FAULTY_PHASE = Duration.ofMinutes(3);
    private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(30);

    /** The longest in a {@link Scenario}. Each poison message holds its topic for this long. */
    private static final Duration HANG_UP_TIMEOUT = Duration.ofMinutes(5);

    /** By then, whatever was in flight at a pause has been acknowledged or has timed out. */
    private static final Duration PAUSE_COMPLETE = Duration.ofSeconds(100);

    /** Bounds the length of a drain that waits for poison messages. */
    private static final int MAX_DOUBLINGS = 6;

    record Topic(String name, int qos) {}

    /** Within a burst, its QoS falls from 2 to 0 again and again, and its order must hold nevertheless. */
    private static final Topic MIXED_QOS = new Topic("t3", 2);

    private static final List<Topic> TOPICS = List.of(
            new Topic("t0", 0),
            new Topic("t1", 1),
            new Topic("t2", 2),
            MIXED_QOS,
            new Topic(Message.RETAINED_TOPIC, 1));

    private final long seed;
    private final World world;
    private final Scheduler scheduler;
    private final Ledger ledger;
    private final Hosts hosts;
    private final Faults faults;
    private final Liveness liveness;
    private final StatusCauses statusCauses;

    Simulation(long seed, Path directory, IntegrationFlowContext flows) throws IOException {
        this.seed = seed;
        world = new World(seed, directory);
        scheduler = world.scheduler;
        ledger = world.ledger;
        hosts = new Hosts(world, flows);
        faults = new Faults(world, hosts);
        liveness = new Liveness(world, hosts);
        statusCauses = new StatusCauses(world);
        world.remote.policy(ConnectWatch.class).check = new ConnectBounds(world, hosts)::check;
    }

    Reach reach() {
        return ledger.reach;
    }

    /** @param redraws random numbers to skip before the liveness phase, which keeps its faults but moves their times */
    Result run(int redraws) {
        try (LogCapture logs = new LogCapture(scheduler, world.trace)) {
            logs.onOutboundReplaced = this::outboundReplaced;
            try {
                simulate(redraws);
            } finally {
                hosts.all().forEach(Host::shutDown);
            }
            return new Result(world.trace.hash(), ledger.deliveredCount());
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    "Seed %d: %s%nRepeat it with: bench/simulate --seed %d%n%n%s%n%s%n%s"
                            .formatted(
                                    seed,
                                    NestedExceptionUtils.getMostSpecificCause(e).getMessage(),
                                    seed,
                                    world.sizes,
                                    world.scenario,
                                    world.trace),
                    e);
        }
    }

    private void outboundReplaced(String bridge) {
        ledger.reach.occurred(Reach.Event.OUTBOUND_REPLACED);
        for (String host : world.scenario.hosts()) {
            if (world.scenario.bridgesOn(host).stream().anyMatch(bridge::startsWith)) {
                ledger.bridgeStopped(host, bridge);
            }
        }
    }

    private void simulate(int redraws) {
        scheduler.after(Duration.ofSeconds(8), this::publishBurst);
        scheduler.after(Duration.ofSeconds(5), faults::injectRepeatedly);
        scheduler.after(Duration.ofSeconds(5), this::checkStatus);
        hosts.runFor(FAULTY_PHASE);

        faults.end();
        drain();
        awaitExcusedBacklog();
        // Back-offs and the minute after a recovery outlast their faults.
        hosts.runFor(ledger.faults.isEmpty() ? Duration.ZERO : Duration.ofMinutes(1));
        for (int i = 0; i < redraws; i++) {
            world.random.nextInt();
        }
        liveness.run();
        drain();
        runUntil(
                "the counters do not add up after the drain",
                () -> {},
                () -> hosts.all().stream().allMatch(host -> host.service().countersAddUp()));
        hosts.all().forEach(Host::compareAllCounters);
        ledger.runEnded(retained());
    }

    /** A drain does not wait for messages that a fault may have lost. Those that it has spared would delay new ones. */
    private void awaitExcusedBacklog() {
        long before = Long.MAX_VALUE;
        while (backlog() > 0 && backlog() < before) {
            before = backlog();
            hosts.runFor(Duration.ofSeconds(10));
        }
    }

    private long backlog() {
        return hosts.statuses().values().stream()
                .mapToLong(SimulatedService.Status::backlog)
                .sum();
    }

    private void drain() {
        int published = ledger.size();
        // A probe could free a stuck bridge, so none is published yet. Only poison messages may remain: without an
        // acknowledgement, the wait doubles for each of them.
        runUntil(
                "the backlog does not drain after the faults have ended",
                () -> {},
                () -> !ledger.faults.within(Duration.ZERO, fault -> true)
                        && ledger.pending(published).stream().allMatch(message -> message.poison)
                        && world.devices.values().stream().allMatch(device -> device.hasFinished(published)));
        // New messages show that the subscriptions work, and that the remote accepts other topics.
        List<Message> probes = new ArrayList<>();
        List<String> routes = world.scenario.routes();
        runUntil(
                "a new message does not pass, or a retained value is outdated",
                () -> routes.forEach(route -> probes.add(world.publish(route, "probe", 1, 0, false))),
                () -> ledger.pending(published).isEmpty()
                        && overwritten().isEmpty()
                        && probes.stream()
                                        .filter(probe -> probe.deliveries > 0)
                                        .map(probe -> probe.route)
                                        .distinct()
                                        .count()
                                == routes.size());
    }

    private void runUntil(String violation, Runnable eachRound, BooleanSupplier condition) {
        Collection<Long> poisonByRoute = ledger.pending(ledger.size()).stream()
                .filter(message -> message.poison)
                .collect(Collectors.groupingBy(message -> message.route, Collectors.counting()))
                .values();
        // While nothing is acknowledged, each wait doubles.
        long timeouts = poisonByRoute.stream()
                .mapToLong(count -> Math.max(count, 1L << Math.min(MAX_DOUBLINGS, count - 1)))
                .sum();
        long end = scheduler.nanoTime()
                + RECOVERY_LIMIT.plus(HANG_UP_TIMEOUT.multipliedBy(timeouts)).toNanos();

        while (!condition.getAsBoolean()) {
            if (scheduler.nanoTime() >= end) {
                throw new AssertionError("%s; pending: %s; overwritten: %s; status: %s"
                        .formatted(
                                violation,
                                ledger.pending(ledger.size()).stream().limit(5).toList(),
                                overwritten(),
                                hosts.statuses().values().stream()
                                        .map(SimulatedService.Status::text)
                                        .toList()));
            }

            eachRound.run();
            hosts.runFor(Duration.ofSeconds(10));
        }
    }

    private List<Message> overwritten() {
        return retained().stream().filter(ledger::isOverwritten).toList();
    }

    private List<Message> retained() {
        return Stream.concat(
                        world.devices.values().stream().flatMap(ModelDevice::retained),
                        Stream.of(world.local, world.remote).flatMap(broker -> broker.retained().stream()))
                .toList();
    }

    private void publishBurst() {
        if (faults.haveEnded()) {
            return;
        }
        Random random = world.random;
        int count = world.pick(List.of(1, 1, 3, 10, 60));
        int bytes = world.pick(List.of(10, 10, 10, 500, 500, 20_000));
        List<String> routes =
                random.nextBoolean() ? world.scenario.routes() : List.of(world.pick(world.scenario.routes()));
        List<Topic> topics = random.nextBoolean() ? TOPICS : List.of(world.pick(TOPICS));
        for (int i = 0; i < count; i++) {
            for (String route : routes) {
                Topic topic = world.pick(topics);
                world.publish(route, topic.name, topic.equals(MIXED_QOS) ? 2 - i % 3 : topic.qos, bytes, false);
            }
        }
        // Many faults only matter while messages are in flight.
        if (random.nextInt(4) == 0) {
            scheduler.after(Duration.ofMillis(random.nextInt(world.pick(List.of(20, 200, 2_000)))), faults::inject);
        }
        scheduler.after(Duration.ofMillis(random.nextInt(12_000)), this::publishBurst);
    }

    private void checkStatus() {
        Map<String, SimulatedService.Status> statuses = hosts.statuses();
        for (String route : world.scenario.routes()) {
            if (statuses.containsKey(route)) {
                check(route, statuses.get(route));
            } else {
                ledger.explained(route);
            }
        }
        scheduler.after(Duration.ofSeconds(1), this::checkStatus);
    }

    private void check(String route, SimulatedService.Status status) {
        if (status.ok() && (!world.scenario.route(route).queue() || world.consumers.areHealthy())) {
            ledger.reportedOk(route);
        } else {
            ledger.explained(route);
        }
        ledger.requireHealthyTopicsToFlow(route);
        liveness.check(route, status);
        ledger.require(status.backlog() >= 0, "%s counts a backlog of %d", route, status.backlog());
        statusCauses.check(route, status.text());
        Host host = hosts.of(route);
        host.compareCounters(route, status);
        if (status.text().contains("the key index is full")) {
            ledger.reach.occurred(Reach.Event.KEY_INDEX_FULL);
        }
        // Behind a hung disk, this can still be the bridge that is waiting to be disabled.
        if (status.subscribed()
                && !world.scenario.isDisabled(route)
                && !ledger.faults.within(Duration.ofSeconds(5), host.name, Fault.DISK_HANG::equals)) {
            ledger.subscribedAgain(route);
        }

        if (host.isPausedFor(route, PAUSE_COMPLETE)) {
            ledger.reach.occurred(Reach.Event.LONG_PAUSE);
            ledger.require(
                    status.heldInMemory() == 0,
                    "paused bridge %s holds %d messages that an operator cannot delete",
                    route,
                    status.heldInMemory());
        }
    }
}
