package dev.mqttdq.mqtt.shared;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MqttConnection;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The handle of one <i>user</i>, which is a publisher or a subscriber, on a {@link SharedConnection}. Like any
 * {@link MqttConnection}, it cannot be used again after that connection has closed.
 */
abstract class ConnectionUser implements MqttConnection {

    final SharedConnection shared;
    /** Used if this user is the one that opens the connection. */
    final ConnectionSettings settings;

    ConnectionUser(SharedConnection shared, ConnectionSettings settings) {
        this.shared = shared;
        this.settings = settings;
    }

    /**
     * Whether a connection with these settings can serve this user. This and the next three methods run on the shared
     * thread.
     */
    boolean accepts(ConnectionSettings open) {
        return open.serves(settings.broker());
    }

    abstract void connected(BrokerConnection connection, SharedSession session, Connack connack);

    abstract void disconnected(RemoteException reason);

    /** The user has left, and the connection may stay open for others. */
    abstract void left();

    @Override
    public ServerAddress server() {
        return Objects.requireNonNullElse(shared.server(), settings.server());
    }

    @Override
    public void connect() {
        shared.execute(() -> shared.join(this));
    }

    @Override
    public CompletableFuture<?> finishExchanges(String why) {
        return CompletableFuture.supplyAsync(() -> shared.finishExchanges(this, why), shared::execute)
                .thenCompose(finished -> finished);
    }

    @Override
    public void disconnect() {
        shared.execute(() -> shared.leave(this));
    }

    @Override
    public void abort() {
        shared.execute(() -> shared.abort(this));
    }
}
