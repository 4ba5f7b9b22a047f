package dev.mqttdq.mqtt.shared;

import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishExchange;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.connection.PublishWindow;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.Disconnect;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A publisher on a {@link SharedConnection}. It receives its results on its own thread. */
public final class SharedPublisher extends ConnectionUser implements PublishingConnection {

    private final PublishWindow.Sender sender = new PublishWindow.Sender();
    private final Executor ownThread;
    private final ConnectionListener<PublishingConnection> listener;
    private volatile @Nullable BrokerConnection connection;
    private long bytesSent;

    public SharedPublisher(
            SharedConnection shared,
            ConnectionSettings settings,
            Executor ownThread,
            ConnectionListener<PublishingConnection> listener) {
        super(shared, settings);
        this.ownThread = ownThread;
        this.listener = listener;
    }

    @Override
    void connected(BrokerConnection accepted, SharedSession session, Connack connack) {
        connection = accepted;
        // The session is not this publisher's own, so it has no exchanges to resume there.
        Connack limits = connack.withoutSession();
        // A persistent session may still hold packet IDs, and the broker would discard a new QoS 2 message that reuses
        // one.
        listener.connected(this, session.isPersistent() ? limits.withoutQos2() : limits);
    }

    @Override
    void disconnected(RemoteException reason) {
        connection = null;
        Disconnect facts = reason.disconnect();
        listener.disconnected(facts == null ? reason : reason.with(facts.withOwnPublishes(sender.inflight())));
    }

    @Override
    void left() {
        BrokerConnection last = connection;
        connection = null;
        if (last != null) {
            last.withdraw(sender);
        }
    }

    @Override
    public void publish(
            OutboundPublish publish,
            PublishExchange exchange,
            boolean alone,
            Consumer<@Nullable RemoteException> result) {
        bytesSent += publish.packetSize();
        whileConnected(current -> current.window()
                .publish(
                        sender,
                        publish,
                        exchange.reportingOn(ownThread),
                        alone,
                        failure -> ownThread.execute(() -> result.accept(failure))));
    }

    @Override
    public void listen(String topic, Consumer<byte[]> replies, Consumer<Suback> result) {
        whileConnected(current -> current.listen(
                sender,
                topic,
                payload -> ownThread.execute(() -> replies.accept(payload)),
                suback -> ownThread.execute(() -> result.accept(suback))));
    }

    @Override
    public void confirmQos0() {
        whileConnected(BrokerConnection::confirmQos0);
    }

    @Override
    public boolean canConfirmQos0() {
        BrokerConnection current = connection;
        return current == null || current.canConfirmQos0();
    }

    private void whileConnected(Consumer<BrokerConnection> task) {
        shared.execute(() -> {
            BrokerConnection current = connection;
            if (current != null) {
                task.accept(current);
            }
        });
    }

    @Override
    public boolean isTransferring() {
        BrokerConnection current = connection;
        return current != null && current.isTransferring();
    }

    @Override
    public boolean isRateLimited() {
        BrokerConnection current = connection;
        return current != null && current.isRateLimited();
    }

    @Override
    public long bytesSent() {
        return bytesSent;
    }
}
