package dev.mqttdq.mqtt.connection;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.packet.ReasonCodes;
import java.time.Duration;

/**
 * The fallback from MQTT 5 to 3.1.1 within one connection attempt. Some 3.1.1 brokers close the connection or stay
 * silent instead of refusing the version, but so does a proxy in front of an MQTT 5 broker that is down. A needless
 * downgrade would hide rejections and lose retain flags and properties, so in that case MQTT 5 is retried once the
 * broker is known to be up. Belongs to the connection's I/O thread.
 */
final class VersionNegotiation {

    /**
     * MQTT 5 must fail this many times in a row, because a load balancer with a dead node can fail every second
     * connection.
     */
    static final int V5_RETRIES = 3;

    /**
     * The error suggests an older MQTT version only after CONNECTs have been unanswered for this long, because a
     * network outage has the same symptom.
     */
    private static final Duration SUSPECT_VERSION_AFTER = Duration.ofMinutes(15);

    private enum Step {
        /** The configured version, without fallback. */
        FIXED,
        TRY_V5,
        /** Checks that the broker is up; the connection is not used. */
        PROBE_V4,
        RETRY_V5,
        USE_V4
    }

    private final ProtocolVersion configured;
    private final ServerAddress server;
    private final ServerVersions known;
    private final boolean test;
    private boolean ignoredV5;
    private Step step;
    private int retries;

    VersionNegotiation(ConnectionSettings settings, ServerVersions known) {
        this.known = known;
        test = settings.options().has(ConnectionOptions.Feature.TEST);
        configured = settings.version();
        server = settings.server();
        if (!settings.options().has(ConnectionOptions.Feature.VERSION_FALLBACK)) {
            step = Step.FIXED;
        } else {
            // An ignored MQTT 5 CONNECT uses up the whole connect timeout, so the next attempt continues with the
            // probe.
            step = known.begin(server) ? Step.PROBE_V4 : Step.TRY_V5;
        }
    }

    /** The version of the next CONNECT. */
    ProtocolVersion version() {
        return step == Step.PROBE_V4 || step == Step.USE_V4 ? ProtocolVersion.V4 : configured;
    }

    /** Whether a missing CONNACK may mean that the server does not support MQTT 5. */
    boolean mayBeIgnored() {
        return step != Step.FIXED && version() == ProtocolVersion.V5 && !known.hasAcceptedV5(server);
    }

    /** Whether the broker has just accepted MQTT 3.1.1, so that a missing CONNACK suggests that it lacks MQTT 5. */
    boolean isRetrying() {
        return step == Step.RETRY_V5;
    }

    /**
     * Why an attempt without a CONNACK does not fall back, as a suffix for its error; empty if that is not the reason.
     */
    String whyNoFallback(long nowNanos) {
        if ((step == Step.TRY_V5 || step == Step.RETRY_V5) && known.hasAcceptedV5(server)) {
            return known.unanswered(server, nowNanos).compareTo(SUSPECT_VERSION_AFTER) < 0
                    ? ""
                    : "; check the link and any proxy. The server supported MQTT 5 before: only if it was replaced by an"
                            + " older one, set proto_ver = v4, which hides rejected messages";
        }
        return step == Step.RETRY_V5 && retries == V5_RETRIES
                ? "; the server accepts only MQTT 3.1.1, which is used if that lasts for a minute"
                : "";
    }

    /**
     * The broker has accepted the CONNECT. Returns whether to use this connection; otherwise the negotiation needs
     * another.
     */
    boolean accepted() {
        if (step == Step.PROBE_V4) {
            step = Step.RETRY_V5;
            return false;
        }
        if (version() == ProtocolVersion.V5) {
            record(ProtocolVersion.V5);
        }
        return true;
    }

    /**
     * Returns whether to continue on another connection; otherwise the attempt has failed.
     *
     * @param code the CONNACK reason code, or 0 if there was no response
     */
    boolean rejected(int code, long nowNanos) {
        if ((step != Step.TRY_V5 && step != Step.RETRY_V5)
                || (code >= ReasonCodes.FIRST_ERROR && !ReasonCodes.isUnsupportedVersion(code))) {
            return false;
        }
        if (ReasonCodes.isUnsupportedVersion(code)) {
            record(ProtocolVersion.V4);
            step = Step.USE_V4;
        } else if (step == Step.TRY_V5) {
            if (known.hasAcceptedV5(server)) {
                return false;
            }
            step = Step.PROBE_V4;
        } else if (++retries == V5_RETRIES) {
            if (!test && !known.onlyV4Accepted(server, nowNanos)) {
                return false;
            }
            step = Step.USE_V4;
        }
        return true;
    }

    /** The connect timeout has expired with a CONNECT unanswered. */
    void unanswered() {
        ignoredV5 = step == Step.TRY_V5;
    }

    /** The connection or the attempt has failed, for any reason. */
    void failed() {
        if (step == Step.PROBE_V4 || step == Step.TRY_V5) {
            known.failed(server, ignoredV5);
        }
    }

    private void record(ProtocolVersion version) {
        if (!test) {
            known.established(server, version);
        }
    }
}
