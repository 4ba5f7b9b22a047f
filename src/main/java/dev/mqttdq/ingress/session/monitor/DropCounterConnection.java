package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionEntries;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads a drop counter in a clean session of its own, while the source session is connected. Belongs to that session's
 * loop.
 *
 * <p>A broker may replace client IDs with the user name, and a clean start would then destroy the source session. The
 * first connection is therefore a <i>test</i>: it asks for a persistent session under a new client ID. If the broker
 * reports that session as present, it is the source's, and this class gives up.
 */
final class DropCounterConnection implements ConnectionListener<SubscribingConnection> {

    /**
     * After this many tests during which the source was disconnected, the broker is assumed to treat both as one
     * client. Its takeover can close the source's connection before the test has its CONNACK, but a single network
     * outage looks the same.
     */
    private static final int MAX_INTERRUPTED_TESTS = 2;

    private final BrokerSettings source;
    private final Network network;
    private final DropCounterRequests requests;
    private final SupervisedConnection supervisor;
    private final String clientIdPrefix;
    private String clientId;
    private boolean running;
    private boolean tested;
    private boolean sharesSession;
    private int interruptedTests;
    private boolean cannotConnect;

    /** @param counters is called on the loop */
    DropCounterConnection(
            LocalSubscription subscription, String filter, ClientRuntime runtime, Consumer<InboundPublish> counters) {
        source = subscription.source();
        network = runtime.network();
        // Derive it from the target client ID, because the previous one may be revoked after a handover.
        clientIdPrefix = SessionEntries.clientId(subscription.targetClientId()) + "-sys-";
        clientId = newClientId();
        requests = new DropCounterRequests(List.of(filter), runtime.loop());
        supervisor = SupervisedConnection.subscribing(
                        new ConnectionLog(subscription.bridge() + " (drop counter)", runtime.loop()::nanoTime),
                        runtime.loop(),
                        network.nextIoThread(),
                        () -> ConnectionSettings.ofReceiver(
                                source, clientId, tested ? Duration.ZERO : source.sessionExpiry()),
                        null,
                        ReceiveBudget.unlimited(),
                        new BackOff(network.random()),
                        this,
                        (connection, publishes) -> runtime.loop()
                                .execute(() -> publishes.stream()
                                        .filter(publish -> BrokerDropWatch.watches(publish.topic()))
                                        .forEach(counters)))
                .guardedBy(runtime.lease());
    }

    private String newClientId() {
        return clientIdPrefix + Integer.toHexString(network.random().nextInt());
    }

    /** Whether a second connection is impossible, because the broker would treat it as the source session's own. */
    boolean isImpossible() {
        return sharesSession
                || interruptedTests >= MAX_INTERRUPTED_TESTS
                || source.link().clientid() != null
                || network.allowsOneConnection(source);
    }

    boolean isFailing() {
        return isImpossible() || cannotConnect || requests.areAllDenied();
    }

    void start() {
        if (!running && !isImpossible()) {
            running = true;
            supervisor.start();
        }
    }

    void sourceDisconnected() {
        if (running && !tested) {
            interruptedTests++;
        }
        stop();
    }

    void stop() {
        running = false;
        supervisor.stop();
        forgetTest();
    }

    /**
     * Picks a new client ID if the test is unfinished. That test may have left a session, which the next one would
     * mistake for the source's.
     */
    private void forgetTest() {
        if (!tested) {
            clientId = newClientId();
        }
    }

    @Override
    public void connected(SubscribingConnection connection, Connack connack) {
        cannotConnect = false;
        if (tested) {
            requests.begin(connection, any -> true);
            return;
        }
        sharesSession = connack.sessionPresent();
        tested = true;
        stop();
        // The clean start removes the session of the test.
        start();
    }

    @Override
    public void disconnected(RemoteException reason) {
        cannotConnect = reason.disconnect() == null;
        requests.disconnected(reason);
        forgetTest();
        if (requests.areAllDenied()) {
            stop();
        }
    }
}
