package dev.mqttdq.listener.transport;

import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.PrematureChannelClosureException;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertificateException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Describes a client's transport errors with fixed texts. The messages of the libraries' exceptions are not used,
 * because they quote the client's bytes, which may include its password.
 */
public final class ClientErrors {

    private static final Pattern ALERT = Pattern.compile("(?:\\(\\w+\\) )?Received fatal alert: (\\w+)");

    private ClientErrors() {}

    /** Empty if the failure is not caused by the client's input. */
    public static Optional<String> describe(Throwable failure) {
        Throwable cause =
                failure instanceof DecoderException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof ProxyHeaderCheck.ProxyHeaderException) {
            return Optional.of(
                    "the connection starts with a PROXY protocol header, which the listener does not support;"
                            + " turn that off in the load balancer");
        }
        if (cause instanceof NotSslRecordException) {
            return Optional.of("the client does not use TLS, but this port requires it; enable TLS in the client");
        }
        if (cause instanceof SSLException tls) {
            return Optional.of(ofTls(tls));
        }
        if (cause instanceof WebSocketHandshakeException) {
            return Optional.of("invalid WebSocket handshake");
        }
        if (cause instanceof CorruptedFrameException) {
            return Optional.of("invalid WebSocket frame; MQTT requires binary frames");
        }
        return failure instanceof DecoderException || failure instanceof PrematureChannelClosureException
                ? Optional.of("malformed or incomplete input")
                : Optional.empty();
    }

    /** The name in the client certificate that caused the failure; null if there is none. */
    public static @Nullable String certificateName(Throwable failure) {
        return NestedExceptionUtils.getMostSpecificCause(failure) instanceof RefusedCertificateException refused
                ? refused.name()
                : null;
    }

    private static String ofTls(SSLException failure) {
        if (NestedExceptionUtils.getMostSpecificCause(failure) instanceof RefusedCertificateException refused) {
            return String.valueOf(refused.getMessage());
        }
        if (failure.getCause() instanceof CertificateException) {
            return "the client certificate is malformed; reissue it";
        }
        String message = String.valueOf(failure.getMessage());
        Matcher alert = ALERT.matcher(message);
        if (alert.matches()) {
            return "the client sent the TLS alert " + alert.group(1)
                    + "; check that it trusts the listener's certificate, and uses a host name in it";
        }
        if (message.contains("protocol") || message.contains("cipher suite")) {
            return "the client and the listener have no TLS version or cipher suite in common";
        }
        return "TLS failed; check that the client trusts the listener's certificate";
    }

    /** A copy for the log, with the type and stack trace of the root cause, but no message. */
    public static Throwable withoutMessage(Throwable failure) {
        Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
        Throwable copy = new Throwable(root.getClass().getName());
        copy.setStackTrace(root.getStackTrace());
        return copy;
    }
}
