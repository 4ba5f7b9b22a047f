package dev.mqttdq.queues.listener;

import dev.mqttdq.login.PasswordAuthenticator;
import java.time.Duration;

/**
 * What one client, and all of them together, may take of this process.
 *
 * @param connections accepted at a time; more are closed at once
 * @param strangers connections that have not logged in yet, of all of them; for more, the oldest are closed
 * @param anonymous connections of clients without a user name; with the strangers they leave a share to known users
 * @param connectDeadline from the TCP connection to the end of the login, TLS included
 * @param keepAlive longest time a client of MQTT 5 may be silent; also for those that want no keep alive
 * @param packetBytes largest packet that is read, in bytes
 * @param clientIdLength longest client id, in characters
 * @param subscriptions of one client
 * @param window messages that a client has published and that are not stored yet; reading pauses at this number
 * @param unreadAnswers answers that a client has not read; more of them end its connection
 * @param unsentBytes messages that wait for one client's socket; no more is sent to it above that
 * @param allUnsentBytes the same for all clients together, but for one message of {@link UnsentBytes#SMALL} bytes for each
 * @param stalled how long a client may read nothing of what waits for its socket
 * @param refusalDelay from a login until it hears that it is refused
 * @param farewell from the last packet until the socket is closed, whether the client has read it or not
 */
public record Limits(
        int connections,
        int strangers,
        int anonymous,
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
        Duration farewell) {

    private static final int KIB = 1024;

    /** Together at most some 400 MB, and that only under attack: 10,000 packets that are not finished, and what waits. */
    public static final Limits DEFAULT = new Limits(
            10_000,
            1000,
            8000,
            Duration.ofSeconds(10),
            Duration.ofMinutes(10),
            16 * KIB,
            256,
            100,
            100,
            1000,
            256 * KIB,
            64L * KIB * KIB,
            Duration.ofSeconds(30),
            PasswordAuthenticator.DELAY,
            Duration.ofSeconds(2));
}
