package dev.mqttdq.bridge.retained;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.egress.feed.SendGate;
import dev.mqttdq.ingress.IngressAdapter;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.IngressState.Presence;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The source sessions of the running bridges. A bridge waits with sending to a broker until the bridges that subscribe
 * there are ready, so that a queued request is not sent before its reply can be received. Thread-safe.
 */
public final class RunningSources {

    private final Supplier<Configuration> configuration;
    private final Predicate<BridgeSettings> isLocal;
    private final Map<String, IngressAdapter> byBridge = new ConcurrentHashMap<>();

    private final Map<String, RetainedRestore> restores = new ConcurrentHashMap<>();

    /**
     * @param isLocal whether a bridge runs on this instance. One that runs elsewhere is not waited for, because its
     *     persistent session keeps the replies.
     */
    public RunningSources(Supplier<Configuration> configuration, Predicate<BridgeSettings> isLocal) {
        this.isLocal = isLocal;
        this.configuration = configuration;
    }

    /** The active configuration. */
    public Configuration configuration() {
        return configuration.get();
    }

    public void add(String bridge, IngressAdapter ingress) {
        byBridge.put(bridge, ingress);
    }

    public void remove(String bridge, IngressAdapter ingress) {
        byBridge.remove(bridge, ingress);
    }

    public void add(String bridge, RetainedRestore restore) {
        restores.put(bridge, restore);
    }

    public void remove(String bridge, RetainedRestore restore) {
        restores.remove(bridge, restore);
    }

    @Nullable
    RetainedRestore restoreOf(String bridge) {
        return restores.get(bridge);
    }

    TwoWayBridges oppositeOf(BridgeSettings bridge) {
        String site = bridge.site();
        if (site == null) {
            return TwoWayBridges.NONE;
        }
        return TwoWayBridges.of(
                bridge,
                configuration.get().bridges().values().stream()
                        .filter(other -> other.enable() && site.equals(other.site()))
                        .filter(other ->
                                other.source().key().equals(bridge.remote().key()))
                        .filter(isLocal)
                        .toList());
    }

    public SendGate gateTo(BrokerSettings remote) {
        return new SendGate() {
            @Override
            public boolean isOpen() {
                return subscribersAt(remote)
                        .map(byBridge::get)
                        .allMatch(ingress -> ingress != null && (ingress.waitsForBudget() || isReady(ingress.state())));
            }

            @Override
            public void remoteIsReachable() {
                subscribersAt(remote)
                        .map(byBridge::get)
                        .filter(Objects::nonNull)
                        .forEach(IngressAdapter::brokerIsReachable);
            }
        };
    }

    private Stream<String> subscribersAt(BrokerSettings broker) {
        String key = broker.key();
        return configuration.get().bridges().values().stream()
                .filter(bridge -> bridge.enable() && bridge.source().key().equals(key))
                .filter(isLocal)
                .map(BridgeSettings::name);
    }

    /**
     * Whether there is no reason to wait for this session: it is subscribed, or its subscription was refused or is
     * being drained, in which case waiting would not help.
     */
    private static boolean isReady(IngressState state) {
        return state.subscribed()
                || state.presence() != Presence.STAYING
                || (state.connected() && state.problem() != null);
    }
}
