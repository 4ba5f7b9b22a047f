package dev.mqttdq.lifecycle;

import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.ingress.direct.ListenerSources;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanNameAware;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.dsl.ConsumerEndpointSpec;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistrationBuilder;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.graph.Graph;
import org.springframework.integration.graph.IntegrationGraphServer;
import org.springframework.integration.graph.IntegrationNode;
import org.springframework.integration.graph.LinkNode;
import org.springframework.integration.graph.ReceiveCountersAware;
import org.springframework.integration.graph.SendTimersAware;
import org.springframework.stereotype.Component;

/**
 * Registers Spring Integration flows, and builds their graph on demand for {@code /actuator/integrationgraph}. Both are
 * synchronized, because flows change at runtime and the framework cannot graph a partly registered one.
 */
@Component
public class Flows extends IntegrationGraphServer implements InboundFlow.Registry {

    private static final Pattern PARTITION = Pattern.compile("(.+)-in-\\d+-partition-\\d+");
    private static final Pattern OUTBOUND_CHANNEL = Pattern.compile("(.+)-out-\\d+-channel");

    private final IntegrationFlowContext context;
    private final ListenerSources listenerSources = new ListenerSources();
    /** A counter that is part of each flow ID, because an ID whose registration has failed cannot be reused. */
    private long generation;

    /** The flows that {@link #whileSpringStarts} still has to destroy. Null at any other time. */
    private @Nullable List<IntegrationFlowRegistration> removedDuringStart;

    private volatile boolean closing;

    public Flows(IntegrationFlowContext context) {
        this.context = context;
    }

    /** Does nothing, so that the graph is built only on demand and not at each context refresh. */
    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {}

    @Override
    public Graph getGraph() {
        return rebuild();
    }

    /**
     * Builds the graph, and adds links from each bridge's partitions to its outbound flow. The framework cannot see
     * those, because the bridge's connectors carry the messages between the two.
     */
    @Override
    public synchronized Graph rebuild() {
        Graph graph = super.rebuild();
        Map<String, Integer> outbound = new HashMap<>();
        for (IntegrationNode node : graph.nodes()) {
            removeCounts(node);
            Matcher channel = OUTBOUND_CHANNEL.matcher(node.getName());
            if (channel.matches()) {
                outbound.put(channel.group(1), node.getNodeId());
            }
        }
        List<LinkNode> links = new ArrayList<>(graph.links());
        for (IntegrationNode node : graph.nodes()) {
            Matcher partition = PARTITION.matcher(node.getName());
            Integer channel = partition.matches() ? outbound.get(partition.group(1)) : null;
            if (channel != null) {
                links.add(new LinkNode(node.getNodeId(), channel, LinkNode.Type.output));
            }
        }
        return new Graph(graph.contentDescriptor(), graph.nodes(), links);
    }

    /** Removes a node's message counts, which would always be 0 because Spring Integration's meters are disabled. */
    @SuppressWarnings("NullAway") // Null is also the value of a node that never had a supplier.
    private static void removeCounts(IntegrationNode node) {
        if (node instanceof SendTimersAware timed) {
            timed.sendTimers(() -> null);
        }
        if (node instanceof ReceiveCountersAware counted) {
            counted.receiveCounters(() -> null);
        }
    }

    /**
     * Connects an adapter to one channel per partition, through a router if there are several. The flow is not started.
     *
     * @param name the flow's ID without the generation
     */
    @Override
    public synchronized IntegrationFlowRegistration inbound(
            String name, MessageProducerSupport adapter, List<PartitionChannel> channels) {
        String id = name + "-" + ++generation;
        adapter.setBeanName(id + "-adapter");
        if (channels.size() == 1) {
            channels.get(0).setBeanName(id + "-partition-0");
            adapter.setOutputChannel(channels.get(0));
            return context.registration(IntegrationFlow.from(adapter).get())
                    .id(id)
                    .autoStartup(false)
                    .register();
        }
        DirectChannel received = new DirectChannel();
        received.setBeanName(id + "-received");
        adapter.setOutputChannel(received);
        IntegrationFlow flow = IntegrationFlow.from(adapter)
                .route(PartitionChannel.router(channels), endpoint -> endpoint.id(id + "-router"))
                .get();
        IntegrationFlowRegistrationBuilder registration =
                context.registration(flow).id(id).autoStartup(false);
        for (int i = 0; i < channels.size(); i++) {
            registration.addBean(id + "-partition-" + i, channels.get(i));
        }
        return registration.register();
    }

    /** Registers and starts a flow that consists of this channel and one endpoint. */
    public synchronized IntegrationFlowRegistration outbound(String name, IntegrationFlow flow, Object channel) {
        String id = name + "-" + ++generation;
        ((BeanNameAware) channel).setBeanName(id + "-channel");
        for (Object component : flow.getIntegrationComponents().keySet()) {
            if (component instanceof ConsumerEndpointSpec<?, ?> endpoint) {
                endpoint.id(id + "-publisher");
            }
        }
        return context.registration(flow).id(id).register();
    }

    /** Registers a flow without starting it, because starting may block. */
    public synchronized IntegrationFlowRegistration register(String name, IntegrationFlow flow) {
        return context.registration(flow)
                .id(name + "-" + ++generation)
                .autoStartup(false)
                .register();
    }

    /** Stops and unregisters a flow. */
    @Override
    public synchronized void remove(IntegrationFlowRegistration flow) {
        if (closing) {
            // Only stop the flow. Removing a bean makes Spring visit all other beans, which would delay the shutdown of
            // many queues.
            flow.stop();
        } else if (removedDuringStart != null) {
            // The bean must stay for now, so turn off its auto-startup. Otherwise Spring would start the stopped
            // adapter again.
            for (Object component :
                    flow.getIntegrationFlow().getIntegrationComponents().keySet()) {
                if (component instanceof AbstractEndpoint endpoint) {
                    endpoint.setAutoStartup(false);
                }
            }
            flow.stop();
            removedDuringStart.add(flow);
        } else {
            flow.destroy();
        }
    }

    @EventListener(ContextClosedEvent.class)
    @Order(Ordered.HIGHEST_PRECEDENCE)
    void contextCloses() {
        closing = true;
    }

    /**
     * Runs a task, and blocks all registrations and removals of flows meanwhile. Flows are beans, and a bean must not
     * be added while Spring creates the others.
     */
    public synchronized void whileUnchanged(Runnable task) {
        task.run();
    }

    /**
     * Runs the task in which Spring starts its beans. A flow that is removed meanwhile is only stopped, and is
     * destroyed afterwards, because Spring fails if a bean disappears while it lists those to start. Blocking the
     * removal instead could deadlock: if a start fails, the task itself waits for the bridges to stop.
     */
    public void whileSpringStarts(Runnable task) {
        List<IntegrationFlowRegistration> removed = new ArrayList<>();
        synchronized (this) {
            removedDuringStart = removed;
        }
        task.run();
        synchronized (this) {
            removedDuringStart = null;
            removed.forEach(this::remove);
        }
    }

    @Override
    public ListenerSources listenerSources() {
        return listenerSources;
    }
}
