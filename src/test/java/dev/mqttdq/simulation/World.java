package dev.mqttdq.simulation;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Everything around the hosts of the service. */
final class World {

    final Random random;
    final Scheduler scheduler;
    final Trace trace;
    final Scenario scenario;
    final Ledger ledger;
    final Sizes sizes;
    /**
     * Chooses the lasting faults. It is separate, so that a change to the product leaves the choice of a seed alone.
     */
    final Random lastingChoice;

    final ModelBroker local;
    final ModelBroker remote;
    final ModelConsumers consumers;
    final WireConsumers wireConsumers;
    final SideBridge side = new SideBridge(this);

    /** The listener's memory for publishes. */
    final long listenerBytes;

    /** By route, for those whose source is the listener. */
    final Map<String, ModelDevice> devices = new TreeMap<>();

    /** Between each host and the remote broker. */
    final Duration latency;

    final Path directory;

    /** For {@link FreeSpace}. */
    final Random spaceChoice;

    World(long seed, Path directory) {
        this.directory = directory;
        // Neighbouring seeds give java.util.Random similar first values.
        Random seeds = new Random(seed);
        random = new Random(seeds.nextLong());
        sizes = Sizes.choose(new Random(seeds.nextLong()));
        scheduler = new Scheduler(random);
        trace = new Trace(scheduler);
        scenario = new Scenario(random, directory, seeds.nextInt(Integer.getInteger("simulation.directOneIn", 4)) == 0);
        lastingChoice = new Random(seeds.nextLong());
        spaceChoice = new Random(new Random(~seed).nextLong());
        ledger = new Ledger(scheduler, trace, scenario::route);
        boolean profiled =
                scenario.configuration(Scenario.MAIN_HOST).remotes().get("r").profile() != null;
        local = LedgerPolicy.broker("local", scheduler, ledger, trace, 0, random);
        remote = LedgerPolicy.broker("remote", scheduler, ledger, trace, profiled ? Scenario.PROFILE_RATE : 0, random);
        remote.policies.add(0, new ConnectWatch(scheduler));
        for (ModelBroker broker : List.of(local, remote)) {
            Stream.of(ModelBroker.Choice.values())
                    .filter(any -> random.nextBoolean())
                    .forEach(broker.choices::add);
            // The others matter only if filters change or overlap, as in the seeds of TopicMoveScenariosTest.
            if (seeds.nextBoolean()) {
                broker.queueing.add(ModelBroker.Queueing.DELIVERS_BEFORE_SUBACK);
            }
        }
        consumers =
                new ModelConsumers(scheduler, ledger, scenario.consumers(), Duration.ofMillis(pick(List.of(1, 200))));
        latency = Duration.ofMillis(pick(List.of(2, 30, 300)));
        listenerBytes = scenario.isDirect() ? pick(List.of(30_000L, 600_000L, 32L << 20)) : 0;
        wireConsumers = new WireConsumers(scheduler, ledger.reach);
        scenario.routes().stream()
                .filter(scenario::startsAtListener)
                .forEach(route -> devices.put(route, new ModelDevice(route, this)));
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** A device publishes at the route's source. */
    Message publish(String route, String topic, int qos, int bytes, boolean poison) {
        Message message = ledger.create(route, route + "/" + topic, qos, bytes, poison);
        if (devices.containsKey(route)) {
            devices.get(route).publish(message);
        } else {
            (scenario.hasRemoteSource(route) ? remote : local).publish(message);
        }
        return message;
    }
}
