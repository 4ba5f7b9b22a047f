package dev.mqttdq.simulation;

import dev.mqttdq.store.disk.log.SimulatedDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Injects random faults and operator actions. Each ends by itself. */
final class Faults {

    static final String DENIED_SUFFIX = "/t1";

    private final World world;
    private final Hosts hosts;
    private final Random random;
    private final Scenario scenario;
    private final List<Fault> kinds = new ArrayList<>(List.of(Fault.values()));
    /** By route. Overlapping pauses end with the last one. */
    private final Map<String, Integer> pauses = new HashMap<>();

    private boolean ended;

    Faults(World world, Hosts hosts) {
        this.world = world;
        this.hosts = hosts;
        random = world.random;
        scenario = world.scenario;
        if (scenario.consumers() == 0) {
            kinds.removeIf(kind -> kind.name().startsWith("CONSUMER"));
        }
        hosts.all().forEach(host -> host.disk.setOverwrite(world.pick(List.of(SimulatedDisk.Overwrite.values()))));
        kinds.removeIf(kind -> kind.name().startsWith("BATCH") && !scenario.isBatched());
        // Only such runs can show that one topic stalls the others.
        if (random.nextInt(16) == 0) {
            kinds.removeIf(kind -> !kind.affectsOneTopic());
        }
        // A few kinds per run meet each other more often than all kinds at once would.
        Collections.shuffle(kinds, random);
        kinds.subList(Math.min(kinds.size(), random.nextInt(8)), kinds.size()).clear();
        // Few replays are complete, because most bridges keep nothing or have delivered nothing in the period.
        if (!kinds.isEmpty() && random.nextInt(3) == 0) {
            kinds.add(Fault.REPLAY);
        }
        if (scenario.isDirect()) {
            world.side.runDevice(hosts.of("up1"), this::haveEnded);
            if (!kinds.isEmpty() && random.nextBoolean()) {
                kinds.add(Fault.RELOAD);
            }
        }
        if (scenario.isBatched() && random.nextBoolean()) {
            kinds.add(Fault.BATCH_CHAOS);
        }
        if (scenario.isBatched() && random.nextBoolean()) {
            kinds.add(world.pick(List.of(Fault.KILL, Fault.KILL_IN_WRITE, Fault.POWER_FAILURE_IN_WRITE)));
        }
    }

    void injectRepeatedly() {
        inject();
        if (!ended) {
            world.scheduler.after(Duration.ofMillis(random.nextInt(40_000)), this::injectRepeatedly);
        }
    }

    void inject() {
        if (ended || kinds.isEmpty()) {
            return;
        }
        Fault fault = world.pick(kinds);
        int port = world.pick(
                List.of(Scenario.LOCAL_PORT, Scenario.REMOTE_PORT, Scenario.REMOTE_PORT, Scenario.REMOTE_PORT));

        ModelBroker broker = port == Scenario.LOCAL_PORT ? world.local : world.remote;
        String route = world.pick(scenario.routes());
        String bridge = route.equals(Scenario.QUEUE) ? "up1" : route;
        String receiver = scenario.route(route).receiver();
        boolean atReceiver = receiver != null && random.nextBoolean();
        String changed = atReceiver ? receiver : route;
        Host host = scenario.isBatched() ? world.pick(hosts.all()) : hosts.of(route);
        ModelDevice device = port == Scenario.LOCAL_PORT ? world.devices.get(route) : null;
        Link link = device == null ? host.link(port) : device.link;
        Duration duration = chooseDuration(fault);
        world.trace.fault("%s (where it applies: %s, %s, %s, %d ms)"
                .formatted(fault, host.name, broker.name, changed, duration.toMillis()));
        world.ledger.faults.begins(fault, host.name, duration);
        SimulatedDisk disk = host.disk;
        Restrictions restrictions = broker.policy(Restrictions.class);
        if (fault.affectsStorage() || fault == Fault.LEASE_LOSS) {
            world.ledger.writesFail(host.name);
        }
        switch (fault) {
            case CUT ->
                host.links().stream()
                        .filter(any -> any.equals(link) || any.leadsTo(broker))
                        .forEach(Link::cut);
            case OUTAGE -> impair(link, Link.State.REFUSING, duration);
            case SILENT_LINK -> impair(link, Link.State.SILENT, duration);
            case ONE_WAY_LINK -> impair(link, Link.State.ONE_WAY, duration);
            case BROKER_RESTART -> broker.restart();
            case FOREIGN_CLIENT ->
                scenario.configuration(host.name)
                        .bridges()
                        .values()
                        .forEach(any -> broker.replaceSessions(any.clientidPrefix()));
            case DENIED_TOPIC ->
                during(
                        duration,
                        on -> restrictions.denies = topic ->
                                on && (topic.endsWith(DENIED_SUFFIX) || topic.startsWith(Scenario.BATCH_TOPIC)));
            case POISON -> world.publish(bridge, "poison" + random.nextInt(2), random.nextInt(3), 0, true);
            case HANG_UP_ON_TOPIC ->
                during(duration, on -> restrictions.hangsUpOn = topic -> on && topic.endsWith(DENIED_SUFFIX));
            case HANG_UP_ON_ALL -> during(duration, on -> restrictions.hangsUpOn = topic -> on);
            case RATE_LIMIT ->
                during(
                        duration,
                        on -> restrictions.limitRate(
                                on ? world.pick(List.of(0.5, 3.0, 20.0)) : 0, 1 + random.nextInt(30)));
            case DEAD_NODES -> {
                during(duration, on -> restrictions.reachesDeadNode = () -> on && random.nextInt(4) > 0);
                link.cut();
            }
            case BATCH_CHAOS -> during(duration, on -> world.remote.policy(LedgerPolicy.class).batches.unreliable = on);
            case BATCH_LIMIT ->
                during(
                        duration,
                        on -> world.remote.policy(LedgerPolicy.class).batches.maxBytes =
                                on ? 200 + random.nextInt(400) : Integer.MAX_VALUE);
            case CONSUMER_RECONNECT -> world.consumers.reconnect();
            case CONSUMER_REJECTS -> impairConsumers(ModelConsumers.Mode.REJECTING, duration);
            case CONSUMER_HANGS -> impairConsumers(ModelConsumers.Mode.SILENT, duration);
            case DISK_FULL -> during(duration, disk::setFull);
            case DISK_EXHAUSTED -> during(duration, disk::setExhausted);
            case DISK_DIRECTORY_FAILURE -> during(duration, disk::setOneDirectoryFailing);
            case DISK_FAILURE -> during(duration, disk::setFailing);
            case DISK_HANG -> host.hangStorage(duration);
            case KILL -> {
                host.kill();
                reconfigureWhileDown(host);
            }
            case KILL_IN_WRITE ->
                disk.beforeSync(1 + random.nextInt(20), () -> {
                    host.kill();
                    // Recovery must not build on what the killed process left unsynced.
                    world.scheduler.after(Duration.ofMillis(10_000 + random.nextInt(10_000)), host::failPower);
                });
            case POWER_FAILURE -> {
                host.failPower();
                reconfigureWhileDown(host);
            }
            case POWER_FAILURE_IN_WRITE -> disk.beforeSync(1 + random.nextInt(20), host::failPower);
            case LEASE_LOSS -> host.service().ownership.lose(duration);
            case RESTART -> host.restart();
            case RELOAD -> {
                if (scenario.startsAtListener(changed) && random.nextBoolean()) {
                    rebuildDuringWrite(changed);
                } else if (duration.toMillis() % 2 == 0) {
                    // A further random draw would change the scenarios of the recorded seeds.
                    scenario.editDestination(changed);
                    hosts.of(changed).reload();
                } else {
                    scenario.chooseAgain(changed);
                    hosts.of(changed).reload();
                }
            }
            case RENAME -> {
                changeRoute(changed, () -> scenario.rename(changed));
            }
            case REMOVE -> {
                String removed = atReceiver ? changed : bridge;
                during(duration, on -> changeRoute(removed, () -> scenario.setRemoved(removed, on)));
            }
            case DISABLE ->
                during(duration, on -> {
                    if (on) {
                        world.ledger.disabled(bridge);
                    }
                    changeRoute(bridge, () -> scenario.setDisabled(bridge, on));
                });
            case REPLAY -> hosts.of(bridge).replay(bridge, duration);
            case PAUSE -> {
                hosts.of(changed).pause(changed);
                pauses.merge(changed, 1, Integer::sum);
                world.scheduler.after(duration, () -> {
                    if (pauses.merge(changed, -1, Integer::sum) == 0) {
                        hosts.of(changed).resume(changed);
                    }
                });
            }
        }
    }

