package dev.mqttdq.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuildInfoTest {

    private final Properties build = new Properties();
    private final Properties git = new Properties();

    @ParameterizedTest
    @CsvSource({"false, 1.2.3 (commit abc1234)", "true, 1.2.3 (commit abc1234-dirty)"})
    void describesVersionAndCommit(String dirty, String expected) {
        build.setProperty("build.version", "1.2.3");
        git.setProperty("git.commit.id.abbrev", "abc1234");
        git.setProperty("git.dirty", dirty);

        assertThat(BuildInfo.of(build, git).describe()).isEqualTo(expected);
    }

    @Test
    void buildWithoutMavenOrGitHasPlaceholders() {
        assertThat(BuildInfo.of(build, git)).isEqualTo(new BuildInfo("development", "unknown"));
    }
}
