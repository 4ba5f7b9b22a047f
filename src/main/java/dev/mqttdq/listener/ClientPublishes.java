package dev.mqttdq.listener;

import dev.mqttdq.listener.publish.Publication;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.listener.publish.PublishBudget;
import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.handler.codec.mqtt.MqttReasonCodes.PubAck;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Receives the publishes of one connection, and acknowledges them in order once they are stored (MQTT 5.0 section 4.6).
 * Confined to the listener's thread.
 */
final class ClientPublishes implements PacketFramer.Gate {

    /** This many bytes of acknowledgements take about as much memory as one response of its own. */
    private static final int BYTES_PER_RESPONSE = 256;

    /** Refusals and repeats hold no reservation, but wait for their turn here. */
    private static final int MAX_UNACKNOWLEDGED = 4_096;

    /** A bridge of mosquitto reports its state below this topic at each connect, and so could never stay connected. */
    private static final String BRIDGE_STATE = "$SYS/broker/connection/";

    /** @param ignored whether it is acknowledged although it was denied */
    private record Unacknowledged(int packetId, Qos qos, Publication publication, boolean ignored) {

        Outcome outcome() {
            return ignored ? Outcome.ACCEPTED : publication.outcome();
        }
    }

    private final ClientHandler client;
    private final Session session;
    private final PacketFramer framer;
    private final ListenerContext context;
    private final boolean mqtt5;
    private final Duration pingInterval;
    private final Deque<Unacknowledged> unacknowledged = new ArrayDeque<>(1);

    /** For the packet that is being read. */
    private PublishBudget.@Nullable Reservation reserved;

    private @Nullable Future<?> pingTimer;
    private @Nullable Future<?> transferTimer;
    private boolean wasPaused;
    private long largeBytesAtSilence;

    /**
     * An MQTT 3 connection closes at a refusal (MQTT 3.1.1 section 3.3.5), and the client sends that message again. The
     * messages before it are acknowledged first and those behind it are not stored, or each reconnect would duplicate
     * them.
     */
    private boolean refusing;

    private boolean closed;

    ClientPublishes(
            ClientHandler client,
            Session session,
            PacketFramer framer,
            ConnectRequest request,
            ListenerContext context) {
        this.client = client;
        this.session = session;
        this.framer = framer;
        this.context = context;
        mqtt5 = request.mqtt5();
        pingInterval = Duration.ofSeconds(request.keepAlive(context.limits())).dividedBy(3);
    }

    @Override
    public int maxPacketBytes() {
        return context.maxPacketBytes();
    }

    @Override
    public boolean reserve(int packetBytes) {
        if (unacknowledged.size() < MAX_UNACKNOWLEDGED) {
            reserved = session.memory().reserve(packetBytes);
        }
        if (reserved == null) {
            wasPaused = true;
            answerUnreadPings();
            return false;
        }
        if (packetBytes > context.limits().packetBytes()) {
            watchTransfer();
        }
        return true;
    }

    /** A PINGREQ may be stuck behind the unread messages, and without a response the client would reconnect. */
    private void answerUnreadPings() {
        if (pingTimer != null || pingInterval.isZero()) {
            return;
        }
        pingTimer = context.loop().schedule(pingInterval, () -> {
            pingTimer = null;
            if (framer.isPaused()) {
                answerUnreadPings();
                client.respond(MqttMessage.PINGRESP, 1);
            }
        });
    }

    /** An abandoned transfer must not keep its reservation from other clients. */
    private void watchTransfer() {
        cancel(transferTimer);
        long before = framer.largeBytesRead();
        transferTimer = context.loop().schedule(context.limits().stalled(), () -> {
            if (!framer.isReadingLargePacket()) {
                return;
            }
            if (framer.largeBytesRead() - before < context.limits().packetBytes()) {
                client.violated(Disconnect.QUOTA_EXCEEDED, "read timeout in a large PUBLISH");
            } else {
                watchTransfer();
            }
        });
    }

