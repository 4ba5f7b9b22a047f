package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.PacketLoans;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.MqttFrameDecoder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Passes incoming messages on in batches, and stops reading while the {@link ReceiveBudget} is exhausted, a
 * large packet waits for its {@link PacketLoans loan}, or the {@link ReadPacer} asks for a pause. Belongs to the
 * connection's I/O thread.
 */
final class InboundHandler extends SimpleChannelInboundHandler<Object> implements MqttFrameDecoder.Memory {

    private final Channel channel;
    private final OutboundHandler outbound;
    private final ReceiveBudget budget;
    private final PacketLoans loans;
    private final IntConsumer released;
    private final Arrivals arrivals;
    private final ReadPacer pacer = new ReadPacer();

    /** Whether the {@link ReadPacer} has asked for a short pause. */
    private boolean paused;

    /** Whether a planned close has stopped reading. */
    private boolean stopped;

    /** Whether it reads only to notice the broker's close. That overrides all backpressure. */
    private boolean closing;

    /** Whether any message has been passed to the listener on this connection. */
    private boolean hasDelivered;

    /** Whether the read that is in progress has brought messages. */
    private volatile boolean batchOpen;

    InboundHandler(
            Channel channel,
            OutboundHandler outbound,
            ReceiveBudget budget,
            HeapShare largePackets,
            Consumer<List<InboundPublish>> listener,
            IntConsumer released) {
        this.released = released;
        this.channel = channel;
        this.outbound = outbound;
        this.budget = budget;
        arrivals = new Arrivals(listener);
        loans = new PacketLoans(largePackets, channel.eventLoop(), this::updateAutoRead);
        channel.closeFuture().addListener(closed -> loans.close());
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        budget.setListener(() -> channel.eventLoop().execute(this::updateAutoRead));
        ctx.fireChannelActive();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, Object packet) throws IOException {
        if (packet instanceof InboundPublish skipped) {
            // The frame decoder sends this in place of a PUBLISH that is too large or invalid.
            receive(skipped);
        } else if (packet instanceof MqttPublishMessage publish) {
            // Reconnecting resets the broker's aliases, so it redelivers the message with its topic.
            if (publish.variableHeader().topicName().isEmpty()) {
                throw new IOException("MQTT protocol error: PUBLISH without a topic; topic aliases are not enabled");
            }
            receive(Packets.inbound(publish));
        } else {
            MqttMessage message = (MqttMessage) packet;
            if (message.fixedHeader().messageType() != MqttMessageType.PUBREL) {
                throw new IOException("MQTT protocol error: unexpected "
                        + message.fixedHeader().messageType());
            }
            arrivals.released(Packets.packetId(message));
            released.accept(Packets.packetId(message));
            outbound.reply(MqttMessageType.PUBCOMP, Packets.packetId(message));
        }
    }

    @Override
    public boolean reserve(int bytes) {
        boolean reserved = channel.isOpen() && (closing || (!isBudgetExhausted() && loans.reserve(bytes)));
        updateAutoRead();
        return reserved;
    }

    @Override
    public void completed() {
        loans.completed();
    }

    private void receive(InboundPublish publish) throws IOException {
        batchOpen = true;
        pacer.received(publish.qos());
        if (!arrivals.add(publish)) {
            outbound.reply(MqttMessageType.PUBREC, publish.packetId());
        }
        if (arrivals.isFull()) {
            deliverBatch();
        }
    }

    void deliverBatch() {
        if (arrivals.flush()) {
            hasDelivered = true;
            updateAutoRead();
        }
    }

    /** The number of QoS 2 messages between our PUBREC and the PUBREL. */
    int unreleased() {
        return arrivals.unreleased();
    }

    void acknowledge(int packetId, Qos qos) {
        if (qos == Qos.EXACTLY_ONCE) {
            arrivals.acknowledged(packetId);
        }
        outbound.send(
                Packets.reply(qos == Qos.EXACTLY_ONCE ? MqttMessageType.PUBREC : MqttMessageType.PUBACK, packetId));
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        deliverBatch();
        batchOpen = false;
        long pause = pacer.readComplete(ctx.executor().ticker().nanoTime());
        if (pause > 0) {
            pauseReading(pause);
        }
    }

    private void pauseReading(long nanos) {
        paused = true;
        updateAutoRead();
        channel.eventLoop()
                .schedule(
                        () -> {
                            paused = false;
                            updateAutoRead();
                        },
                        nanos,
                        TimeUnit.NANOSECONDS);
    }

    /** Stops reading until {@link #readUntilClosed}. */
    void stopReading() {
        stopped = true;
        updateAutoRead();
    }

    /** Ends backpressure, so that the broker's close is noticed. No further message is delivered. */
    void readUntilClosed() {
        closing = true;
        updateAutoRead();
    }

    private void updateAutoRead() {
        if (!isBudgetExhausted()) {
            // The receive budget has room again, so the last large packet no longer needs its extra memory.
            loans.stored();
        }
        channel.config().setAutoRead(closing || (!paused && !appliesBackpressure()));
    }

    boolean appliesBackpressure() {
        return stopped || isBudgetExhausted() || loans.isWaiting();
    }

    /**
     * Whether the receive budget stops reading. A full budget does not do so before the first message, so that the
     * responses ahead of it, such as CONNACK, are read.
     */
    private boolean isBudgetExhausted() {
        return budget.isShut() || (hasDelivered && budget.isFull());
    }

    /** Whether every message read so far has been passed on. Thread-safe. */
    boolean isCaughtUp() {
        return !batchOpen;
    }
}
