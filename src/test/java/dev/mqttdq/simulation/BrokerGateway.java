package dev.mqttdq.simulation;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectPayload;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Gives a broker the restrictions of a real broker, or of a proxy in front of it. Each is off until a test sets it. */
final class BrokerGateway implements Link.Server {

    enum Admission {
        ACCEPT,
        CLOSE,
        NOT_AUTHORIZED,
        BAD_CLIENT_ID,
        BAD_VERSION
    }

    /** How a new connection ends the earlier one of the same user name. */
    enum LoginLimit {
        NONE,
        /** Like mosquitto's {@code use_username_as_clientid}: the connections also share one session. */
        SAME_SESSION,
        SEPARATE_SESSIONS
    }

    /** Decides by the protocol level and the client ID. */
    BiFunction<Integer, String, Admission> admission = (version, clientId) -> Admission.ACCEPT;

    LoginLimit loginLimit = LoginLimit.NONE;

    /** Packets that the broker never sees. */
    final Set<MqttMessageType> dropped = EnumSet.noneOf(MqttMessageType.class);

    @Nullable
    Duration idleTimeout;

    /** Of each CONNECT so far. */
    final List<MqttConnectMessage> connects = new ArrayList<>();

    private final Scheduler scheduler;
    private final Link.Server broker;
    private final List<Client> clients = new ArrayList<>();

    BrokerGateway(Scheduler scheduler, Link.Server broker) {
        this.scheduler = scheduler;
        this.broker = broker;
    }

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        return new Client(transport);
    }

    int openConnections() {
        return clients.size();
    }

    void closeAll() {
        List.copyOf(clients).forEach(client -> client.closedByPeer(false));
    }

    private final class Client implements Link.Endpoint {

        private final Link.Connection transport;
        private final Link.Endpoint target;
        private final EmbeddedChannel codec = new EmbeddedChannel(new MqttDecoder(1 << 20, 100), MqttEncoder.INSTANCE);
        private int reads;

        Client(Link.Connection transport) {
            this.transport = transport;
            target = broker.accept(transport);
        }

        @Override
        public void receive(byte[] bytes) {
            int read = ++reads;
            if (idleTimeout != null) {
                scheduler.after(idleTimeout, () -> {
                    if (reads == read) {
                        closedByPeer(false);
                    }
                });
            }
            codec.writeInbound(Unpooled.wrappedBuffer(bytes));
            for (MqttMessage packet; (packet = codec.readInbound()) != null; ) {
                if (packet instanceof MqttConnectMessage connect) {
                    connect(connect);
                } else if (!dropped.contains(packet.fixedHeader().messageType())) {
                    forward(packet);
                }
            }
        }

        private void connect(MqttConnectMessage connect) {
            connects.add(connect);
            int version = connect.variableHeader().version();
            switch (admission.apply(version, connect.payload().clientIdentifier())) {
                case ACCEPT -> admit(connect);
                case CLOSE -> closedByPeer(false);
                case NOT_AUTHORIZED -> refuse(version == 5 ? 0x87 : 5);
                case BAD_CLIENT_ID -> refuse(version == 5 ? 0x85 : 2);
                case BAD_VERSION -> refuse(1);
            }
        }

        private void admit(MqttConnectMessage connect) {
            if (loginLimit != LoginLimit.NONE) {
                closeAll();
            }
            clients.add(this);
            MqttConnectPayload payload = connect.payload();
            forward(new MqttConnectMessage(
                    connect.fixedHeader(),
                    connect.variableHeader(),
                    new MqttConnectPayload(
                            loginLimit == LoginLimit.SAME_SESSION ? payload.userName() : payload.clientIdentifier(),
                            payload.willProperties(),
                            payload.willTopic(),
                            payload.willMessageInBytes(),
                            payload.userName(),
                            payload.passwordInBytes())));
        }

        private void refuse(int code) {
            transport.sendToClient(
                    code < 0x80 ? new byte[] {0x20, 2, 0, (byte) code} : new byte[] {0x20, 3, 0, (byte) code, 0});
            closedByPeer(false);
        }

        private void forward(MqttMessage packet) {
            codec.writeOutbound(packet);
            ByteBuf bytes = codec.readOutbound();
            target.receive(ByteBufUtil.getBytes(bytes));
            bytes.release();
        }

        @Override
        public void closedByPeer(boolean reset) {
            clients.remove(this);
            target.closedByPeer(reset);
        }
    }
}
