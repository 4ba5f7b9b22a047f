package dev.mqttdq.egress;

import java.util.List;
import java.util.function.Consumer;

/**
 * Reconnects a pool one connection at a time after its credentials or certificates have changed. If the new ones do not
 * work, the rotation stops at the first connection and the others keep publishing. Not thread-safe.
 */
final class CredentialRotation {

    private final List<Consumer<Runnable>> reconnectors;
    private int position;
    private int generation;

    /**
     * @param reconnectors each reconnects one connection, and runs its argument on this object's thread when that has
     *     succeeded
     */
    CredentialRotation(List<Consumer<Runnable>> reconnectors) {
        this.reconnectors = reconnectors;
    }

    /** Supersedes a rotation in progress, and starts with the connection at which that one stopped. */
    void start() {
        generation++;
        rotate(generation, reconnectors.size());
    }

    private void rotate(int rotation, int remaining) {
        reconnectors.get(position).accept(() -> {
            if (rotation == generation && remaining > 1) {
                position = (position + 1) % reconnectors.size();
                rotate(rotation, remaining - 1);
            }
        });
    }
}
