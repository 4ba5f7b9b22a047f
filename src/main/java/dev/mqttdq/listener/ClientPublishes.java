package dev.mqttdq.listener;

import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Publication;
import dev.mqttdq.listener.publish.Publication.Outcome;
import dev.mqttdq.listener.publish.PublishBudget;
import dev.mqttdq.listener.publish.PublishRefusal;
import dev.mqttdq.listener.publish.ReadAhead;
import dev.mqttdq.listener.transport.MessageRate;
import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.listener.transport.PublishHeader;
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
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Receives the publishes of one connection, and acknowledges them in order once they are stored (MQTT 5.0 section 4.6).
 * It is open, then closing (it reads nothing more, but still acknowledges), then closed. Confined to the listener's
 * thread.
 */
final class ClientPublishes implements PacketFramer.Gate {

    /**
     * Acknowledgements that are written together count as one unread response for each this many bytes, because that
     * takes about as much memory as a response that is written alone.
     */
    private static final int BYTES_PER_RESPONSE = 256;

    /**
     * Reading pauses while this many publishes await their acknowledgement. The {@link PublishBudget} does not limit
     * their number, because refused and repeated messages hold no memory in it.
     */
    private static final int MAX_UNACKNOWLEDGED = 4_096;

    private static final int MAX_SHOWN_TOPIC = 128;

    /**
     * A mosquitto bridge publishes its state below this topic at each connect. If the ACL denies that to an MQTT 3
     * client, the message is acknowledged and dropped. The usual refusal closes the connection, so the mosquitto bridge
     * could never stay connected.
     */
    static final String BRIDGE_STATE = "$SYS/broker/connection/";

    /**
     * A received message whose acknowledgement has not been sent yet.
     *
     * @param ignored whether the message is acknowledged as accepted although the ACL denied it; see
     *     {@link #BRIDGE_STATE}
     */
    private record Unacknowledged(int packetId, Qos qos, String topic, Publication publication, boolean ignored) {

        Outcome outcome() {
            return ignored ? Outcome.ACCEPTED : publication.outcome();
        }
    }

    private final ClientHandler client;
    private final Session session;
    private final PacketFramer framer;
    private final ListenerContext context;
    private final ReadAhead readAhead;
    private final boolean mqtt5;
    private final Duration pingInterval;
    private final Deque<Unacknowledged> unacknowledged = new ArrayDeque<>(1);

    private final MessageRate refused = new MessageRate();

    /** The reservation for the packet that is being read. */
    private PublishBudget.@Nullable Reservation reserved;

    private @Nullable Future<?> pingTimer;
    private @Nullable Future<?> transferTimer;
    private @Nullable Future<?> closeTimer;
    private boolean wasPaused;
    private long largeBytesAtSilence;

    /**
     * The reason with which the connection closes once all earlier messages are acknowledged; null while it is open.
     */
    private @Nullable Disconnect closing;

