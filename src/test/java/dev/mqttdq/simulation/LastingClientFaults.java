package dev.mqttdq.simulation;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The lasting faults of publishers at the listener, and of consumers. */
final class LastingClientFaults {

    private final World world;
    private final Hosts hosts;
    private final Host host;
    private final Ledger ledger;

    LastingClientFaults(World world, Hosts hosts) {
        this.world = world;
        this.hosts = hosts;
        host = hosts.all().get(0);
        ledger = world.ledger;
    }

    List<LastingFault> all() {
        return List.of(
                new RepeatedRefusal(),
                new PoisonForBroker(),
                new SlowUploads(),
                new FloodedBridge(),
                new FloodedBroker(),
                new SilentConsumer());
    }

    /** Beside it, a healthy client publishes messages of the size with which it competes. */
    private abstract class BadPublisher implements LastingFault {

        private final Reach.Event event;
        private final int healthyBytes;
        private boolean running;

        BadPublisher(Reach.Event event, int healthyBytes) {
            this.event = event;
            this.healthyBytes = healthyBytes;
        }

        abstract void misbehave(Duration length);

        @Override
        public Reach.Event event() {
            return event;
        }

        @Override
        public boolean applies() {
            return world.scenario.isDirect();
        }

        /** The status lists only the latest few clients. */
        @Override
        public boolean combinesWith(LastingFault other) {
            return !(other instanceof BadPublisher);
        }

        @Override
        public void begin(Duration length) {
            running = true;
            misbehave(length);
            every(
                    Duration.ofSeconds(10),
                    () -> connect("healthy", client -> {
                        client.publish("side/healthy", "x".repeat(healthyBytes));
                        world.scheduler.after(
                                Duration.ofSeconds(5),
                                () -> ledger.require(
                                        client.acknowledged() == 1, "a healthy client waits during %s", event));
                    }));
        }

        void every(Duration interval, Runnable action) {
            world.scheduler.after(interval, () -> {
                if (running) {
                    action.run();
                    every(interval, action);
                }
            });
        }

        void connect(String clientId, Consumer<SideClient> then) {
            SideClient.connect(world, host, MqttMessageBuilders.connect().clientId(clientId), then);
        }

        void requireVisible(String topic, String client) {
            world.scheduler.after(Duration.ofMinutes(1), () -> {
                String shown = host.service().clientProblems();
                ledger.reach.checked(Reach.Invariant.VISIBLE);
                ledger.require(
                        shown.contains(topic + " from " + client),
                        "%s is stuck, but the status has only %s",
                        client,
                        shown);
            });
        }

        /** Together they send more than the listener has memory for. Every other one leaves at once. */
        void flood(String topic) {
            for (int i = 0; i < 50; i++) {
                boolean leaves = i % 2 == 0;
                connect("flood" + i, client -> {
                    client.publish(topic, "x".repeat(8_000));
                    if (leaves) {
                        client.close();
                    }
                });
            }
            requireVisible(topic, "flood");
        }

        @Override
        public Duration holds(Message message) {
            return Duration.ZERO;
        }

        @Override
        public void end() {
            running = false;
        }
    }

    private final class RepeatedRefusal extends BadPublisher {

        private SideClient last;
        private boolean firstAcknowledged;

        RepeatedRefusal() {
            super(Reach.Event.LASTING_REFUSED_CLIENT, 10);
        }

        @Override
        void misbehave(Duration length) {
            String topic = world.pick(List.of(SideBridge.SECRET + "stuck", "unrouted", "side/#"));
            every(
                    Duration.ofSeconds(3),
                    () -> connect("stuck", client -> {
                        firstAcknowledged |= last != null && last.acknowledged() > 0;
                        last = client;
                        if (!firstAcknowledged) {
                            client.publish("side/before", "x");
                        }
                        // Netty's encoder refuses an invalid topic.
                        String name = HexFormat.of().formatHex(topic.getBytes(StandardCharsets.UTF_8));
                        client.sendBytes(HexFormat.of()
                                .parseHex("32%02x%04x%s0063".formatted(topic.length() + 4, topic.length(), name)));
                        client.publish("side/after", "x");
                    }));
            requireVisible(topic, "stuck");
        }

        @Override
        public void end() {
            super.end();
            ledger.require(
                    world.side.appends("side/before") == 1 && world.side.appends("side/after") == 0,
                    "the neighbours of a refused message are stored at each reconnect");
        }
    }

    /** The local broker closes the connection that all clients share on one client's message. */
    private final class PoisonForBroker extends BadPublisher {

        private static final String TOPIC = "$local/poison";

        private final Restrictions broker = world.local.policy(Restrictions.class);
        private final Set<String> received = new HashSet<>();
        private int sent;

