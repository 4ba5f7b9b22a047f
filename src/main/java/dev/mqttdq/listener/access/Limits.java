package dev.mqttdq.listener.access;

import dev.mqttdq.login.PasswordAuthenticator;
import java.time.Duration;

/**
 * The fixed resource limits for each client and for all clients together.
 *
 * @param unauthenticated maximum unauthenticated connections without a TLS handshake; beyond it, the oldest are closed
 * @param connectDeadline timeout for the CONNECT on a port without TLS; waiting for a password check does not count
 * @param keepAlive maximum keep-alive of an MQTT 5 client, even if it requests none
 * @param packetBytes maximum size of a received packet, in bytes, except for an authenticated client's PUBLISH
 * @param clientIdLength maximum length of a client ID, in characters
 * @param subscriptions maximum subscriptions per client
 * @param window the Receive Maximum, and the number of a session's QoS 2 messages whose repeats are recognized
 * @param unreadAnswers maximum responses that a client has not read; beyond it, its connection is closed
 * @param unsentBytes maximum bytes buffered for one client's socket; sending pauses above it
 * @param allUnsentBytes maximum bytes buffered for all sockets together; beyond it, each client may still buffer one
 *     message of up to {@code UnsentBytes#SMALL} bytes
 * @param stalled how long a client may read nothing, pause in a large packet, or wait for a bridge or queue to run
 * @param refusalDelay delay before a failed authentication is reported
 * @param closeTimeout from the last packet until the socket is closed, whether or not the client has read it
 */
public record Limits(
        int unauthenticated,
        Duration connectDeadline,
        Duration keepAlive,
        int packetBytes,
        int clientIdLength,
        int subscriptions,
        int window,
        int unreadAnswers,
        int unsentBytes,
        long allUnsentBytes,
        Duration stalled,
        Duration refusalDelay,
        Duration closeTimeout) {

    private static final int KIB = 1024;

    public static final Limits DEFAULT = new Limits(
            1000,
            Duration.ofSeconds(10),
            Duration.ofMinutes(10),
            16 * KIB,
            256,
            100,
            1024,
            1000,
            256 * KIB,
            64L * KIB * KIB,
            Duration.ofSeconds(30),
            PasswordAuthenticator.DELAY,
            Duration.ofSeconds(2));
}
