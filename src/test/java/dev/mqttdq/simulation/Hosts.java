package dev.mqttdq.simulation;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.integration.dsl.context.IntegrationFlowContext;

/** The hosts of a run. Their actions block in production, so they run one at a time, outside any loop. */
final class Hosts {

    private final World world;
    private final List<Host> all = new ArrayList<>();

    Hosts(World world, IntegrationFlowContext flows) throws IOException {
        this.world = world;
        for (String name : world.scenario.hosts()) {
            all.add(new Host(name, world, flows, this::isRecoveringFromHang));
        }
    }

    List<Host> all() {
        return all;
    }

    /** @param route or a receiver */
    Host of(String route) {
        String name = world.scenario.hostOf(route);
        return all.stream().filter(host -> host.name.equals(name)).findFirst().orElseThrow();
    }

    /** On the only thread, a call that waits for one host's disk also holds up the blocked calls of the others. */
    private boolean isRecoveringFromHang() {
        return all.stream().anyMatch(Host::isRecoveringFromHang);
    }

    void runFor(Duration limit) {
        Scheduler scheduler = world.scheduler;
        long end = scheduler.nanoTime() + limit.toNanos();
        while (scheduler.nanoTime() < end) {
            scheduler.runUntil(this::haveWork, Duration.ofNanos(end - scheduler.nanoTime()));
            all.forEach(Host::work);
        }
    }

    /** Runs after every task, where a stream would be slow. */
    private boolean haveWork() {
        for (Host host : all) {
            if (host.hasWork()) {
                return true;
            }
        }
        return false;
    }

    /** By route, without those that do not exist at the moment. A batched link is only ok if its receiver is too. */
    Map<String, SimulatedService.Status> statuses() {
        Map<String, SimulatedService.Status> own = new HashMap<>();
        all.forEach(host -> own.putAll(host.service().statuses()));
        Map<String, SimulatedService.Status> statuses = new HashMap<>();
        for (String route : world.scenario.routes()) {
            SimulatedService.Status status = own.get(world.scenario.nameOf(route));
            String receiver = world.scenario.route(route).receiver();
            if (status != null) {
                statuses.put(route, receiver == null ? status : status.with(own.get(world.scenario.nameOf(receiver))));
            }
        }
        return statuses;
    }
}