    private static void cancel(@Nullable Future<?> timer) {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    void resumeReading() {
        framer.resume();
    }

    boolean isPaused() {
        return framer.isPaused();
    }

    /** Whether backpressure or a long transfer may be why no packet has arrived within the keep-alive. */
    boolean explainsSilence() {
        boolean explained = wasPaused || framer.isReadingLargePacket() && framer.largeBytesRead() > largeBytesAtSilence;
        wasPaused = framer.isPaused();
        largeBytesAtSilence = framer.largeBytesRead();
        return explained;
    }

    void received(InboundPublish publish) {
        PublishBudget.Reservation memory = Objects.requireNonNull(reserved);
        reserved = null;
        wasPaused = false;
        boolean isResent = publish.qos() != Qos.AT_MOST_ONCE;
        if (refusing && isResent) {
            memory.release();
            return;
        }
        boolean qos2 = publish.qos() == Qos.EXACTLY_ONCE;
        Publication publication = qos2 ? session.repeats().original(publish) : null;
        if (publication != null) {
            memory.release();
        } else {
            publication = session.publish(publish, memory);
            if (qos2) {
                session.repeats().add(publish, publication);
            }
        }
        boolean deniedWithoutCode = !mqtt5 && publication.outcome() == Outcome.DENIED;
        boolean ignored = deniedWithoutCode && publish.topic().startsWith(BRIDGE_STATE);
        if (!mqtt5 && !ignored) {
            refusing |= deniedWithoutCode
                    || isResent
                            && context.routing().destinations(publish.topic()).isEmpty();
        }
        if (isResent || deniedWithoutCode && !ignored) {
            unacknowledged.add(new Unacknowledged(publish.packetId(), publish.qos(), publication, ignored));
        }
    }

    /** Succeeds for any packet ID: the PUBREC may come from an earlier run, whose message is stored. */
    void released(int packetId) {
        session.repeats().release(packetId);
        client.respond(write(Unpooled.buffer(4), MqttMessageType.PUBCOMP, packetId, PubAck.SUCCESS), 1);
    }

    /** Sends all acknowledgements that are due, in one write. */
    void acknowledge() {
        if (closed || unacknowledged.isEmpty() || unacknowledged.element().outcome() == Outcome.PENDING) {
            return;
        }
        if (unacknowledged.size() >= MAX_UNACKNOWLEDGED) {
            framer.resume();
        }
        ByteBuf packets = Unpooled.buffer(16);
        Unacknowledged next;
        PubAck code;
        while ((next = unacknowledged.peek()) != null && (code = codeOf(next.outcome())) != null) {
            if (code != PubAck.SUCCESS && !mqtt5) {
                closed = true;
                break;
            }
            unacknowledged.remove();
            write(
                    packets,
                    next.qos == Qos.EXACTLY_ONCE ? MqttMessageType.PUBREC : MqttMessageType.PUBACK,
                    next.packetId,
                    code);
        }
        client.respond(packets, 1 + packets.readableBytes() / BYTES_PER_RESPONSE);
        if (closed) {
            client.violated(Disconnect.UNSPECIFIED_ERROR, "MQTT 3 has no other way to refuse a message");
        } else if (refusing && unacknowledged.isEmpty()) {
            // A reload has routed the message after all, and the client has to resend those behind it.
            client.disconnect(Disconnect.SERVER_BUSY);
        }
    }

    /** Null if it must not be acknowledged. */
    private static @Nullable PubAck codeOf(Outcome outcome) {
        return switch (outcome) {
            case ACCEPTED -> PubAck.SUCCESS;
            case DENIED -> PubAck.NOT_AUTHORIZED;
            case UNROUTED -> PubAck.TOPIC_NAME_INVALID;
            case REJECTED -> PubAck.UNSPECIFIED_ERROR;
            case PENDING, FAILED -> null;
        };
    }

    /** Without a reason code, the packet is the same in all versions. */
    private static ByteBuf write(ByteBuf out, MqttMessageType type, int packetId, PubAck code) {
        out.writeByte(type.value() << 4);
        if (code == PubAck.SUCCESS) {
            return out.writeByte(2).writeShort(packetId);
        }
        return out.writeByte(4).writeShort(packetId).writeByte(code.byteValue()).writeByte(0);
    }

    void close() {
        closed = true;
        cancel(pingTimer);
        cancel(transferTimer);
        framer.discard();
        if (reserved != null) {
            reserved.release();
            reserved = null;
        }
        // The last read may have ended with the DISCONNECT.
        session.publishes().flush();
    }
}
