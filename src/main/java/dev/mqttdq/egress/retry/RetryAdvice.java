package dev.mqttdq.egress.retry;

import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.mqtt.packet.RemoteException.Reason;
import dev.mqttdq.store.DropReason;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.integration.handler.advice.AbstractRequestHandlerAdvice;
import org.springframework.messaging.Message;

/**
 * Observes the asynchronous result of every publish and applies the {@link RetryPolicy}: settle, retry or dead-letter.
 * Spring Integration's own retry advice would block the I/O thread and repeat whole batches. Here a retry goes back
 * through the message's partition, which preserves per-topic order. It has no state, and runs on the sending
 * connector's loop.
 */
public final class RetryAdvice extends AbstractRequestHandlerAdvice {

    @Override
    protected @Nullable Object doInvoke(ExecutionCallback callback, Object target, Message<?> message) {
        List<? extends PublishAttempt> attempts = ((PublishAttempt.Batch) message.getPayload()).attempts();
        for (PublishAttempt attempt : attempts) {
            attempt.onResult(RetryAdvice::applyPolicy);
        }
        try {
            callback.execute();
        } catch (RuntimeException e) {
            RemoteException cause =
                    new RemoteException(Reason.OTHER, "not sent: " + NestedExceptionUtils.getMostSpecificCause(e));
            attempts.forEach(attempt -> attempt.complete(new PublishFailure(PublishFailure.Kind.REJECTED, cause)));
        }
        return null;
    }

    private static void applyPolicy(PublishAttempt attempt, @Nullable PublishFailure failure) {
        if (failure == null) {
            attempt.settle();
            return;
        }
        RetryPolicy policy = attempt.policy();
        DropReason reason = policy.deadLetterReason(failure, attempt.number());
        if (reason != null) {
            attempt.deadLetter(reason, failure.cause());
        } else if (failure.kind() == PublishFailure.Kind.REJECTED) {
            attempt.retryAfter(policy.delays().after(attempt.number()), failure.cause());
        } else {
            attempt.requeue(failure.kind() == PublishFailure.Kind.INTERRUPTED_ALONE);
        }
    }
}
