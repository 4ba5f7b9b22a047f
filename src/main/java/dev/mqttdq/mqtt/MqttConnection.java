package dev.mqttdq.mqtt;

import dev.mqttdq.config.settings.ServerAddress;
import java.util.concurrent.CompletableFuture;

/**
 * One connection attempt and the connection that results from it; never reused. No method blocks. Any thread may call
 * them, calls from one thread take effect in order, and they do nothing after the connection has closed.
 *
 * <p>Result callbacks run on the I/O thread and must not block. They are not called if the connection closes first.
 */
public interface MqttConnection {

    /**
     * Starts connecting; the listener gets the outcome within the connect timeout, unless it {@link #awaitsSession}.
     * Call once.
     */
    void connect();

    /** The primary or fallback server that this connection leads to. */
    ServerAddress server();

    /** Whether this attempt has outlasted the connect timeout, because the broker may be loading a stored session. */
    default boolean awaitsSession() {
        return false;
    }

    /**
     * Whether the server has accepted a TCP connection of this attempt, which proves that the link works. It stays true
     * after the close. A shared connection does not report it.
     */
    default boolean hasReachedServer() {
        return false;
    }

    /**
     * Prepares a planned reconnect: it completes the messages in flight, so that none is lost or duplicated for any
     * publisher or subscriber of the connection. This takes a bounded time, and never fails. The connection carries no
     * messages afterwards and may be closed, without an event for the listener. So the caller must then
     * {@link #disconnect}, which makes the others that share the connection reconnect too.
     *
     * @param why the text that follows the word "reconnecting" in the log lines of those others
     */
    default CompletableFuture<?> finishExchanges(String why) {
        return CompletableFuture.completedFuture(null);
    }

    /** Sends DISCONNECT, then waits briefly for the broker to close the connection. */
    void disconnect();

    /** Like {@link #disconnect()}, with an MQTT 5 reason code unless the connection is shared. */
    default void disconnect(int reasonCode) {
        disconnect();
    }

    /** Closes immediately. */
    void abort();
}
