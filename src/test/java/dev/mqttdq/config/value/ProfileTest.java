package dev.mqttdq.config.value;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code check} says of a service without asking it. */
class ProfileTest {

    @ParameterizedTest
    @CsvSource({
        "a1b2c3-ats.iot.eu-central-1.amazonaws.com, aws-iot-core, 100",
        "DATA.iot-fips.us-east-1.amazonaws.com, aws-iot-core, 100",
        "ns.westeurope-1.ts.eventgrid.azure.net, azure-event-grid, 1000",
        "abc.s1.eu.hivemq.cloud, hivemq-cloud, 0",
        "x.ala.eu-central-1.emqxsl.com, emqx-cloud, 10",
        "x.ala.cn-hangzhou.emqxsl.cn, emqx-cloud, 10",
        "x.eu-central-1.emqx.cloud, emqx-cloud, 0",
        "x.cn-shenzhen.emqxcloud.cn, emqx-cloud, 0",
    })
    void aKnownHostSelectsItsProfileUnlessThatIsTurnedOff(String host, String profile, int rate) {
        String server = "server = \"mqtts://" + host + "\"";
        BrokerSettings remote = ConfigurationSources.valid("", server).remote();

        assertThat(remote.profile()).hasToString(profile);
        assertThat(remote.limits().rate()).isEqualTo(rate);
        assertThat(ConfigurationSources.valid("", server + ", profile = none")
                        .remote()
                        .profile())
                .isNull();
        assertThat(warnings("", server + ", profile = none")).noneMatch(text -> text.contains("looks like"));
    }

    @Test
    void aBridgeToEventGridStaysWithinOneThroughputUnit() {
        assertThat(ConfigurationSources.valid("", "server = \"mqtts://ns.westeurope-1.ts.eventgrid.azure.net\"")
                        .bridge()
                        .poolSize())
                .isOne();
    }

    @ParameterizedTest
    @CsvSource({"hub.azure-devices.net", "hub.azure-devices.us"})
    void anIotHubOnlyGetsAHint(String host) {
        assertThat(warnings("", "server = " + host))
                .anyMatch(text -> text.startsWith("remotes.r.server looks like azure-iot-hub"));
        assertThat(ConfigurationSources.valid("", "server = " + host).remote().profile())
                .isNull();
    }

    @Test
    void reportsSettingsThatTheProviderDoesNotSupport() {
        assertThat(warnings(
                        "remote_topic = \"a/b/c/d/e/f/g/h/i/j/k/l/m/n/o/${topic}\", remote_qos = 2, remote_retain = true, keepalive_s = 2000",
                        "profile = azure-event-grid, profile_limits.retain = false"))
                .anyMatch(text -> text.startsWith("remotes.r.ssl.enable is false"))
                .anyMatch(text -> text.startsWith("bridges.b.remote_qos is 2"))
                .anyMatch(text -> text.startsWith("bridges.b.remote_retain is true"))
                .anyMatch(text -> text.startsWith("bridges.b.keepalive_s is 2000"))
                .anyMatch(text -> text.startsWith("bridges.b.remote_topic: no message that matches"));
        assertThat(ConfigurationSources.valid("proto_ver = v5", "profile = azure-iot-hub")
                        .problems())
                .extracting(Problem::key)
                .containsExactly("bridges.b.proto_ver");
    }

    @Test
    void awsRuleNameDoesNotCountAsPartOfTheTopic() {
        assertThat(Profile.AWS_IOT_CORE.refuses("$aws/rules/rule/1/2/3/4/5/6/7/8", Profile.AWS_IOT_CORE.limits()))
                .isEmpty();
        assertThat(Profile.AWS_IOT_CORE.refuses("$aws/rules/rule/1/2/3/4/5/6/7/8/9", Profile.AWS_IOT_CORE.limits()))
                .isPresent();
    }

    @Test
    void awsDoesNotRetainOnReservedTopics() {
        assertThat(Profile.AWS_IOT_CORE.allowsRetain("$aws/rules/r/t", 1)).isFalse();
        assertThat(Profile.AWS_IOT_CORE.allowsRetain("t", 1)).isTrue();
    }

    @Test
    void emqxCloudServerlessLimitsThePayload() {
        assertThat(ConfigurationSources.valid("", "server = \"mqtts://x.emqxsl.com\"")
                        .remote()
                        .limits()
                        .payload())
                .isEqualTo(1 << 20);
    }

    @Test
    void emqxCloudDedicatedHasAPlainPortAndItsOwnSizeLimit() {
        String dedicated = "server = \"x.eu-central-1.emqx.cloud:1883\"";

        assertThat(ConfigurationSources.valid("", dedicated).remote().limits().payload())
                .isEqualTo(Integer.MAX_VALUE);
        assertThat(warnings("", dedicated)).noneMatch(text -> text.contains("TLS"));
        assertThat(warnings("", "server = \"x.emqxsl.com:1883\"")).anyMatch(text -> text.contains("requires TLS"));
    }

    @ParameterizedTest
    @CsvSource({
        "username = u, mqtt",
        "'ssl { certfile = c.pem, keyfile = k.pem }', x-amzn-mqtt-ca",
        "ssl.bundle = aws, x-amzn-mqtt-ca",
        "ssl.alpn = other, other"
    })
    void awsOnPort443GetsTheAlpnOfItsAuthentication(String setting, String alpn) {
        String server = "server = \"mqtts://x-ats.iot.eu-west-1.amazonaws.com:443\", ";

        assertThat(ConfigurationSources.valid("", server + setting).remote().alpn())
                .isEqualTo(alpn);
    }

    @Test
    void singleLimitsCanBeOverridden() {
        assertThat(ConfigurationSources.valid("", "profile = emqx-cloud, profile_limits.max_publish_rate = 10")
                        .configuration()
                        .remotes()
                        .values())
                .singleElement()
                .extracting(BrokerSettings::limits)
                .extracting("rate", "payload")
                .containsExactly(10, Integer.MAX_VALUE);
        assertThat(ConfigurationSources.valid("", "profile_limits.max_inflight = 1")
                        .problems())
                .extracting(Problem::key)
                .containsExactly("remotes.r.profile_limits");
    }

    @Test
    void iotHubHasOneConnectionAndCannotBeASource() {
        assertThat(ConfigurationSources.valid("", "profile = azure-iot-hub")
                        .configuration()
                        .bridges()
                        .values())
                .extracting(BridgeSettings::poolSize)
                .containsExactly(1);
        assertThat(warnings("source = r, remote = local", "profile = azure-iot-hub"))
                .anyMatch(text -> text.startsWith("bridges.b.source cannot work"));
    }

    private static List<String> warnings(String bridge, String remote) {
        return ConfigurationSources.valid(bridge, remote).configuration().notices().stream()
                .map(Notice::text)
                .toList();
    }
}
