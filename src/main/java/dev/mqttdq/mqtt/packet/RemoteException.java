package dev.mqttdq.mqtt.packet;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.message.Labelled;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.transport.Causes;
import io.netty.handler.proxy.ProxyConnectException;
import java.io.EOFException;
import java.net.ConnectException;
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
        SUBSCRIBING,
        OTHER_PUBLISHER,
        OWN_RECONNECT,
        EXPLAINED,
        SESSION_CHECK,
        NOT_LISTENING,
        UNANSWERED_CONNECT
    }

    private final Reason reason;
    private final int code;
    private final Kind kind;

    public RemoteException(Reason reason, String message) {
        this(reason, 0, message, Kind.OTHER);
    }

    private RemoteException(Reason reason, int code, String message, Kind kind) {
        super(message);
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

    /** The broker sent DISCONNECT. */
    public static RemoteException disconnected(int code) {
        return new RemoteException(
                Reason.CONNECTION_LOST,
                code,
                "disconnected by the broker with " + ReasonCodes.describe(code),
                ReasonCodes.mayMeanAMessage(code) ? Kind.CLOSED : Kind.OTHER);
    }

    public static RemoteException connectionLost(Throwable cause) {
        // FIN and RST; a broken link is an IOException of another kind.
        Kind kind = cause instanceof EOFException
                ? Kind.CLOSED
                : cause instanceof SocketException ? Kind.RESET : Kind.OTHER;
        return new RemoteException(Reason.CONNECTION_LOST, 0, "connection lost: " + Causes.deepest(cause), kind);
    }

    public static RemoteException keepAliveTimeout() {
        return new RemoteException(
                Reason.CONNECTION_LOST,
                0,
                "connection lost: keep-alive timeout, no response to PINGREQ",
                Kind.KEEP_ALIVE);
    }

    /** The cause is not attached, because it may reveal a host name that comes from an environment variable. */
    public static RemoteException connectFailed(BrokerSettings broker, Throwable cause) {
        String proxy = cause instanceof ProxyConnectException ? "the proxy refused the tunnel: " : "";
        return new RemoteException(
                Reason.CONNECT_FAILED,
                0,
                "connection failed: " + proxy + broker.broker().hideIn(Causes.deepest(cause)),
                cause instanceof ConnectException && proxy.isEmpty() ? Kind.NOT_LISTENING : Kind.OTHER);
    }

    /** Whether the TCP connection was not established, so that the attempt has cost the broker nothing. */
    public boolean isNotListening() {
        return kind == Kind.NOT_LISTENING;
    }

    /** This service replaces a working connection; that says nothing about the broker or a message. */
    public static RemoteException ownReconnect(String why) {
        return new RemoteException(Reason.OTHER, 0, "reconnecting " + why, Kind.OWN_RECONNECT);
    }

    /** The broker accepted the connection, but its {@code SessionMarker} could not be set or verified. */
    public static RemoteException sessionCheckFailed(String why) {
        return new RemoteException(Reason.OTHER, 0, "cannot verify the session: " + why, Kind.SESSION_CHECK);
    }

    /** This failure of an attempt whose CONNECT was sent but got no CONNACK. */
    public RemoteException afterUnansweredConnect() {
        return new RemoteException(reason, code, String.valueOf(getMessage()), Kind.UNANSWERED_CONNECT);
    }

    /** A close by the peer whose cause is known, so that neither a message nor another client is blamed for it. */
    public static RemoteException explainedClose(String cause) {
        return new RemoteException(Reason.CONNECTION_LOST, 0, "connection lost: " + cause, Kind.EXPLAINED);
    }

    /** Whether the failed attempt may have started a new, empty session, which the next CONNACK would report as present. */
    public boolean mayHaveStartedSession() {
        return kind == Kind.UNANSWERED_CONNECT;
    }

    /** See {@link #ownReconnect}. */
    public boolean isOwnReconnect() {
        return kind == Kind.OWN_RECONNECT;
    }

    /** See {@link #sessionCheckFailed}. */
    public boolean isFailedSessionCheck() {
        return kind == Kind.SESSION_CHECK;
    }

    public Reason reason() {
        return reason;
    }

    /** The reason code of the response or DISCONNECT; 0 for none. */
    public int code() {
        return code;
    }

    /** This failure as reported to a user of a shared connection whose message was not the only one in flight. */
    public RemoteException ofOthers() {
        return isOwnReconnect() || kind == Kind.EXPLAINED
                ? this
                : new RemoteException(reason, code, String.valueOf(getMessage()), Kind.OTHER_PUBLISHER);
    }

    /** Whether another user of a shared connection may have caused it. */
    public boolean isOfOthers() {
        return kind == Kind.OTHER_PUBLISHER;
    }

    /** Whether the peer closed the connection, possibly in reaction to a message. */
    public boolean isHangUp() {
        return kind == Kind.CLOSED || kind == Kind.RESET;
    }

    /** This failure on a connection with an unanswered SUBSCRIBE, which is a likelier cause than a message or the client ID. */
    public RemoteException whileSubscribing(String filter) {
        return isHangUp()
                ? new RemoteException(
                        reason, code, getMessage() + " while subscribing to " + Printable.of(filter), Kind.SUBSCRIBING)
                : this;
    }

    /** Whether the peer closed the connection instead of answering a SUBSCRIBE. */
    public boolean mayRefuseSubscription() {
        return kind == Kind.SUBSCRIBING;
    }

    /** Whether the broker disconnected for a known reason of its own, such as a quota or a shutdown. */
    public boolean isBrokerFault() {
        return kind == Kind.EXPLAINED || (reason == Reason.CONNECTION_LOST && !ReasonCodes.mayMeanAMessage(code));
    }

    /** Whether the acknowledgement timeout or the keep-alive expired. */
    public boolean isTimeout() {
        return reason == Reason.TIMEOUT || kind == Kind.KEEP_ALIVE;
    }

    /** Whether the peer closed the connection cleanly and gave no reason. */
    public boolean isUnexplainedClose() {
        return kind == Kind.CLOSED && code == 0;
    }
}
