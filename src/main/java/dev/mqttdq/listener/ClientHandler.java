package dev.mqttdq.listener;

import dev.mqttdq.config.value.Secret;
import dev.mqttdq.listener.QueueSubscription.Options;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.connection.Packets;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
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
import io.netty.handler.codec.mqtt.MqttReasonCodes.PubAck;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import io.netty.handler.timeout.IdleState;
import io.netty.handler.timeout.IdleStateEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles an authenticated client until its connection closes. Confined to the connection's event loop, except that {@link #recheck} and
 * {@link #dismiss} may be called from any thread. When the connection closes, for any reason, all its subscriptions end immediately.
 *
 * <p>Memory per client is bounded: messages by its window, and unread responses by {@link Limits#unreadAnswers}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failure closes the connection, which is handled there.
final class ClientHandler extends SimpleChannelInboundHandler<MqttMessage> {

    private static final Logger log = LoggerFactory.getLogger(ClientHandler.class);

    private final Channel channel;
    private final ClientName name;
    private final @Nullable Secret hash;
    private final boolean mqtt5;
    private final ListenerContext context;
    private final DeliveryWindow window;
    private final ClientSubscriptions subscriptions;
    private final @Nullable Map<String, Options> session;
    private final @Nullable OutboundPublish will;
    private final Duration willDelay;
    private volatile Duration sessionExpiry;
    private volatile Map<String, Options> subscribed = Map.of();
    private int unreadAnswers;
    /** Messages that the local broker has not acknowledged yet. */
    private int publishing;

    /** The packet IDs of QoS 2 messages that await the client's PUBREL. */
    private final Set<Integer> received = new HashSet<>();

    private boolean over;

    /**
     * @param session the subscriptions to resume; null for a new session
     */
    ClientHandler(
            Channel channel,
            ClientName name,
            @Nullable Secret hash,
            ConnectRequest request,
            @Nullable Map<String, Options> session,
            ListenerContext context) {
        this.session = session;
        will = request.will();
        willDelay = request.willDelay();
        sessionExpiry = request.sessionExpiry(context.access().get().maxSessionExpiry());
        this.channel = channel;
        this.name = name;
        this.hash = hash;
        this.context = context;
        mqtt5 = request.mqtt5();
        window = new DeliveryWindow(channel, name, request, context);
        subscriptions = new ClientSubscriptions(name, request, window, context);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        log.debug("Queue listener: {} connected from {}", name, channel.remoteAddress());
        ClientHandler old = context.clients().put(name, this);
        if (old != null) {
            // MQTT 5.0 section 3.1.4
            old.dismiss(Disconnect.SESSION_TAKEN_OVER);
        }
        if (name.username() != null) {
            context.logins().connected(name.username());
        }
        // A change since the password check is either active by now, or will find this client in the list.
        checkAccess();
        if (session != null && !over) {
            subscriptions.restore(session);
            subscribed = subscriptions.kept();
        }
    }

    /** The session that a new connection resumes if it takes over from this one; null if there is none. */
    @Nullable
    Map<String, Options> session() {
        return sessionExpiry.isZero() ? null : subscribed;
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
            violated(refused.reason(), String.valueOf(refused.getMessage()));
        } else if (unreadable instanceof TooLongFrameException) {
            violated(Disconnect.PACKET_TOO_LARGE, "packet too large");
        } else {
            violated(Disconnect.MALFORMED_PACKET, "malformed packet");
        }
    }

    private void handle(MqttMessage message) {
        MqttMessageType type = message.fixedHeader().messageType();
        switch (type) {
            case PUBACK -> acknowledged((MqttPubReplyMessageVariableHeader) message.variableHeader());
            case PINGREQ -> answer(MqttMessage.PINGRESP);
            case SUBSCRIBE -> subscribe((MqttSubscribeMessage) message);
            case UNSUBSCRIBE -> unsubscribe((MqttUnsubscribeMessage) message);
            case PUBLISH -> publish((MqttPublishMessage) message);
            case PUBREL -> released(id(message));
            case DISCONNECT -> disconnected(message);
            default -> violated(Disconnect.PROTOCOL_ERROR, "unexpected " + type);
        }
    }

    /** Handles PUBREL, the second half of the QoS 2 flow. In a resumed session, an earlier connection may have sent the PUBREC. */
    private void released(int packetId) {
        if (received.remove(packetId) || session != null) {
            answer(reply(MqttMessageType.PUBCOMP, packetId, PubAck.SUCCESS));
        } else {
            violated(Disconnect.PROTOCOL_ERROR, "unexpected PUBREL");
        }
    }

    private static int id(MqttMessage message) {
        return ((MqttMessageIdVariableHeader) message.variableHeader()).messageId();
    }

    /** Handles DISCONNECT, which discards the will unless the reason code is 4 (MQTT 5.0 section 3.14). */
    private void disconnected(MqttMessage message) {
        boolean withWill = false;
        if (message.variableHeader() instanceof MqttReasonCodeAndPropertiesVariableHeader header) {
            withWill = header.reasonCode() == Disconnect.DISCONNECT_WITH_WILL_MESSAGE.byteValue();
            if (header.properties().getProperty(MqttProperties.SESSION_EXPIRY_INTERVAL)
                    instanceof MqttProperties.IntegerProperty expiry) {
                if (sessionExpiry.isZero() && expiry.value() != 0) {
                    violated(Disconnect.PROTOCOL_ERROR, "DISCONNECT sets a session expiry although CONNECT had none");
                    return;
                }
                long most = context.access().get().maxSessionExpiry().toSeconds();
                sessionExpiry = Duration.ofSeconds(Math.min(most, Integer.toUnsignedLong(expiry.value())));
            }
        }
        end(withWill);
        channel.close();
    }

    private void acknowledged(MqttPubReplyMessageVariableHeader header) {
        byte code = header.reasonCode();
        boolean consumed = code == PubAck.SUCCESS.byteValue() || code == PubAck.NO_MATCHING_SUBSCRIBERS.byteValue();
        window.acknowledged(header.messageId(), consumed);
    }

    private void subscribe(MqttSubscribeMessage message) {
        List<Object> identifiers = new ArrayList<>();
        message.idAndPropertiesVariableHeader()
                .properties()
                .getProperties(MqttProperties.SUBSCRIPTION_IDENTIFIER)
                .forEach(property -> identifiers.add(property.value()));
        List<MqttTopicSubscription> topics = message.payload().topicSubscriptions();
        // Section 3.8.2.1.2 and 3.8.3
        if (topics.isEmpty() || identifiers.size() > 1 || identifiers.contains(0)) {
            violated(Disconnect.PROTOCOL_ERROR, "SUBSCRIBE without topics or with a bad subscription identifier");
            return;
        }
        int identifier = identifiers.isEmpty() ? 0 : (Integer) identifiers.get(0);
        MqttMessage suback = subscriptions.subscribe(message.variableHeader().messageId(), topics, identifier);
        CompletableFuture<?> made = subscriptions.makeMissing();
        if (made.isDone()) {
            subscribed(suback);
        } else {
            made.thenRun(() -> channel.eventLoop().execute(() -> subscribed(suback)));
        }
    }

    private void subscribed(MqttMessage suback) {
        if (!over) {
            answer(suback);
        }
        if (!over) {
            subscribed = subscriptions.kept();
            subscriptions.attachNew();
        }
    }

    private void unsubscribe(MqttUnsubscribeMessage message) {
        List<String> topics = message.payload().topics();
        if (topics.isEmpty()) {
            violated(Disconnect.PROTOCOL_ERROR, "UNSUBSCRIBE without topics");
        } else {
            answer(subscriptions.unsubscribe(message.variableHeader().messageId(), topics));
            subscribed = subscriptions.kept();
        }
    }

    /** Forwards a message to the local broker, and acknowledges it once the broker has. Reading pauses while too many are in flight. */
    private void publish(MqttPublishMessage message) {
        InboundPublish publish = Packets.inbound(message);
        if (!context.access().get().allowsPublishing(name, publish.topic())) {
            refuse(publish);
            return;
        }
        publishing++;
        channel.config().setAutoRead(publishing < context.limits().window());
        context.publisher()
                .publish(
                        new OutboundPublish(
                                publish.topic(),
                                publish.payload(),
                                publish.qos(),
                                publish.retain(),
                                publish.properties()),
                        refusal -> channel.eventLoop().execute(() -> published(publish, refusal)));
    }

    private void published(InboundPublish publish, @Nullable RemoteException refusal) {
        publishing--;
        channel.config().setAutoRead(publishing < context.limits().window());
        if (over || publish.qos() == Qos.AT_MOST_ONCE) {
            return;
        }
        if (refusal != null && !mqtt5) {
            violated(
                    Disconnect.UNSPECIFIED_ERROR,
                    "the local broker did not accept its message: " + refusal.getMessage());
            return;
        }
        if (publish.qos() == Qos.EXACTLY_ONCE && refusal == null) {
            received.add(publish.packetId());
        }
        answer(publish, refusal == null ? PubAck.SUCCESS : PubAck.UNSPECIFIED_ERROR);
    }

    private void answer(InboundPublish publish, PubAck code) {
        MqttMessageType type = publish.qos() == Qos.EXACTLY_ONCE ? MqttMessageType.PUBREC : MqttMessageType.PUBACK;
        answer(reply(type, publish.packetId(), code));
    }

    private static MqttMessage reply(MqttMessageType type, int packetId, PubAck code) {
        return new MqttMessage(
                new MqttFixedHeader(type, false, MqttQoS.AT_MOST_ONCE, false, 0),
                new MqttPubReplyMessageVariableHeader(packetId, code.byteValue(), MqttProperties.NO_PROPERTIES));
    }

    /** Rejects a publish: with a reason code in MQTT 5, and silently at QoS 0. MQTT 3.1.1 section 3.3.5 can only close the connection. */
    private void refuse(InboundPublish publish) {
        if (!mqtt5) {
            violated(Disconnect.NOT_AUTHORIZED, "PUBLISH denied by the ACL rules");
        } else if (publish.qos() != Qos.AT_MOST_ONCE) {
            answer(publish, PubAck.NOT_AUTHORIZED);
        }
    }

    private void answer(MqttMessage message) {
        unreadAnswers++;
        if (unreadAnswers > context.limits().unreadAnswers()) {
            violated(Disconnect.QUOTA_EXCEEDED, "too many unread responses");
            return;
        }
        channel.writeAndFlush(message).addListener(written -> unreadAnswers--);
    }

    /** Closes the connection if the client is no longer authorized after a change of users or rules. */
    void recheck() {
        channel.eventLoop().execute(this::checkAccess);
    }

    private void checkAccess() {
        Access access = context.access().get();
        if (!over && !(access.stillAdmits(name, hash) && subscriptions.areAllowed(access))) {
            disconnect(Disconnect.NOT_AUTHORIZED);
        }
    }

    /** Closes the connection for a server-side reason. */
    void dismiss(Disconnect reason) {
        channel.eventLoop().execute(() -> disconnect(reason));
    }

    private void violated(Disconnect reason, String what) {
        context.reports().violation(name, what);
        disconnect(reason);
    }

    private void disconnect(Disconnect reason) {
        if (over) {
            return;
        }
        end(true);
        log.debug("Queue listener: disconnected {}: {}", name, reason);
        if (mqtt5) {
            context.end(
                    channel,
                    MqttMessageBuilders.disconnect()
                            .reasonCode(reason.byteValue())
                            .build());
        } else {
            // Before MQTT 5, a server cannot send a reason.
            channel.close();
        }
    }

    /**
     * @param withWill whether to publish the will, because there was no normal DISCONNECT
     */
    private void end(boolean withWill) {
        if (!over) {
            over = true;
            if (context.clients().remove(name, this)) {
                context.sessions().keep(name, subscriptions.kept(), sessionExpiry);
            }
            if (withWill && will != null && context.access().get().allowsPublishing(name, will.topic())) {
                // A reconnect in time cancels the will, and the end of the session shortens its delay (3.1.3.2.2).
                Duration delay = willDelay.compareTo(sessionExpiry) < 0 ? willDelay : sessionExpiry;
                channel.eventLoop().schedule(() -> publish(will, delay), delay.toMillis(), TimeUnit.MILLISECONDS);
            }
            if (name.username() != null) {
                context.logins().disconnected(name.username());
            }
            subscriptions.endAll();
        }
    }

    private void publish(OutboundPublish last, Duration delay) {
        if (delay.isZero() || !context.clients().containsKey(name)) {
            context.publisher().publish(last, refusal -> {
                if (refusal != null) {
                    log.warn("Queue listener: cannot publish the will of {}: {}", name, refusal.getMessage());
                }
            });
        }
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
                disconnect(Disconnect.KEEP_ALIVE_TIMEOUT);
            } else if (channel.bytesBeforeUnwritable() < context.limits().unsentBytes()) {
                // It would hold messages that other consumers could process.
                violated(Disconnect.QUOTA_EXCEEDED, "write timeout: the client stopped reading");
            }
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        end(true);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        context.reports().failed(name, cause);
        end(true);
        ctx.close();
    }
}
