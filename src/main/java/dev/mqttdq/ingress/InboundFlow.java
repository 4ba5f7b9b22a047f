package dev.mqttdq.ingress;

import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.ingress.session.stored.SessionStore;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.mqtt.HeapShare;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.store.PartitionQueue;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.dsl.context.IntegrationFlowContext.IntegrationFlowRegistration;
import org.springframework.integration.endpoint.MessageProducerSupport;

/**
 * Assembles and stops the path from a source to storage, for a bridge, a message queue or the queue of a removed
 * bridge. The caller owns the loop and the partitions, and closes them after {@link #stop}, so that no message arrives
 * at a closed store.
 *
 * <p>Belongs to the thread that starts and stops its owner, which must not be the loop.
 */
public final class InboundFlow {

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration DISCONNECT_TIMEOUT = Duration.ofSeconds(3);

    /** Registers flows with Spring Integration. */
    public interface Registry {

        /** Connects the adapter to the channels, without starting it. */
        IntegrationFlowRegistration inbound(
                String name, MessageProducerSupport adapter, List<PartitionChannel> channels);

        /** Stops and unregisters a flow. */
        void remove(IntegrationFlowRegistration flow);

        /** Where the listener finds the flows that it feeds. */
        ListenerSources listenerSources();
    }

    /** The services that a flow runs on. */
    public record Context(Registry flows, SessionStore sessions, ClientRuntime runtime) {}

    /**
     * Where the messages go.
     *
     * @param maxPendingBytes limits the messages between the socket and storage, in addition to the flow's share of the
     *     heap
     */
    public record Target(List<PartitionChannel> channels, EnqueueCounter enqueued, long maxPendingBytes) {

        /** Partitions that are selected by topic, as in {@link PartitionChannel#of}. */
        public static Target of(
                List<? extends PartitionQueue> partitions,
                IntFunction<@Nullable String> streams,
                BooleanSupplier distinctTimes,
                EnqueueCounter enqueued) {
            return new Target(PartitionChannel.of(partitions, streams, distinctTimes), enqueued, Long.MAX_VALUE);
        }
    }

    private final Registry flows;
    private final SerialLoop loop;
    private final HeapShare heap;
    private final SourceAdapter adapter;

    /** Drains and ends the session at a broker, after the source has been changed to the listener; otherwise null. */
    private final @Nullable IngressAdapter formerSource;

    private final IntegrationFlowRegistration registration;
    private boolean stopped;

    /** Creates a flow whose warnings and counts are not kept beyond its own life. */
    public InboundFlow(String name, LocalSubscription subscription, Target target, Context context) {
        this(
                name,
                subscription,
                target,
                context,
                new SourceMonitor(subscription.bridge(), context.runtime().loop()::nanoTime));
    }

    /**
     * @param name identifies the flow in the integration graph
     * @param monitor keeps warnings and counts beyond the life of this flow
     */
    public InboundFlow(
            String name, LocalSubscription subscription, Target target, Context context, SourceMonitor monitor) {
        flows = context.flows();
        loop = context.runtime().loop();
        heap = context.runtime().network().held();
        ReceiveBudget budget = new ReceiveBudget(() -> Math.min(target.maxPendingBytes(), heap.bytes()));
        if (subscription.source().isListener()) {
            adapter = new ListenerAdapter(subscription, context, target.enqueued(), monitor);
            formerSource = context.sessions()
                    .formerSession(subscription)
                    .map(session -> new IngressAdapter(
                            session,
                            context.sessions(),
                            context.runtime(),
                            budget,
                            target.enqueued(),
                            new SourceMonitor(subscription.bridge(), loop::nanoTime),
                            adapter))
                    .orElse(null);
        } else {
            formerSource = null;
            adapter = new IngressAdapter(
                    subscription, context.sessions(), context.runtime(), budget, target.enqueued(), monitor);
        }
        registration = flows.inbound(name + "-in", adapter, target.channels());
        heap.join();
    }

    /** Reports and controls the source session. Any thread may call. */
    public SourceAdapter adapter() {
        return adapter;
    }

    public void start() {
        if (stopped) {
            throw new IllegalStateException("bug: " + registration.getId() + " is started after it was stopped");
        }
        registration.start();
        if (formerSource != null) {
            formerSource.retire();
            formerSource.start();
        }
    }

    /**
     * Stops reading, and waits briefly until all received messages are stored and acknowledged. Without this step, the
     * broker redelivers them on the next connection.
     */
    public void drain() throws InterruptedException {
        if (formerSource != null) {
            formerSource.drain(DRAIN_TIMEOUT);
        }
        adapter.drain(DRAIN_TIMEOUT);
    }

    /** Drains the flow, and stops it even if the wait is interrupted. */
    public void drainAndStop() throws InterruptedException {
        try {
            drain();
        } finally {
            stop();
        }
    }

    /** Disconnects, and leaves the session at the broker. Does nothing the second time. */
    public void stop() throws InterruptedException {
        if (stopped) {
            return;
        }
        stopped = true;
        try {
            if (formerSource != null) {
                formerSource.stop();
            }
            flows.remove(registration);
            // Wait for the loop, because the adapter disconnects there, and the caller may close the loop next.
            loop.executeAndWait(() -> {}, DISCONNECT_TIMEOUT);
        } finally {
            heap.leave();
        }
    }
}
