package dev.mqttdq.config.settings;

import dev.mqttdq.config.value.Secret;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Pattern;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * Cluster mode: several instances share the messages.
 *
 * @param enabled Whether this instance is part of a cluster and uses shared subscriptions.
 * @param peers REST API address ({@code host:port}) of every instance, including this one. It must be the same on all
 *     instances.
 * @param secret Shared secret that authenticates peers. It grants access to status and message queues. A cluster
 *     requires it.
 * @param timeout Timeout for responses from peers, in milliseconds.
 * @param shareGroup Group name of the shared subscriptions.
 */
public record ClusterSettings(
        @DefaultValue("false") boolean enabled,
        @DefaultValue List<ServerAddress> peers,
        @DefaultValue("") Secret secret,
        @Name("timeout_ms") @DefaultValue("5000") @Min(1) Duration timeout,

        @DefaultValue("mqtt-dq")
        @Pattern(regexp = "[^/+#]+", message = "must be a share name: not empty, without '/', '+' and '#'")
        String shareGroup) {

    public ClusterSettings withFirstPeerOnly() {
        return new ClusterSettings(enabled, peers.stream().limit(1).toList(), secret, timeout, shareGroup);
    }

    public ClusterSettings withPeers(List<ServerAddress> found) {
        return new ClusterSettings(!found.isEmpty(), found, secret, timeout, shareGroup);
    }
}
