package dev.mqttdq.simulation;

import dev.mqttdq.testkit.WireClient;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes one route's messages to the listener, and resends the unacknowledged ones. The guarantees begin with its
 * PUBACK.
 */
final class ModelDevice implements Link.Server {

    private static final int KEEP_ALIVE_SECONDS = 20;

    final Link link;

    private final String name;
    private final World world;
    private final MqttVersion version;
    private final boolean cleanStart;
    private final int window;
    private final Deque<Message> unsent = new ArrayDeque<>();
    private final Map<Integer, Message> inFlight = new LinkedHashMap<>();
    private @Nullable Connection connection;
    private @Nullable Message retained;
    private int lastPacketId;

    ModelDevice(String name, World world) {
        this.name = name;
        this.world = world;
        version = world.pick(List.of(MqttVersion.MQTT_3_1_1, MqttVersion.MQTT_5));
        cleanStart = world.random.nextBoolean();
        window = world.pick(List.of(1, 20, 1_000));
        link = new Link(world.scheduler, this, Duration.ofMillis(world.pick(List.of(1, 50))));
    }

    void keepConnected(Runnable connect) {
        world.scheduler.after(Duration.ofSeconds(1), () -> {
            if (connection == null || connection.isClosed()) {
                connect.run();
            } else {
                connection.keepAlive();
            }
            keepConnected(connect);
        });
    }

    /** The last retained value, which must also be the last at the destination. */
    Stream<Message> retained() {
        return Stream.ofNullable(retained);
    }

    void publish(Message message) {
        if (message.isRetained()) {
            retained = message;
        }
        unsent.add(message);
        if (connection != null) {
            connection.fillWindow();
        }
    }

    /** Whether the listener has answered all messages with a lower ID. */
    boolean hasFinished(int id) {
        return Stream.concat(unsent.stream(), inFlight.values().stream()).allMatch(message -> message.id >= id);
    }

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        connection = new Connection(transport);
        MqttProperties session = new MqttProperties();
        session.add(new MqttProperties.IntegerProperty(MqttProperties.SESSION_EXPIRY_INTERVAL, 600));
        connection.send(MqttMessageBuilders.connect()
                .protocolVersion(version)
                .clientId(name)
                .cleanSession(cleanStart)
                .keepAlive(KEEP_ALIVE_SECONDS)
                .properties(session)
                .build());
        return connection;
    }

    private final class Connection extends ListenerClient {

        private boolean accepted;
        private int silentSeconds;

        Connection(Link.Connection transport) {
            super(transport);
        }

        void keepAlive() {
            if (++silentSeconds > KEEP_ALIVE_SECONDS) {
                world.trace.add("device " + name + " times out");
                close();
            } else if (silentSeconds == KEEP_ALIVE_SECONDS / 2) {
                send(MqttMessage.PINGREQ);
            }
        }

        @Override
        void handle(MqttMessage packet) {
            silentSeconds = 0;
            switch (packet.fixedHeader().messageType()) {
                case CONNACK -> {
                    accepted = true;
                    // As some firmware does at every connect.
                    send(WireClient.publishPacket(SideBridge.SECRET + name, "denied", 0, 0, false));
                    inFlight.forEach((packetId, message) -> transmit(message, packetId, true));
                }
                case PUBACK, PUBREC -> answered((MqttPubReplyMessageVariableHeader) packet.variableHeader());
                case DISCONNECT -> close();
                case PINGRESP, PUBCOMP -> {}
                default -> throw new AssertionError("a device received " + packet);
            }
            fillWindow();
        }

        private void answered(MqttPubReplyMessageVariableHeader reply) {
            world.ledger.require(
                    inFlight.keySet().iterator().next() == reply.messageId(),
                    "device %s is acknowledged out of order",
                    name);
            Message message = inFlight.remove(reply.messageId());
            world.trace.add(
                    "device " + name + " gets code " + Byte.toUnsignedInt(reply.reasonCode()) + " for " + message);
            if (reply.reasonCode() != 0) {
                world.ledger.require(
                        world.ledger.faults.ever(fault -> fault == Fault.REMOVE || fault == Fault.DISABLE),
                        "%s was refused",
                        message);
                return;
            }
            message.guaranteed = true;
            world.side.acknowledged(message);
            world.ledger.acknowledgedToSource(message);
            world.ledger.reach.occurred(Reach.Event.ACKNOWLEDGED_TO_DEVICE);
            if (message.qos == 2) {
                send(WireClient.reply(MqttMessageType.PUBREL, reply.messageId(), 0));
            }
        }

        void fillWindow() {
            while (accepted && !isClosed() && !unsent.isEmpty() && inFlight.size() < window) {
                Message message = unsent.remove();
                if (message.qos > 0) {
                    inFlight.put(++lastPacketId, message);
                }
                transmit(message, lastPacketId, false);
            }
        }

        private void transmit(Message message, int packetId, boolean duplicate) {
            world.trace.add("device " + name + " publishes " + message);
            world.ledger.sentBySource(message, duplicate);
            if (duplicate) {
                world.ledger.reach.occurred(Reach.Event.RESENT_BY_DEVICE);
            }
            if (!message.stored) {
                message.waitingSince = world.scheduler.nanoTime();
            }
            send(new MqttPublishMessage(
                    new MqttFixedHeader(
                            MqttMessageType.PUBLISH, duplicate, MqttQoS.valueOf(message.qos), message.isRetained(), 0),
                    new MqttPublishVariableHeader(message.topic, packetId),
                    Unpooled.wrappedBuffer(message.payload())));
        }
    }
}
