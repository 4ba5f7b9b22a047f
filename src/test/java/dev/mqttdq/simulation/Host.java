package dev.mqttdq.simulation;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.disk.log.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** A machine with its own disk and links, which restarts the service whenever it ends. */
final class Host {

    final String name;
    final SimulatedDisk disk;
    private final World world;
    private final IntegrationFlowContext flows;
    private final BooleanSupplier anyHang;
    private final Map<Integer, Link> links = new TreeMap<>();
    /** Actions that block in production. They run one at a time, outside any loop. */
    private final Deque<Runnable> actions = new ArrayDeque<>();
    /** A pause lasts until it is resumed, also through restarts and edits. */
    private final Map<String, Long> pausedSince = new TreeMap<>();

    /** The routes whose resume has not succeeded yet, so that the next process gets the request too. */
    private final Set<String> resuming = new TreeSet<>();

    private SimulatedService service;
    private long storageHangsUntil;
    private boolean routesChanged;
    /** From the clean-up after a process until the start of the next. */
    private boolean down;

    private boolean bootDue;
    private long bootedAtNanos;

    /** @param anyHang whether the disk of any host {@linkplain #isRecoveringFromHang has hung recently} */
    Host(String name, World world, IntegrationFlowContext flows, BooleanSupplier anyHang) throws IOException {
        this.name = name;
        this.world = world;
        this.flows = flows;
        this.anyHang = anyHang;
        disk = new SimulatedDisk(
                world.scenario.dataDir(name),
                Files.createDirectories(world.directory.resolve("links-" + name)),
                world.random);
        disk.limitFiles(world.sizes.segmentBytes(), world.sizes.sharedJournalBytes());
        // Batches are sized by the real guarantee.
        if (!world.scenario.isBatched()) {
            world.ledger.freeSpace.vary(name, disk, world.scheduler, world.spaceChoice);
        }
        disk.observe(event -> world.ledger.reach.occurred(Reach.Event.valueOf(event.name())));
        disk.duringSharedFsync(() -> service.platform.interleaveTurn());
        Link.Server local = name.equals(Scenario.LISTENER) ? new ScriptedBroker() : world.local;
        links.put(Scenario.LOCAL_PORT, new Link(world.scheduler, local, Duration.ofMillis(1)));
        links.put(Scenario.REMOTE_PORT, new Link(world.scheduler, world.remote, world.latency));
        links.put(Scenario.FALLBACK_PORT, new Link(world.scheduler, world.remote, world.latency));
        if (isMain()) {
            links.put(Scenario.SIDE_PORT, new Link(world.scheduler, new ScriptedBroker(), Duration.ofMillis(1)));
            links.put(Scenario.DEAD_PORT, new Link(world.scheduler, new ScriptedBroker(), Duration.ofMillis(1)));
            links.get(Scenario.DEAD_PORT).setState(Link.State.REFUSING);
            for (ModelDevice device : world.devices.values()) {
                links.put(-links.size(), device.link);
                device.keepConnected(() -> service.accept(device.link));
            }
        }
        boot();
    }

    boolean isMain() {
        return name.equals(Scenario.MAIN_HOST);
    }

    Link link(int port) {
        return links.get(port);
    }

    Collection<Link> links() {
        return links.values();
    }

    private List<String> routes() {
        return world.scenario.routes().stream()
                .filter(route -> world.scenario.hostOf(route).equals(name))
                .toList();
    }

    SimulatedService service() {
        return service;
    }

    private void boot() {
        bootedAtNanos = world.scheduler.nanoTime();
        SimulatedService started = new SimulatedService(world, this, flows, () -> routesChanged);
        service = started;
        started.platform.hangStorageUntil(storageHangsUntil);
        // A hung volume delays the stop. What is sent meanwhile was read before the log was fenced.
        world.ledger.processStarted(name, () -> started.ownership.mayPublish() || anyHang.getAsBoolean());
        down = false;
        bootDue = false;

        actions.clear();
        actions.add(() -> {
            try {
                started.start();
            } catch (StorageException e) {
                world.trace.fault("the start fails: " + e.getMessage());
                kill();
            }
        });
        List.copyOf(resuming).forEach(this::resume);
    }

    boolean hasRestartedWithin(Duration time) {
        return bootedAtNanos > 0 && world.scheduler.nanoTime() - bootedAtNanos < time.toNanos();
    }

