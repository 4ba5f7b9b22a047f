package dev.mqttdq.simulation;

import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Queueing;
import dev.mqttdq.simulation.ModelBroker.Session;
import java.time.Duration;

/**
 * NATS with several filters in a session: a message that finds the window full is retried after {@code ack_wait}. New
 * messages overtake it meanwhile, and UNSUBSCRIBE discards it.
 */
record NatsPolicy(ModelBroker broker, Scheduler scheduler) implements BrokerPolicy {

    private static final int MAX_ACK_PENDING = 1_024;
    private static final Duration ACK_WAIT = Duration.ofSeconds(30);

    static void addTo(ScriptedBroker broker, Scheduler scheduler) {
        broker.supportsV5 = false;
        broker.maxInflight = MAX_ACK_PENDING;
        broker.model.queueing.add(Queueing.DISCARDS_ON_UNSUBSCRIBE);
        broker.model.policies.add(new NatsPolicy(broker.model, scheduler));
    }

    @Override
    public boolean queues(Session session, Outgoing message) {
        if (session.inflight.size() + session.queued.size() < MAX_ACK_PENDING) {
            return true;
        }
        retryLater(session, message);
        return false;
    }

    /** The timer goes on while the client is away, so a reconnect may fall into a pause. */
    private void retryLater(Session session, Outgoing message) {
        scheduler.after(ACK_WAIT, () -> {
            if (session.connection == null) {
                retryLater(session, message);
            } else if (session.subscriptions.containsKey(message.subscription().filter())) {
                broker.queue(session, message);
            }
        });
    }
}
