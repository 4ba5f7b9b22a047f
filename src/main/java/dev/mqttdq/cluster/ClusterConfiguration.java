package dev.mqttdq.cluster;

import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.cluster.kubernetes.Membership;
import dev.mqttdq.cluster.kubernetes.StatefulSetMembership;
import dev.mqttdq.cluster.owners.BridgeOwners;
import dev.mqttdq.cluster.owners.SharedQueuePeers;
import dev.mqttdq.cluster.view.ClusterViews;
import dev.mqttdq.cluster.view.LocalNode;
import dev.mqttdq.cluster.view.PeerAccess;
import dev.mqttdq.cluster.view.PeerClient;
import dev.mqttdq.cluster.view.PeerRequests;
import dev.mqttdq.cluster.view.PeerViews;
import dev.mqttdq.config.reload.MqttDqProperties;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.queues.registry.QueueRegistry;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.engine.Engine;
import dev.mqttdq.store.engine.Ownership;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.InstantSource;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerSslBundle;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;

/** Creates the beans that represent this instance, reach its peers, and combine their status. */
@Configuration(proxyBeanMethods = false)
class ClusterConfiguration {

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
    PeerRequests peerRequests(MqttDqProperties properties, PeerClient client) {
        return new PeerRequests(properties::getCluster, client);
    }

    @Bean
    BridgeOwners bridgeOwners(Engine engine, BridgeOperations bridges, PeerClient client) {
        return new BridgeOwners(engine.ownership(), bridges, client);
    }

    @Bean
    Instances queuePeers(
            LocalNode self,
            MqttDqProperties properties,
            PeerClient client,
            Engine engine,
            QueueRegistry registry,
            MessageClock clock,
            LongSupplier nanoTime) {
        if (!engine.ownership().isShared()) {
            return Instances.ALONE;
        }
        return new SharedQueuePeers(self, properties::getCluster, client, engine, registry, clock, nanoTime);
    }

    /**
     * The view of the whole cluster, which every user of {@link ClusterViews} gets. With shared storage, the engine
     * supplies the peers, and bridges that no instance reports are added.
     */
    @Bean
    @Primary
    ClusterViews peerViews(
            LocalNode self, MqttDqProperties properties, PeerClient client, Engine engine, BridgeOperations bridges) {
        Ownership ownership = engine.ownership();
        if (!ownership.isShared()) {
            return new PeerViews(self, properties::getCluster, client);
        }
        PeerViews members = new PeerViews(
                self,
                () -> properties
                        .getCluster()
                        .withPeers(ownership.peers().stream()
                                .map(Ownership.Member::address)
                                .toList()),
                client);
        return () -> members.current().withUnreported(self.name(), bridges::allExcept);
    }
}
