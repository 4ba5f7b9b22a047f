package dev.mqttdq.mqtt.client;

import dev.mqttdq.loop.EventLoop;
import dev.mqttdq.loop.Lease;
import java.time.InstantSource;

/**
 * The threads and clocks that sessions of one bridge run on.
 *
 * @param loop owns their state
 * @param network serves their connections
 * @param lease must be held to connect
 * @param systemClock for times that other machines see; unlike {@code wallClock}, it follows the steps of the system
 *     clock
 */
public record ClientRuntime(
        EventLoop loop, Network network, InstantSource wallClock, Lease lease, InstantSource systemClock) {

    public ClientRuntime(EventLoop loop, Network network, InstantSource wallClock, Lease lease) {
        this(loop, network, wallClock, lease, wallClock);
    }

    public ClientRuntime(EventLoop loop, Network network, InstantSource wallClock) {
        this(loop, network, wallClock, Lease.PERMANENT);
    }

    /** The same, with a {@linkplain EventLoop#child child} of its loop. */
    public ClientRuntime withChildLoop() {
        return new ClientRuntime(loop.child(), network, wallClock, lease, systemClock);
    }
}
