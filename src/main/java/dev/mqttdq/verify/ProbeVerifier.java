package dev.mqttdq.verify;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.UnknownBridgeException;
import dev.mqttdq.cluster.view.ClusterViews;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.validation.PublishAccess;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.transport.TlsClients;
import dev.mqttdq.response.Verification;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.springframework.stereotype.Component;

/** Validates requests and runs a bounded number of probes, one per bridge. */
@Component
final class ProbeVerifier implements Verifier {

    private static final int MAX_PROBES = 3;

    private final MqttDqProperties properties;
    private final BridgeOperations bridges;
    private final ClusterViews cluster;
    private final MqttListener listener;
    private final Flows flows;
    private final TlsClients tls;
    private final Network network;
    private final LongSupplier nanoTime;
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    ProbeVerifier(
            MqttDqProperties properties,
            BridgeOperations bridges,
            ClusterViews cluster,
            MqttListener listener,
            Flows flows,
            TlsClients tls,
            Network network,
            LongSupplier nanoTime) {
        this.properties = properties;
        this.bridges = bridges;
        this.cluster = cluster;
        this.listener = listener;
        this.flows = flows;
        this.tls = tls;
        this.network = network;
        this.nanoTime = nanoTime;
    }

    @Override
    public Verification verify(Request request) {
        Configuration configuration = properties.current();
        BridgeSettings bridge = configuration.bridges().get(request.bridge());
        if (bridge == null || !bridge.enable()) {
            throw new UnknownBridgeException(request.bridge());
        }
        List<Route> routes =
                Route.of(configuration, request.topic(), bridge.source().name());
        Deadline deadline = Deadline.after(request.timeout(), nanoTime);
        if (request.firstHop() && bridge.source().isListener()) {
            throw new IllegalArgumentException(
                    "Bridge %s has no source broker to test: the listener acknowledges only what is on disk"
                            .formatted(bridge.name()));
        }
        if (request.firstHop()) {
            return exclusively(bridge, () -> testFirstHop(bridge, request, deadline));
        }
        Route route = routes.stream()
                .filter(one -> one.bridge().equals(bridge.name()) && one.excludedBy() == null)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "Bridge %s does not forward the topic '%s'. Choose one that matches its filter_topic"
                                .formatted(bridge.name(), Printable.of(request.topic()))));
        if (!route.deliverable()) {
            throw new IllegalArgumentException("Bridge %s cannot deliver the topic '%s': %s. Choose another one"
                    .formatted(bridge.name(), Printable.of(request.topic()), route.problem()));
        }
        if (bridge.unbatch()
                && (request.topic().equals(route.batchTopic())
                        || request.topic().endsWith("/"))) {
            throw new IllegalArgumentException(
                    "Bridge %s unpacks batches. Choose the topic of a message inside one, such as '%s/test'"
                            .formatted(bridge.name(), Printable.of(String.valueOf(route.batchTopic()))));
        }
        // Check separately whether devices can publish to this bridge. The probe would not notice if they cannot,
        // because it uses an internal account, which the listener's users and rules do not restrict.
        Optional<String> obstacle = PublishAccess.obstacle(configuration, bridge);
        if (obstacle.isPresent()) {
            return new Verification(
                    bridge.name(),
                    request.topic(),
                    route.remoteTopic(),
                    Verification.Outcome.FAILED,
                    "No device can publish to this bridge, because " + obstacle.get(),
                    0,
                    0,
                    0,
                    0,
                    null,
                    null,
                    null);
        }
        return exclusively(
                bridge,
                () -> new Probe(
                                bridge,
                                atCurrentServer(listener.sourceOf(bridge)),
                                atCurrentServer(bridge.remote()),
                                route,
                                request,
                                new BridgeProgress(bridge.name(), bridges, cluster),
                                flows,
                                tls,
                                deadline)
                        .run());
    }

    private BrokerSettings atCurrentServer(BrokerSettings broker) {
        return broker.withServer(network.currentServer(broker));
    }

    private Verification testFirstHop(BridgeSettings bridge, Request request, Deadline deadline) {
        Verification result = new FirstHopProbe(bridge, request, network, deadline).run();
        boolean failed = result.outcome() == Verification.Outcome.FAILED;
        bridges.recordFirstHop(bridge, failed ? result.reason() : null);
        return result;
    }

    private Verification exclusively(BridgeSettings bridge, Supplier<Verification> probe) {
        if (!running.add(bridge.name())) {
            throw new BusyException();
        }
        try {
            if (running.size() > MAX_PROBES) {
                throw new BusyException();
            }
            return probe.get();
        } finally {
            running.remove(bridge.name());
        }
    }
}
