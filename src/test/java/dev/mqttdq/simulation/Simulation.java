package dev.mqttdq.simulation;

import dev.mqttdq.bridge.BridgeSnapshot;
import dev.mqttdq.store.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/**
 * One run, determined by its seed: the settings, the traffic, the faults and the order of tasks. Faults happen for some minutes of
 * virtual time. Then everything heals, and the backlog has to drain.
 */
final class Simulation {

    /** The hash is equal for equal runs. */
    record Result(long hash, long delivered) {}

    private enum Fault {
        CUT,
        OUTAGE,
        SILENT_LINK,
        ONE_WAY_LINK,
        BROKER_RESTART,
        FOREIGN_CLIENT,
        DENIED_TOPIC,
        POISON,
        DISK_FULL,
        DISK_FAILURE,
        DISK_HANG,
        KILL,
        KILL_IN_WRITE,
        POWER_FAILURE,
        POWER_FAILURE_IN_WRITE,
        RELOAD,
        PAUSE
    }

    private static final Duration FAULTY_PHASE = Duration.ofMinutes(3);
    private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(30);
    /** By then, whatever was in flight at a pause has been acknowledged or has timed out. */
    private static final Duration PAUSE_SETTLED = Duration.ofSeconds(100);

    private static final int TOPICS = 4;

    private final long seed;
    private final Random random;
    private final IntegrationFlowContext flows;
    private final Scheduler scheduler;
    private final Trace trace;
    private final Scenario scenario;
    private final Ledger ledger;
    private final SimulatedDisk disk;
    private final ModelBroker local;
    private final ModelBroker remote;
    private final Link toLocal;
    private final Link toRemote;
    private final List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    /** Actions that block in production. They run one at a time, outside any loop. */
    private final Deque<Action> actions = new ArrayDeque<>();

    private final Map<String, Long> pausedSince = new TreeMap<>();
    private SimulatedService service;
    private boolean healed;
    private long storageHangsUntil;

    private interface Action {
        void run() throws InterruptedException;
    }

    Simulation(long seed, Path directory, IntegrationFlowContext flows) throws IOException {
        this.seed = seed;
        this.flows = flows;
        // Neighbouring seeds give java.util.Random similar first values.
        random = new Random(new Random(seed).nextLong());
        scheduler = new Scheduler(random);
        trace = new Trace(scheduler);
        Path data = Files.createDirectories(directory.resolve("data"));
        scenario = new Scenario(random, data);
        ledger = new Ledger(
                scheduler, trace, name -> scenario.configuration().bridges().get(name));
        disk = new SimulatedDisk(data, Files.createDirectories(directory.resolve("links")), random);
        boolean profiled = scenario.configuration().remotes().get("r").profile() != null;
        local = new ModelBroker("local", scheduler, ledger, trace, 0);
        remote = new ModelBroker("remote", scheduler, ledger, trace, profiled ? Scenario.PROFILE_RATE : 0);
        toLocal = new Link(scheduler, local, Duration.ofMillis(1));
        toRemote = new Link(scheduler, remote, Duration.ofMillis(pick(List.of(2, 30, 300))));
        // A few kinds per run meet each other more often than all kinds at once would.
        Collections.shuffle(faults, random);
        faults.subList(random.nextInt(7), faults.size()).clear();
    }

