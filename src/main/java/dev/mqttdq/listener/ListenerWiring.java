package dev.mqttdq.listener;

import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.consume.ConsumerContext;
import dev.mqttdq.listener.consume.MissingSubscriptions;
import dev.mqttdq.listener.consume.UnsentBytes;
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
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import java.time.InstantSource;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;

/** Creates and connects the parts that all connections of a listener share. */
final class ListenerWiring {

    private ListenerWiring() {}

    /** @param publishBytes the memory for all published messages that are not stored yet */
    static ListenerContext createContext(
            QueueSubscriptions subscriptions,
            Supplier<AccessControl> access,
            MqttListener.Environment environment,
            TaskLoop loop,
            RandomGenerator random,
            long publishBytes) {
        Limits limits = environment.limits();
        Routing routing = environment.routing();
        ClientReports reports =
                new ClientReports(routing.sources().problems(), environment.meters(), environment.nanoTime());
        PasswordAuthenticator logins = new PasswordAuthenticator(
                "queue-listener-login",
                PasswordEncoderFactories.createDelegatingPasswordEncoder(),
                environment.nanoTime(),
                limits.refusalDelay());
        ConnectionLimit connectionLimit =
                new ConnectionLimit(() -> access.get().settings(), environment.resources(), environment.nanoTime());
        IncompletePackets incomplete = new IncompletePackets(
                connectionLimit.incompleteBytes(limits.packetBytes()),
                channel -> reports.violation(channel.remoteAddress(), connectionLimit.evicted()));
        StoredSessions storedSessions = new StoredSessions(loop, connectionLimit::sessions);
        Sessions sessions = new Sessions(connectionLimit::sessions, storedSessions, random);
        PublishBudget budget = new PublishBudget(publishBytes, limits.packetBytes());
        PublisherGate publishers = new PublisherGate(sessions, access, routing, budget, loop);
        routing.sources().beforeDrain(publishers::closeForDrain);
        ConsumerContext consumers = new ConsumerContext(
                subscriptions, access, new UnsentBytes(limits.allUnsentBytes()), reports, loop, limits);
        return new ListenerContext(
                consumers,
                access,
                logins,
                new ClientCertificates(),
                new ExpiringDevices(InstantSource.system(), connectionLimit::sessions),
                connectionLimit,
                new Admission(limits, connectionLimit, reports, environment.meters(), logins::backlog),
                incomplete,
                reports,
                new MissingSubscriptions(subscriptions, reports, loop, random),
                sessions,
                storedSessions,
                publishers,
                routing,
                new SharedBatches(loop),
                new BrokerRetry(loop),
                budget,
                loop,
                limits);
    }
}
