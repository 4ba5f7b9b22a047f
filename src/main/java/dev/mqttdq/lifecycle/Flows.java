package dev.mqttdq.lifecycle;

import dev.mqttdq.ingress.InboundFlow;
import dev.mqttdq.ingress.PartitionChannel;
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
 * Registers Spring Integration flows, and draws them for {@code /actuator/integrationgraph} as they are when it is asked.
 * They come and go while the service runs, and the framework cannot draw one that is half registered: only one of both
 * happens at a time.
 */
@Component
public class Flows extends IntegrationGraphServer implements InboundFlow.Registry {

    private final IntegrationFlowContext context;
    /** Part of each id, since an id whose registration once failed can never be used again. */
    private long generation;

    public Flows(IntegrationFlowContext context) {
        this.context = context;
    }

    /** Draws nothing, since nobody asked yet. */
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
     * Adapter → one channel for each partition, by a router where there are several. Not started yet.
     *
     * @param name of the flow, to which the generation is added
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

    /**
     * Any other flow, which is started.
     *
     * @param channel what it begins with
     */
    public synchronized IntegrationFlowRegistration outbound(String name, IntegrationFlow flow, Object channel) {
        String id = name + "-" + ++generation;
        return context.registration(flow)
                .id(id)
                .addBean(id + "-channel", channel)
                .register();
    }

    /** Any other flow. Not started yet, because starting may block. */
    public synchronized IntegrationFlowRegistration register(String name, IntegrationFlow flow) {
        return context.registration(flow)
                .id(name + "-" + ++generation)
                .autoStartup(false)
                .register();
    }

    /** Stops a flow and forgets it. */
    @Override
    public synchronized void remove(IntegrationFlowRegistration flow) {
        flow.destroy();
    }
}
