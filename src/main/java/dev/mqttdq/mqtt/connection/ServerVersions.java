package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.ServerAddress;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What earlier connection attempts have shown about each server's support for MQTT 5. It keeps a passing fault from downgrading a
 * server that has accepted MQTT 5, and gives way to repeated evidence of the contrary. Thread-safe.
 */
public final class ServerVersions {

    /** This many failed attempts in a row outweigh an accepted MQTT 5 connection. */
    private static final int ATTEMPTS_TO_FORGET = 10;

    /** Behind a proxy whose broker is down, each check of MQTT 3.1.1 doubles the connections of an attempt. */
    private static final int ATTEMPTS_WITHOUT_PROBE = 7;

    /** Connection tests may name any server. */
    private static final int MAX_SERVERS = 1_024;

    /** The counts start again with each accepted MQTT 5 connection. */
    private static final class Evidence {
        boolean acceptedV5;
        int unansweredV5;
        int onlyV4Accepted;
        int probesToSkip;
    }

    private final Map<ServerAddress, Evidence> leastRecentFirst = new LinkedHashMap<>(16, 0.75f, true);

    private Evidence of(ServerAddress server) {
        Evidence evidence = leastRecentFirst.computeIfAbsent(server, any -> new Evidence());
        if (leastRecentFirst.size() > MAX_SERVERS) {
            leastRecentFirst.remove(leastRecentFirst.keySet().iterator().next());
        }
        return evidence;
    }

    synchronized void acceptedV5(ServerAddress server) {
        leastRecentFirst.remove(server);
        of(server).acceptedV5 = true;
    }

    /** The server has answered that it does not support MQTT 5. */
    synchronized void refusedV5(ServerAddress server) {
        leastRecentFirst.remove(server);
    }

    /** An MQTT 5 CONNECT got no response within the connect timeout. */
    synchronized void unansweredV5(ServerAddress server) {
        of(server).unansweredV5++;
    }

    /** MQTT 3.1.1 has failed too, so the version does not explain the silence. */
    synchronized void failedV4(ServerAddress server) {
        Evidence evidence = of(server);
        evidence.unansweredV5 = 0;
        evidence.probesToSkip = evidence.acceptedV5 ? ATTEMPTS_WITHOUT_PROBE : 0;
    }

    /** The server has closed an MQTT 5 connection without a response. Returns whether to check if it accepts MQTT 3.1.1. */
    synchronized boolean closedV5(ServerAddress server) {
        Evidence evidence = of(server);
        if (evidence.probesToSkip == 0) {
            return true;
        }
        evidence.probesToSkip--;
        return false;
    }

    synchronized boolean mayIgnoreV5(ServerAddress server) {
        Evidence evidence = of(server);
        return evidence.unansweredV5 >= (evidence.acceptedV5 ? ATTEMPTS_TO_FORGET : 1);
    }

    /** The server has accepted MQTT 3.1.1, and then failed MQTT 5 without a reason. Returns whether to fall back. */
    synchronized boolean onlyV4Accepted(ServerAddress server) {
        Evidence evidence = of(server);
        evidence.acceptedV5 = evidence.acceptedV5 && ++evidence.onlyV4Accepted < ATTEMPTS_TO_FORGET;
        return !evidence.acceptedV5;
    }
}
