package dev.mqttdq.api;

import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.cluster.owners.BridgeOwners;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerRequests;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.fleet.Claim;
import dev.mqttdq.fleet.Fleet;
import dev.mqttdq.fleet.FleetView;
import dev.mqttdq.fleet.Histories;
import dev.mqttdq.fleet.Report;
import dev.mqttdq.fleet.Site;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.placement.Relays;
import dev.mqttdq.response.Verification;
import dev.mqttdq.status.Completeness;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.disk.file.DiskCatalog;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.traffic.TrafficMonitor;
import dev.mqttdq.verify.Verifier;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Import;

/** The API alone, over {@link FakeBridges}. No stereotype: the service's own component scan must not find it. */
@EnableAutoConfiguration
@ComponentScan({
    "dev.mqttdq.config",
    "dev.mqttdq.api.rest",
    "dev.mqttdq.api.messages",
    "dev.mqttdq.api.device",
    "dev.mqttdq.api.actuator",
    "dev.mqttdq.api.security",
    "dev.mqttdq.api.server"
})
@Import(ApiErrors.class)
class ApiTestApplication {

    static final String PEERS_SECRET = "only among us";

    @Bean
    Catalog catalog() {
        return new DiskCatalog(Path.of("target", "api-tests", UUID.randomUUID().toString()));
    }

    @Bean
    MessageClock messageClock(Catalog catalog) {
        return new MessageClock(InstantSource.system(), System::nanoTime, catalog);
    }

    @Bean
    FakeBridges fakeBridges() {
        return new FakeBridges();
    }

    @Bean
    FakeOperations fakeOperations(FakeBridges bridges) {
        return new FakeOperations(bridges);
    }

    @Bean
    FakeDrain fakeDrain() {
        return new FakeDrain();
    }

    @Bean
    FakeQueues fakeQueues() {
        return new FakeQueues();
    }

    @Bean
    Instances instances() {
        return Instances.ALONE;
    }

    @Bean
    Relays relays(Instances instances, Network network) {
        return new Relays("node", instances, network, System::nanoTime);
    }

    @Bean
    MqttListener mqttListener(MeterRegistry meters) {
        return Listeners.listener(Switch.OFF, 0, meters);
    }

    @Bean
    FakeConfiguration fakeConfiguration() {
        return new FakeConfiguration();
    }

    @Bean
    LocalNode localNode(FakeBridges bridges) {
        return new LocalNode("node-a", bridges, InstantSource.system(), Duration.ofSeconds(5));
    }

    @Bean
    PeerAccess peerAccess() {
        return new PeerAccess(() -> new Secret(PEERS_SECRET), null, "");
    }

    @Bean
    History bridgeHistory(FakeBridges bridges) {
        return Yesterday.of(() -> BridgeSnapshot.samples(bridges.get()));
    }

    @Bean
    History queueHistory() {
        return Yesterday.of(List::of);
    }

    @Bean
    Network network() {
        return new Network();
    }

    @Bean
    LongSupplier nanoTime() {
        return System::nanoTime;
    }

    @Bean
    Verifier verifier() {
        return request -> new Verification(
                request.bridge(),
                request.topic(),
                "fwd/" + request.topic(),
                Verification.Outcome.VERIFIED,
                null,
                request.count(),
                request.count(),
                0,
                0,
                3L,
                5L,
                null);
    }

    @Bean
    PeerClient peerClient(PeerAccess access) {
        return new PeerClient(access);
    }

    @Bean
    PeerRequests peerRequests(FakeConfiguration configuration, PeerClient client) {
        return new PeerRequests(() -> configuration.current().configuration().cluster(), client);
    }

    @Bean
    TrafficMonitor trafficMonitor(FakeOperations bridges) {
        return new TrafficMonitor(bridges::tap, Set::of, System::nanoTime, InstantSource.system());
    }

    @Bean
    Fleet fleet() {
        Instant now = Instant.now();
        long until = now.minus(Duration.ofHours(30)).getEpochSecond();
        Claim claim =
                new Claim(0, until, Completeness.Reason.NEW, Map.of(Completeness.Doubt.QOS0, now.getEpochSecond()));
        Report report = new Report(
                now,
                "0.4.0",
                List.of(new Report.Bridge("up", "disconnected", "refused", 3, 4, 5, 6, 7, 8, claim, null)),
                new Report.Instance("1f0c", null, "9c1d04e7", 1L << 30, now, null, null, null, null, null));
        Histories histories = new Histories(1 << 20);
        histories.addLive("plant-7", report, now);
        FleetView view = new FleetView(
                null,
                List.of(new Site("plant-7", true, now, report, false), new Site("plant-8", false, null, null, false)),
                histories,
                now,
                Map.of(),
                null);
        return new Fleet() {
            @Override
            public Optional<FleetView> view() {
                return Optional.of(view);
            }

            @Override
            public CompletableFuture<Boolean> remove(String site) {
                return CompletableFuture.completedFuture(!site.equals("nobody"));
            }
        };
    }

    @Bean
    BridgeOwners bridgeOwners(FakeOperations bridges, PeerClient client) {
        return new BridgeOwners(Ownership.EXCLUSIVE, bridges, client);
    }
}
