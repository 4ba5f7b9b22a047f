package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.monitor.BrokerDropWatch;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.retained.RetainedMessages;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.client.ClientRuntime;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * The collaborators of the sessions of one inbound flow.
 *
 * @param deadline supplies the bridge's {@code deadline}, zero for none; it is fixed from the start
 * @param createdNanos the time of the start or reload that created the flow
 * @param primary false for a previous session, which is drained beside the current one. Only the primary session
 *     monitors the broker.
 */
public record SessionContext(
        SessionStore store,
        ClientRuntime runtime,
        ReceiveBudget budget,
        SourceMonitor monitor,
        BrokerDropWatch dropWatch,
        RetainedMessages retained,
        TopicMove move,
        Supplier<Duration> deadline,
        long createdNanos,
        boolean primary) {

    public static SessionContext of(
            LocalSubscription subscription,
            SessionStore store,
            ClientRuntime runtime,
            ReceiveBudget budget,
            SourceMonitor monitor,
            TopicMove move,
            Supplier<Duration> deadline) {
        BrokerDropWatch dropWatch = new BrokerDropWatch(subscription, monitor, store, runtime);
        return new SessionContext(
                store,
                runtime,
                budget,
                monitor,
                dropWatch,
                new RetainedMessages(),
                move,
                deadline,
                runtime.loop().nanoTime(),
                true);
    }

    SessionContext forPreviousSession() {
        return new SessionContext(
                store, runtime, budget.sibling(), monitor, dropWatch, retained, move, deadline, createdNanos, false);
    }
}
