package dev.mqttdq.mqtt.transport;

import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.websocketx.WebSocketClientHandshakeException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.EOFException;
import java.net.ProtocolException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.SignatureException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXReason;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/** Describes connection failures for an operator. */
public final class Causes {

    /** The description of an HTTP response in place of TLS or MQTT. */
    public static final String HTTP_RESPONSE =
            "received an HTTP response: a captive portal may be intercepting the connection;"
                    + " log in to the network, or check the port and transport";

    private static final String NOT_TLS =
            "the response is not TLS; check the port and ssl.enable, and whether the network has a captive portal";
    private static final String HTTP_IN_HEX = "485454502f";
    private static final List<String> PARSERS = List.of(
            "io.netty.handler.codec.mqtt.MqttDecoder",
            "io.netty.handler.codec.http.HttpObjectDecoder",
            "tools.jackson.");
    private static final Pattern QUOTATION = Pattern.compile("[:=\"'(\\[\\n]");

    private Causes() {}

    /**
     * Describes the root cause of a failure, in which the TLS library or the operating system names the real problem.
     */
    public static String deepest(Throwable failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        String message = cause.getMessage();
        if (cause instanceof UnknownHostException) {
            return "unknown host " + message;
        }
        if (cause instanceof EOFException) {
            return "the broker closed the connection";
        }
        if (cause instanceof CertificateNotYetValidException) {
            return outsideValidity("is not valid before", message, "check the system clock");
        }
        if (cause instanceof CertificateExpiredException) {
            return outsideValidity("expired on", message, "renew the certificate, or correct the system clock");
        }
        if (cause instanceof IllegalArgumentException && String.valueOf(message).contains("non-LDH")) {
            return "the host name has an underscore, which Java cannot verify; set ssl.sni to another name in the certificate";
        }
        if (cause instanceof NotSslRecordException) {
            // Netty's message is a hex dump of the response.
            return String.valueOf(message).contains(": " + HTTP_IN_HEX) ? HTTP_RESPONSE : NOT_TLS;
        }
        // An SSLSocket reports a response that is not TLS in this way, without revealing the response.
        if (cause instanceof SSLException && "Unsupported or unrecognized SSL message".equals(message)) {
            return NOT_TLS;
        }
        if (cause instanceof WebSocketClientHandshakeException refusal && isPortal(refusal.response())) {
            return message + "; a captive portal may be intercepting the connection, or the WebSocket path is wrong";
        }
        return withoutInput(cause);
    }

    /** Whether either side has rejected the other's TLS handshake. */
    public static boolean isTlsFailure(Throwable failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        return cause instanceof GeneralSecurityException
                || (cause instanceof SSLException && !(cause instanceof SslHandshakeTimeoutException));
    }

    /** Whether no trusted CA has signed the peer's certificate, as opposed to a wrong name or date. */
    public static boolean isUntrustedCertificate(Throwable failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        return cause instanceof CertPathBuilderException
                || cause instanceof SignatureException
                || (cause instanceof CertPathValidatorException invalid
                        && invalid.getReason() == PKIXReason.NO_TRUST_ANCHOR);
    }

    /** The message of one exception. That of a parser is cut before it quotes its input, which may hold secrets. */
    public static String withoutInput(Throwable failure) {
        String message = Objects.requireNonNullElse(failure.getMessage(), "");
        boolean isFromParser = failure instanceof ProtocolException
                || Stream.of(failure.getStackTrace())
                        .anyMatch(frame -> PARSERS.stream().anyMatch(frame.getClassName()::startsWith));
        if (isFromParser) {
            message = QUOTATION.split(message, 2)[0].strip();
        }
        return message.isBlank() ? failure.getClass().getSimpleName() : message;
    }

    /**
     * Whether the response looks like that of a captive portal: a login page, a redirect to one, or 511 Network
     * Authentication Required.
     */
    private static boolean isPortal(@Nullable HttpResponse response) {
        int code = response == null ? 0 : response.status().code();
        return code == 200 || code / 100 == 3 || code == 511;
    }

    /**
     * Describes a certificate that is expired or not yet valid. It gives the system date without the time, so that the
     * text stays the same from one attempt to the next.
     */
    private static String outsideValidity(String relation, @Nullable String message, String advice) {
        return "the certificate %s %s, and the system date is %s (UTC); %s"
                .formatted(
                        relation,
                        String.valueOf(message).replaceFirst("^Not(Before|After): ", ""),
                        LocalDate.now(ZoneOffset.UTC),
                        advice);
    }
}
