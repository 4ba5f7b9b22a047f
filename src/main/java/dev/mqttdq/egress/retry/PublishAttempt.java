package dev.mqttdq.egress.retry;

import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.DropReason;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous attempt to publish one message. Its observer must respond to the result with exactly one of
 * {@link #settle}, {@link #retryAfter}, {@link #requeue} and {@link #deadLetter}.
 */
public interface PublishAttempt {

    /** Attempts that pass through the outbound flow as one message, to share its overhead. */
    interface Batch {
        List<? extends PublishAttempt> attempts();
    }

    /** Registers the observer of the result, which is null for success. */
    void onResult(BiConsumer<PublishAttempt, @Nullable PublishFailure> observer);

    /** Reports the result to the observer. Only the first call has an effect. */
    void complete(@Nullable PublishFailure failure);

    /** 1 for the first attempt. Only earlier failures that are attributable to the message count. */
    int number();

    RetryPolicy policy();

    /** Removes the delivered message from the queue. */
    void settle();

    /** Retries on this connection after a delay, ahead of later messages of the topic. */
    void retryAfter(Duration delay, RemoteException cause);

    /** Retries on the next connection. */
    void requeue(boolean countsAsAttempt);

    void deadLetter(DropReason reason, RemoteException cause);
}
