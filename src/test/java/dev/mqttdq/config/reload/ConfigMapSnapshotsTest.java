package dev.mqttdq.config.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.source.ConfigMapVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.bootstrap.DefaultBootstrapContext;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** The service between a ConfigMap's mount, the API and its own restarts. Version N sets both keys to N. */
class ConfigMapSnapshotsTest {

    @TempDir
    private Path directory;

    private int mounts;

    @Test
    void neverAppliesAnOlderOrAMixedVersion() throws IOException {
        Random random = new Random(28);
        int latest = 1;
        int mounted = 1;
        int active = 1;
        mount(version(1));
        for (int restart = 0; restart < 20; restart++) {
            ConfigurationLoader loader = loader();
            ConfigMapVersions versions = loader.versions().orElseThrow();
            try (ConfigurationService service = start(loader)) {
                active = Math.max(active, mounted);
                assertVersion(service, active);
                for (int step = 0; step < 5; step++) {
                    if (random.nextBoolean()) {
                        latest += 2;
                        versions.fetched(version(latest));
                        versions.superseded(version(latest - 1));
                        active = latest;
                    } else {
                        versions.apiUnreachable();
                        mounted = random.nextInt(mounted, latest + 2);
                        latest = Math.max(latest, mounted);
                        active = Math.max(active, mounted);
                        mount(version(mounted));
                        versions.pollMount();
                    }
                    service.reload().join();
                    assertVersion(service, active);
                }
            }
        }
    }

    @Test
    void theEarlyStartUsesALastGoodVersionThatHasAMistake() throws IOException {
        mount(Map.of("bridges.conf", "defaults = v1", "application.yaml", "server.port: 8123"));
        ConfigMapVersions earlierRelease = loader().versions().orElseThrow();
        earlierRelease.accepted(earlierRelease.newest());
        StandardEnvironment environment = environment();

        new ConfigMapStartup()
                .onApplicationEvent(new ApplicationEnvironmentPreparedEvent(
                        new DefaultBootstrapContext(), new SpringApplication(), new String[0], environment));

        assertThat(environment.getProperty("server.port")).isEqualTo("8123");
    }

    @Test
    void followsARollbackThroughTheMountAlone() throws IOException {
        for (int number : List.of(1, 2, 1)) {
            mount(version(number));
            try (ConfigurationService service = start(loader())) {
                assertVersion(service, number);
            }
        }
    }

    @Test
    void aMountThatReturnsToAnEarlierVersionLeavesTheStartUnconfirmedUntilTheApiResponds() throws IOException {
        mount(version(1));
        ConfigurationLoader before = loader();
        try (ConfigurationService service = start(before)) {
            before.versions().orElseThrow().fetched(version(2));
            service.reload().join();
        }

        ConfigurationLoader loader = loader();
        ConfigMapVersions versions = loader.versions().orElseThrow();
        try (ConfigurationService service = start(loader)) {
            versions.apiUnreachable();
            assertVersion(service, 2);
            assertThat(service.isUnconfirmed()).isTrue();

            versions.fetched(version(1));
            versions.confirm();
            assertThat(service.isUnconfirmed()).isFalse();
        }
    }

