package dev.mqttdq.listener;

import dev.mqttdq.login.PasswordAuthenticator;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The state shared by all connections.
 *
 * @param clients the authenticated clients, one for each name
 */
record ListenerContext(
        QueueSubscriptions subscriptions,
        Supplier<Access> access,
        PasswordAuthenticator logins,
        ConcurrentMap<ClientName, ClientHandler> clients,
        Admission admission,
        UnsentBytes unsent,
        ListenerReports reports,
        OfflineSubscriptions sessions,
        LocalPublisher publisher,
        Limits limits) {

    /**
     * Closes a connection gracefully after a last packet. An immediate close with unread input would reset the connection and discard that
     * packet. The handler must ignore whatever the client still sends. The connection is closed when the client closes it, or after {@link
     * Limits#farewell}.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // A failure closes the connection, which is handled there.
    void end(Channel channel, MqttMessage last) {
        Future<?> end = channel.eventLoop()
                .schedule(() -> channel.close(), limits.farewell().toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> end.cancel(false));
        channel.writeAndFlush(last).addListener(written -> {
            boolean plain = channel.pipeline().get(SslHandler.class) == null;
            if (written.isSuccess() && plain && channel instanceof DuplexChannel socket) {
                socket.shutdownOutput();
            } else {
                channel.close();
            }
        });
    }
}
