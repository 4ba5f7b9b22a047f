package dev.mqttdq.simulation;

import dev.mqttdq.message.OrderKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The lasting faults of links, brokers, messages and queue directories. */
final class LastingBridgeFaults {

    private static final String BRIDGE = "up1";

    private final World world;
    private final Hosts hosts;
    private final Scenario scenario;
    private final Restrictions remote;

    LastingBridgeFaults(World world, Hosts hosts) {
        this.world = world;
        this.hosts = hosts;
        scenario = world.scenario;
        remote = world.remote.policy(Restrictions.class);
    }

    List<LastingFault> all() {
        return List.of(
                new FlappingLink(),
                new RefusedTopic(true),
                new RefusedTopic(false),
                new ManyDeniedTopics(),
                new MissingSubscriber(),
                new RepeatedRestarts(),
                new PoisonOnEveryTopic(),
                new OversizedBatch(),
                new BrokerDown(world.remote),
                localBrokerDown(),
                new FailingDirectory());
    }

    LastingFault localBrokerDown() {
        return new BrokerDown(world.local);
    }

    LastingFault flappingLink() {
        return new FlappingLink();
    }

    List<Link> linksTo(ModelBroker broker) {
        return hosts.all().stream()
                .flatMap(host -> host.links().stream())
                .filter(link -> link.leadsTo(broker))
                .toList();
    }

    private static Duration blockedIf(boolean touched) {
        return touched ? LastingFault.BLOCKED : Duration.ZERO;
    }