    @Test
    void theMountConfirmsTheStartIfTheApiIsUnreachable() throws IOException {
        mount(version(1));
        ConfigurationLoader loader = loader();
        try (ConfigurationService service = start(loader)) {
            assertThat(service.isUnconfirmed()).isTrue();

            loader.versions().orElseThrow().apiUnreachable();

            assertThat(service.isUnconfirmed()).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mqtt-dq: [", "mqtt-dq.local.unknown: 1", "- a list"})
    void startsFromTheLastGoodVersionOnlyIfThereIsOne(String application) throws IOException {
        Map<String, String> invalid = Map.of("bridges.conf", "local.username = u2", "application.yaml", application);
        mount(invalid);
        assertThatThrownBy(() -> start(loader())).isInstanceOf(InvalidConfigurationException.class);

        mount(version(1));
        start(loader()).close();
        mount(invalid);

        try (ConfigurationService service = start(loader())) {
            assertVersion(service, 1);
            assertThat(service.state().isRejected()).isTrue();
        }
        assertThat(stored()).content().contains("EMQXDQ_PASSWORD").doesNotContain("resolved");
    }

    @Test
    void rejectsADeletedConfigMap() throws IOException {
        mount(version(1));
        ConfigurationLoader loader = loader();
        try (ConfigurationService service = start(loader)) {
            loader.versions().orElseThrow().fetched(Map.of());

            assertThat(service.reload().join().problems()).asString().contains("must exist");
            assertVersion(service, 1);
        }
    }

    @Test
    void readsFormatVersion1() throws IOException {
        Files.writeString(stored(), """
                {"version": 1, "outdated": [],
                 "snapshot": {"config": "local.server = host7", "application": "mqtt-dq.cluster.share_group: group7"}}""");
        mount(Map.of("bridges.conf", "{"));

        try (ConfigurationService service = start(loader())) {
            assertVersion(service, 7);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "[]", "{\"version\": 1}", "{\"version\": 2}"})
    void replacesACorruptStateFileButNotANewerOne(String content) throws IOException {
        Files.writeString(stored(), content);
        mount(version(1));

        try (ConfigurationService service = start(loader())) {
            assertVersion(service, 1);
        }
        assertThat(stored()).content().contains(content.contains("2") ? content : "host1");
    }

    @Test
    void holdsClusterModeUntilReleased() throws IOException {
        mount(Map.of(
                "bridges.conf",
                "bridges {}",
                "application.yaml",
                "mqtt-dq.cluster: {enabled: true, secret: s, peers: [\"a:1\", \"b:1\"]}"));
        ConfigurationLoader loader = loader();
        try (ConfigurationService service = start(loader)) {
            service.holdClusterMode(true);
            loader.versions().orElseThrow().fetched(version(1));
            service.reload().join();
            assertThat(service.current().cluster().enabled()).isTrue();
            assertThat(service.current().cluster().peers()).containsExactly(new ServerAddress("a", 1));

            service.holdClusterMode(false);
            await().until(() -> !service.current().cluster().enabled());
        }
    }

    @Test
    void theDeploymentCheckSeesBothKeysAndArgumentsAndWritesNothing() throws IOException {
        mount(version(3));

        Configuration checked = DeploymentCheck.load(
                directory.resolve("bridges.conf"),
                List.of(
                        "--" + ConfigMapVersions.NAME + "=dq",
                        "--mqtt-dq.data-dir=" + directory,
                        "--mqtt-dq.local.server=argument"),
                name -> null);

        assertThat(checked.cluster().shareGroup()).isEqualTo("group3");
        assertThat(checked.local().server()).isEqualTo("argument:1883");
        assertThat(stored()).doesNotExist();
    }

    private static Map<String, String> version(int number) {
        return Map.of(
                "bridges.conf",
                "local { server = host%d, username = u, password = \"${EMQXDQ_PASSWORD}\" }".formatted(number),
                "application.yaml",
                "mqtt-dq.cluster.share_group: group" + number);
    }

    private static void assertVersion(ConfigurationService service, int number) {
        assertThat(service.current().local().server()).isEqualTo("host" + number + ":1883");
        assertThat(service.current().cluster().shareGroup()).isEqualTo("group" + number);
    }

    private void mount(Map<String, String> data) throws IOException {
        Path version = Files.createDirectory(directory.resolve(".." + mounts++));
        for (Map.Entry<String, String> key : data.entrySet()) {
            Files.writeString(version.resolve(key.getKey()), key.getValue());
        }
        Path link = Files.createSymbolicLink(directory.resolve("link"), version.resolve("bridges.conf"));
        Files.move(link, directory.resolve("bridges.conf"), StandardCopyOption.ATOMIC_MOVE);
    }

    private Path stored() {
        return directory.resolve("last-good-configuration.json");
    }

    private ConfigurationLoader loader() {
        return new ConfigurationLoader(environment(), name -> "resolved");
    }

    private StandardEnvironment environment() {
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource(
                        "arguments",
                        Map.of(
                                ConfigMapVersions.NAME,
                                "dq",
                                "mqtt-dq.data-dir",
                                directory.toString(),
                                "mqtt-dq.config-file",
                                directory.resolve("bridges.conf").toString())));
        return environment;
    }

    private static ConfigurationService start(ConfigurationLoader loader) {
        ConfigurationService service =
                new ConfigurationService(loader, Executors.newSingleThreadScheduledExecutor(), InstantSource.system());
        service.startPolling();
        return service;
    }
}
