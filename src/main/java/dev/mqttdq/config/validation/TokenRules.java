package dev.mqttdq.config.validation;

import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.AccessSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.ProtocolVersion;

/** Refuses the settings with which {@code auth_method} could not be sent. */
final class TokenRules {

    private TokenRules() {}

    static void check(BrokerSettings broker, ValidationReport findings) {
        AccessSettings access = broker.access();
        String method = broker.key() + ".auth_method";
        if (access.authMethod() == null) {
            if (access.authDataFile() != null) {
                findings.refuse(method, "is required with auth_data_file");
            }
            return;
        }
        if (broker.protoVer() != ProtocolVersion.V5) {
            findings.refuse(method, "needs MQTT 5, which this broker's proto_ver or profile rules out");
        }
        if (access.authDataFile() != null && !broker.ssl().enable()) {
            findings.warn(broker.key()
                    + ".auth_data_file is sent in plain text, because ssl.enable is false: anyone on the network path"
                    + " can read the token");
        }
    }

    static void check(BridgeSettings bridge, String path, ValidationReport findings) {
        BrokerSettings remote = bridge.remote();
        if (remote.access().authMethod() == null || remote.protoVer() != ProtocolVersion.V5) {
            return;
        }
        String cause = " if " + remote.key() + ".auth_method is set, which needs MQTT 5";
        if (bridge.protoVer() != ProtocolVersion.V5) {
            findings.refuse(path + ".proto_ver", bridge.protoVer().label(), "must be v5" + cause);
        } else if (bridge.protoFallback()) {
            findings.refuse(path + ".proto_fallback", true, "must be false" + cause);
        }
    }
}
