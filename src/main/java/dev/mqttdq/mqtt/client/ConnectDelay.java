package dev.mqttdq.mqtt.client;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Why a {@link SupervisedConnection} does not connect yet, and for how long.
 *
 * @param remaining the time until the next attempt, as far as it is known
 * @param status describes a wait for the budget; null for any other
 * @param cause why the latest attempt of any connection to the remote has failed; null unless the throttle reports it
 */
public record ConnectDelay(
        Reason reason,
        Duration remaining,
        @Nullable String status,
        @Nullable RemoteException cause) {

    /** If several apply, the first one is the reason. */
    public enum Reason {
        /** The {@link ConnectBudget} allows no connect. */
        BUDGET,
        /** The delay of the {@link ClosePolicy} has not passed. */
        BACK_OFF,
        /** A check of the {@link LoginLimit} is running. */
        LOGIN_CHECK,
        /** The remote refuses all connections, and the {@link ConnectThrottle} gives no permit. */
        THROTTLE
    }

    ConnectDelay(Reason reason, Duration remaining) {
        this(reason, remaining, null, null);
    }

    /**
     * Ends the current back-off of all connections to a broker. The budget still applies, and a remote that is still
     * unreachable gets one attempt for all of them. An attempt that is already running does not satisfy the request, so
     * another follows at once if it fails. Thread-safe.
     */
    public static void endBackOff(Network network, BrokerSettings broker) {
        if (!broker.isListener()) {
            network.nextIoThread().watch(broker).requestRetry();
        }
    }
}
