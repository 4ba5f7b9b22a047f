package dev.mqttdq.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ingress.PartitionChannel;
import dev.mqttdq.startup.StartStep;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.LifecycleProcessor;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.graph.Graph;
import org.springframework.integration.graph.IntegrationNode;

class FlowsTest {

    private static final int ROUNDS = 200;

    private final AnnotationConfigApplicationContext context =
            new AnnotationConfigApplicationContext(WithIntegration.class);
    private final Flows flows = context.getBean(Flows.class);

    @EnableIntegration
    @Import(Flows.class)
    static class WithIntegration {}

    @AfterEach
    void close() {
        context.close();
    }

    private IntegrationFlowRegistration register(String name) {
        PartitionChannel first = new PartitionChannel((message, listener) -> true);
        PartitionChannel second = new PartitionChannel((message, listener) -> true);
        return flows.inbound(name, new MessageProducerSupport() {}, List.of(first, second));
    }

    private List<String> drawn() {
        return flows.getGraph().nodes().stream().map(IntegrationNode::getName).toList();
    }

    @Test
    void theGraphShowsTheCurrentlyRunningFlows() {
        IntegrationFlowRegistration flow = register("up-in");
        assertThat(drawn()).contains(flow.getId() + "-partition-1");

        flows.remove(flow);

        assertThat(drawn()).doesNotContain(flow.getId() + "-partition-1");
    }

    @Test
    void aFlowCanBeRemovedWhileSpringListsTheBeansToStart() {
        AtomicReference<IntegrationFlowRegistration> flow = new AtomicReference<>();
        // Spring creates this bean in the middle of its list.
        context.registerBean("remover", StartStep.class, () -> {
            flows.remove(flow.get());
            return new StartStep(0, () -> {});
        });
        MessageProducerSupport adapter = new MessageProducerSupport() {};
        flow.set(flows.inbound("old-orphan-in", adapter, List.of(new PartitionChannel((message, to) -> true))));
        flow.get().start();

        flows.whileSpringStarts(() -> {
            context.getBean(LifecycleProcessor.class).onRefresh();
            assertThat(adapter.isRunning()).isFalse();
        });

        assertThat(context.getBeanDefinitionNames()).noneMatch(name -> name.startsWith("old-orphan-in"));
    }

    @Test
    void theGraphConnectsTheNamedStagesOfEachBridge() {
        register("up-in");
        flows.inbound("jobs-in", new MessageProducerSupport() {}, List.of(new PartitionChannel((message, to) -> true)));
        DirectChannel channel = new DirectChannel();
        flows.outbound(
                "up-out", IntegrationFlow.from(channel).handle(message -> {}).get(), channel);

        Graph graph = flows.getGraph();

        Map<Integer, String> names =
                graph.nodes().stream().collect(Collectors.toMap(IntegrationNode::getNodeId, IntegrationNode::getName));
        assertThat(names.values()).noneMatch(name -> name.contains("#"));
        assertThat(graph.links())
                .map(link -> names.get(link.from()) + " > " + names.get(link.to()))
                .filteredOn(link -> !link.startsWith("errorChannel"))
                .containsExactlyInAnyOrder(
                        "up-in-1-adapter > up-in-1-received",
                        "up-in-1-received > up-in-1-router",
                        "up-in-1-router > up-in-1-partition-0",
                        "up-in-1-router > up-in-1-partition-1",
                        "up-in-1-partition-0 > up-out-3-channel",
                        "up-in-1-partition-1 > up-out-3-channel",
                        "up-out-3-channel > up-out-3-publisher",
                        "jobs-in-2-adapter > jobs-in-2-partition-0");
    }

    @Test
    void theGraphCanBeBuiltWhileFlowsAreAddedAndRemoved() {
        CompletableFuture<Void> changes = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < ROUNDS; i++) {
                flows.remove(register("bridge-" + i));
            }
        });
        do {
            assertThat(drawn()).isNotEmpty();
        } while (!changes.isDone());
        changes.join();
    }
}
