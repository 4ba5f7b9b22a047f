package dev.mqttdq.listener;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.consume.ConsumerContext;
import dev.mqttdq.listener.consume.MissingSubscriptions;
import dev.mqttdq.listener.publish.BrokerRetry;
import dev.mqttdq.listener.publish.PublishBudget;
import dev.mqttdq.listener.publish.Routing;
import dev.mqttdq.listener.publish.SharedBatches;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.listener.transport.ClientCertificates;
import dev.mqttdq.listener.transport.ConnectionLimit;
import dev.mqttdq.listener.transport.ExpiringDevices;
import dev.mqttdq.listener.transport.IncompletePackets;
import dev.mqttdq.login.PasswordAuthenticator;
import dev.mqttdq.loop.TaskLoop;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The state shared by all connections.
 *
 * @param loop the listener's thread, which owns all connections and sessions
 */
record ListenerContext(
        ConsumerContext consumers,
        Supplier<AccessControl> access,
        PasswordAuthenticator logins,
        ClientCertificates certificates,
        ExpiringDevices expiring,
        ConnectionLimit connectionLimit,
        Admission admission,
        IncompletePackets incomplete,
        ClientReports reports,
        MissingSubscriptions missingSubscriptions,
        Sessions sessions,
        StoredSessions storedSessions,
        PublisherGate publishers,
        Routing routing,
        SharedBatches batches,
        BrokerRetry brokerRetry,
        PublishBudget budget,
        TaskLoop loop,

        Limits limits) {

    /** Applies a change of the users, the rules or the queues to all connections. Thread-safe. */
    void refreshClients() {
        loop.execute(() -> {
            List<MessageQueueSettings> queues = consumers.subscriptions().groupedQueues();
            sessions.forEachConnection(client -> client.refresh(queues));
            reports().rulesChanged(access().get());
        });
    }

    int maxPacketBytes() {
        return Math.max(limits.packetBytes(), routing.maxPacketBytes());
    }

    /**
     * Closes a connection gracefully after a last packet. An immediate close with unread input would reset the
     * connection and discard that packet. The handler must ignore whatever the client still sends. The connection is
     * closed when the client closes it, or after {@link Limits#closeTimeout}.
     */
    void end(Channel channel, Object last) {
        Future<?> end = channel.eventLoop()
                .schedule(() -> channel.close(), limits.closeTimeout().toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> end.cancel(false));
        channel.writeAndFlush(last).addListener(written -> {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            if (written.isSuccess() && tls != null) {
                tls.closeOutbound();
            } else if (written.isSuccess() && channel instanceof DuplexChannel socket) {
                socket.shutdownOutput();
            } else {
                channel.close();
            }
        });
    }
}
