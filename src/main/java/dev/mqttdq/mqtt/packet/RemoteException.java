package dev.mqttdq.mqtt.packet;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.Labelled;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.transport.Causes;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.proxy.ProxyConnectException;
import java.io.EOFException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import org.jspecify.annotations.Nullable;

/** Why a connection or a message failed at a broker. */
public class RemoteException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The labels of {@code retried_by_reason}. */
    public enum Reason implements Labelled {
        /** The broker responded with an error code. */
        REASON_CODE,
        /** The connection attempt failed. */
        CONNECT_FAILED,
        /** No response in time. */
        TIMEOUT,
        /** The connection closed before the response. */
        CONNECTION_LOST,
        /** Anything else. */
        OTHER
    }

    private enum Kind {
        OTHER,
        CLOSED,
        RESET,
        KEEP_ALIVE,

        OWN_RECONNECT,
        REAUTHENTICATION,
        SESSION_CHECK,
        INTERRUPTED_SESSION_CHECK,
        NOT_LISTENING,
        CREDENTIALS_REFUSED,
        REDIRECTED,
        BANNED,
        POSSIBLY_BANNED,
        UNTRUSTED_CERTIFICATE,
        TLS_FAILED,
        UNANSWERED_CONNECT,
        CLOSED_CONNECT
    }

    private final Reason reason;
    private final int code;
    private final Kind kind;
    private final transient @Nullable Disconnect disconnect;

    public RemoteException(Reason reason, String message) {
        this(reason, 0, message, Kind.OTHER);
    }

    private RemoteException(Reason reason, int code, String message, Kind kind) {
        this(reason, code, message, kind, null);
    }

    private RemoteException(Reason reason, int code, String message, Kind kind, @Nullable Disconnect disconnect) {
        super(message);
        this.disconnect = disconnect;
        this.reason = reason;
        this.code = code;
        this.kind = kind;
    }

    /** The failure that a response's reason code stands for; null for success. */
    public static @Nullable RemoteException ofReasonCode(int code) {
        return code < ReasonCodes.FIRST_ERROR
                ? null
                : new RemoteException(
                        Reason.REASON_CODE, code, "refused with " + ReasonCodes.describe(code), Kind.OTHER);
    }

    /**
     * Creates the failure of a message that the broker has accepted but delivered to no subscriber, for a sender that
     * treats this as a rejection.
     */
    public static RemoteException noSubscribers() {
        return new RemoteException(
                Reason.REASON_CODE, ReasonCodes.NO_MATCHING_SUBSCRIBERS, "received by no subscriber", Kind.OTHER);
    }

    /** The broker sent a CONNACK with an error code. */
    public static RemoteException connectRefused(int code) {
        String cause = code >= ReasonCodes.FIRST_ERROR ? ReasonCodes.describe(code) : ReasonCodes.describeLegacy(code);
        Kind kind = ReasonCodes.refusesCredentials(code) ? Kind.CREDENTIALS_REFUSED : Kind.OTHER;
        if (code == ReasonCodes.BANNED) {
            kind = Kind.BANNED;
        } else if (isRedirect(code)) {
            kind = Kind.REDIRECTED;
        }
        if (ReasonCodes.isInvalidClientId(code)) {
            cause += "; allow this client ID at the broker, or set clientid_prefix to a prefix that it allows";
        }
        return new RemoteException(Reason.REASON_CODE, 0, "connection refused with " + cause, kind);
    }

    /** Whether the broker's CONNACK or DISCONNECT says that the client should use another server. */
    public boolean isRedirect() {
        return kind == Kind.REDIRECTED || isRedirect(code);
    }

    private static boolean isRedirect(int code) {
        return code == ReasonCodes.USE_ANOTHER_SERVER || code == ReasonCodes.SERVER_MOVED;
    }

    public boolean refusesCredentials() {
        return kind == Kind.CREDENTIALS_REFUSED;
    }

    /** Whether the broker's CONNACK says that the client is banned. */
    public boolean isBan() {
        return kind == Kind.BANNED;
    }

    /** Whether the client is banned, or a ban is the more likely cause of a refusal. */
    public boolean suggestsBan() {
        return isBan() || kind == Kind.POSSIBLY_BANNED;
    }

    /** Returns a copy of this refusal of the credentials that names a ban as the probable cause. */
    public RemoteException asPossibleBan() {
        return new RemoteException(
                reason, code, getMessage() + ", possibly a ban after frequent connects", Kind.POSSIBLY_BANNED);
    }

    /** The broker sent DISCONNECT. */
    public static RemoteException disconnected(int code) {
        return new RemoteException(
                Reason.CONNECTION_LOST,
                code,
                "disconnected by the broker with " + ReasonCodes.describe(code),
                Kind.CLOSED);
    }

    public static RemoteException connectionLost(Throwable cause) {
        // An EOFException means a TCP FIN, and a SocketException a TCP reset. A broken link causes another kind of
        // IOException.
        Kind kind = Kind.OTHER;
        if (cause instanceof EOFException) {
            kind = Kind.CLOSED;
        } else if (cause instanceof SocketException) {
            kind = Kind.RESET;
        }
        return new RemoteException(Reason.CONNECTION_LOST, 0, "connection lost: " + Causes.deepest(cause), kind);
    }

    public static RemoteException keepAliveTimeout() {
        return new RemoteException(
                Reason.CONNECTION_LOST,
                0,
                "connection lost: keep-alive timeout, no response to PINGREQ",
                Kind.KEEP_ALIVE);
    }

    /**
     * Creates the failure of a connection attempt. The cause is not attached, because it may reveal a host name that
     * comes from an environment variable.
     */
    public static RemoteException connectFailed(BrokerSettings broker, Throwable cause) {
        String proxy = cause instanceof ProxyConnectException ? "the proxy refused the tunnel: " : "";
        Kind kind = Kind.OTHER;
        if (cause instanceof ConnectException && proxy.isEmpty()) {
            kind = Kind.NOT_LISTENING;
        } else if (Causes.isUntrustedCertificate(cause)) {
            kind = Kind.UNTRUSTED_CERTIFICATE;
        } else if (Causes.isTlsFailure(cause)) {
            kind = Kind.TLS_FAILED;
        }
        return new RemoteException(
                Reason.CONNECT_FAILED,
                0,
                "connection failed: " + proxy + broker.broker().hideIn(Causes.deepest(cause)) + location(broker, cause),
                kind);
    }

    /**
     * Returns a suffix that names the address, for the operating system's errors, such as "Connection refused", which
     * name none.
     */
    private static String location(BrokerSettings broker, Throwable cause) {
        boolean namesAddress = cause instanceof ProxyConnectException || cause instanceof ConnectTimeoutException;
        if (namesAddress || !(cause instanceof ConnectException || cause instanceof NoRouteToHostException)) {
            return "";
        }
        return broker.access().proxy() == null ? " at " + broker.broker() : " at the proxy";
    }

    public boolean isUntrustedCertificate() {
        return kind == Kind.UNTRUSTED_CERTIFICATE;
    }

    /**
     * Like {@link #connectFailed}, for a socket that has sent no CONNECT. A close or reset at that stage is how a port
     * mapping or proxy shows that the local broker is down, so it counts as a refused connection.
     */
    public static RemoteException failedBeforeConnect(BrokerSettings broker, Throwable cause) {
        RemoteException failure = connectFailed(broker, cause);
        if (broker.isLocal() && connectionLost(cause).isHangUp()) {
            return new RemoteException(failure.reason, 0, String.valueOf(failure.getMessage()), Kind.NOT_LISTENING);
        }
        return failure;
    }

    /**
     * Returns a copy of this failure that says that the peer closed the connection instead of sending a CONNACK. The
     * broker may have received the CONNECT.
     */
    public RemoteException asClosedConnect() {
        return new RemoteException(reason, code, String.valueOf(getMessage()), Kind.CLOSED_CONNECT);
    }

    public boolean isClosedConnect() {
        return kind == Kind.CLOSED_CONNECT;
    }

    /** Whether a server has received the CONNECT of this attempt, and has refused it or closed the connection. */
    public boolean isRefusedConnect() {
        return reason == Reason.REASON_CODE || isClosedConnect();
    }

    /**
     * Whether the broker itself has refused the connection, so that a quick retry would only cost another handshake. A
     * close instead of a CONNACK counts only with TLS. Without TLS the retry is cheap, and such a close is how a proxy
     * reports an outage.
     */
    public boolean isRefusal(BrokerSettings broker) {
        boolean byTls = kind == Kind.TLS_FAILED
                || isUntrustedCertificate()
                || (isClosedConnect() && broker.ssl().enable());
        return reason == Reason.REASON_CODE || isBrokerFault() || byTls;
    }

    /** Whether no broker was there to receive a CONNECT, so that the attempt cannot count toward a ban. */
    public boolean isNotListening() {
        return kind == Kind.NOT_LISTENING;
    }

    /**
     * Creates the reason for a reconnect that this service has chosen although the connection works. It implies no
     * fault of the broker or of a message.
     */
    public static RemoteException ownReconnect(String why) {
        return new RemoteException(Reason.OTHER, 0, "reconnecting " + why, Kind.OWN_RECONNECT);
    }

    /**
     * The broker accepted the connection, but its {@code SessionMarker} could not be set or verified.
     *
     * @param interrupted whether the connection ended before the result, which says nothing about the session
     */
    public static RemoteException sessionCheckFailed(String why, boolean interrupted) {
        return new RemoteException(
                Reason.OTHER,
                0,
                "cannot verify the session: " + why,
                interrupted ? Kind.INTERRUPTED_SESSION_CHECK : Kind.SESSION_CHECK);
    }

    /** Returns a copy of this failure that records that the attempt's CONNECT was sent but got no CONNACK. */
    public RemoteException afterUnansweredConnect() {
        return isClosedConnect()
                ? this
                : new RemoteException(reason, code, String.valueOf(getMessage()), Kind.UNANSWERED_CONNECT);
    }

    /**
     * Returns a copy of this failure for a connection that ended while a new token awaited the broker's response. The
     * messages in flight are not blamed for it.
     */
    public RemoteException duringReauthentication() {
        return new RemoteException(
                reason,
                0,
                "re-authentication with the new auth_data_file failed: " + getMessage(),
                Kind.REAUTHENTICATION);
    }

    /**
     * Whether the failed attempt may have started a new, empty session, which the next CONNACK would report as present.
     */
    public boolean mayHaveStartedSession() {
        return kind == Kind.UNANSWERED_CONNECT || isClosedConnect();
    }

    /** See {@link #ownReconnect}. */
    public boolean isOwnReconnect() {
        return kind == Kind.OWN_RECONNECT;
    }

    /** See {@link #sessionCheckFailed}. */
    public boolean isFailedSessionCheck() {
        return kind == Kind.SESSION_CHECK || isInterruptedSessionCheck();
    }

    public boolean isInterruptedSessionCheck() {
        return kind == Kind.INTERRUPTED_SESSION_CHECK;
    }

    public Reason reason() {
        return reason;
    }

    /** The reason code of the response or DISCONNECT; 0 for none. */
    public int code() {
        return code;
    }

    /** Returns a copy of this failure with the facts about the end of an accepted connection. */
    public RemoteException with(Disconnect facts) {
        String filter = facts.subscribing();
        String suffix = disconnect == null && filter != null ? " while subscribing to " + Printable.of(filter) : "";
        return new RemoteException(reason, code, getMessage() + suffix, kind, facts);
    }

    /**
     * Returns the facts about the close; null unless an accepted connection has failed. A planned reconnect has none.
     */
    public @Nullable Disconnect disconnect() {
        return disconnect;
    }

    public Disconnect.Closer closer() {
        return switch (kind) {
            case CLOSED -> Disconnect.Closer.PEER;
            case RESET -> Disconnect.Closer.PEER_WITH_RESET;
            default -> Disconnect.Closer.THIS_SIDE;
        };
    }

    /** Whether the peer closed the connection, possibly in reaction to a message. */
    public boolean isHangUp() {
        return closer() != Disconnect.Closer.THIS_SIDE && ReasonCodes.mayMeanAMessage(code);
    }

    /** Whether the peer closed the connection instead of answering a SUBSCRIBE. */
    public boolean mayRefuseSubscription() {
        return isHangUp() && disconnect != null && disconnect.subscribing() != null;
    }

    /** Whether the broker disconnected for a known reason of its own, such as a quota or a shutdown. */
    public boolean isBrokerFault() {
        return kind == Kind.REAUTHENTICATION
                || (reason == Reason.CONNECTION_LOST && !ReasonCodes.mayMeanAMessage(code));
    }

    /** Whether the acknowledgement timeout or the keep-alive expired. */
    public boolean isTimeout() {
        return reason == Reason.TIMEOUT || kind == Kind.KEEP_ALIVE;
    }
}
