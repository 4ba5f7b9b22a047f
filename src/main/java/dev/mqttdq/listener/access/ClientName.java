package dev.mqttdq.listener.access;

import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a client. Two users with the same client ID are different clients, so no user can take over another's
 * connection. Anonymous clients have their own namespace too.
 *
 * @param username null for an anonymous client
 */
public record ClientName(@Nullable String username, String clientId) {

    /**
     * Whether the client is an mqtt-dq instance with an internal account, such as a peer that connects on behalf of one
     * of its own clients.
     */
    public boolean isInstance() {
        return isInstance(username);
    }

    public static boolean isInstance(@Nullable String username) {
        return username != null && username.startsWith(PeerListenerEndpoint.USERNAMES);
    }

    /** The name for logging. */
    @Override
    public String toString() {
        return username == null ? clientId : username + "/" + clientId;
    }
}
