package dev.mqttdq.mqtt.client;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.Moment;
import java.time.InstantSource;

/**
 * The threads and clocks that sessions of one bridge run on.
 *
 * @param loop owns their state
 * @param network serves their connections
 * @param lease must be held to connect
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

    /** The same, with a {@linkplain SerialLoop#child child} of its loop. */
    public ClientRuntime withChildLoop() {
        return new ClientRuntime(loop.child(), network, messageClock, lease, systemClock);
    }
}
