package dev.mqttdq.listener;

import dev.mqttdq.listener.publish.PublishBudget;
import dev.mqttdq.listener.publish.Routing;
import dev.mqttdq.listener.publish.SharedBatches;
import dev.mqttdq.login.PasswordAuthenticator;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.ssl.SslHandler;
import java.time.InstantSource;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;

/**
 * The state shared by all connections.
 *
 * @param loop the listener's thread, which owns all connections and sessions
 */
record ListenerContext(
        QueueSubscriptions subscriptions,
        Supplier<Access> access,
        PasswordAuthenticator logins,

        Admission admission,
        UnsentBytes unsent,
        ListenerReports reports,
        Sessions sessions,
        Routing routing,
        SharedBatches batches,
        PublishBudget budget,
        TaskLoop loop,
        InstantSource clock,
        Limits limits) {

    /** @param publishBytes the memory for all published messages that are not stored yet */
    static ListenerContext of(
            QueueSubscriptions subscriptions,
            Supplier<Access> access,
            QueueListener.Environment environment,
            TaskLoop loop,
            RandomGenerator random,
            long publishBytes) {
        Limits limits = environment.limits();
        ListenerReports reports = new ListenerReports(environment.meters(), environment.nanoTime());
        return new ListenerContext(
                subscriptions,
                access,
                new PasswordAuthenticator(
                        "queue-listener-login",
                        PasswordEncoderFactories.createDelegatingPasswordEncoder(),
                        environment.nanoTime(),
                        limits.refusalDelay()),
                new Admission(limits, reports, environment.meters()),
                new UnsentBytes(limits.allUnsentBytes()),
                reports,
                new Sessions(limits.connections(), random),
                environment.routing(),
                new SharedBatches(loop),
                new PublishBudget(publishBytes, limits.packetBytes()),
                loop,
                InstantSource.system(),
                limits);
    }

    int maxPacketBytes() {
        return Math.max(limits.packetBytes(), routing.maxPacketBytes());
    }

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
