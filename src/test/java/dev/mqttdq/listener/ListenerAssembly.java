package dev.mqttdq.listener;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.listener.access.AccessControl;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.listener.consume.PacketIds;
import dev.mqttdq.listener.publish.ConfiguredRouting;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Routing;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.queues.QueueAssembly;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.testkit.DefaultSettings;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;

/** The listener without its port and thread, for the simulation. */
public final class ListenerAssembly {

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final ListenerContext context;

    public ListenerAssembly(
            Supplier<Configuration> configuration,
            QueueAssembly queues,
            Flows flows,
            Catalog catalog,
            Network network,
            SerialLoop loop,
            long publishBytes) {
        Routing routing = forwardingOnlyLocalTopics(new ConfiguredRouting(
                configuration, queues.registry(), flows.listenerSources(), Instances.ALONE, network, loop::nanoTime));
        AccessControl access = new AccessControl(configuration.get().queues().listener(), new Secret("peers"));
        MqttListener.Environment environment = new MqttListener.Environment(
                new DefaultSslBundleRegistry(),
                meters,
                loop::nanoTime,
                routing,
                () -> PacketIds.nextRange(catalog, network.random()),
                Limits.DEFAULT,
                DefaultSettings.HEAP_ONLY);
        context = ListenerWiring.createContext(
                queues.subscriptions(), () -> access, environment, loop, network.random(), publishBytes);
        context.sessions().usePacketIdRange(environment.packetIdRange().getAsInt());
        routing.reportPort(true, null);
        queues.operations().whenChanged(context::refreshClients);
    }

    /** The messages of a removed bridge are then refused, so that every acknowledgement stands for a write. */
    private static Routing forwardingOnlyLocalTopics(Routing routing) {
        return (Routing) Proxy.newProxyInstance(
                Routing.class.getClassLoader(), new Class<?>[] {Routing.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(routing, arguments);
                    return result instanceof List<?> found
                                    && found.contains(Destination.LOCAL_BROKER)
                                    && !arguments[0].toString().startsWith("$local/")
                            ? List.of()
                            : result;
                });
    }

    /** Call it on the listener's loop. */
    public void accept(Channel channel) {
        ListenerSocket.accept(channel, null, false, context);
    }

    public CompletableFuture<?> closePublishers() {
        return context.publishers().closeForShutdown();
    }

    public double count(String counter) {
        return meters.get(counter).counter().count();
    }

    public String clientProblems() {
        return context.routing()
                .sources()
                .problems()
                .recent(context.loop().nanoTime())
                .toString();
    }
}