    boolean isRecoveringFromHang() {
        return storageHangsUntil > 0
                && world.scheduler.nanoTime()
                        < storageHangsUntil + Duration.ofSeconds(30).toNanos();
    }

    boolean hasWork() {
        return down ? bootDue : !actions.isEmpty() || !service.platform.isAlive();
    }

    /** Takes the next step, if there is one. May block. */
    void work() {
        if (!hasWork()) {
            return;
        }
        if (down) {
            world.trace.fault(name + ": the service starts");
            boot();
        } else if (!service.platform.isAlive()) {
            service.cleanUp();
            disk.reboot();
            down = true;
            world.scheduler.after(Duration.ofMillis(world.random.nextInt(10_000)), () -> bootDue = true);
        } else {
            try {
                actions.remove().run();
            } catch (SimulatedPlatform.ProcessEnded e) {
                world.trace.add("the process ended during an operator action");
            }
        }
    }

    void kill() {
        end("the process ends", () -> {
            disk.endProcess();
            world.ledger.processKilled(name);
            links().forEach(Link::cut);
        });
    }

    void failPower() {
        end("the power fails", () -> {
            disk.failPower();
            world.ledger.powerFailed(name);
            links().forEach(Link::abandon);
        });
    }

    void compareAllCounters() {
        Map<String, SimulatedService.Status> statuses = service.statuses();
        for (String route : routes()) {
            SimulatedService.Status status = statuses.get(world.scenario.nameOf(route));
            if (status != null) {
                compareCounters(route, status);
            }
        }
    }

    private void end(String event, Runnable effects) {
        if (service.platform.isAlive()) {
            world.trace.fault(name + ": " + event);
            compareAllCounters();
            service.platform.close();
            if (isMain()) {
                world.consumers.connect(null);
            }
            if (routes().stream().anyMatch(route -> world.scenario.route(route).batched())) {
                world.ledger.reach.occurred(Reach.Event.SENDER_CRASH);
            } else if (Scenario.isReceiver(name)) {
                world.ledger.reach.occurred(Reach.Event.RECEIVER_CRASH);
            }
            effects.run();
        }
    }

    void restart() {
        actions.add(() -> {
            service.stop();
            kill();
        });
    }

    void hangStorage(Duration duration) {
        storageHangsUntil = Math.max(storageHangsUntil, world.scheduler.nanoTime() + duration.toNanos());
        service.platform.hangStorageUntil(storageHangsUntil);
    }

    /** Applies the scenario's latest settings. */
    void reload() {
        actions.add(() -> service.reload());
    }

    /** Also for a bridge or queue that is renamed, removed or disabled, which may leave a session to end. */
    void reloadRoutes() {
        routesChanged = true;
        reload();
    }

    void compareCounters(String route, SimulatedService.Status status) {
        world.ledger
                .counters(route)
                .compare(status)
                .ifPresent(wrong -> world.ledger.require(false, "%s %s", route, wrong));
    }

    /** Replays what the bridge has delivered in this last period. */
    void replay(String route, Duration period) {
        actions.add(() -> {
            Map<Message, Optional<String>> expected = world.ledger.replayable(route, period);
            SimulatedService running = service;
            running.replay(route, period)
                    .ifPresent(progress -> new ReplayWatch(world, expected, running, progress).poll());
        });
    }

    void pause(String route) {
        actions.add(() -> {
            // On a full disk, a power failure can undo the pause.
            if (service.pause(route, true) && !world.ledger.isStorageImpaired(name)) {
                pausedSince.putIfAbsent(route, world.scheduler.nanoTime());
            }
        });
    }

    /** Retries, because a pause outlasts the time in which a bridge is disabled. */
    void resume(String route) {
        resuming.add(route);
        pausedSince.remove(route);
        actions.add(() -> {
            pausedSince.remove(route);
            if (service.pause(route, false)) {
                resuming.remove(route);
            } else {
                world.scheduler.after(Duration.ofSeconds(5), () -> resume(route));
            }
        });
    }

    /** Whether the route has been paused for this long, with working storage. */
    boolean isPausedFor(String route, Duration duration) {
        return !world.ledger.isStorageImpaired(name)
                && world.scheduler.nanoTime() - duration.toNanos()
                        > Math.max(storageHangsUntil, pausedSince.getOrDefault(route, Long.MAX_VALUE));
    }

    void shutDown() {
        service.platform.close();
        service.cleanUp();
    }
}
