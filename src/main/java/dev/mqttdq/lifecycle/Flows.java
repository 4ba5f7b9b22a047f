package dev.mqttdq.lifecycle;

import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.ingress.direct.ListenerSources;
import java.util.List;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistrationBuilder;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.graph.Graph;
import org.springframework.integration.graph.IntegrationGraphServer;
import org.springframework.stereotype.Component;

/**
 * Registers Spring Integration flows, and builds their graph on demand for {@code /actuator/integrationgraph}. Both are synchronized,
 * because flows change at runtime and the framework cannot graph a partly registered one.
 */
@Component
public class Flows extends IntegrationGraphServer implements InboundFlow.Registry {

    private final IntegrationFlowContext context;
    private final ListenerSources listenerSources = new ListenerSources();
    /** Part of each ID, because an ID whose registration has failed cannot be reused. */
    private long generation;

    public Flows(IntegrationFlowContext context) {
        this.context = context;
    }

    /** The graph is built only on demand. */
    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {}

    @Override
    public Graph getGraph() {
        return rebuild();
    }

    @Override
    public synchronized Graph rebuild() {
        return super.rebuild();
    }

    /**
     * Connects an adapter to one channel per partition, through a router if there are several. The flow is not started.
     *
     * @param name the flow's ID without the generation
     */
    @Override
    public synchronized IntegrationFlowRegistration inbound(
            String name, MessageProducerSupport adapter, List<PartitionChannel> channels) {
        IntegrationFlow flow;
        if (channels.size() == 1) {
            adapter.setOutputChannel(channels.get(0));
            flow = IntegrationFlow.from(adapter).get();
        } else {
            flow = IntegrationFlow.from(adapter)
                    .route(PartitionChannel.router(channels))
                    .get();
        }
        String id = name + "-" + ++generation;
        IntegrationFlowRegistrationBuilder registration =
                context.registration(flow).id(id).autoStartup(false);
        for (int i = 0; i < channels.size(); i++) {
            registration.addBean(id + "-partition-" + i, channels.get(i));
        }
        return registration.register();
    }

    /** Registers and starts a flow that begins with this channel. */
    public synchronized IntegrationFlowRegistration outbound(String name, IntegrationFlow flow, Object channel) {
        String id = name + "-" + ++generation;
        return context.registration(flow)
                .id(id)
                .addBean(id + "-channel", channel)
                .register();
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
        flow.destroy();
    }

    /** Delays all changes during a task. Flows are beans, which must not be added while Spring creates the others. */
    public synchronized void whileUnchanged(Runnable task) {
        task.run();
    }

    @Override
    public ListenerSources listenerSources() {
        return listenerSources;
    }
}