    /**
     * Whether all further messages are refused. That begins when a drain or a shutdown refuses one message, because
     * later messages must not be stored ahead of it.
     */
    private boolean refusesAll;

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
        readAhead = new ReadAhead(framer, client.window(), context.budget(), context.loop());
        mqtt5 = request.mqtt5();
        Duration third = Duration.ofSeconds(request.keepAlive(context.limits())).dividedBy(3);
        Duration longest = context.limits().stalled();
        pingInterval = third.isZero() || third.compareTo(longest) > 0 ? longest : third;
    }

    @Override
    public int maxPacketBytes() {
        return context.maxPacketBytes();
    }

    @Override
    public boolean readsAhead() {
        return readAhead.isAllowed();
    }

    @Override
    public boolean reserve(PublishHeader publish, int bytes) {
        if (reserved == null && unacknowledged.size() < MAX_UNACKNOWLEDGED) {
            List<Destination> route = session.publishes().routeToCharge(publish.topic());
            reserved = context.budget()
                    .open(session, route, publish.packetBytes(), publish.decodingBytes(), framer::resume);
        }
        if (reserved == null || !reserved.acquire(bytes)) {
            wasPaused = true;
            readAhead.paused(session.publishes().destinations(publish.topic()));
            session.stalls().waitsFor(publish.topic());
            answerUnreadPings();
            stopWatchingTransfer();
            return false;
        }
        if (wasPaused && unacknowledged.isEmpty()) {
            session.stalls().progressed();
        }
        if (framer.isReadingLargePacket() && transferTimer == null) {
            watchTransfer();
        }
        return true;
    }

    /**
     * Sends PINGRESPs while reading is paused. A PINGREQ may be stuck behind the unread messages, and without a
     * response the client would reconnect. The write also reveals a client that has left, whose connection would
     * otherwise stay open.
     */
    private void answerUnreadPings() {
        if (pingTimer != null) {
            return;
        }
        pingTimer = context.loop().schedule(pingInterval, () -> {
            pingTimer = null;
            if (framer.isPaused()) {
                answerUnreadPings();
                client.respond(MqttMessage.PINGRESP);
            }
        });
    }

    /** Disconnects a client whose large PUBLISH stalls, so that other clients can use its reserved memory. */
    private void watchTransfer() {
        long before = framer.largeBytesRead();
        transferTimer = context.loop().schedule(context.limits().stalled(), () -> {
            if (framer.largeBytesRead() - before < context.limits().packetBytes()) {
                client.violated(Disconnect.QUOTA_EXCEEDED, "read timeout in a large PUBLISH");
            } else {
                watchTransfer();
            }
        });
    }

    private void stopWatchingTransfer() {
        cancel(transferTimer);
        transferTimer = null;
    }

    private static void cancel(@Nullable Future<?> timer) {
        if (timer != null) {
            timer.cancel(false);
        }
    }

    /** Counts the messages of this connection that were not stored. */
    MessageRate refused() {
        return refused;
    }

    boolean isPaused() {
        return framer.isPaused();
    }

    /** Whether backpressure, a long transfer or a pending close keeps the client's next packets from being read. */
    boolean delaysLaterPackets() {
        return framer.isPaused() || framer.isReadingLargePacket() || closing != null;
    }

    /** Whether backpressure or a long transfer may be why no packet has arrived within the keep-alive. */
    boolean explainsSilence() {
        boolean explained = wasPaused || framer.isReadingLargePacket() && framer.largeBytesRead() > largeBytesAtSilence;
        wasPaused = framer.isPaused();
        largeBytesAtSilence = framer.largeBytesRead();
        return explained || closing != null;
    }

    void received(InboundPublish publish) {
        PublishBudget.Reservation memory = Objects.requireNonNull(reserved);
        reserved = null;
        wasPaused = false;
        readAhead.progressed();
        stopWatchingTransfer();
        String topic = publish.topic();
        boolean needsAck = publish.qos() != Qos.AT_MOST_ONCE;
        if (refusesAll || !session.mayPublish(topic, memory.route())) {
            memory.release();
            if (!needsAck) {
                session.notStored(topic, PublishRefusal.UNAVAILABLE, true);
            }
            if (!refusesAll) {
                refusesAll = true;
                client.afterCommands(() -> closeAfterAcknowledging(Disconnect.SERVER_SHUTTING_DOWN));
            }
            return;
        }
        boolean ignored = !mqtt5 && topic.startsWith(BRIDGE_STATE) && !session.isAllowed(topic);
        Publication publication = needsAck ? session.repeats().original(publish) : null;
        if (publication != null) {
            memory.release();
        } else {
            // MQTT 3 can only refuse a message by closing the connection (MQTT 3.1.1 section 3.3.5).
            publication = session.publish(publish, memory, !mqtt5 && needsAck && !ignored);
            if (needsAck) {
                session.repeats().add(publish, publication);
            }
        }
        if (needsAck) {
            // Keep only the start of the topic: this entry can remain after the message's memory was released from the
            // budget.
            String shown = topic.substring(0, Math.min(topic.length(), MAX_SHOWN_TOPIC));
            unacknowledged.add(new Unacknowledged(publish.packetId(), publish.qos(), shown, publication, ignored));
            session.stalls().waitsFor(shown);
        }
    }

    /** Reports a malformed or oversized packet, and closes the connection. */
    void unreadable(Disconnect reason, String cause) {
        PublishHeader publish = framer.currentPublish();
        if (publish == null) {
            session.refused(context.reports().refusedPacket(session.name(), cause));
        } else {
            session.notStored(
                    publish.topic(), PublishRefusal.invalid(cause, reason == Disconnect.PACKET_TOO_LARGE), true);
        }
        context.reports().violation(session.name(), cause);
        closeAfterAcknowledging(reason);
    }

    /**
     * Stops reading, and closes the connection once the messages received so far are acknowledged, or after a timeout.
     * Closing at once would make the client resend, and so duplicate, the messages that are being stored.
     */
    void closeAfterAcknowledging(Disconnect reason) {
        if (closing == null && !closed) {
            closing = reason;
            stopReading();
            closeTimer = context.loop().schedule(context.limits().stalled(), () -> client.disconnect(reason));
            session.publishes().flush();
        }
    }

    /**
     * Answers a PUBREL with PUBCOMP. An unknown packet ID succeeds too, because the service may have stored the message
     * and sent PUBREC before a restart.
     */
    void released(int packetId) {
        session.repeats().release(packetId);
        client.respond(write(Unpooled.buffer(4), MqttMessageType.PUBCOMP, packetId, PubAck.SUCCESS));
    }

    /** Sends all acknowledgements that are due, in one write. */
    void acknowledge() {
        if (!closed
                && !unacknowledged.isEmpty()
                && codeOf(unacknowledged.element().outcome()) != null) {
            writeAcknowledgements();
        }
        if (!closed && closing != null && unacknowledged.isEmpty()) {
            client.disconnect(closing);
        }
    }

    private void writeAcknowledgements() {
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
        session.stalls().progressed();
        PublishHeader unread = framer.currentPublish();
        if (next != null && !closed) {
            session.stalls().waitsFor(next.topic);
        } else if (unread != null && framer.isPaused()) {
            session.stalls().waitsFor(unread.topic());
        }
        client.respondAtOnce(packets, 1 + packets.readableBytes() / BYTES_PER_RESPONSE);
        if (closed) {
            client.afterCommands(
                    () -> client.violated(Disconnect.UNSPECIFIED_ERROR, "MQTT 3 has no other way to refuse a message"));
        }
    }

    /** The reason code for an outcome; null if the message must not be acknowledged. */
    private static @Nullable PubAck codeOf(Outcome outcome) {
        return switch (outcome) {
            case ACCEPTED -> PubAck.SUCCESS;
            case DENIED -> PubAck.NOT_AUTHORIZED;
            case UNROUTED -> PubAck.TOPIC_NAME_INVALID;
            case REJECTED -> PubAck.UNSPECIFIED_ERROR;
            case PENDING, FAILED -> null;
        };
    }

    /**
     * Encodes a PUBACK, PUBREC or PUBCOMP. A success omits the reason code, and so has the same form in all MQTT
     * versions.
     */
    private static ByteBuf write(ByteBuf out, MqttMessageType type, int packetId, PubAck code) {
        out.writeByte(type.value() << 4);
        if (code == PubAck.SUCCESS) {
            return out.writeByte(2).writeShort(packetId);
        }
        return out.writeByte(4).writeShort(packetId).writeByte(code.byteValue()).writeByte(0);
    }

    private void stopReading() {
        cancel(pingTimer);
        readAhead.stop();
        stopWatchingTransfer();
        if (reserved != null) {
            reserved.release();
            reserved = null;
            PublishHeader unread = framer.currentPublish();
            if (unread != null && unread.qos0() && framer.isPaused()) {
                session.notStored(unread.topic(), PublishRefusal.UNAVAILABLE, false);
            }
        }
        framer.discard();
    }

    void close() {
        closed = true;
        cancel(closeTimer);
        stopReading();
        // Pass on the messages that arrived in the same read as the DISCONNECT. No flush was scheduled for them.
        session.publishes().flush();
    }
}
