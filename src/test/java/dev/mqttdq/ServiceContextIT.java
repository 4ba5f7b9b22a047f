package dev.mqttdq;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.testkit.Ports;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;
import org.springframework.integration.endpoint.MessageProducerSupport;

@Tag("slow")
@Tag("ci")
class ServiceContextIT {

    /** Removes a flow while Spring starts the beans, as a bridge may do. */
    private static final class FlowRemover implements SmartLifecycle {

        private final GenericApplicationContext context;
        private String flowId;
        private boolean beanOutlivedRemoval;

        FlowRemover(GenericApplicationContext context) {
            this.context = context;
        }

        @Override
        public void start() {
            Flows flows = context.getBean(Flows.class);
            IntegrationFlowRegistration flow = flows.register(
                    "orphan",
                    IntegrationFlow.from(new MessageProducerSupport() {}).nullChannel());
            flowId = flow.getId();
            flows.remove(flow);
            beanOutlivedRemoval = context.containsBean(flowId);
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return flowId != null;
        }
    }

    /** Spring fails with "No bean named" if a bean disappears while it lists those to start. */
    @Test
    void aRemovedFlowKeepsItsBeansUntilSpringHasStarted(@TempDir Path directory) {
        List<Integer> ports = Ports.free(2);
        try (ConfigurableApplicationContext service = new SpringApplicationBuilder(MqttDqApplication.class)
                .contextFactory(new ServiceContext.Factory())
                .initializers((GenericApplicationContext context) ->
                        context.registerBean(FlowRemover.class, () -> new FlowRemover(context)))
                .run(
                        "--server.port=" + ports.get(0),
                        "--management.server.port=" + ports.get(1),
                        "--mqtt-dq.data-dir=" + directory)) {
            FlowRemover remover = service.getBean(FlowRemover.class);

            assertThat(remover.beanOutlivedRemoval).isTrue();
            assertThat(service.containsBean(remover.flowId)).isFalse();
        }
    }
}
