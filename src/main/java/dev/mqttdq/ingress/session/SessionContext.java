package dev.mqttdq.ingress.session;

import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionRuntime;

/** The collaborators that the successive sessions of one inbound flow share. */
public record SessionContext(
        SessionStore store,
        SessionRuntime runtime,
        ReceiveBudget budget,
        SourceMonitor monitor,
        BrokerDropWatch dropWatch,
        RetainedMessages retained) {

    public static SessionContext of(
            LocalSubscription subscription,
            SessionStore store,
            SessionRuntime runtime,
            ReceiveBudget budget,
            SourceMonitor monitor) {
        BrokerDropWatch dropWatch = new BrokerDropWatch(subscription, monitor, store.dropBaselines());
        return new SessionContext(store, runtime, budget, monitor, dropWatch, new RetainedMessages());
    }
}
