package dev.mqttdq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An edit of a setting for publishing keeps the sources at that remote connected. */
class PublishingEditScenariosTest {

    private static final String UP = """
            bridges.up { remote = cloud, filter_topic = "data/#", remote_topic = "${topic}" }
            """;
    private static final String DOWN = """
            bridges.down { source = cloud, remote = local, filter_topic = "cmd/#", remote_topic = "${topic}" }
            """;

    private final List<Link.Connection> toCloud = new ArrayList<>();
    private ScriptedSite site;

    @BeforeEach
    void create(@TempDir Path directory) {
        site = new ScriptedSite(directory);
        site.uplink.onConnect = toCloud::add;
    }

    @AfterEach
    void close() {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"max_bytes_per_second = 100000", "topic_aliases = false", "connections = 1"})
    void aSettingForPublishingKeepsBridgesAndQueuesSubscribed(String setting) {
        String settings = DOWN + "queues.declare.q { source = cloud, topic_filter = \"jobs/#\" }\n";
        site.start(settings);
        toCloud.clear();

        site.reload(settings + "remotes.cloud { " + setting + " }");

        assertThat(toCloud).isEmpty();
    }

    @Test
    void publishersWithNewSettingsJoinTheConnectionOfTheSource() {
        String settings = UP + DOWN + "remotes.cloud.clientid = device\n";
        site.start(settings);
        toCloud.clear();

        site.reload(settings + "remotes.cloud.max_bytes_per_second = 100000");
        site.local.publish("data/a", "reading");
        site.run();

        assertThat(site.cloud.values("data/a")).containsExactly("reading");
        assertThat(toCloud).isEmpty();
    }
}
