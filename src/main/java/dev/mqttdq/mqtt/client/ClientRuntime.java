package dev.mqttdq.mqtt.client;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Moment;
import java.time.InstantSource;

/**
 * The threads, network and clocks that the sessions of one bridge use.
 *
 * @param loop owns their state
 * @param network serves their connections
 * @param lease proves that this instance owns the bridge, and must be held to connect
 * @param systemClock for times that other machines see; unlike {@code messageClock}, it follows the steps of the system
 *     clock
 */
public record ClientRuntime(
        SerialLoop loop, Network network, InstantSource messageClock, Lease lease, InstantSource systemClock) {

    public ClientRuntime(SerialLoop loop, Network network, InstantSource messageClock, Lease lease) {
        this(loop, network, messageClock, lease, messageClock);
    }

    public ClientRuntime(SerialLoop loop, Network network, InstantSource messageClock) {
        this(loop, network, messageClock, Lease.PERMANENT);
    }

    public Moment now() {
        return Moment.of(network.runId(), loop.nanoTime(), systemClock);
    }

    /** Returns a copy with a {@linkplain SerialLoop#child child} of this loop. */
    public ClientRuntime withChildLoop() {
        return new ClientRuntime(loop.child(), network, messageClock, lease, systemClock);
    }
}
