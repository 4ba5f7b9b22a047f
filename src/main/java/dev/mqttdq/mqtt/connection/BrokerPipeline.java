package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.Platform;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.TargetResolver.Target;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.MqttFrameDecoder;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Will;
import dev.mqttdq.mqtt.transport.TlsClient;
import dev.mqttdq.mqtt.transport.Tunnels;
import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Assembles and starts the Netty handlers of one socket to a broker. Belongs to the connection's I/O thread.
 *
 * <pre>
 * socket - ByteMeter - KeepAliveHandler - [proxy] - [TLS] - [WebSocket] - MqttFrameDecoder - Netty codec
 *        - ConnectHandler - [TokenRenewal] - OutboundHandler - InboundHandler
 * </pre>
 */
final class BrokerPipeline {

    private static final int MAX_CLIENT_ID_BYTES = 65_535;

    /**
     * The settings and callbacks that are the same for each socket of a connection.
     *
     * @param broker the broker's settings, with the one server that this connection uses
     * @param released receives the packet ID of each PUBREL
     */
    record Context(
            ConnectionSettings settings,
            BrokerSettings broker,
            Platform platform,
            ReceiveBudget budget,
            HeapShare largePackets,
            Consumer<List<InboundPublish>> arrived,
            IntConsumer released,
            Consumer<Boolean> ignoresPings,
            BooleanSupplier isTransferring) {}

    final Channel channel;
    final ProtocolVersion version;
    final ConnectHandler connect;
    final OutboundHandler outbound;
    final InboundHandler inbound;
    final KeepAliveHandler keepAlive;
    private final Context context;
    private final TlsClient.@Nullable Handler tls;
    private final @Nullable TokenRenewal renewal;

    BrokerPipeline(
            Context context,
            Channel channel,
            Target target,
            ProtocolVersion version,
            String clientId,
            @Nullable Will will,
            ConnectHandler.Events events) {
        this.context = context;
        this.channel = channel;
        this.version = version;
        ConnectionSettings settings = context.settings;
        BrokerSettings broker = context.broker;

        outbound = new OutboundHandler(channel, settings.options().minBytesPerSecond());
        inbound = new InboundHandler(
                channel, outbound, context.budget, context.largePackets, context.arrived, context.released);
        boolean v5 = version == ProtocolVersion.V5;
        MqttFrameDecoder frames = new MqttFrameDecoder(settings.maxPacketSize(), v5, inbound);
        connect = new ConnectHandler(
                channel,
                broker,
                Packets.connect(settings.withClientId(clientId).withWill(will), version, target.login()),
                settings.options().has(ConnectionOptions.Feature.DELAYED_CONNECT),
                frames,
                events);
        keepAlive = new KeepAliveHandler(outbound, inbound::appliesBackpressure, events::failed, context.ignoresPings);

        ChannelPipeline handlers = channel.pipeline().addFirst(outbound.socketBytes, keepAlive);
        tls = target.tls() == null ? null : target.tls().handler(broker, settings.clientId());
        if (tls != null) {
            handlers.addLast(tls);
        }
        if (broker.access().isWebSocket()) {
            Tunnels.addWebSocket(handlers, broker, version, settings.maxPacketSize());
        }
        // The decoder does not validate UTF-8, because closing the connection on an invalid string would make the
        // broker redeliver the message for ever.
        handlers.addLast(frames, new MqttDecoder(Integer.MAX_VALUE, MAX_CLIENT_ID_BYTES, false));
        handlers.addLast(outbound.byteCounter(), MqttEncoder.INSTANCE);
        handlers.addLast(connect);
        renewal = broker.access().authDataFile() == null
                ? null
                : new TokenRenewal(
                        channel,
                        broker,
                        target.login().token(),
                        context.platform.blockingTasks(),
                        context.isTransferring,
                        events::failed);
        if (renewal != null) {
            handlers.addLast(renewal);
        }
        handlers.addLast(outbound, inbound, connect.exceptionHandler());
    }

    /** Lets a later socket resume the TLS session. */
    void keepTlsSession() {
        if (tls != null) {
            tls.keepSession();
        }
    }

    /** Applies the broker's CONNACK, and starts the keep-alive and the token renewal. */
    void start(MqttConnAckMessage message, Connack connack) {
        ConnectionSettings settings = context.settings;
        if (settings.options().has(ConnectionOptions.Feature.TOPIC_ALIASES)) {
            outbound.useAliases(new TopicAliases(Packets.topicAliasMaximum(message), connack.maximumPacketSize()));
        }
        if (!settings.receiving() && !settings.sessionExpiry().isZero()) {
            outbound.randomizePacketIds(context.platform.random());
        }
        if (outbound.confirmer.start(settings.options().observer())) {
            outbound.ping();
        }
        keepAlive.start(channel, Packets.keepAlive(message, settings));
        if (renewal != null) {
            renewal.schedulePoll();
        }
    }

    /** Names the token renewal in a failure that it may have caused. */
    RemoteException explain(RemoteException cause) {
        return renewal == null ? cause : renewal.explain(cause);
    }
}
