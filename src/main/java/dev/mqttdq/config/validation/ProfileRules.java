package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BridgeSettings.RetainRule;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ProfileOverrides;
import dev.mqttdq.config.value.Profile;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import java.util.Optional;

/** Reports the settings that a cloud provider's profile does not support. */
final class ProfileRules {

    private ProfileRules() {}

    static void check(BrokerSettings broker, ValidationReport findings) {
        String path = broker.key();
        Profile profile = broker.profile();
        if (profile == null) {
            if (!broker.profileLimits().equals(ProfileOverrides.NONE)) {
                findings.refuse(path + ".profile_limits", "requires a profile");
            }
            Profile.of(broker.broker().host())
                    .filter(known -> broker.chosenProfile() == null)
                    .ifPresent(known -> findings.warn(path + ".server looks like " + known + ": set profile = " + known
                            + " to apply its limits, or profile = none"));
        } else if (profile.requiresTls(broker.broker().host()) && !broker.ssl().enable()) {
            findings.warn(path + ".ssl.enable is false: " + profile + " requires TLS");
        }
    }

    /** Requires a written profile if a fallback server's host suggests another one, because all servers share it. */
    static void checkFallbackServers(Configuration configuration, BrokerSettings broker, ValidationReport findings) {
        String key = broker.key() + ".profile";
        if (!configuration.implied().contains(key) || broker.address() == null) {
            return;
        }
        broker.servers().stream()
                .flatMap(server -> Profile.of(server.host()).stream())
                .filter(known -> !Profile.of(broker.broker().host()).equals(Optional.of(known)))
                .findFirst()
                .ifPresent(known -> findings.mistake(
                        key,
                        "is required, because a fallback server looks like " + known + " and server does not. Write "
                                + known + " to apply its limits at all servers, or none"));
    }

    static void check(String path, BridgeSettings bridge, ValidationReport findings) {
        if (bridge.source().profile() == Profile.AZURE_IOT_HUB
                && bridge.source().link().clientid() == null) {
            findings.warn(
                    path
                            + ".source cannot work: azure-iot-hub allows one connection per device, with the device ID as client ID; set the remote's clientid");
        }
        Profile profile = bridge.remote().profile();
        if (profile == null) {
            return;
        }
        Profile.Limits limits = bridge.remote().profileLimits().limitsOf(profile);
        if (profile.isBeforeV5() && bridge.protoVer() == ProtocolVersion.V5) {
            findings.refuse(path + ".proto_ver", "v5", "must be v4: " + profile + " supports only MQTT 3.1.1");
        }
        if (bridge.remoteQos().lowest().compareTo(limits.qos()) > 0) {
            findings.warn(path + ".remote_qos is " + SettingType.label(bridge.remoteQos()) + ": " + profile
                    + " supports at most QoS " + limits.qos().value() + ", so messages are downgraded");
        }
        if (bridge.remoteRetain() == RetainRule.TRUE && !limits.retained()) {
            findings.warn(path + ".remote_retain is true: " + profile
                    + " does not support retained messages, so the flag is cleared");
        }
        if (profile.isEmqx()) {
            checkEmqxSession(path, bridge, limits, findings);
        }
        if (profile.isHosted()
                && (bridge.keepalive().isZero() || bridge.keepalive().toSeconds() > limits.keepalive())) {
            findings.warn(path + ".keepalive_s is " + bridge.keepalive().toSeconds() + ": " + profile
                    + " requires a value from 1 to " + limits.keepalive());
        }
        int rate = limits.rate() * bridge.poolSize();
        if (rate > 0 && bridge.maxPublishRate() > rate) {
            findings.warn(path + ".max_publish_rate exceeds the limit of " + profile + " for " + bridge.poolSize()
                    + " connections, which is " + rate);
        }
        if (bridge.batch().isEnabled()) {
            // The provider does not see the topics inside a batch.
            return;
        }
        for (TopicFilter filter : bridge.filterTopic().all()) {
            String topic = shortestTopic(bridge, filter);
            if (bridge.remoteTopicProblem(topic) == null) {
                profile.refuses(bridge.remoteTopic(topic), limits)
                        .ifPresent(why -> findings.warn(path + ".remote_topic: no message that matches "
                                + filter.value() + " can be delivered: " + why));
            }
        }
    }

    /** The shortest topic of a filter that has, if possible, the levels for the bridge's {@code remote_topic}. */
    private static String shortestTopic(BridgeSettings bridge, TopicFilter filter) {
        String topic = filter.value().replace("/#", "").replace('#', 'x').replace('+', 'x');
        boolean canGrow = filter.value().endsWith("#") || bridge.unbatch();
        while (canGrow && bridge.remoteTopicProblem(topic) != null) {
            topic += "/x";
        }
        return topic;
    }

    private static void checkEmqxSession(
            String path, BridgeSettings bridge, Profile.Limits limits, ValidationReport findings) {
        if (bridge.remoteSession() != BridgeSettings.RemoteSession.PERSISTENT
                || bridge.remoteQos().apply(Qos.EXACTLY_ONCE).atMost(limits.qos()) != Qos.EXACTLY_ONCE) {
            return;
        }
        String why = "EMQX 6.2 acknowledges and discards QoS 2 messages that are resent in a resumed session";
        findings.mistake(path + ".remote_session", "must be clean: " + why);
    }
}
