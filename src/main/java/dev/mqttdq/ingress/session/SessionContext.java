package dev.mqttdq.ingress.session;

import dev.mqttdq.ingress.session.monitor.BrokerDropWatch;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.client.ClientRuntime;

/** The collaborators that the successive sessions of one inbound flow share. */
public record SessionContext(
        SessionStore store,
        ClientRuntime runtime,
        ReceiveBudget budget,
        SourceMonitor monitor,
        BrokerDropWatch dropWatch,
        RetainedMessages retained,
        TopicMove move) {

    public static SessionContext of(
            LocalSubscription subscription,
            SessionStore store,
            ClientRuntime runtime,
            ReceiveBudget budget,
            SourceMonitor monitor,
            TopicMove move) {
        BrokerDropWatch dropWatch = new BrokerDropWatch(subscription, monitor, store.dropBaselines(), runtime);
        return new SessionContext(store, runtime, budget, monitor, dropWatch, new RetainedMessages(), move);
    }
}
