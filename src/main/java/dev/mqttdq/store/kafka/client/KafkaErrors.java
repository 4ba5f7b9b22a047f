package dev.mqttdq.store.kafka.client;

import dev.mqttdq.store.StorageException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPidMappingException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/** Turns failures of the Kafka client into messages that name the cause and the remedy. */
public final class KafkaErrors {
    private static final Logger log = LoggerFactory.getLogger(KafkaErrors.class);

    private KafkaErrors() {}

    /** @param action what failed, such as "cannot read topic t" */
    public static StorageException of(String action, Throwable failure) {

        Throwable cause = failure;
        while (cause.getCause() != null && isWrapper(cause)) {
            cause = cause.getCause();
        }
        log.atDebug().setCause(quotesCredentials(cause) ? null : failure).log("Kafka: {}", action);
        return cause instanceof StorageException known
                ? known
                : new StorageException(StorageException.Kind.IO, action + ": " + explain(cause));
    }

    /**
     * Whether an exception only wraps the real cause. That includes {@link TransactionAbortableException}, in which the
     * producer wraps the timeout of a record without naming it.
     */
    private static boolean isWrapper(Throwable failure) {
        return failure instanceof TransactionAbortableException
                || !(failure instanceof ApiException || failure instanceof StorageException);
    }

    private static String explain(Throwable cause) {
        if (cause instanceof TopicAuthorizationException denied) {
            return "Kafka denied access to "
                    + (denied.unauthorizedTopics().isEmpty() ? "the topic" : denied.unauthorizedTopics())
                    + "; grant an ACL for all operations on topics prefixed with engine.name";
        }
        if (cause instanceof GroupAuthorizationException) {
            return "Kafka denied access to the group; grant a Read ACL on the group named engine.name";
        }
        if (cause instanceof TransactionalIdAuthorizationException) {
            return "Kafka denied access to the transactional ID; grant a Write ACL on transactional IDs prefixed with engine.name";
        }
        if (cause instanceof AuthenticationException) {
            return "Kafka authentication failed ("
                    + NestedExceptionUtils.getMostSpecificCause(cause).getMessage()
                    + "); check engine.kafka.ssl.bundle and the SASL properties";
        }
        if (cause instanceof InvalidSessionTimeoutException) {
            return "Kafka refused engine.takeover_after; keep it between group.min.session.timeout.ms and group.max.session.timeout.ms";
        }
        if (cause instanceof InvalidReplicationFactorException) {
            return "fewer Kafka nodes are running than engine.kafka.replication_factor requires";
        }
        if (cause instanceof UnknownTopicOrPartitionException) {
            return "the topic is missing in Kafka; restore it, or purge its bridge or queue to start empty";
        }
        // Test the message too, because the producer has no exception type for records that timed out in an earlier
        // request.
        if (cause instanceof TimeoutException
                || String.valueOf(cause.getMessage()).contains("hasn't received acknowledgment")) {
            return "timeout: Kafka is unreachable or has too few in-sync replicas";
        }
        if (isFenced(cause)) {
            return "fenced by Kafka, because another instance took over or the transaction timed out";
        }
        if (cause instanceof ClassNotFoundException
                || cause instanceof NoClassDefFoundError
                || String.valueOf(cause.getMessage())
                        .matches("No LoginModule found.*|.*Class \\S+ could not be found.*")) {
            return "a class is missing (" + cause.getMessage()
                    + "); check its name, and put its jar into engine.kafka.plugin_dir";
        }
        if (isRefusedSetting(cause)) {
            return "Kafka refused the topic's settings (" + cause.getMessage()
                    + "); check engine.kafka.topic_settings and engine.kafka.replication_factor";
        }
        return quotesCredentials(cause)
                ? "engine.kafka.properties.sasl.jaas.config is missing or invalid"
                : cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }

    /** Whether the exception's message may contain the password, because the JAAS parser quotes its input. */
    private static boolean quotesCredentials(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        return message.contains("JAAS") || message.contains("control flag");
    }

    /** Whether Kafka refused a topic setting. Managed Kafka services use different errors for that. */
    static boolean isRefusedSetting(Throwable failure) {
        return failure instanceof PolicyViolationException
                // Compare the exact class, because its subclasses include authorization errors.
                || failure.getClass() == InvalidConfigurationException.class
                || failure instanceof InvalidRequestException;
    }

    public static boolean isFenced(Throwable failure) {
        return failure instanceof ProducerFencedException
                || failure instanceof InvalidProducerEpochException
                || failure instanceof InvalidTxnStateException
                || failure instanceof InvalidPidMappingException
                || (failure.getCause() != null && isFenced(failure.getCause()));
    }

    /** Waits for a result of the client, which has its own timeouts, and rethrows its failure. */
    public static <T> T await(Future<T> result) {
        try {
            return result.get();
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException e) {
            throw unwrap(e);
        }
    }

    /**
     * Waits for a result with a timeout of our own. A record of a transaction needs that, because with Kafka 3 the
     * client does not time it out during an outage.
     */
    public static <T> T await(Future<T> result, Duration timeout) {
        try {
            return result.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        } catch (ExecutionException e) {
            throw unwrap(e);
        } catch (java.util.concurrent.TimeoutException e) {
            throw new TimeoutException(e);
        }
    }

    private static RuntimeException unwrap(ExecutionException e) {
        return e.getCause() instanceof RuntimeException failure ? failure : new KafkaException(e);
    }
}
