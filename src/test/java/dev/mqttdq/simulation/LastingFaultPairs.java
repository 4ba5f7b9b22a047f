package dev.mqttdq.simulation;

import dev.mqttdq.config.settings.BridgeSettings;
import java.time.Duration;
import java.util.List;

/** Lasting faults that are harmless alone, and stop a topic or a bridge only together. */
final class LastingFaultPairs {

    private static final String BRIDGE = "up1";

    private final World world;
    private final Hosts hosts;
    private final Scenario scenario;
    private final LastingBridgeFaults single;

    LastingFaultPairs(World world, Hosts hosts) {
        this.world = world;
        this.hosts = hosts;
        scenario = world.scenario;
        single = new LastingBridgeFaults(world, hosts);
    }

    List<LastingFault> all() {
        return List.of(new PoisonWithCuts(), new PoisonWithOutages(), new PoisonWithResize(), new CutsWithBans());
    }

    private abstract static class Pair implements LastingFault {

        @Override
        public boolean combinesWith(LastingFault other) {
            return false;
        }
    }

    /** One poison message ahead of the traffic of one topic, which it may hold until its timeout. */
    private abstract class PoisonPair extends Pair {

        private static final String TOPIC = "t1";

        @Override
        public boolean applies() {
            return !scenario.route(BRIDGE).batched()
                    && scenario.route(BRIDGE).keepsDeadLetters()
                    && world.ledger.deadLettersInARow(BRIDGE) == 0;
        }

        BridgeSettings bridge() {
            return scenario.bridge(BRIDGE);
        }

        /**
         * Without progress, the search takes six connections, of up to two tokens each. A retry waits for up to a
         * minute.
         */
        @Override
        public Duration extraTime() {
            return bridge().hangUpTimeout().plusMinutes(3);
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.POISON, length);
            world.publish(BRIDGE, TOPIC, 1, 0, true);
        }

        @Override
        public Duration holds(Message message) {
            return message.topic.equals(BRIDGE + "/" + TOPIC) ? extraTime() : Duration.ZERO;
        }
    }

    private final class PoisonWithCuts extends PoisonPair {

        /** Ten lone attempts with their back-off, and the connections that the link cuts before an attempt. */
        private static final Duration LONE_ATTEMPTS = Duration.ofMinutes(8);

        private final LastingFault cuts = single.flappingLink();

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_POISON_WITH_CUTS;
        }

        @Override
        public Duration extraTime() {
            return bridge().hangUpTimeout().plus(LONE_ATTEMPTS);
        }

        @Override
        public void begin(Duration length) {
            cuts.begin(length);
            super.begin(length);
        }

        @Override
        public void end() {
            cuts.end();
        }
    }

    /** The remote is unreachable for 3 s, shortly before each timeout would expire. */
    private final class PoisonWithOutages extends PoisonPair {

        private static final Duration OUTAGE = Duration.ofSeconds(3);

        /** More frequent outages would be a flapping link. */
        private static final long MIN_PERIOD_SECONDS = 48;

        private boolean ended;

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_POISON_WITH_OUTAGES;
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.OUTAGE, length);
            super.begin(length);
            scheduleOutage();
        }

        private void scheduleOutage() {
            long seconds = Math.max(MIN_PERIOD_SECONDS, bridge().hangUpTimeout().toSeconds() * 4 / 5);
            world.scheduler.after(Duration.ofSeconds(seconds), () -> {
                if (!ended) {
                    setLinks(Link.State.REFUSING);
                    world.scheduler.after(OUTAGE, () -> setLinks(Link.State.UP));
                    scheduleOutage();
                }
            });
        }

        private void setLinks(Link.State state) {
            single.linksTo(world.remote).forEach(link -> link.setState(state));
        }

        @Override
        public void end() {
            ended = true;
            setLinks(Link.State.UP);
        }
    }

    /** The poison message is left in a former partition. */
    private final class PoisonWithResize extends PoisonPair {

        private static final Duration UNTIL_RESIZE = Duration.ofSeconds(5);

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_POISON_WITH_RESIZE;
        }

        @Override
        public void begin(Duration length) {
            super.begin(length);
            world.ledger.faults.begins(Fault.RELOAD, UNTIL_RESIZE.multipliedBy(3));
            world.scheduler.after(UNTIL_RESIZE, () -> {
                scenario.addPartition(BRIDGE);
                hosts.of(BRIDGE).reload();
            });
        }

        @Override
        public void end() {}
    }

    /** A flapping link to a broker that bans. {@link ConnectBounds} checks the number of bans. */
    private final class CutsWithBans extends Pair {

        private final LastingFault cuts = single.flappingLink();
        private final ConnectWatch connects = world.remote.policy(ConnectWatch.class);

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_CUTS_WITH_BANS;
        }

        /** A ban, and the back-off that outlasts it. */
        @Override
        public Duration extraTime() {
            return ConnectWatch.BAN.plusMinutes(2);
        }

        @Override
        public void begin(Duration length) {

            connects.bans = true;
            cuts.begin(length);
        }

        /** Each host learns of the limit only from a ban of its own, which can come at any time. */
        @Override
        public Duration holds(Message message) {
            return connects.bansSoFar() > 0 ? LastingFault.BLOCKED : Duration.ZERO;
        }

        @Override
        public void end() {
            connects.bans = false;
            cuts.end();
        }
    }
}