        PoisonForBroker() {
            super(Reach.Event.LASTING_POISON_CLIENT, 10);
        }

        @Override
        public boolean combinesWith(LastingFault other) {
            return super.combinesWith(other) && other.event() != Reach.Event.LASTING_OUTAGE;
        }

        @Override
        void misbehave(Duration length) {
            broker.hangsUpOn = topic -> {
                received.add(topic);
                return topic.equals(TOPIC);
            };
            every(Duration.ofSeconds(7), () -> {
                connect("odd", client -> client.publish(TOPIC, "value " + sent / 4));
                connect("neighbour", this::publishAtBothQos);
            });
            requireVisible(TOPIC, "odd");
        }

        private void publishAtBothQos(SideClient client) {
            String topic = "$local/" + sent++;
            client.send(WireClient.publishPacket(topic, "x", 0, 0, false));
            client.publish("$local/acknowledged", "x");
            world.scheduler.after(
                    Duration.ofSeconds(5),
                    () -> ledger.require(
                            received.contains(topic) && client.acknowledged() == 1,
                            "a poison message has harmed another client at %s",
                            topic));
        }

        @Override
        public void end() {
            super.end();
            broker.hangsUpOn = topic -> false;
        }
    }

    /** Two of these uploads would fill the medium budget if they were charged in advance. */
    private final class SlowUploads extends BadPublisher {

        /** A QoS 0 PUBLISH of 192 KiB for side/up. */
        private static final String HEADER = "3080800c0007736964652f7570";

        SlowUploads() {
            super(Reach.Event.LASTING_SLOW_CLIENT, 20_000);
        }

        /** The smallest budget holds only one large packet. */
        @Override
        public boolean applies() {
            return world.listenerBytes > 100_000;
        }

        @Override
        void misbehave(Duration length) {
            for (int i = 0; i < 3; i++) {
                connect("camera" + i, client -> {
                    client.sendBytes(HexFormat.of().parseHex(HEADER));
                    every(Duration.ofSeconds(2), () -> client.sendBytes(new byte[2_000]));
                });
            }
        }
    }

    private final class FloodedBridge extends BadPublisher {

        FloodedBridge() {
            super(Reach.Event.LASTING_FLOODING_CLIENT, 8_000);
        }

        @Override
        void misbehave(Duration length) {
            world.scenario.addBlockedBridge();
            host.reload();
            world.scheduler.after(Duration.ofSeconds(2), () -> flood("blocked/1"));
        }
    }

    private final class FloodedBroker extends BadPublisher {

        private final LastingFault outage = new LastingBridgeFaults(world, hosts).localBrokerDown();

        FloodedBroker() {
            super(Reach.Event.LASTING_FLOODING_CLIENT, 8_000);
        }

        @Override
        void misbehave(Duration length) {
            outage.begin(length);
            flood("$local/1");
            connect("mixed", client -> {
                client.publish("$local/1", "x");
                client.publish("side/behind", "x");
                world.scheduler.after(
                        Duration.ofMinutes(1),
                        () -> ledger.require(
                                client.isClosed(), "a bridge's message waits for the local broker without end"));
            });
        }

        @Override
        public Duration holds(Message message) {
            return outage.holds(message);
        }

        @Override
        public void end() {
            super.end();
            outage.end();
        }
    }

    private final class SilentConsumer implements LastingFault {

        private final Set<Message> received = new HashSet<>();
        private Runnable disconnect;

        @Override
        public Reach.Event event() {
            return Reach.Event.LASTING_SILENT_CLIENT;
        }

        @Override
        public boolean applies() {
            return world.scenario.consumers() > 0;
        }

        @Override
        public void begin(Duration length) {
            ledger.faults.begins(Fault.CONSUMER_HANGS, length);
            disconnect = world.consumers.addSilent(received::add);
        }

        @Override
        public boolean isProcessing(Message message) {
            // The group is the topic, and waits for its message in flight.
            return received.contains(message)
                    || isGrouped() && received.stream().anyMatch(held -> held.topic.equals(message.topic));
        }

        private boolean isGrouped() {
            return world.scenario.configuration(Scenario.MAIN_HOST).queues().declared().values().stream()
                    .anyMatch(MessageQueueSettings::hasGroups);
        }

        /** The stuck group can fill a tiny index. All groups then wait, which the status must still show. */
        private boolean waitsForIndex(Message message) {
            return message.route.equals(Scenario.QUEUE)
                    && !received.isEmpty()
                    && world.sizes.hasTinyIndex()
                    && isGrouped();
        }

        @Override
        public Duration holds(Message message) {
            return isProcessing(message) || waitsForIndex(message) ? BLOCKED : Duration.ZERO;
        }

        @Override
        public void end() {
            disconnect.run();
        }
    }
}
