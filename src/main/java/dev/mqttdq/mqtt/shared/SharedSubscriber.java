package dev.mqttdq.mqtt.shared;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMember;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.connection.BrokerConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.Suback;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber on a {@link SharedConnection}. The {@link SharedSession} routes its messages and orders its
 * acknowledgements.
 */
public final class SharedSubscriber extends ConnectionUser implements SubscribingConnection {

    private record Attachment(BrokerConnection connection, SharedSession session) {}

    final SessionMember member;
    final ReceiveBudget budget;
    final MessageListener messages;
    private final ConnectionListener<SubscribingConnection> listener;
    private volatile @Nullable Attachment attachment;
    private volatile List<String> blockedBy = List.of();
    private volatile boolean sessionInDoubt;

    public SharedSubscriber(
            SharedConnection shared,
            ConnectionSettings settings,
            SessionMember member,
            ReceiveBudget budget,
            ConnectionListener<SubscribingConnection> listener,
            MessageListener messages) {
        super(shared, settings);
        this.member = member;
        this.budget = budget;
        this.listener = listener;
        this.messages = messages;
    }

    /**
     * Also tells the connection to expect a stored session, because a publisher may have begun the attempt without
     * knowing of it.
     */
    @Override
    public void connect() {
        super.connect();
        if (settings.options().has(ConnectionOptions.Feature.EXPECTS_SESSION)) {
            shared.execute(shared::expectSession);
        }
    }

    @Override
    public boolean awaitsSession() {
        return shared.awaitsSession();
    }

    /**
     * The session expiry must match too: a subscriber that ends its session needs a clean start, and one that keeps it
     * needs an expiry.
     */
    @Override
    boolean accepts(ConnectionSettings open) {
        return super.accepts(open) && open.sessionExpiry().equals(settings.sessionExpiry());
    }

    @Override
    void connected(BrokerConnection connection, SharedSession session, Connack connack) {
        if (connack.features().version() != settings.version()
                && !settings.options().has(ConnectionOptions.Feature.VERSION_FALLBACK)) {
            shared.leave(this);
            listener.disconnected(new RemoteException(
                    RemoteException.Reason.REASON_CODE,
                    "the broker does not support MQTT 5, which site and max_hops require"));
            return;
        }
        attachment = new Attachment(connection, session);
        boolean resumed = shared.resumeSession(member.id());
        sessionInDoubt = shared.doubtSession(member.id());
        if (!resumed) {
            messages.sessionCreated();
        }
        listener.connected(this, connack.withSession(resumed));
        session.join(this);
    }

    @Override
    void disconnected(RemoteException reason) {
        attachment = null;
        listener.disconnected(reason);
    }

    @Override
    void left() {
        Attachment last = attachment;
        attachment = null;
        if (last != null) {
            last.session.leave(this);
        }
    }

    private void whileConnected(Consumer<Attachment> task) {
        shared.executeNow(() -> {
            Attachment current = attachment;
            if (current != null) {
                task.accept(current);
            }
        });
    }

    @Override
    public void subscribe(String filter, int identifier, Qos qos, int retainHandling, Consumer<Suback> result) {
        whileConnected(current -> current.connection.subscribe(filter, identifier, qos, retainHandling, result));
    }

    @Override
    public void unsubscribe(List<String> filters, Consumer<@Nullable RemoteException> result) {
        whileConnected(current -> current.session.unsubscribe(this, filters, result));
    }

    @Override
    public void acknowledge(int packetId, Qos qos) {
        whileConnected(current -> current.session.acknowledge(this, packetId));
    }

    @Override
    public void respond(int packetId, int reasonCode) {
        throw new UnsupportedOperationException("a message of a shared session may have other receivers");
    }

    @Override
    public void execute(Runnable task) {
        whileConnected(current -> task.run());
    }

    /** A subscriber that is stopping counts as caught up, because it leaves the remaining messages to its successor. */
    @Override
    public boolean isCaughtUp() {
        Attachment current = attachment;
        return current == null || budget.isShut() || (current.connection.isCaughtUp() && current.session.isCaughtUp());
    }

    @Override
    public boolean isReceiving() {
        Attachment current = attachment;
        return current != null && current.connection.isReceiving();
    }

    @Override
    public void ping(Runnable answered) {
        whileConnected(current -> current.connection.ping(answered));
    }

    @Override
    public long pingResponses() {
        Attachment current = attachment;
        return current == null ? 0 : current.connection.pingResponses();
    }

    @Override
    public boolean isSessionInDoubt() {
        return sessionInDoubt;
    }

    @Override
    public List<String> blockedBy() {
        return blockedBy;
    }

    void setBlockedBy(List<String> bridges) {
        blockedBy = bridges;
    }
}