    Result run() {
        try (LogCapture logs = new LogCapture(scheduler, trace)) {
            try {
                simulate();
            } finally {
                service.platform.close();
                service.cleanUp();
            }
            return new Result(trace.hash(), ledger.deliveredCount());
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    "Seed %d: %s%nRepeat it with: bench/simulate --seed %d%n%n%s%n%s"
                            .formatted(seed, e.getMessage(), seed, scenario, trace),
                    e);
        }
    }

    private void simulate() {
        boot();
        scheduler.after(Duration.ofSeconds(8), this::publishBurst);
        scheduler.after(Duration.ofSeconds(5), this::injectFault);
        scheduler.after(Duration.ofSeconds(5), this::checkStatus);
        runFor(FAULTY_PHASE);

        heal();
        int published = ledger.size();
        Map<String, List<Message>> probes = new TreeMap<>();
        boolean drained = false;
        for (long end = scheduler.nanoTime() + RECOVERY_LIMIT.toNanos(); !drained && scheduler.nanoTime() < end; ) {
            // New messages show that the subscriptions work, and give the poison search its control messages.
            for (String bridge : scenario.bridges()) {
                probes.computeIfAbsent(bridge, any -> new ArrayList<>()).add(publish(bridge, "probe", 1, 0, false));
            }
            runFor(Duration.ofSeconds(10));
            drained = ledger.pending(published).isEmpty()
                    && probes.values().stream().allMatch(sent -> sent.stream().anyMatch(one -> one.deliveries > 0));
        }
        if (!drained) {
            throw new AssertionError("the backlog does not drain after the faults have ended; pending: "
                    + ledger.pending(ledger.size()).stream().limit(5).toList() + "; status: "
                    + scenario.bridges().stream()
                            .map(service.bridges::snapshot)
                            .map(bridge -> bridge.name() + " " + bridge.status() + " " + bridge.statusReason())
                            .toList());
        }
    }

    private void runFor(Duration limit) {
        long end = scheduler.nanoTime() + limit.toNanos();
        while (scheduler.nanoTime() < end) {
            scheduler.runUntil(
                    () -> !actions.isEmpty() || !service.platform.isAlive(),
                    Duration.ofNanos(end - scheduler.nanoTime()));
            if (!service.platform.isAlive()) {
                reboot();
            } else if (!actions.isEmpty()) {
                runAction();
            }
        }
    }

    private void runAction() {
        try {
            actions.remove().run();
        } catch (SimulatedPlatform.ProcessEnded e) {
            trace.add("the process ended during an operator action");
        } catch (InterruptedException e) {
            throw new AssertionError("nothing blocks in a simulation", e);
        }
    }

    private void boot() {
        SimulatedService started = new SimulatedService(
                scenario.configuration(),
                scheduler,
                random,
                port -> port == Scenario.LOCAL_PORT ? toLocal : toRemote,
                disk,
                ledger,
                trace,
                flows);
        service = started;
        started.platform.hangStorageUntil(storageHangsUntil);
        scheduler.after(Duration.ofMillis(random.nextInt(1_000)), started::grantLease);
        actions.clear();
        scenario.bridges().forEach(bridge -> actions.add(() -> start(bridge)));
    }

    private void start(String bridge) {
        pausedSince.computeIfPresent(bridge, (name, since) -> scheduler.nanoTime());
        service.bridges.start(
                scenario.configuration(), bridge, service, pausedSince.containsKey(bridge), service.platform::join);
    }

    private void reboot() {
        service.cleanUp();
        disk.reboot();
        scheduler.runUntil(() -> false, Duration.ofMillis(random.nextInt(10_000)));
        trace.fault("the service starts");
        boot();
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void publishBurst() {
        if (healed) {
            return;
        }
        int count = pick(List.of(1, 1, 3, 10, 60));
        int bytes = pick(List.of(10, 10, 10, 500, 500, 20_000));
        List<String> bridges = random.nextBoolean() ? scenario.bridges() : List.of(pick(scenario.bridges()));
        int only = random.nextInt(2 * TOPICS);
        for (int i = 0; i < count; i++) {
            for (String bridge : bridges) {
                // The QoS follows the topic, because brokers keep order only within one QoS.
                int topic = only < TOPICS ? only : random.nextInt(TOPICS);
                publish(bridge, "t" + topic, Math.min(2, topic), bytes, false);
            }
        }
        // Many faults only matter while messages are in flight.
        if (random.nextInt(4) == 0) {
            scheduler.after(Duration.ofMillis(random.nextInt(pick(List.of(20, 200, 2_000)))), this::applyFault);
        }
        scheduler.after(Duration.ofMillis(random.nextInt(12_000)), this::publishBurst);
    }

    private Message publish(String bridge, String topic, int qos, int bytes, boolean poison) {
        Message message = ledger.create(bridge, bridge + "/" + topic, qos, bytes, poison);
        (bridge.startsWith("up") ? local : remote).publish(message);
        return message;
    }

    private void injectFault() {
        applyFault();
        if (!healed) {
            scheduler.after(Duration.ofMillis(random.nextInt(40_000)), this::injectFault);
        }
    }

    private void applyFault() {
        if (healed || faults.isEmpty()) {
            return;
        }
        Fault fault = pick(faults);
        boolean atRemote = random.nextInt(4) > 0;
        Link link = atRemote ? toRemote : toLocal;
        ModelBroker broker = atRemote ? remote : local;
        String bridge = pick(scenario.bridges());
        Duration duration = Duration.ofMillis(random.nextInt(pick(List.of(2_000, 20_000, 150_000))));
        trace.fault("%s (where it applies: %s, bridge %s, %d ms)"
                .formatted(fault, broker.name, bridge, duration.toMillis()));
        ledger.allowDuplicates();
        switch (fault) {
            case CUT -> link.cut();
            case OUTAGE -> impair(link, Link.State.REFUSING, duration);
            case SILENT_LINK -> impair(link, Link.State.SILENT, duration);
            case ONE_WAY_LINK -> impair(link, Link.State.ONE_WAY, duration);
            case BROKER_RESTART -> broker.restart();
            case FOREIGN_CLIENT -> broker.replaceSessions("emqx-dq-");
            case DENIED_TOPIC -> during(duration, () -> broker.deniedSuffix = "/t1", () -> broker.deniedSuffix = null);
            case POISON -> publish(bridge, "poison" + random.nextInt(2), random.nextInt(3), 0, true);
            case DISK_FULL -> during(duration, () -> disk.setFull(true), () -> disk.setFull(false));
            case DISK_FAILURE -> during(duration, () -> disk.setFailing(true), () -> disk.setFailing(false));
            case DISK_HANG -> {
                storageHangsUntil = scheduler.nanoTime() + duration.toNanos();
                service.platform.hangStorageUntil(storageHangsUntil);
            }
            case KILL -> kill();
            case KILL_IN_WRITE ->
                disk.beforeSync(1 + random.nextInt(20), () -> {
                    kill();
                    // Recovery must not build on what the killed process left unsynced.
                    scheduler.after(Duration.ofMillis(10_000 + random.nextInt(10_000)), this::failPower);
                });
            case POWER_FAILURE -> failPower();
            case POWER_FAILURE_IN_WRITE -> disk.beforeSync(1 + random.nextInt(20), this::failPower);
            case RELOAD -> actions.add(() -> reload(bridge));
            case PAUSE -> during(duration, () -> pause(bridge, true), () -> pause(bridge, false));
        }
    }

    private void during(Duration duration, Runnable begin, Runnable end) {
        begin.run();
        scheduler.after(duration, end);
    }

    private void impair(Link link, Link.State state, Duration duration) {
        during(duration, () -> link.setState(state), () -> link.setState(Link.State.UP));
    }

    private void kill() {
        if (service.platform.isAlive()) {
            trace.fault("the process is killed");
            service.platform.close();
            disk.endProcess();
            List.of(toLocal, toRemote).forEach(Link::cut);
        }
    }

    private void failPower() {
        if (service.platform.isAlive()) {
            trace.fault("the power fails");
            service.platform.close();
            disk.failPower();
            ledger.powerFailed();
            List.of(toLocal, toRemote).forEach(Link::abandon);
        }
    }

    private void reload(String bridge) throws InterruptedException {
        service.bridges.stop(bridge);
        // A documented limit: a poison message that is the last one in the former partitions has no control message.
        scenario.reload(bridge, faults.contains(Fault.POISON));
        trace.fault("bridge " + bridge + " restarts with new settings");
        start(bridge);
    }

    private void pause(String bridge, boolean paused) {
        if (paused) {
            pausedSince.putIfAbsent(bridge, scheduler.nanoTime());
        } else {
            pausedSince.remove(bridge);
        }
        actions.add(() -> service.bridges.pause(bridge, pausedSince.containsKey(bridge)));
    }

    private void heal() {
        trace.fault("no further faults begin");
        healed = true;
        disk.beforeSync(0, () -> {});
    }

    private void checkStatus() {
        for (String bridge : scenario.bridges()) {
            BridgeSnapshot snapshot = service.platform.isAlive() ? service.bridges.snapshot(bridge) : null;
            ledger.checkStatus(bridge, snapshot);
            long since = Math.max(storageHangsUntil, pausedSince.getOrDefault(bridge, Long.MAX_VALUE));
            if (snapshot != null && scheduler.nanoTime() - PAUSE_SETTLED.toNanos() > since) {
                ledger.require(
                        snapshot.inflight() + snapshot.backlog() == 0,
                        "paused bridge %s holds messages that an operator cannot delete",
                        bridge);
            }
        }
        scheduler.after(Duration.ofSeconds(5), this::checkStatus);
    }
}
