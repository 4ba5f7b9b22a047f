package dev.mqttdq.replay;

import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.egress.feed.DeliveryRecord;
import dev.mqttdq.message.Qos;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The record key of a delivered message's copy. It holds the message's arrival time, and in version 2 also the QoS and
 * the MQTT version with which the message was delivered.
 *
 * <pre>
 * version 1   1768471200000         the arrival time alone
 * version 2   +000001768471200000   a plus, (4 × QoS + index in VERSIONS) zeros, and the arrival time
 * </pre>
 *
 * The QoS and the version are encoded in the number of leading zeros, because releases before 0.17.0 parse the whole
 * key as a number. They must still read it when they take over a bridge during a rolling upgrade.
 *
 * @param how how the message was delivered; null in version 1
 */
public record CopyKey(long arrivalMillis, @Nullable DeliveryRecord how) {

    private static final List<@Nullable ProtocolVersion> VERSIONS =
            Arrays.asList(ProtocolVersion.V5, ProtocolVersion.V4, ProtocolVersion.V3, null);

    static String encode(long arrivalMillis, DeliveryRecord how) {
        int zeros = how.qos().value() * VERSIONS.size() + VERSIONS.indexOf(how.version());
        return "+" + "0".repeat(zeros) + Math.max(0, arrivalMillis);
    }

    public static CopyKey parse(String key) {
        long arrivalMillis = Long.parseLong(key);
        if (!key.startsWith("+")) {
            return new CopyKey(arrivalMillis, null);
        }
        int zeros = key.length() - 1 - Long.toString(arrivalMillis).length();
        Qos qos = Qos.of(zeros / VERSIONS.size());
        return new CopyKey(arrivalMillis, new DeliveryRecord(qos, VERSIONS.get(zeros % VERSIONS.size())));
    }

    /** Why the message may not have reached the remote; null if the remote has accepted it. */
    public @Nullable String doubt() {
        return how == null ? "sent; a confirmation was not recorded" : how.doubt();
    }
}
