package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.reload.ConfigurationSources;
import dev.mqttdq.config.value.Profile;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProfileWarningsTest {

    @ParameterizedTest
    @EnumSource(Profile.class)
    void onlyTheUsersOwnValueIsReportedAsIneffective(Profile profile) {
        assertThat(warnings(profile, "")).noneMatch(warning -> warning.contains("has no effect"));
        assertThat(warnings(profile, "remotes.r.subscribe_qos = 0"))
                .anyMatch(warning -> warning.startsWith("remotes.r.subscribe_qos has no effect"));
    }

    private static List<String> warnings(Profile profile, String setting) {
        String name = profile.name().toLowerCase(Locale.ROOT).replace('_', '-');
        return ConfigurationSources.hocon("""
                        remotes.r { server = "127.0.0.1:1", profile = %s, ssl.enable = true }
                        bridges.up { remote = r, filter_topic = "a/#", remote_topic = "devices/d/messages/events/" }
                        %s
                        """.formatted(name, setting)).load().notices().stream()
                .map(notice -> notice.text())
                .toList();
    }
}
