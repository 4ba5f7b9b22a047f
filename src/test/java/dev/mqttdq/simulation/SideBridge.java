package dev.mqttdq.simulation;

import dev.mqttdq.message.ApplicationMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * A further bridge of the listener, of which only the appends are checked. It is the second destination of some topics
 * of the first route, and the only one of the {@link SideClient}s.
 */
final class SideBridge {

    static final String NAME = "side";

    /** The ACL denies each client this prefix with its client ID. */
    static final String SECRET = "side/secret/";

    static final String SHARED_TOPIC = "up1/t2";

    private static final String STATE = "side/state/";
    private static final String OFFLINE = "offline";

    private final World world;
    private final Set<Message> shared = new HashSet<>();
    private final Map<String, Integer> appendsByTopic = new HashMap<>();
    private final Set<String> offline = new HashSet<>();
    private int connections;

    SideBridge(World world) {
        this.world = world;
    }

    /** A device with a will publishes for some seconds. Its connection is then cut, or taken over by its next one. */
    void runDevice(Host host, BooleanSupplier ended) {
        if (ended.getAsBoolean()) {
            return;
        }
        String topic = STATE + connections++;
        MqttMessageBuilders.ConnectBuilder connect = MqttMessageBuilders.connect()
                .clientId("sensor")
                .willFlag(true)
                .willTopic(world.random.nextInt(4) == 0 ? SECRET + "sensor" : topic)
                .willMessage(OFFLINE.getBytes(StandardCharsets.UTF_8));
        SideClient.connect(world, host, connect, client -> publish(client, topic, world.random.nextInt(15)));
        world.scheduler.after(Duration.ofSeconds(20), () -> runDevice(host, ended));
    }

    private void publish(SideClient client, String topic, int remaining) {
        client.publish(topic, "online");
        if (remaining == 0) {
            client.close();
        } else {
            world.scheduler.after(Duration.ofSeconds(2), () -> publish(client, topic, remaining - 1));
        }
    }

    void stored(ApplicationMessage message) {
        String topic = message.topic();
        appendsByTopic.merge(topic, 1, Integer::sum);
        world.ledger.require(!topic.startsWith(SECRET), "%s was stored although the ACL denies it", topic);
        world.ledger.require(!offline.contains(topic), "a message for %s was stored behind the will", topic);
        if (topic.equals(SHARED_TOPIC)) {
            shared.add(world.ledger.of(message.payload()));
        } else if (OFFLINE.equals(new String(message.payload(), StandardCharsets.UTF_8))) {
            offline.add(topic);
            world.ledger.reach.occurred(Reach.Event.WILL_STORED);
        }
    }

    int appends(String topic) {
        return appendsByTopic.getOrDefault(topic, 0);
    }

    /** A device has received its acknowledgement. */
    void acknowledged(Message message) {
        if (!message.topic.equals(SHARED_TOPIC)) {
            return;
        }
        world.ledger.require(shared.contains(message), "%s was acknowledged before its second bridge had it", message);
        world.ledger.reach.occurred(Reach.Event.STORED_BY_TWO_BRIDGES);
        Duration age = Duration.ofNanos(world.scheduler.nanoTime() - message.publishedAt);
        // A reload can wait for a minute behind a hung disk.
        if (!message.stored && world.ledger.faults.within(age.plusMinutes(1), Fault.REMOVE::equals)) {
            message.excuse("only its second bridge was configured");
        }
    }
}
