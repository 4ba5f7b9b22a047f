package dev.mqttdq.queues;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.queues.dispatch.QueueTopic;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.queues.registry.QueueRefusedException.Kind;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates queues for subscriptions. Concurrent subscriptions share one creation. Thread-safe. */
final class QueueAutoCreator {

    private static final Logger log = LoggerFactory.getLogger(QueueAutoCreator.class);

    static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final QueueContext context;
    private final QueueManager queues;
    private final QueueDefinitions definitions;
    private final Executor managerThread;
    private final RepeatedWarning failures;
    private final Map<String, CompletableFuture<Void>> pending = new ConcurrentHashMap<>();

    /**
     * The queues that were created, but whose own subscription at their source is not confirmed yet. They could still
     * miss messages, so a client's SUBACK must wait although they exist.
     */
    private final Set<String> unconfirmed = ConcurrentHashMap.newKeySet();

    QueueAutoCreator(QueueContext context, QueueManager queues, QueueDefinitions definitions, Executor managerThread) {
        this.context = context;
        this.queues = queues;
        this.definitions = definitions;
        this.managerThread = managerThread;
        failures = new RepeatedWarning(context.nanoTime());
    }

    /**
     * Auto-creates the queue that a subscription names. The result completes when the queue receives messages, or at
     * once if no queue is to be created. It fails with a {@link QueueRefusedException}, whose message is meant for the
     * client.
     */
    CompletableFuture<?> createIfMissing(QueueTopic topic) {
        String name = topic.name();
        MessageQueueSettings settings = topic.filter() == null || topic.shared()
                ? null
                : context.registry().options().autoCreate().settings(name, topic.filter());
        if (settings == null || isEstablished(name)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> result = new CompletableFuture<>();
        CompletableFuture<?> present = pending.putIfAbsent(name, result);
        if (present != null) {
            return present;
        }
        CompletableFuture<Void> timeout = after(TIMEOUT);
        timeout.thenRun(() -> fail(
                name,
                result,
                new QueueRefusedException(
                        Kind.NOT_READY,
                        "its source or owner has not confirmed it within " + TIMEOUT.toSeconds() + " s")));
        result.whenComplete((done, failure) -> timeout.cancel(false));
        attempt(settings, result);
        return result;
    }

    private boolean isEstablished(String name) {
        return context.registry().serving(name).isPresent()
                && !pending.containsKey(name)
                && !unconfirmed.contains(name);
    }

    private void attempt(MessageQueueSettings settings, CompletableFuture<Void> result) {
        if (result.isDone()) {
            return;
        }
        String name = settings.name();
        create(settings).whenComplete((subscribed, failure) -> {
            if (failure != null) {
                fail(name, result, refusal(name, failure));
            } else if (subscribed) {
                unconfirmed.remove(name);
                pending.remove(name, result);
                result.complete(null);
            } else {
                after(RETRY_DELAY).thenRun(() -> attempt(settings, result));
            }
        });
    }

    private CompletableFuture<Void> after(Duration delay) {
        return context.network().completeAfter(delay, new CompletableFuture<>());
    }

    private void fail(String name, CompletableFuture<Void> result, QueueRefusedException refusal) {
        pending.remove(name, result);
        result.completeExceptionally(refusal);
    }

    /** Makes one attempt to create the queue. The result is whether the queue now receives messages from its source. */
    private CompletableFuture<Boolean> create(MessageQueueSettings settings) {
        return switch (context.instances().ownerOf(settings.name())) {
            case THIS -> createHere(settings);
            case ANOTHER -> subscribed(settings.name());
            case UNKNOWN -> CompletableFuture.completedFuture(false);
        };
    }

    private CompletableFuture<Boolean> createHere(MessageQueueSettings settings) {
        String name = settings.name();
        if (context.registry().serving(name).isPresent()) {
            return subscribed(name);
        }
        unconfirmed.add(name);
        CompletableFuture<Void> created = definitions.requestCreation(settings);
        managerThread.execute(definitions::createRequested);
        return created.exceptionallyCompose(failure -> {
                    if (failure instanceof QueueRefusedException refusal && refusal.kind() == Kind.ALREADY_EXISTS) {
                        return CompletableFuture.completedFuture(null);
                    }
                    unconfirmed.remove(name);
                    return CompletableFuture.failedFuture(failure);
                })
                .thenCompose(done -> subscribed(name));
    }

    private CompletableFuture<Boolean> subscribed(String name) {
        return context.registry()
                .serving(name)
                .map(definition -> queues.all().get(definition.name()))
                .map(queue -> queue.subscribed().thenApply(Boolean.TRUE::equals))
                .orElseGet(() -> CompletableFuture.completedFuture(false));
    }

    /**
     * Converts a failure into a refusal that the client may see. The text of an unexpected failure may contain paths
     * and addresses, so it is only logged.
     */
    private QueueRefusedException refusal(String name, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? Objects.requireNonNull(failure.getCause()) : failure;
        if (cause instanceof QueueRefusedException refusal) {
            return refusal;
        }
        failures.warn(log, "Queue {}: auto-creation failed: {}", name, cause.getMessage());
        return new QueueRefusedException(Kind.NOT_READY, "it cannot be stored; the service's log has the cause");
    }
}
