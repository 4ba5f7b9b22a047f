package dev.mqttdq.listener;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.ClientName;
import dev.mqttdq.listener.access.ConnectRequest;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.consume.AckTimer;
import dev.mqttdq.listener.consume.ClientSubscriptions;
import dev.mqttdq.listener.consume.ConsumerConnection;
import dev.mqttdq.listener.consume.DeliveryWindow;
import dev.mqttdq.listener.consume.QueueSubscription.Options;
import dev.mqttdq.listener.transport.MessageRate;
import dev.mqttdq.listener.transport.PacketCheck;
import dev.mqttdq.listener.transport.PacketFramer;
import dev.mqttdq.listener.transport.WriteTimeout;
import dev.mqttdq.mqtt.connection.Packets;
import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.response.ListenerView;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.timeout.IdleState;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles an authenticated client until its connection closes. Confined to the listener's thread.
 * When the connection closes, for any reason, all its subscriptions end immediately.
 *
 * <p>Memory per client is bounded: messages by its window, and unread responses by {@link Limits#unreadAnswers}.
 */
final class ClientHandler extends SimpleChannelInboundHandler<MqttMessage> implements ConsumerConnection {

    private static final Logger log = LoggerFactory.getLogger(ClientHandler.class);

    /**
     * A connection reset within this time after a QoS 0 publish counts as a normal close, not as a failure of the
     * device. A device that publishes a reading and closes its socket without reading a command that we sent causes a
     * TCP reset. The reset discards the device's DISCONNECT, which Nagle's algorithm was still holding back behind the
     * PUBLISH.
     */
    private static final long RESET_GRACE_NANOS = Duration.ofMillis(250).toNanos();

    private final Channel channel;
    private final ChannelHandlerContext consolidation;
    private final WriteTimeout writeTimeout;
    private final ClientName name;
    private final @Nullable Secret hash;
    private final boolean mqtt5;
    private final boolean wantsSession;
    private final ListenerContext context;
    private final DeliveryWindow window;
    private final ClientSubscriptions subscriptions;
    private final ClientPublishes publishes;
    private final Session session;
    private final Duration willDelay;
    private final Instant since;
    private final MessageRate published = new MessageRate();
    private final MessageRate consumed = new MessageRate();
    private Duration sessionExpiry;
    private long resetGraceEndsNanos;
    private int unreadAnswers;
    private int awaitedSubacks;
    private boolean over;

    ClientHandler(
            Channel channel,
            Session session,
            @Nullable Secret hash,
            ConnectRequest request,
            PacketFramer framer,
            ListenerContext context) {
        this.channel = channel;
        this.session = session;
        this.hash = hash;
        this.context = context;
        consolidation = channel.pipeline().context(FlushConsolidationHandler.class);
        writeTimeout = new WriteTimeout(channel);
        name = session.name();
        since = Instant.now();
        resetGraceEndsNanos = context.loop().nanoTime();
        willDelay = request.willDelay();
        sessionExpiry = request.sessionExpiry(context.access().get().maxSessionExpiry());
        mqtt5 = request.mqtt5();
        wantsSession = request.wantsSession();
        window = new DeliveryWindow(
                this, channel, request, name, session.packetIds(), session.unacknowledged(), context.consumers());
        subscriptions = new ClientSubscriptions(this, request, window, context.consumers());
        publishes = new ClientPublishes(this, session, framer, request, context);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        log.debug("Listener: {} connected from {}", name, channel.remoteAddress());
        session.connected(this);
        if (name.username() != null) {
            context.logins().connected(name.username());
        }
        // The users or rules may have changed since the password check. This call covers such a change. A later change
        // finds this client among the connected sessions, and checks it again.
        checkAccess();
        if (!over) {
            subscriptions.restore(session.subscriptions());

            if (wantsSession && session.subscriptions().isEmpty() && !name.isInstance()) {
                context.missingSubscriptions().watch(session);
            }
        }
    }

    DeliveryWindow window() {
        return window;
    }

    ClientPublishes publishes() {
        return publishes;
    }

    ListenerView.Connection view() {
        long now = context.loop().nanoTime();
        MessageRate refused = publishes.refused();
        return new ListenerView.Connection(
                name.clientId(),
                name.username(),
                NetUtil.toSocketAddressString((InetSocketAddress) channel.remoteAddress()),
                since,
                Math.max(0, published.total() - refused.total()),
                Math.max(0, Math.round(10 * (published.perSecond(now) - refused.perSecond(now))) / 10.0),
                consumed.total(),
                consumed.perSecond(now),
                session.publishes().unstored(),
                publishes.isPaused(),
                List.copyOf(session.subscriptions().keySet()),
                session.lastRefusal(),
                refused.total());
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (!over) {
            context.batches().flushAfterThisIteration(session.publishes());
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, MqttMessage message) {
        Throwable unreadable = message.decoderResult().cause();
        if (over) {
            return;
        }
        if (unreadable == null) {
            handle(message);
        } else if (unreadable instanceof PacketCheck.Refused refused) {
            publishes.unreadable(refused.reason(), String.valueOf(refused.getMessage()));
        } else {
            publishes.unreadable(Disconnect.MALFORMED_PACKET, "malformed packet");
        }
    }

    private void handle(MqttMessage message) {
        MqttMessageType type = message.fixedHeader().messageType();
        switch (type) {
            case PUBACK -> acknowledged((MqttPubReplyMessageVariableHeader) message.variableHeader());
            case PINGREQ -> respond(MqttMessage.PINGRESP);
            case SUBSCRIBE -> subscribe((MqttSubscribeMessage) message);
            case UNSUBSCRIBE -> unsubscribe((MqttUnsubscribeMessage) message);
            case PUBLISH -> {
                long now = context.loop().nanoTime();
                published.count(now);
                resetGraceEndsNanos =
                        message.fixedHeader().qosLevel() == MqttQoS.AT_MOST_ONCE ? now + RESET_GRACE_NANOS : now;
                publishes.received(Packets.inbound((MqttPublishMessage) message));
            }
            case PUBREL -> publishes.released(id(message));
            case DISCONNECT -> disconnected(message);
            default -> violated(Disconnect.PROTOCOL_ERROR, "unexpected " + type);
        }
    }

    private static int id(MqttMessage message) {
        return ((MqttMessageIdVariableHeader) message.variableHeader()).messageId();
    }

    /** Handles DISCONNECT, which discards the will only if the reason code is 0 (MQTT 5.0 section 3.14.4). */
    private void disconnected(MqttMessage message) {
        int reasonCode = 0;
        if (message.variableHeader() instanceof MqttReasonCodeAndPropertiesVariableHeader header) {
            reasonCode = Byte.toUnsignedInt(header.reasonCode());
            if (header.properties().getProperty(MqttProperties.SESSION_EXPIRY_INTERVAL)
                    instanceof MqttProperties.IntegerProperty expiry) {
                if (sessionExpiry.isZero() && expiry.value() != 0) {
                    violated(Disconnect.PROTOCOL_ERROR, "DISCONNECT sets a session expiry although CONNECT had none");
                    return;
                }
                long maxSeconds = context.access().get().maxSessionExpiry().toSeconds();
                sessionExpiry = Duration.ofSeconds(Math.min(maxSeconds, Integer.toUnsignedLong(expiry.value())));
            }
        }
        end(reasonCode != 0, CloseCause.ofDisconnect(reasonCode, name.isInstance()));
        channel.close();
    }

    private void acknowledged(MqttPubReplyMessageVariableHeader header) {

        consumed.count(context.loop().nanoTime());
        window.acknowledged(header.messageId(), Byte.toUnsignedInt(header.reasonCode()));
    }

    private void subscribe(MqttSubscribeMessage message) {
        List<Object> identifiers = new ArrayList<>();
        message.idAndPropertiesVariableHeader()
                .properties()
                .getProperties(MqttProperties.SUBSCRIPTION_IDENTIFIER)
                .forEach(property -> identifiers.add(property.value()));
        List<MqttTopicSubscription> topics = message.payload().topicSubscriptions();
        // MQTT 5.0 sections 3.8.2.1.2 and 3.8.3 make these cases protocol errors.
        if (topics.isEmpty() || identifiers.size() > 1 || identifiers.contains(0)) {
            violated(Disconnect.PROTOCOL_ERROR, "SUBSCRIBE without topics or with a bad subscription identifier");
            return;
        }
        int identifier = identifiers.isEmpty() ? 0 : (Integer) identifiers.get(0);
        int packetId = message.variableHeader().messageId();
        List<ClientSubscriptions.Request> requests = subscriptions.subscribe(topics, identifier);
        CompletableFuture<?> decided = subscriptions.decided();
        if (decided.isDone()) {
            subscribed(packetId, requests);
        } else if (++awaitedSubacks > context.limits().subscriptions()) {
            violated(Disconnect.QUOTA_EXCEEDED, "too many SUBSCRIBE packets are waiting for their queues");
        } else {
            decided.thenRun(() -> channel.eventLoop().execute(() -> {
                awaitedSubacks--;
                subscribed(packetId, requests);
            }));
        }
    }

    private void subscribed(int packetId, List<ClientSubscriptions.Request> requests) {
        if (!over) {
            respond(subscriptions.suback(packetId, requests));
        }
        if (!over) {

            subscriptions.updateConsumers();
        }
    }

    private void unsubscribe(MqttUnsubscribeMessage message) {
        List<String> topics = message.payload().topics();
        if (topics.isEmpty()) {
            violated(Disconnect.PROTOCOL_ERROR, "UNSUBSCRIBE without topics");
        } else {
            respond(subscriptions.unsubscribe(message.variableHeader().messageId(), topics));
        }
    }

    void respond(Object packet) {
        if (write(packet, 1)) {
            channel.flush();
        }
    }

    /**
     * Writes responses and flushes them immediately, bypassing flush consolidation. A deferred flush needs a second
     * pass over all connections, which causes CPU cache misses.
     *
     * @param responses how many responses these packets count as towards the limit on unread responses
     */
    void respondAtOnce(ByteBuf packets, int responses) {
        if (write(packets, responses)) {
            consolidation.flush();
        }
    }

    private boolean write(Object packets, int responses) {
        unreadAnswers += responses;
        if (unreadAnswers > context.limits().unreadAnswers()) {
            violated(Disconnect.QUOTA_EXCEEDED, "too many unread responses");
            return false;
        }
        channel.write(packets).addListener(written -> unreadAnswers -= responses);
        return true;
    }

    /** Closes the connection if the client is no longer authorized after a change of users or rules. */
    private void checkAccess() {
        AccessControl access = context.access().get();
        if (!over && !(access.stillAdmits(name, hash) && subscriptions.authorize())) {
            disconnect(Disconnect.NOT_AUTHORIZED);
        }
    }

    @Override
    public boolean isClosed() {
        return over;
    }

    /** Applies a change of the users, the rules or the queues. */
    void refresh(List<MessageQueueSettings> groupedQueues) {
        checkAccess();
        subscriptions.resolveAgain(groupedQueues);
    }

    /** Closes the connection if the client's certificate is revoked. */
    void checkRevocation() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        boolean usedCertificate = hash == null && name.username() != null;
        if (over || tls == null || !usedCertificate) {
            return;
        }
        context.certificates().revocation(tls.engine().getSession()).ifPresent(refusal -> {
            String reason = String.valueOf(refusal.getMessage());
            context.reports().revoked(name, (InetSocketAddress) channel.remoteAddress(), reason);
            disconnect(Disconnect.NOT_AUTHORIZED);
        });
    }

    @Override
    public void subscriptionsChanged(Map<String, Options> all) {
        session.subscribed(all, sessionExpiry);
    }

    @Override
    public void subscriptionRefused(ListenerView.LastRefusal refusal) {
        session.refused(refusal);
    }

    @Override
    public void subscriptionGranted(String topic) {
        session.granted(topic);
    }

    @Override
    public List<AckTimer.Pending> pendingDeliveries() {
        return window.pendingDeliveries();
    }

    @Override
    public boolean hasUnreadInput() {
        return publishes.delaysLaterPackets();
    }

    @Override
    public void timedOut(MessageQueueSettings queue) {
        context.reports().acknowledgementTimedOut(name.toString(), queue.name());
        disconnect(Disconnect.IMPLEMENTATION_SPECIFIC_ERROR, CloseCause.TIMEOUT);
    }

    void violated(Disconnect reason, String what) {
        context.reports().violation(name, what);
        disconnect(reason);
    }

    /**
     * Runs a task that closes the connection because a publish was refused. If the client consumes commands as a
     * device, the task is delayed so that it can acknowledge them first.
     */
    void afterCommands(Runnable close) {
        if (subscriptions.isDevice()) {
            window.finishCommands(close);
        } else {
            close.run();
        }
    }

    @Override
    public void disconnect(Disconnect reason) {
        // A takeover counts as a lost connection: it usually means that the device has crashed or lost its link, and
        // has connected again.
        disconnect(reason, reason == Disconnect.SESSION_TAKEN_OVER ? CloseCause.LOST : CloseCause.NORMAL);
    }

    private void disconnect(Disconnect reason, CloseCause cause) {
        if (over) {
            return;
        }
        end(true, cause);
        log.debug("Listener: disconnected {}: {}", name, reason);
        if (mqtt5) {
            context.end(
                    channel,
                    MqttMessageBuilders.disconnect()
                            .reasonCode(reason.byteValue())
                            .build());
        } else {
            // Before MQTT 5, a server cannot send a reason. The last acknowledgements must still arrive.
            context.end(channel, Unpooled.EMPTY_BUFFER);
        }
    }

    /**
     * Ends the client's publishes and subscriptions, and tells its session. Only the first call has an effect.
     *
     * @param withWill whether to publish the will, because there was no normal DISCONNECT
     */
    private void end(boolean withWill, CloseCause cause) {
        if (!over) {
            over = true;
            if (!withWill) {
                session.discardWill();
            }
            publishes.close();
            session.disconnected(sessionExpiry, willDelay, window.close());
            if (name.username() != null) {
                context.logins().disconnected(name.username());
            }
            subscriptions.endAll(cause);
        }
    }

    /**
     * The close cause for a broken connection. If the client is a peer that relays a device, the broken connection says
     * nothing about the device, so it must not count against the device's command.
     */
    private CloseCause lost() {
        return name.isInstance() ? CloseCause.NORMAL : CloseCause.LOST;
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (channel.isWritable() && !over) {
            window.wake();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof IdleStateEvent silence) {
            if (silence.state() == IdleState.READER_IDLE) {
                if (!over && !publishes.explainsSilence()) {
                    context.reports().keepAliveExpired(name.toString());
                    disconnect(Disconnect.KEEP_ALIVE_TIMEOUT, lost());
                }
            } else if (writeTimeout.hasExpired(silence)) {
                // Disconnect the client, because it would otherwise hold messages that other consumers could process.
                context.reports().violation(name, "write timeout: the client stopped reading");
                disconnect(Disconnect.QUOTA_EXCEEDED, lost());
            }
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        end(true, lost());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        context.reports().failed(name, cause);
        boolean left = cause instanceof SocketException && context.loop().nanoTime() - resetGraceEndsNanos < 0;
        end(true, left ? CloseCause.NORMAL : lost());
        ctx.close();
    }
}
