package dev.mqttdq.cluster.view;

import dev.mqttdq.mqtt.transport.Causes;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.springframework.core.NestedExceptionUtils;

/** A failed request to a peer, with a message that an operator can act on. */
public final class PeerException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public PeerException(String reason) {
        super(reason);
    }

    /** Describes the failure of a peer request that had this timeout. */
    public static String reason(Throwable failure, Duration limit) {
        List<Throwable> causes =
                Stream.iterate(failure, Objects::nonNull, Throwable::getCause).toList();
        if (causes.stream().anyMatch(PeerException::isUnresolved)) {
            return "unknown host";
        }
        for (Throwable cause : causes) {
            if (cause instanceof PeerException) {
                return String.valueOf(cause.getMessage());
            }
            if (cause instanceof TimeoutException) {
                return "timed out after " + limit.toMillis() + " ms";
            }
            if (cause instanceof SSLException) {
                return "TLS: " + deepest(cause);
            }
            if (cause instanceof ConnectException) {
                // The JDK's client drops the operating system's message for a refused connection.
                return cause.getMessage() == null
                        ? "refused the connection: check that it is running"
                        : "not connected: " + cause.getMessage();
            }
        }
        return "request failed: " + deepest(failure);
    }

    private static boolean isUnresolved(Throwable cause) {
        return cause instanceof UnresolvedAddressException || cause instanceof UnknownHostException;
    }

    /** Describes the root cause of a failure. */
    public static String deepest(Throwable failure) {
        return Causes.withoutInput(NestedExceptionUtils.getMostSpecificCause(failure));
    }
}
