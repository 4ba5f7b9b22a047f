package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.mqtt.packet.Login;
import dev.mqttdq.mqtt.packet.RemoteException;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Re-authenticates an open connection when its token file changes (MQTT 5.0 section 4.12.1). Messages keep flowing
 * meanwhile, and the users of a shared connection notice nothing. Belongs to the connection's I/O thread, and ends with
 * its channel.
 */
final class TokenRenewal extends ChannelInboundHandlerAdapter {

    private static final Logger log = LoggerFactory.getLogger(TokenRenewal.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    private final Channel channel;
    private final BrokerSettings broker;
    private final Path file;
    private final Executor blockingTasks;
    private final BooleanSupplier busy;
    private final Consumer<RemoteException> onFailure;

    private Secret accepted;
    private @Nullable Secret lastRead;

    /** The token that awaits the broker's response; null if none does. */
    private @Nullable Secret offered;

    private Duration waited = Duration.ZERO;
    private boolean postponed;

    /** @param busy whether a transfer or backpressure may be delaying the response */
    TokenRenewal(
            Channel channel,
            BrokerSettings broker,
            Secret token,
            Executor blockingTasks,
            BooleanSupplier busy,
            Consumer<RemoteException> onFailure) {
        this.channel = channel;
        this.broker = broker;
        this.file = Objects.requireNonNull(broker.access().authDataFile());
        this.accepted = token;
        this.blockingTasks = blockingTasks;
        this.busy = busy;
        this.onFailure = onFailure;
    }

    /** Call it once the broker has accepted the connection. */
    void schedulePoll() {
        channel.eventLoop().schedule(this::poll, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void poll() {
        if (channel.isActive()) {
            blockingTasks.execute(() -> {
                Secret token = read();
                channel.eventLoop().execute(() -> polled(token));
            });
        }
    }

    private @Nullable Secret read() {
        try {
            return Login.token(file);
        } catch (IOException e) {
            // The file may be in the middle of a replacement. If the failure lasts, the next connection attempt reports
            // it.
            log.debug("Cannot read the token for {}; keeping the current one", broker.displayName(), e);
            return null;
        }
    }

    private void polled(@Nullable Secret token) {
        if (!channel.isActive()) {
            return;
        }
        if (offered != null) {
            waited = busy.getAsBoolean() ? Duration.ZERO : waited.plus(POLL_INTERVAL);
            if (waited.compareTo(broker.connectTimeout()) >= 0) {
                onFailure.accept(new RemoteException(RemoteException.Reason.OTHER, "no response"));
                return;
            }
        } else if (token != null && token.equals(lastRead) && !token.equals(accepted)) {
            // Two polls agree, so the file is not half written.
            offered = token;
            waited = Duration.ZERO;
            channel.writeAndFlush(Packets.reauthenticate(
                    Objects.requireNonNull(broker.access().authMethod()), token));
        }
        lastRead = token;
        schedulePoll();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) {
        if (offered == null
                || !(packet instanceof MqttMessage message)
                || message.fixedHeader().messageType() != MqttMessageType.AUTH) {
            ctx.fireChannelRead(packet);
            return;
        }
        boolean success = Packets.reasonCode(message) == 0;
        if (success) {
            accepted = offered;
            log.debug("Re-authenticated at {}", broker.displayName());
        } else if (!postponed) {
            // Azure IoT Operations reports a temporary failure with "Continue authentication".
            log.warn("The new token was not yet accepted by {}; retrying", broker.displayName());
        }
        postponed = !success;
        offered = null;
    }

    /**
     * Attributes a failure during a re-authentication to the token, so that the messages in flight are not blamed for
     * it.
     */
    RemoteException explain(RemoteException reason) {
        return offered == null ? reason : reason.duringReauthentication();
    }
}
