package dev.mqttdq.simulation;

import java.nio.charset.StandardCharsets;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A load balancer or an old broker in front of the model broker. It decides on each connection by the version in its
 * CONNECT.
 */
public final class ConnectFilter implements Link.Server {

    public enum Response {
        FORWARD,
        CLOSE,
        IGNORE,
        REFUSE_VERSION
    }

    private static final String PROTOCOL_NAME = "MQTT";
    private static final byte[] UNSUPPORTED_VERSION = {0x20, 2, 0, 1};

    private final Link.Server broker;
    private @Nullable IntFunction<Response> policy;

    ConnectFilter(Link.Server broker) {
        this.broker = broker;
    }

    void setPolicy(IntFunction<Response> byVersion) {
        policy = byVersion;
    }

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        IntFunction<Response> current = policy;
        return current == null ? broker.accept(transport) : new Filtered(transport, current);
    }

    private final class Filtered implements Link.Endpoint {

        private final Link.Connection transport;
        private final IntFunction<Response> byVersion;
        private boolean decided;
        private Link.@Nullable Endpoint target;

        Filtered(Link.Connection transport, IntFunction<Response> byVersion) {
            this.transport = transport;
            this.byVersion = byVersion;
        }

        @Override
        public void receive(byte[] bytes) {
            if (!decided) {
                decided = true;
                int name = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(PROTOCOL_NAME);
                switch (byVersion.apply(bytes[name + PROTOCOL_NAME.length()])) {
                    case FORWARD -> target = broker.accept(transport);
                    case CLOSE -> transport.closeFromBroker();
                    case REFUSE_VERSION -> transport.sendToClient(UNSUPPORTED_VERSION);
                    case IGNORE -> {}
                }
            }
            if (target != null) {
                target.receive(bytes);
            }
        }

        @Override
        public void closedByPeer(boolean reset) {
            if (target != null) {
                target.closedByPeer(reset);
            }
        }
    }
}