    private final class FlappingLink implements LastingFault {

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_FLAPPING_LINK;
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.CUT, length);
            for (Link link : linksTo(world.remote)) {
                link.onConnect = connection ->
                        world.scheduler.after(Duration.ofMillis(500 + world.random.nextInt(3_500)), connection::reset);
                link.cut();
            }
        }

        @Override
        public Duration holds(Message message) {
            return Duration.ZERO;
        }

        @Override
        public void end() {
            linksTo(world.remote).forEach(link -> link.onConnect = connection -> {});
        }
    }

    /** The remote denies one topic, or closes the connection on each of its messages. */
    private final class RefusedTopic implements LastingFault {

        private final boolean closes;

        RefusedTopic(boolean closes) {
            this.closes = closes;
        }

        @Override
        public Reach.Event event() {
            return closes ? Reach.Event.LASTING_POISON_TOPIC : Reach.Event.LASTING_DENIED_TOPIC;
        }

        @Override
        public boolean applies() {
            return !scenario.route(BRIDGE).batched();
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(closes ? Fault.HANG_UP_ON_TOPIC : Fault.DENIED_TOPIC, length);
            refuse(topic -> topic.endsWith(BRIDGE + Faults.DENIED_SUFFIX));
        }

        private void refuse(Predicate<String> topics) {
            if (closes) {
                remote.hangsUpOn = topics;
            } else {
                remote.denies = topics;
            }
        }

        @Override
        public Duration holds(Message message) {
            return blockedIf(message.topic.equals(BRIDGE + Faults.DENIED_SUFFIX));
        }

        @Override
        public void end() {
            refuse(topic -> false);
        }
    }

    /** The remote denies more topics than the budget for lasting retries can pay for. */
    private final class ManyDeniedTopics implements LastingFault {

        private static final String PREFIX = "denied/";
        private static final int TOPICS = 100;

        /** The first attempt, and the retries that need no budget. */
        private static final int FREE_ATTEMPTS = 4;

        /** What the budget of one connection allows for such messages within this phase. */
        private static final int LASTING_RETRIES = 40;

        private final List<Message> denied = new ArrayList<>();

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_MANY_DENIED_TOPICS;
        }

        /** With a window of one, the first attempts alone would take most of the phase. */
        @Override
        public boolean applies() {
            int receiveMaximum = scenario.configuration(Scenario.MAIN_HOST)
                    .remotes()
                    .get("r")
                    .receiveMaximum();
            return !scenario.route(BRIDGE).batched()
                    && scenario.bridge(BRIDGE).maxInflight() != 1
                    && receiveMaximum > 1;
        }

        @Override
        public boolean combinesWith(LastingFault other) {
            return false;
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.DENIED_TOPIC, length);
            remote.denies = topic -> topic.contains(PREFIX);
            for (int i = 0; i < TOPICS; i++) {
                String topic = PREFIX + i + Faults.DENIED_SUFFIX;
                world.scheduler.after(
                        Duration.ofMillis(100L * (i + 1)),
                        () -> denied.add(world.publish(BRIDGE, topic, 1, 1_000, false)));
            }
        }

        @Override
        public Duration holds(Message message) {
            return Duration.ZERO;
        }

        @Override
        public void end() {
            remote.denies = topic -> false;
            int rejections =
                    denied.stream().mapToInt(message -> message.rejections).sum();
            int allowed = TOPICS * FREE_ATTEMPTS + scenario.bridge(BRIDGE).poolSize() * LASTING_RETRIES;
            world.ledger.require(rejections <= allowed, "%d denied topics were sent %d times", TOPICS, rejections);
        }
    }

    /** The remote restarts again and again with its sessions, and its subscriber is a little late each time. */
    private final class RepeatedRestarts implements LastingFault {

        private static final Duration DOWN = Duration.ofSeconds(5);

        private boolean ended;

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_REPEATED_RESTARTS;
        }

        @Override
        public boolean applies() {
            return scenario.route(BRIDGE).hasLateSubscriber() && !extraTime().isZero();
        }

        @Override
        public boolean combinesWith(LastingFault other) {
            return false;
        }

        /** The restarts must continue beyond the end of the first wait. */
        @Override
        public Duration extraTime() {
            return scenario.bridge(BRIDGE).effectiveSubscriberWait();
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.OUTAGE, length);
            world.ledger.subscriberWaits.setReliable(BRIDGE);
            scheduleRestart();
        }

        private void scheduleRestart() {
            world.scheduler.after(Duration.ofSeconds(35 + world.random.nextInt(20)), () -> {
                if (!ended) {
                    setLinks(Link.State.REFUSING);
                    world.scheduler.after(DOWN, () -> setLinks(Link.State.UP));
                    scheduleRestart();
                }
            });
        }

        private void setLinks(Link.State state) {
            linksTo(world.remote).forEach(link -> link.setState(state));
        }

        @Override
        public Duration holds(Message message) {
            return Duration.ZERO;
        }

        @Override
        public void end() {
            ended = true;
            world.ledger.subscriberWaits.setReliable(null);
        }
    }

    /** After a reconnect, one topic never has a subscriber again. {@link Liveness} bounds its wait. */
    private final class MissingSubscriber implements LastingFault {

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_MISSING_SUBSCRIBER;
        }

        @Override
        public boolean applies() {
            return scenario.route(BRIDGE).hasLateSubscriber();
        }

        @Override
        public Duration extraTime() {
            return Liveness.subscriberWait(scenario.bridge(BRIDGE));
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.CUT, length);
            world.ledger.abandonedTopic = BRIDGE + Faults.DENIED_SUFFIX;
            linksTo(world.remote).forEach(Link::cut);
        }

        @Override
        public Duration holds(Message message) {
            return Duration.ZERO;
        }

        @Override
        public void end() {
            world.ledger.abandonedTopic = null;
        }
    }

    /** One poison message ahead of the traffic of each topic, and a retained one. */
    private final class PoisonOnEveryTopic implements LastingFault {

        /** The original, and the copy of a restore that was due already. */
        private static final int MAX_COPIES = 2;

        /** Bounds the length of the phase. */
        private static final int MAX_DOUBLINGS = 3;

        private final int earlierDeadLetters = world.ledger.deadLettersInARow(BRIDGE);
        private Message retained;

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_POISON_ON_EVERY_TOPIC;
        }

        /** Without dead letters, a timeout needs an acknowledgement. */
        @Override
        public boolean applies() {
            return !scenario.route(BRIDGE).batched() && scenario.route(BRIDGE).keepsDeadLetters();
        }

        @Override
        public boolean combinesWith(LastingFault other) {
            return false;
        }

        /** The first dead letter may be the one that no message follows, and a retry waits for up to a minute. */
        @Override
        public Duration extraTime() {
            long second = 1L << Math.min(MAX_DOUBLINGS, earlierDeadLetters);
            return scenario.bridge(BRIDGE)
                    .hangUpTimeout()
                    .multipliedBy(Math.max(1, second / 2) + second)
                    .plusMinutes(1);
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.POISON, length);
            Liveness.TOPICS.forEach(topic -> world.publish(BRIDGE, topic.name(), topic.qos(), 0, true));
            retained = world.publish(BRIDGE, "poison/" + Message.RETAINED_TOPIC, 1, 0, true);
        }

        @Override
        public Duration holds(Message message) {
            return message.route.equals(BRIDGE) ? extraTime() : Duration.ZERO;
        }

        @Override
        public void end() {
            world.ledger.require(retained.writes <= MAX_COPIES, "%s was restored %d times", retained, retained.writes);
        }
    }

    /** No batch with one message reaches the receiver. The message holds its partition until an operator deletes it. */
    private final class OversizedBatch implements LastingFault {

        private static final Duration UNTIL_DELETED = Duration.ofSeconds(170);

        private Message large;

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_OVERSIZED_BATCH;
        }

        @Override
        public boolean applies() {
            return scenario.route(BRIDGE).receipts();
        }

        @Override
        public boolean combinesWith(LastingFault other) {
            return false;
        }

        @Override
        public Duration extraTime() {
            return UNTIL_DELETED;
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.BATCH_CHAOS, length);
            large = world.publish(BRIDGE, "large", 1, 5_000, false);
            world.remote.policy(LedgerPolicy.class).batches.oversized = large;
            world.scheduler.after(UNTIL_DELETED, this::delete);
        }

        /** Retries, because a message in flight cannot be deleted. */
        private void delete() {
            if (large.settlements == 0) {
                large.excuse("an operator deleted it");
                hosts.of(BRIDGE).service().deleteIfFirst(large);
                world.scheduler.after(Duration.ofSeconds(1), this::delete);
            }
        }

        @Override
        public Duration holds(Message message) {
            int partitions = scenario.bridge(BRIDGE).bufferPoolSize();
            if (!message.route.equals(BRIDGE)) {
                return Duration.ZERO;
            }
            // Finding the message takes one timeout for its batch, and one for the message alone.
            return OrderKey.partition(message.topic, partitions) == OrderKey.partition(large.topic, partitions)
                    ? UNTIL_DELETED
                    : scenario.bridge(BRIDGE).ackTimeout().multipliedBy(2);
        }

        @Override
        public void end() {
            world.remote.policy(LedgerPolicy.class).batches.oversized = null;
        }
    }

    private final class BrokerDown implements LastingFault {

        private final ModelBroker broker;

        BrokerDown(ModelBroker broker) {
            this.broker = broker;
        }

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_OUTAGE;
        }

        @Override
        public boolean applies() {
            return !scenario.routes().stream().allMatch(this::isUsedBy);
        }

        private boolean isUsedBy(String route) {
            boolean queue = scenario.route(route).queue();
            if (broker.equals(world.remote)) {
                return !queue || scenario.hasRemoteSource(route);
            }
            return scenario.route(route).batched()
                    || !(scenario.startsAtListener(route) || (queue && scenario.hasRemoteSource(route)));
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.OUTAGE, length);
            linksTo(broker).forEach(link -> link.setState(Link.State.REFUSING));
        }

        @Override
        public Duration holds(Message message) {
            return blockedIf(isUsedBy(message.route));
        }

        @Override
        public void end() {
            linksTo(broker).forEach(link -> link.setState(Link.State.UP));
        }
    }

    private final class FailingDirectory implements LastingFault {

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_DIRECTORY_FAILURE;
        }

        @Override
        public boolean applies() {
            return scenario.routes().stream()
                            .filter(route -> hosts.of(route).isMain())
                            .count()
                    > 1;
        }

        @Override
        public void begin(Duration length) {
            world.ledger.faults.begins(Fault.DISK_DIRECTORY_FAILURE, length);
            world.ledger.writesFail(Scenario.MAIN_HOST);
            hosts.of(BRIDGE).disk.failWrites(file -> file.toString().contains("/" + scenario.nameOf(BRIDGE) + "/"));
        }

        @Override
        public Duration holds(Message message) {
            return blockedIf(message.route.equals(BRIDGE));
        }

        @Override
        public void end() {
            hosts.of(BRIDGE).disk.failWrites(file -> false);
        }
    }
}
