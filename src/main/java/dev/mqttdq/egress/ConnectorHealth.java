package dev.mqttdq.egress;

import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.egress.feed.DeliveryProblem.Cause;
import dev.mqttdq.egress.feed.Hold;
import dev.mqttdq.egress.send.Sender;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Derives the status of a connector from its connects and disconnects. Belongs to the connector's loop. */
final class ConnectorHealth {

    private final int index;
    private final SupervisedConnection supervisor;
    private final Sender<?> sender;
    private @Nullable DeliveryProblem connectionProblem =
            new DeliveryProblem(Cause.NOT_CONNECTED_YET, "not connected yet");
    private @Nullable String server;
    private long connections;
    /**
     * True while the connector switches between the shared connection and its own. That counts neither as an outage nor
     * as a reconnect.
     */
    private boolean moving;

    ConnectorHealth(int index, SupervisedConnection supervisor, Sender<?> sender) {
        this.index = index;
        this.supervisor = supervisor;
        this.sender = sender;
    }

    void cannotConnect(String reason) {
        connectionProblem = new DeliveryProblem(Cause.DISCONNECTED, reason);
    }

    void beginMove() {
        moving = true;
    }

    /**
     * Records a connect. Returns whether it only completes a switch between the shared connection and the connector's
     * own, to the same server.
     */
    boolean connected(String server) {
        boolean moved = moving && server.equals(this.server);
        this.server = server;

        connectionProblem = null;
        if (!moved) {
            connections++;
        }
        moving = false;
        return moved;
    }

    void disconnected(RemoteException reason) {
        Cause cause = Cause.DISCONNECTED;
        if (reason.refusesCredentials()) {
            cause = Cause.CREDENTIALS_REFUSED;
        } else if (reason.isUntrustedCertificate()) {
            cause = Cause.CERTIFICATE_UNTRUSTED;
        }
        connectionProblem = new DeliveryProblem(cause, supervisor.describe(reason));
        moving = false;
    }

    /** Explains repeated disconnects; null if there is no explanation. */
    @Nullable
    DeliveryProblem diagnosis() {
        String conflict = supervisor.clientIdConflict();
        return conflict != null ? new DeliveryProblem(Cause.CLIENT_ID_CONFLICT, conflict) : sender.closeProblem();
    }

    @Nullable
    DeliveryProblem problem() {
        DeliveryProblem problem = cause();
        String wait = supervisor.budgetWait();
        return problem == null || wait == null
                ? problem
                : new DeliveryProblem(problem.cause(), problem.text() + "; " + wait);
    }

    private @Nullable DeliveryProblem cause() {
        DeliveryProblem diagnosis = diagnosis();
        if (diagnosis == null) {
            return connectionProblem != null ? connectionProblem : sender.problem();
        }
        return connectionProblem == null
                ? diagnosis
                : new DeliveryProblem(diagnosis.cause(), connectionProblem.text() + "; " + diagnosis.text());
    }

    ConnectorSnapshot snapshot(boolean hasConnection, long backlog, long inflight) {
        boolean connected = hasConnection || moving;
        DeliveryProblem problem = problem();
        Set<Hold> holds = sender.holds();
        return new ConnectorSnapshot(
                index,
                connected ? ConnectorSnapshot.Status.CONNECTED : ConnectorSnapshot.Status.DISCONNECTED,
                backlog,
                inflight,
                Math.max(0, connections - 1),
                problem == null ? null : problem.text(),
                connected ? server : null,
                holds.isEmpty() ? List.of() : holds.stream().map(Hold::label).toList(),
                problem == null ? Cause.OTHER : problem.cause());
    }
}
