package dev.mqttdq.egress;

import dev.mqttdq.loop.SerialLoop;
import java.util.List;

/**
 * Reconnects a pool one connection at a time after its credentials or certificates have changed. If the new ones do not
 * work, the rotation stops at the first connection and the others keep publishing. Belongs to the pool's loop.
 */
final class CredentialRotation {

    private final List<Connector> connectors;
    private final SerialLoop loop;
    private int position;
    private int generation;

    CredentialRotation(List<Connector> connectors, SerialLoop loop) {
        this.connectors = connectors;
        this.loop = loop;
    }

    /** Supersedes a rotation in progress, and starts with the connection at which that one stopped. */
    void start() {
        generation++;
        rotate(generation, connectors.size(), false);
    }

    /**
     * @param sharedIsRenewed whether this rotation has already replaced the shared connection of
     *     {@code connect_on_demand}
     */
    private void rotate(int rotation, int remaining, boolean sharedIsRenewed) {
        Connector connector = connectors.get(position);
        connector.loop().execute(() -> {
            boolean shares = connector.sharesConnection();
            boolean renewsShared = shares && connector.snapshot().connected();
            Runnable next = () -> loop.execute(() -> advance(rotation, remaining - 1, sharedIsRenewed || renewsShared));
            if (shares && sharedIsRenewed) {
                next.run();
            } else {
                connector.rotateCredentials(next);
            }
        });
    }

    private void advance(int rotation, int remaining, boolean sharedIsRenewed) {
        if (rotation == generation && remaining > 0) {
            position = (position + 1) % connectors.size();
            rotate(rotation, remaining, sharedIsRenewed);
        }
    }
}
