package dev.mqttdq.config.validation;

import dev.mqttdq.config.BridgeSettings;
import dev.mqttdq.config.BridgeSettings.RetainRule;
import dev.mqttdq.config.BrokerSettings;
import dev.mqttdq.config.Profile;
import dev.mqttdq.config.ProtocolVersion;
import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.config.binding.SettingType;

/** Says of what a configuration wants of a service what that will not take. */
final class ProfileRules {

    private ProfileRules() {}

    static void check(BrokerSettings broker, Findings findings) {
        String path = broker.key();
        Profile profile = broker.profile();
        if (profile == null) {
            Profile.of(broker.broker().host())
                    .ifPresent(known -> findings.warn(path + ".server looks like " + known + ": with profile = " + known
                            + " nothing is sent that it hangs up at"));
        } else if (!broker.ssl().enable()) {
            findings.warn(path + ".ssl.enable is false: " + profile + " takes connections with TLS only");
        }
    }

    static void check(String path, BridgeSettings bridge, Findings findings) {
        Profile profile = bridge.remote().profile();
        if (profile == null) {
            return;
        }
        Profile.Limits limits = profile.limits();
        if (profile.isBeforeV5() && bridge.protoVer() == ProtocolVersion.V5) {
            findings.refuse(path + ".proto_ver", "v5", "must be v4: " + profile + " speaks no other");
        }
        if (bridge.remoteQos().lowest().compareTo(limits.qos()) > 0) {
            findings.warn(path + ".remote_qos is " + SettingType.label(bridge.remoteQos()) + ": " + profile
                    + " takes at most 1, and gets that");
        }
        if (bridge.remoteRetain() == RetainRule.TRUE && !limits.retained()) {
            findings.warn(path + ".remote_retain is true: " + profile
                    + " takes no retained messages, and gets them as others");
        }
        if (bridge.keepalive().isZero() || bridge.keepalive().toSeconds() > limits.keepalive()) {
            findings.warn(path + ".keepalive_s is " + bridge.keepalive().toSeconds() + ": " + profile
                    + " wants one from 1 to " + limits.keepalive());
        }
        int rate = limits.rate() * bridge.poolSize();
        if (rate > 0 && bridge.maxPublishRate() > rate) {
            findings.warn(path + ".max_publish_rate is more than " + profile + " takes of " + bridge.poolSize()
                    + " connections, which is " + rate);
        }
        // The shortest topic that a filter lets in.
        bridge.filterTopic()
                .all()
                .forEach(filter -> profile.refuses(bridge.remoteTopic(filter.value()
                                .replace("/#", "")
                                .replace('#', 'x')
                                .replace('+', 'x')))
                        .ifPresent(why -> findings.warn(path + ".remote_topic: nothing that matches " + filter.value()
                                + " will pass: " + why)));
    }
}
