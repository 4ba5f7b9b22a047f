package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code check} says of a service without asking it. */
class ProfileTest {

    @ParameterizedTest
    @CsvSource({
        "a1b2c3-ats.iot.eu-central-1.amazonaws.com, aws-iot-core",
        "ns.westeurope-1.ts.eventgrid.azure.net, azure-event-grid",
        "hub.azure-devices.net, azure-iot-hub",
        "abc.s1.eu.hivemq.cloud, hivemq-cloud",
        "x.ala.eu-central-1.emqxsl.com, emqx-cloud",
    })
    void aHostThatBelongsToAServiceGetsAHint(String host, String profile) {
        assertThat(warnings("", "server = " + host))
                .anyMatch(text -> text.startsWith("remotes.r.server looks like " + profile));
        assertThat(warnings("", "ssl.enable = true, profile = " + profile + ", server = " + host))
                .noneMatch(text -> text.contains("looks like"));
    }

    @Test
    void whatWillNotPassIsSaid() {
        assertThat(warnings(
                        "remote_topic = \"a/b/c/d/e/f/g/h/${topic}\", remote_qos = 2, remote_retain = true, keepalive_s = 2000",
                        "profile = azure-event-grid"))
                .anyMatch(text -> text.startsWith("remotes.r.ssl.enable is false"))
                .anyMatch(text -> text.startsWith("bridges.b.remote_qos is 2"))
                .anyMatch(text -> text.startsWith("bridges.b.remote_retain is true"))
                .anyMatch(text -> text.startsWith("bridges.b.keepalive_s is 2000"))
                .anyMatch(text -> text.startsWith("bridges.b.remote_topic: nothing that matches"));
        assertThat(ConfigurationSources.valid("proto_ver = v5", "profile = azure-iot-hub")
                        .problems())
                .extracting(Problem::key)
                .containsExactly("bridges.b.proto_ver");
    }

    @Test
    void theNameOfARuleIsNoPartOfATopicAtAws() {
        assertThat(Profile.AWS_IOT_CORE.refuses("$aws/rules/rule/1/2/3/4/5/6/7/8"))
                .isEmpty();
        assertThat(Profile.AWS_IOT_CORE.refuses("$aws/rules/rule/1/2/3/4/5/6/7/8/9"))
                .isPresent();
    }

    private static List<String> warnings(String bridge, String remote) {
        return ConfigurationSources.valid(bridge, remote).configuration().notices().stream()
                .map(Notice::text)
                .toList();
    }
}
