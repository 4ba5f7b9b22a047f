package dev.mqttdq.egress.flow;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import java.util.HashMap;
import java.util.Map;

/** The links of this instance, one per remote. Thread-safe. */
public final class RemoteLinks {

    private final Map<String, RemoteLink> byRemote = new HashMap<>();

    /** Adds one connection of a bridge to the link of its remote, until {@link LinkShare#close}. */
    public synchronized LinkShare join(BridgeSettings bridge) {
        byRemote.values().removeIf(RemoteLink::isUnused);
        BrokerSettings remote = bridge.remote();
        RemoteLink link = byRemote.computeIfAbsent(
                remote.key() + " " + remote.server() + " " + remote.link().maxBytesPerSecond() + " "
                        + remote.maxRetainedRate(),
                key -> new RemoteLink(remote.link().maxBytesPerSecond(), remote.maxRetainedRate()));
        return new LinkShare(
                link,
                bridge.priority(),
                bridge.hasAutoWindow() || bridge.batch().isEnabled());
    }
}
