package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Refuses the settings with which a bridge could not prove that a message meets its {@code deadline}. */
final class DeadlineRules {

    /** The shortest deadline. Rounding the Message Expiry Interval to whole seconds can use up two of its seconds. */
    private static final Duration SHORTEST = Duration.ofSeconds(5);

    private DeadlineRules() {}

    static void check(Configuration configuration, BridgeSettings bridge, String path, ValidationReport findings) {
        String key = path + ".deadline";
        if (!bridge.hasDeadline() || findings.concern(path + ".source")) {
            return;
        }
        String obstacle = obstacle(configuration, bridge);
        if (obstacle != null) {
            findings.refuse(key, obstacle);
        } else if (bridge.deadline().compareTo(SHORTEST) < 0) {
            findings.refuse(key, "must be at least 5s, or 0 for no deadline");
        } else if (bridge.queue().commitInterval().multipliedBy(5).compareTo(bridge.deadline()) > 0) {
            findings.refuse(key, "must be at least five times queue.commit_interval, for which each message waits");
        } else if (bridge.protoVer() != ProtocolVersion.V5) {
            findings.warn(
                    key + " ends when a message reaches " + bridge.remote().key()
                            + ", because only MQTT 5 lets it expire in a device's session; set proto_ver = v5");
        }
    }

    private static @Nullable String obstacle(Configuration configuration, BridgeSettings bridge) {
        BrokerSettings source = bridge.source();
        if (source.isLocal() || source.isListener()) {
            return "needs a source that is a name in remotes; use queue.max_age with source = " + source.name();
        }
        if (source.link().clientid() != null) {
            return "needs a connection of its own, which " + source.key()
                    + ".clientid does not allow. Remove that line; each bridge then connects with a client ID of its own,"
                    + " which the broker must allow";
        }
        if (configuration.cluster().enabled()) {
            return "cannot be set if cluster.enabled is true, because a shared subscription hides how long a message"
                    + " has waited; run this bridge in a single instance";
        }
        if (bridge.filterTopic().hasBrokerQueue()) {
            return "cannot be set with a $queue/ filter, because the broker's queue hides how long a message has waited";
        }
        if (bridge.restoreRetained()) {
            return "cannot be set with restore_retained, because a retained message may be of any age. Remove bridges."
                    + bridge.name() + ".restore_retained; messages that were retained while the bridge was away then no"
                    + " longer arrive. To keep those, give their topics a second bridge without a deadline";
        }
        if (bridge.unbatch() || bridge.batch().isEnabled()) {
            return "cannot be set with unbatch or batch.topic; give commands a bridge without batches";
        }
        if (bridge.remoteSession() == BridgeSettings.RemoteSession.PERSISTENT) {
            return "cannot be set with remote_session = persistent, which completes an interrupted message at any"
                    + " later time";
        }
        return null;
    }
}
