package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.transport.ByteMeter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Writes packets in batches, matches responses to requests, and tracks how much of the stream the broker has received.
 * QoS 0 has no acknowledgement, but a response to any later packet proves that the broker has read the message. If
 * there is no such packet, a ping provides one, as the {@link ConfirmationSchedule} decides. Belongs to the
 * connection's I/O thread.
 */
final class OutboundHandler extends ChannelInboundHandlerAdapter {

    private static final int PACKET_IDS = 65_535;

    /**
     * A confirmation is requested after this many bytes, which bounds the unconfirmed QoS 0 messages that a fast
     * connection holds in memory.
     */
    private static final int MAX_BYTES_WITHOUT_REQUEST = 32 << 10;
    /** The minimum time between two scheduled confirmations, which bounds their cost for a stream of QoS 0 messages. */
    private static final long CONFIRMATION_INTERVAL = TimeUnit.SECONDS.toNanos(1);

    private final Channel channel;
    private final TransferProgress progress;
    // Netty's IntObjectHashMap would scan the whole window at each removal, because packet IDs are consecutive.
    private final Map<Integer, Request> requests = new HashMap<>();

    private final Deque<Qos0Write> unconfirmed = new ArrayDeque<>();

    /**
     * The callbacks for ping responses, by the number of the ping. A PINGRESP has no packet ID, so only the order
     * matches it to its ping.
     */
    private final Map<Long, Runnable> awaitedPings = new HashMap<>();

    private final ConfirmationSchedule schedule = new ConfirmationSchedule();
    final Qos0Confirmer confirmer = new Qos0Confirmer();
    final ByteMeter socketBytes = new ByteMeter();
    private Runnable afterPubrel = () -> {};

    // The state of writing packets.
    private TopicAliases aliases = new TopicAliases(0, 0);
    private int lastPacketId;
    private long pingsSent;
    private int unwrittenReplies;
    private boolean flushScheduled;
    private long lastPacketNanos;
    private boolean confirmationPaused;

    // Byte positions in the outgoing stream: its end, the end of the last request, and how far the broker has read.
    private long written;
    private long lastRequestEnd;
    private long confirmed;

    // The results of the last progress sample.
    private long confirmedAtLastSample;
    private boolean inTransit;
    private volatile boolean transferring;

    /** @param end the stream position after the message */
    private record Qos0Write(long end, Consumer<@Nullable RemoteException> result) {}

    private static final class Request {
        private final IntConsumer reasonCode;
        private final PublishExchange exchange;
        private final boolean resumed;

        /** The stream position after its last packet. */
        private long end;

        Request(PublishExchange exchange, IntConsumer reasonCode) {
            this.exchange = exchange;
            resumed = exchange.packetId != 0;
            this.reasonCode = reasonCode;
        }
    }

    OutboundHandler(Channel channel, int minBytesPerSecond) {
        this.channel = channel;
        lastPacketNanos = now();
        progress = new TransferProgress(minBytesPerSecond, now());
    }