    private Duration chooseDuration(Fault fault) {
        int millis = random.nextInt(world.pick(List.of(2_000, 20_000, 150_000)));
        // Only a pause of over 100 s shows whether a bridge returns all its messages to the disk.
        return Duration.ofMillis(fault == Fault.PAUSE && millis > 10_000 ? Math.max(millis, 110_000) : millis);
    }

    /** The write may outlast the time that a stopping flow waits for it. Further messages follow meanwhile. */
    private void rebuildDuringWrite(String route) {
        Duration hang = Duration.ofMillis(random.nextInt(4_000));
        world.ledger.reach.occurred(Reach.Event.REBUILD_DURING_WRITE);
        world.ledger.faults.begins(Fault.DISK_HANG, hang);
        world.ledger.writesFail(Scenario.MAIN_HOST);
        hosts.of(route).hangStorage(hang);
        for (int i = 0; i < 10; i++) {
            world.scheduler.after(hang.multipliedBy(i).dividedBy(8), () -> world.publish(route, "t2", 2, 10, false));
        }
        world.scheduler.after(Duration.ofMillis(100), () -> {
            if (random.nextBoolean()) {
                scenario.changeSideBridge();
            }
            scenario.chooseAgain(route);
            hosts.of(route).reload();
        });
    }

    /** Sometimes, so that a resize meets the files that the crash has left. */
    private void reconfigureWhileDown(Host host) {

        if (random.nextInt(3) == 0) {
            String bridge = world.pick(scenario.bridgesOn(host.name));
            world.trace.fault(bridge + " gets other settings");
            world.ledger.faults.begins(Fault.RELOAD, host.name, Duration.ofSeconds(10));
            scenario.chooseAgain(bridge);
        }
    }

    private void changeRoute(String route, Runnable change) {
        Host host = hosts.of(route);
        host.compareAllCounters();
        change.run();
        host.reloadRoutes();
    }

    private void during(Duration duration, java.util.function.Consumer<Boolean> toggle) {
        toggle.accept(true);
        world.scheduler.after(duration, () -> toggle.accept(false));
    }

    private void impair(Link link, Link.State state, Duration duration) {
        during(duration, on -> link.setState(on ? state : Link.State.UP));
    }

    private void impairConsumers(ModelConsumers.Mode mode, Duration duration) {
        during(duration, on -> world.consumers.setMode(on ? mode : ModelConsumers.Mode.ACKNOWLEDGING));
    }

    boolean haveEnded() {
        return ended;
    }

    void end() {
        world.trace.fault("no further faults begin");
        ended = true;
        hosts.all().forEach(host -> host.disk.beforeSync(0, () -> {}));
    }
}
