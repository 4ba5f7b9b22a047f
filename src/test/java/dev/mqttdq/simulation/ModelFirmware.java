package dev.mqttdq.simulation;

import dev.mqttdq.testkit.WireClient;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * A device that consumes its commands at the listener, as real firmware does. Unless it {@link #leavesOn} a command,
 * its connection stays half-open when it sleeps or restarts. While it is awake, it reconnects a second after a
 * close.
 */
final class ModelFirmware {

    /** The payload of each command that its callback got. */
    final List<String> received = new ArrayList<>();

    final List<String> acknowledged = new ArrayList<>();

    /** The reason codes of each SUBACK and DISCONNECT. */
    final List<Integer> codes = new ArrayList<>();

    /** The Subscription Identifiers of each command. With MQTT 5, the SUBSCRIBE packets are numbered from 1. */
    final List<List<Integer>> identifiers = new ArrayList<>();

    List<String> topics;
    MqttVersion version = MqttVersion.MQTT_3_1_1;
    final MqttProperties connectProperties = new MqttProperties();
    boolean randomClientId;
    boolean cleanSession = true;
    int keepAliveSeconds = 15;

    /** Its library discards such a packet, as one that does not fit its buffer. */
    Predicate<String> ignores = command -> false;

    /** It restarts in its callback, before the PUBACK. */
    Predicate<String> restartsOn = command -> false;

    Predicate<String> rejects = command -> false;

    /** It sends DISCONNECT without reading the command, and sleeps. */
    Predicate<String> leavesOn = command -> false;

    /** Its link breaks before the command is complete. */
    Predicate<String> losesLinkOn = command -> false;

    /** Runs behind its SUBSCRIBE packets. */
    Runnable onConnect = () -> {};

    /** The time from a command to its PUBACK. */
    int commandSeconds;

    int connects;

    private final ScriptedSite site;
    private final String name;
    private Link link;
    private Connection connection;
    private int sleeps;

    ModelFirmware(ScriptedSite site, String name, String... topics) {
        this.site = site;
        this.name = name;
        this.topics = List.of(topics);
    }

    void wake() {
        connects++;
        link = new Link(site.scheduler, Connection::new, Duration.ofMillis(20));
        site.accept(link);
    }

    /** Also stands for a power failure. */
    void sleep() {
        sleeps++;
        if (link != null) {
            link.abandon();
        }
    }

    void disconnect() {
        connection.send(MqttMessage.DISCONNECT);
        sleeps++;
    }

    void cycle(int awakeSeconds, int asleepSeconds) {
        wake();
        site.run(Duration.ofSeconds(awakeSeconds));
        sleep();
        site.run(Duration.ofSeconds(asleepSeconds));
    }

    void publish(String topic, int bytes, int packetId) {
        connection.send(MqttMessageBuilders.publish()
                .topicName(topic)
                .qos(MqttQoS.AT_LEAST_ONCE)
                .messageId(packetId)
                .payload(Unpooled.wrappedBuffer(new byte[bytes]))
                .build());
    }

    void subscribe(String topic) {
        MqttProperties properties = new MqttProperties();
        properties.add(
                new MqttProperties.IntegerProperty(MqttProperties.SUBSCRIPTION_IDENTIFIER, ++connection.requests));
        connection.send(MqttMessageBuilders.subscribe()
                .messageId(connection.requests)
                .properties(properties)
                .addSubscription(MqttQoS.AT_MOST_ONCE, topic)
                .build());
    }

    void unsubscribe(String topic) {
        connection.send(MqttMessageBuilders.unsubscribe()
                .messageId(++connection.requests)
                .addTopicFilter(topic)
                .build());
    }

    private void unlessAsleepAfter(int seconds, Runnable action) {
        int before = sleeps;
        site.scheduler.after(Duration.ofSeconds(seconds), () -> {
            if (sleeps == before) {
                action.run();
            }
        });
    }

    private final class Connection extends ListenerClient {

        private int seconds;
        private int requests;

        Connection(Link.Connection transport) {
            super(transport);
            connection = this;
            send(MqttMessageBuilders.connect()
                    .protocolVersion(version)
                    .clientId(randomClientId ? name + "-" + connects : name)
                    .cleanSession(cleanSession)
                    .keepAlive(keepAliveSeconds)
                    .properties(connectProperties)
                    .build());
            unlessAsleepAfter(1, this::tick);
        }

        private void tick() {
            if (isClosed()) {
                wake();
                return;
            }
            if (keepAliveSeconds > 0 && ++seconds % keepAliveSeconds == 0) {
                send(MqttMessage.PINGREQ);
            }
            unlessAsleepAfter(1, this::tick);
        }

        @Override
        void handle(MqttMessage packet) {
            switch (packet.fixedHeader().messageType()) {
                case CONNACK -> {
                    topics.forEach(ModelFirmware.this::subscribe);
                    onConnect.run();
                }
                case SUBACK ->
                    codes.addAll(((MqttSubAckMessage) packet).payload().reasonCodes());
                case DISCONNECT ->
                    codes.add(
                            ((MqttReasonCodeAndPropertiesVariableHeader) packet.variableHeader()).reasonCode() & 0xFF);
                case PUBLISH -> execute((MqttPublishMessage) packet);
                default -> {}
            }
        }

        private void execute(MqttPublishMessage publish) {
            String command = publish.payload().toString(StandardCharsets.UTF_8);
            if (ignores.test(command)) {
                return;
            }
            if (leavesOn.test(command)) {
                disconnect();
                return;
            }
            if (losesLinkOn.test(command)) {
                close();
                return;
            }
            received.add(command);
            identifiers.add(
                    publish.variableHeader().properties().getProperties(MqttProperties.SUBSCRIPTION_IDENTIFIER).stream()
                            .map(property -> (Integer) property.value())
                            .sorted()
                            .toList());
            int packetId = publish.variableHeader().packetId();
            if (restartsOn.test(command)) {
                sleep();
                unlessAsleepAfter(3, ModelFirmware.this::wake);
            } else if (rejects.test(command)) {
                send(WireClient.reply(MqttMessageType.PUBACK, packetId, 0x80));
            } else if (commandSeconds > 0) {
                unlessAsleepAfter(commandSeconds, () -> acknowledge(command, packetId));
            } else {
                acknowledge(command, packetId);
            }
        }

        private void acknowledge(String command, int packetId) {
            acknowledged.add(command);
            send(WireClient.reply(MqttMessageType.PUBACK, packetId, 0));
        }
    }
}