    /** Counts encoded bytes; belongs on the socket side of the encoder. */
    ChannelHandler byteCounter() {
        return new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext ctx, Object bytes, ChannelPromise promise) {
                // The WebSocket handshake and control frames pass through here too.
                if (bytes instanceof ByteBuf buffer) {
                    written += buffer.readableBytes();
                }
                ctx.write(bytes, promise);
            }
        };
    }

    /** @param timedOut whether this client closes the connection because of a timeout */
    void closing(boolean timedOut) {
        if (!unconfirmed.isEmpty()) {
            confirmer.closedUnconfirmed(timedOut);
        }
    }

    void useAliases(TopicAliases offered) {
        aliases = offered;
    }

    /**
     * Makes a collision unlikely if a crashed broker restores an earlier session, which holds packet IDs of its own.
     */
    void randomizePacketIds(RandomGenerator random) {
        lastPacketId = random.nextInt(PACKET_IDS);
    }

    long bytesWritten() {
        return written;
    }

    void publish(OutboundPublish publish, PublishExchange exchange, Consumer<@Nullable RemoteException> result) {
        if (exchange.released) {
            // "Packet identifier not found" counts as success: the broker has completed the exchange, and only its
            // PUBCOMP was lost.
            request(
                    exchange,
                    id -> Packets.reply(MqttMessageType.PUBREL, id),
                    code -> result.accept(
                            code == ReasonCodes.PACKET_ID_NOT_FOUND ? null : RemoteException.ofReasonCode(code)));
            return;
        }
        boolean resent = exchange.packetId != 0;
        TopicAliases.Alias alias = resent ? null : aliases.of(publish);
        if (publish.qos() != Qos.AT_MOST_ONCE) {
            request(exchange, id -> Packets.publish(publish, id, resent, alias), code -> {
                // A broker may ignore the alias of a message that it rejects.
                if (alias != null && code < ReasonCodes.FIRST_ERROR) {
                    alias.establish();
                }
                reportIfNoSubscribers(exchange, code);
                result.accept(RemoteException.ofReasonCode(code));
            });
            return;
        }
        MqttMessage packet = Packets.publish(publish, 0, false, alias);
        Runnable onWritten = exchange.confirmsQos0 ? exchange.onTransferred : () -> result.accept(null);
        send(packet).addListener(write -> {
            if (write.isSuccess()) {
                onWritten.run();
            }
        });
        if (exchange.confirmsQos0) {
            unconfirmed.add(new Qos0Write(written, result));
            schedule.written(now());
        }
        if (written - lastRequestEnd >= MAX_BYTES_WITHOUT_REQUEST && confirmer.canRequest()) {
            requestConfirmation();
        }
    }

    private static void reportIfNoSubscribers(PublishExchange exchange, int code) {
        if (code == ReasonCodes.NO_MATCHING_SUBSCRIBERS) {
            exchange.onNoSubscribers.run();
        }
    }

    /** Pings now, unless a response that confirms all QoS 0 messages is already expected. */
    void confirmQos0() {
        if (needsConfirmation()) {
            requestConfirmation();
        }
    }

    private void requestConfirmation() {
        if (confirmer.method() == Qos0Confirmer.Method.UNSUBSCRIBE) {
            unsubscribeFromNothing();
        } else {
            ping();
        }
    }

    /**
     * Unsubscribes from an unused filter, which is the only request besides a ping that has no effect. If its response
     * arrives before that of an earlier ping, the broker ignores pings.
     */
    private void unsubscribeFromNothing() {
        long start = written;
        request(id -> Packets.unsubscribe(id, List.of(SubscribingConnection.UNUSED_FILTER)), code -> {
            confirmer.unsubscribeAnswered(start);
            confirmQos0AtIntervals();
        });
    }

    private boolean needsConfirmation() {
        return !unconfirmed.isEmpty() && unconfirmed.getLast().end > lastRequestEnd && confirmer.canRequest();
    }

    private void confirmQos0AtIntervals() {
        if (isConfirmationDeferred()) {
            transferring = true;
        }
        if (!confirmationPaused && needsConfirmation() && schedule.isDue(now())) {
            confirmationPaused = true;
            requestConfirmation();
            channel.eventLoop()
                    .schedule(
                            () -> {
                                confirmationPaused = false;
                                confirmQos0AtIntervals();
                            },
                            CONFIRMATION_INTERVAL,
                            TimeUnit.NANOSECONDS);
        }
    }

    /** Whether messages are unconfirmed only because the broker has not been asked yet. */
    private boolean isConfirmationDeferred() {
        return needsConfirmation() && lastRequestEnd <= confirmed && requests.isEmpty() && !schedule.isDue(now());
    }

    private void requested() {
        lastRequestEnd = written;
        schedule.requested(now());
    }

    private long now() {
        return channel.eventLoop().ticker().nanoTime();
    }

    private void confirm(long position) {
        confirmed = Math.max(confirmed, position);
        while (!unconfirmed.isEmpty() && unconfirmed.element().end <= confirmed) {
            unconfirmed.remove().result.accept(null);
        }
    }

    /** Whether a publisher or subscriber waits for a packet from the broker. */
    boolean awaitsResponse() {
        return !requests.isEmpty() || !unconfirmed.isEmpty();
    }

    /** Sends a packet with a free packet ID and reports the reason code of the final response. */
    void request(IntFunction<MqttMessage> packet, IntConsumer reasonCode) {
        request(new PublishExchange(), packet, reasonCode);
    }

    private void request(PublishExchange exchange, IntFunction<MqttMessage> packet, IntConsumer reasonCode) {
        if (requests.size() == PACKET_IDS) {
            reasonCode.accept(ReasonCodes.PACKET_ID_IN_USE);
            return;
        }
        Request request = new Request(exchange, reasonCode);
        while (exchange.packetId == 0) {
            lastPacketId = lastPacketId % PACKET_IDS + 1;
            if (!requests.containsKey(lastPacketId)) {
                exchange.packetId = lastPacketId;
            }
        }

        requests.put(exchange.packetId, request);
        send(packet.apply(exchange.packetId));
        request.end = written;
        requested();
    }

    void ping(Runnable answered) {
        awaitedPings.put(nextPingNumber(), answered);
        ping();
    }

    /**
     * Returns the number that the response to the next ping will have. It also counts the responses, because the
     * listener of another mqtt-dq instance sends some that were not requested.
     */
    private long nextPingNumber() {
        return Math.max(pingsSent, confirmer.pingResponses()) + 1;
    }

    void ping() {
        pingsSent = nextPingNumber();
        send(MqttMessage.PINGREQ);
        if (confirmer.pinged(written)) {
            requested();
        }
        if (confirmer.method() == Qos0Confirmer.Method.UNSUBSCRIBE) {
            unsubscribeFromNothing();
        }
    }

    private void pingResponse() {
        long number = confirmer.pingResponses() + 1;
        if (confirmer.ignoresPings()) {
            // The broker responds again, and will not make up for the pings that it skipped.
            pingsSent = number;
            awaitedPings.values().forEach(Runnable::run);
            awaitedPings.clear();
        } else if (awaitedPings.containsKey(number)) {
            awaitedPings.remove(number).run();
        }
        confirm(confirmer.pingAnswered());
        confirmQos0AtIntervals();
    }

    /**
     * Sends a reply that the protocol requires. Unwritten replies are limited, because the broker can request any
     * number.
     */
    void reply(MqttMessageType type, int packetId) throws IOException {
        if (++unwrittenReplies > PACKET_IDS) {
            throw new IOException("the broker is not reading acknowledgements");
        }
        send(Packets.reply(type, packetId)).addListener(write -> unwrittenReplies--);
    }

    /** Writes a packet. The flush follows the thread's pending tasks, so that many packets share a system call. */
    ChannelFuture send(MqttMessage message) {
        if (!flushScheduled) {
            flushScheduled = true;
            channel.eventLoop().execute(() -> {
                // In the same TCP segment as the messages, the ping costs two bytes.
                confirmQos0AtIntervals();
                flushScheduled = false;
                lastPacketNanos = now();
                channel.flush();
            });
        }
        return channel.write(message);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) throws IOException {
        if (!(packet instanceof MqttMessage message)) {
            ctx.fireChannelRead(packet);
            return;
        }
        switch (message.fixedHeader().messageType()) {
            case PUBACK, PUBCOMP, SUBACK, UNSUBACK -> complete(message);
            case PUBREC -> pubrec(message);
            case PINGRESP -> pingResponse();
            default -> ctx.fireChannelRead(packet);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        lastPacketNanos = now();
        ctx.fireChannelReadComplete();
    }

    /**
     * Returns the time since the last MQTT packet in either direction; a closing TLS alert or WebSocket frame does not
     * count.
     */
    Duration idle() {
        return Duration.ofNanos(now() - lastPacketNanos);
    }

    private void pubrec(MqttMessage message) throws IOException {
        Request request = requests.get(Packets.packetId(message));
        // Some brokers repeat PUBREC on a resumed session, before we have repeated the PUBLISH. A PUBREL in reply would
        // make that PUBLISH a new message, and so a duplicate.
        if (request == null || request.exchange.released) {
            return;
        }
        int code = Packets.reasonCode(message);
        if (code >= ReasonCodes.FIRST_ERROR && !(request.resumed && code == ReasonCodes.PACKET_ID_IN_USE)) {
            complete(message);
        } else {
            // This comes before the exchange is marked as released. A confirmed message lets the window send more
            // messages, and those must not precede the PUBREL.
            confirm(request.end);
            request.exchange.released = true;
            reportIfNoSubscribers(request.exchange, code);
            request.exchange.onTransferred.run();
            reply(MqttMessageType.PUBREL, Packets.packetId(message));
            request.end = written;
            afterPubrel.run();
        }
    }

    void afterEachPubrel(Runnable task) {
        afterPubrel = task;
    }

    private void complete(MqttMessage response) {
        Request request = requests.remove(Packets.packetId(response));
        if (request != null) {
            confirm(request.end);
            request.reasonCode.accept(Packets.reasonCode(response));
        }
    }

    /** Updates {@link #hasDataInTransit} and {@link #isTransferring}. */
    void sampleProgress() {
        long nextResponse = confirmer.firstPingAfter(confirmed).orElse(written);
        boolean overtaken = false;
        for (Request request : requests.values()) {
            if (request.end <= confirmed) {
                overtaken = true;
            } else {
                nextResponse = Math.min(nextResponse, request.end);
            }
        }
        long accepted = Math.min(nextResponse, written - socketBytes.pendingBytes());
        inTransit = progress.sample(confirmed, accepted, now());
        // If the broker has answered a later packet, it has the earlier one too, so the missing response is not due to
        // the transfer.
        transferring = !overtaken && (inTransit || confirmed > confirmedAtLastSample || isConfirmationDeferred());
        boolean awaitsOnlyPing = !unconfirmed.isEmpty() && requests.isEmpty() && !transferring;
        Qos0Confirmer.Method due = confirmer.sample(awaitsOnlyPing);
        if (due == Qos0Confirmer.Method.UNSUBSCRIBE) {
            unsubscribeFromNothing();
        } else if (due == Qos0Confirmer.Method.PING) {
            ping();
        }
        confirmedAtLastSample = confirmed;
        confirmQos0AtIntervals();
    }

    /** Whether a ping may be queued behind data that is still in transit. */
    boolean hasDataInTransit() {
        return inTransit;
    }

    /** See {@code PublishingConnection.isTransferring}. Thread-safe. */
    boolean isTransferring() {
        return transferring;
    }
}
