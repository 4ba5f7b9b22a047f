package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.ConnectionObserver;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Charges one connection to its {@link ConnectBudget}, and detects a {@link Ban}. Belongs to its I/O thread. */
final class BudgetObserver implements ConnectionObserver {

    private final BrokerSettings broker;
    private final ConnectBudget budget;
    private final Ban ban;
    private final Consumer<BrokerSettings> onBan;
    private final LongSupplier nanoTime;

    /** Whether the connection has started, because it can be closed without that. */
    private boolean open;

    /** Whether a CONNECT may be in transit that the budget has reserved, but not counted. */
    private boolean uncharged;

    BudgetObserver(
            BrokerSettings broker,
            ConnectBudget budget,
            Ban ban,
            Consumer<BrokerSettings> onBan,
            LongSupplier nanoTime) {
        this.broker = broker;
        this.budget = budget;
        this.ban = ban;
        this.onBan = onBan;
        this.nanoTime = nanoTime;
    }

    @Override
    public void connecting(MqttConnection connection, ConnectionSettings settings) {
        open = true;
        budget.opening();
    }

    @Override
    public Duration untilAllowed(MqttConnection connection, boolean reopening) {
        long now = nanoTime.getAsLong();
        if (reopening) {
            budget.count(now);
        }
        release();
        Duration wait = budget.reserve(broker, now);
        uncharged = wait.isZero();
        return wait;
    }

    @Override
    public void accepted(MqttConnection connection, String clientId) {
        charge(true);
        ban.accepted(budget);
    }

    @Override
    public void attemptFailed(MqttConnection connection, RemoteException reason, int sockets) {
        long now = nanoTime.getAsLong();
        if (ban.refused(budget, budget.recentConnectsIfAccepted(now), reason, now)) {
            onBan.accept(broker);
        }
        if (reason.refusesCredentials()) {
            budget.loginRefused();
        }
        if (reason.isNotListening()) {
            release();
        }
        charge(false);
    }

    @Override
    public void lost(MqttConnection connection, Disconnect facts) {
        budget.lost();
    }

    @Override
    public void closed(MqttConnection connection) {
        if (open) {
            open = false;
            charge(false);
            budget.closed();
        }
    }

    private void charge(boolean accepted) {
        if (uncharged) {
            budget.charge(broker, accepted, nanoTime.getAsLong());
            release();
        }
    }

    private void release() {
        if (uncharged) {
            uncharged = false;
            budget.release();
        }
    }
}
