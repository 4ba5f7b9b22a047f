package dev.mqttdq.cluster;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.cluster.kubernetes.Membership;
import dev.mqttdq.cluster.kubernetes.StatefulSetMembership;
import dev.mqttdq.cluster.owners.BridgeOwners;
import dev.mqttdq.cluster.owners.QueuePeers;
import dev.mqttdq.cluster.owners.RemoteQueues;
import dev.mqttdq.cluster.owners.SharedQueuePeers;
import dev.mqttdq.cluster.view.ClusterViews;
import dev.mqttdq.cluster.view.DiscoveredPeers;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerRequests;
import dev.mqttdq.cluster.view.PeerViews;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.Ownership;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.InstantSource;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerSslBundle;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;

/** Wires this instance and the view over all. */
@Configuration(proxyBeanMethods = false)
class ClusterConfiguration {

    private static final String KUBERNETES_DISCOVERY = "org.springframework.cloud.kubernetes.fabric8.discovery.";

    @Bean
    LocalNode localNode(MqttDqProperties properties, BridgeOperations bridges, Engine engine) {
        dev.mqttdq.config.Configuration configuration = properties.current();
        return new LocalNode(
                        configuration.nodeName(),
                        bridges::bridges,
                        InstantSource.system(),
                        configuration.cluster().timeout())
                .reporting(engine);
    }

    @Bean
    PeerAccess peerAccess(ServerProperties server, SslBundles bundles, MqttDqProperties properties) {
        Ssl ssl = server.getSsl();
        return new PeerAccess(
                () -> properties.getCluster().secret(),
                // Peers' certificates are verified with the trust store of this instance's own server.
                Ssl.isEnabled(ssl) ? WebServerSslBundle.get(ssl, bundles).createSslContext() : null,
                Objects.requireNonNullElse(server.getServlet().getContextPath(), ""));
    }

    @Bean
    PeerClient peerClient(PeerAccess access) {
        return new PeerClient(access);
    }

    /**
     * Keeps the discovery client for Kubernetes from asking the API while the service starts, which would end the start
     * where the API refuses. It is made when peers are first looked for, and that is tried again each time.
     */
    @Bean
    static BeanFactoryPostProcessor discoveryPostponement() {
        return factory -> {
            for (String name : factory.getBeanDefinitionNames()) {
                BeanDefinition definition = factory.getBeanDefinition(name);
                if (String.valueOf(definition.getFactoryBeanName()).startsWith(KUBERNETES_DISCOVERY)) {
                    definition.setLazyInit(true);
                }
            }
            // Those made of others.
            for (String name : factory.getBeanNamesForType(DiscoveryClient.class, true, false)) {
                factory.getBeanDefinition(name).setLazyInit(true);
            }
        };
    }

    @Bean
    DiscoveredPeers discoveredPeers(
            ObjectProvider<DiscoveryClient> clients, @Value("${spring.application.name}") String service) {
        return new DiscoveredPeers(clients::getIfAvailable, service);
    }

    /** Creates the bean that knows whether this instance is being removed. */
    @Bean
    Membership membership(
            ObjectProvider<KubernetesClient> kubernetes, Environment environment, MqttDqProperties properties) {
        KubernetesClient client = CloudPlatform.KUBERNETES.isActive(environment) ? kubernetes.getIfAvailable() : null;
        if (client == null) {
            return () -> Membership.Outlook.stays("not in Kubernetes, so a scale-down cannot be detected");
        }
        String pod = environment.getProperty("HOSTNAME", properties.getNodeName());
        return new StatefulSetMembership(client, pod);
    }

    @Bean
    PeerRequests peerRequests(MqttDqProperties properties, DiscoveredPeers discovered, PeerClient client) {
        return new PeerRequests(properties::getCluster, discovered::addresses, client);
    }

    @Bean
    BridgeOwners bridgeOwners(Engine engine, BridgeOperations bridges, PeerClient client) {
        return new BridgeOwners(engine.ownership(), bridges, client);
    }

    @Bean
    RemoteQueues queuePeers(
            LocalNode self,
            MqttDqProperties properties,
            PeerClient client,
            Engine engine,
            QueueRegistry registry,
            LongSupplier nanoTime) {
        Supplier<ClusterSettings> settings = properties::getCluster;
        RemoteQueues peers = engine.ownership().isShared()
                ? new SharedQueuePeers(self, settings, client, engine, registry, nanoTime)
                : new QueuePeers(self, settings, client, nanoTime);
        properties.addListener((before, after, diff) -> peers.refresh());
        return peers;
    }

    /** Everybody who wants the bridges of all instances gets them from here. */
    @Bean
    @Primary
    ClusterViews peerViews(
            LocalNode self,
            MqttDqProperties properties,
            DiscoveredPeers discovered,
            PeerClient client,
            Engine engine,
            BridgeOperations bridges,
            LongSupplier nanoTime) {
        Ownership ownership = engine.ownership();
        if (!ownership.isShared()) {
            return new PeerViews(self, properties::getCluster, discovered, client, nanoTime);
        }
        PeerViews members = new PeerViews(
                self,
                () -> properties
                        .getCluster()
                        .withPeers(ownership.peers().stream()
                                .map(Ownership.Member::address)
                                .toList()),
                discovered,
                client,
                nanoTime);
        return () -> members.current().withUnreported(self.name(), bridges::allExcept);
    }
}
