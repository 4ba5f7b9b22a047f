package dev.mqttdq.deployment;

import static dev.mqttdq.deployment.Script.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.dockerjava.api.model.Bind;
import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.StatusApi;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.containers.wait.strategy.WaitStrategy;

/** The Dockerfile's image and compose.yaml under podman. */
@InContainerSandbox
class ImageIT {

    private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
    private static final String STARTED = "Web UI and REST API at";
    private static final int BACKLOG = 500;

    private static String image;
    private static Path archive;

    private final StatusApi status = new StatusApi(8080);

    @AutoClose
    private final Mosquitto local = Mosquitto.started();

    @AutoClose
    private final Mosquitto cloud = Mosquitto.started();

    @AutoClose
    private final TcpProxy link = TcpProxy.to(cloud);

    @BeforeAll
    static void buildAndLoadTheReleaseArchive(@TempDir Path directory) throws IOException {
        image = "mqtt-dq:" + VersionTest.projectVersion();
        archive = directory.resolve("image.tar");
        run("""
                packaging/image-archive "$1" "$(dpkg --print-architecture)" "$2"
                podman untag "mqtt-dq:$1"
                podman load -i "$2"
                """, VersionTest.projectVersion(), archive);
    }

    @Test
    void passesTheCheckOfTheReleaseWorkflow() throws IOException {
        assertThat(run(".ci/check-image \"$1\"", archive)).contains(image + " forwarded a message.");
    }

    @Test
    void keepsTheBacklogInTheConfiguredDirectoryAcrossAKillAndANewContainer() throws IOException {
        run("install -d -o 10001 /run/queue");
        try (GenericContainer<?> service = service("/run/queue:/srv/queue").withEnv("MQTT_DQ_DATA_DIR", "/srv/queue")) {
            queueABacklogAndKill(service);
            service.start();

            assertBacklogArrives();
            assertThat(service.getLogs()).doesNotContain("#data-directory");
        }
    }

    @Test
    void refusesToLeaveABacklogInTheDefaultDirectoryUntilItIsMoved() throws IOException {
        run("install -d -o 10001 /run/moved");
        try (GenericContainer<?> service = service("earlier:/data", "/run/moved:/srv/queue")) {
            queueABacklogAndKill(service);
            service.withEnv("MQTT_DQ_DATA_DIR", "/srv/queue")
                    .waitingFor(logging("names /srv/queue, but the messages are in /data"))
                    .start();

            String move = documented("docs/install/upgrade.md", "docker stop")
                    .replace("docker ", "podman ")
                    .replaceFirst("mqtt-dq:[\\d.]+", image);
            run("podman rename \"$1\" mqtt-dq\n" + move, service.getContainerId());
            service.stop();
            service.waitingFor(logging(STARTED)).start();

            assertBacklogArrives();
            assertThat(service.getLogs()).contains("messages in /srv/queue").doesNotContain("#data-directory");
        }
    }

    @Test
    void runsAsAnArbitraryUserOnAReadOnlyRoot() throws IOException {
        try (GenericContainer<?> service = service("arbitrary:/data")
                .withTmpFs(Map.of("/tmp", "rw,mode=1777"))
                .withCreateContainerCmdModifier(command ->
                        command.withUser("1000680000:0").getHostConfig().withReadonlyRootfs(true))) {
            queueABacklogAndKill(service);
            service.start();

            assertBacklogArrives();
            assertThat(exec(service, "cat /proc/1/maps")).contains("mqtt-dq.jsa");
            assertThat(exec(service, "mqtt-dq diagnostics")).startsWith("Wrote /tmp/mqtt-dq-diagnostics-");
            assertThat(run("podman stop -t 60 $1 >/dev/null; podman wait $1", service.getContainerId()))
                    .isEqualTo("143\n");
        }
    }

    @ParameterizedTest
    @CsvSource({"exec, AmazonCorrettoCryptoProvider, 0", "noexec, JDK, 1"})
    void forwardsOverTlsOnAReadOnlyRoot(String mountOption, String provider, long warnings, @TempDir Path directory)
            throws IOException {
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        KeyPairFiles identity = authority.issue("127.0.0.1");
        try (Mosquitto secure = Mosquitto.builder().tls(identity).build();
                GenericContainer<?> service = service(authority.certificate() + ":/config/ca.crt:ro")
                        .withEnv("MQTT_DQ_REMOTES_CLOUD_SSL_CACERTFILE", "/config/ca.crt")
                        .withTmpFs(Map.of("/tmp", "rw,mode=1777," + mountOption))
                        .withCreateContainerCmdModifier(
                                command -> command.getHostConfig().withReadonlyRootfs(true))
                        .withEnv("MQTT_DQ_REMOTES_CLOUD_SSL_ENABLE", "true")) {
            secure.start();
            String[] arguments = service.getCommandParts();
            arguments[1] = "--mqtt-dq.remotes.cloud.server=127.0.0.1:" + secure.tlsPort();
            service.withCommand(arguments).start();

            await().untilAsserted(() -> exec(service, "mqtt-dq verify up devices/test"));
            assertThat(run(
                            "curl -sS -u $1:$2 http://127.0.0.1:8081/actuator/info",
                            StatusApi.USERNAME,
                            StatusApi.PASSWORD))
                    .contains("\"provider\":\"" + provider);
            assertThat(service.getLogs()
                            .lines()
                            .filter(line -> line.contains("slower cryptography"))
                            .count())
                    .isEqualTo(warnings);
        }
    }

    @Test
    void namesAUserWithoutAccessByNumber() throws IOException {
        assertThat(run("! podman run --rm --passwd=false --network none --user 4711:4711 -v denied:/data $1", image))
                .contains("change the owner to '4711'");
    }

    @Test
    void warnsAboutEphemeralStorageAndTooLittleMemory() throws IOException {
        try (GenericContainer<?> service = service().withEnv("MQTT_DQ_BRIDGES_UP_QUEUE_BASE_DIR", "/var/tmp/queue")) {
            service.withEnv("JAVA_TOOL_OPTIONS", "-XX:MaxRAMPercentage=95").start();

            await().untilAsserted(() -> assertThat(service.getLogs()).contains("raise its memory limit"));
            assertThat(exec(service, "mqtt-dq status || true"))
                    .contains("/data is on an anonymous volume", "/var/tmp/queue is on the container's own layer");
        }
    }

    /** Builds the last commit. The local Maven repository substitutes for the network. */
    @Test
    void buildsFromACleanClone(@TempDir Path clone) throws IOException {
        String output = run("""
                git clone -q . "$1"
                echo --offline --legacy-local-repository >"$1/.mvn/maven.config"
                podman build -v "$HOME/.m2/repository:/root/.m2/repository:O" -t from-source "$1"
                podman run --rm --network none from-source version
                podman rmi from-source
                """, clone);

        assertThat(output).contains("\nmqtt-dq " + VersionTest.projectVersion());
    }

    @Test
    void composeKeepsMessagesInBothVolumes(@TempDir Path directory) throws IOException {
        Path config = Files.writeString(directory.resolve("bridges.conf"), """
                remotes.cloud.server = "mosquitto:1883"
                bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "cloud/${topic}" }
                """);
        try {
            composeUp();
            compose(documented("docker compose exec").replace("bridges.conf", config.toString()));
            await().atMost(START_TIMEOUT)
                    .untilAsserted(() -> compose("docker compose exec -T mqtt-dq mqtt-dq verify up devices/test"));
            compose("""
                    mosquitto_sub -c -i reader -q 1 -t 'cloud/#' -E
                    docker compose exec -T mqtt-dq mqtt-dq pause up
                    seq 500 | mosquitto_pub -q 1 -t devices/a -l
                    docker compose stop mqtt-dq
                    seq 501 2000 | mosquitto_pub -q 1 -t devices/a -l
                    docker compose down
                    """);
            composeUp();
            compose("docker compose exec -T mqtt-dq mqtt-dq resume up");

            assertThat(run("mosquitto_sub -c -i reader -q 1 -t 'cloud/#' -C 2000 -W 120"))
                    .isEqualTo(run("seq 2000"));
        } finally {
            System.out.println(compose("docker compose logs; docker compose down --volumes"));
        }
    }

    private void composeUp() throws IOException {
        compose(documented("docker compose up"));
        await().atMost(START_TIMEOUT)
                .pollInterval(Duration.ofSeconds(3))
                .untilAsserted(
                        () -> assertThat(compose("docker compose logs mqtt-dq")).contains(STARTED));
    }

    /** Debian has Compose as a command of its own, whose exec needs Docker's client. */
    private static String compose(String script) throws IOException {
        return run("export COMPOSE_PROJECT_NAME=site SPRING_SECURITY_USER_PASSWORD=compose-secret\n"
                + script.replace("docker compose exec -T mqtt-dq", "podman exec -i site_mqtt-dq_1")
                        .replace("docker compose", "docker-compose"));
    }

    private String documented(String start) {
        return documented("docs/install/container.md", start);
    }

    private String documented(String page, String start) {
        return ManualPage.read(Path.of(page)).blocks("sh").stream()
                .filter(block -> block.startsWith(start))
                .findFirst()
                .orElseThrow();
    }

    private GenericContainer<?> service(String... volumes) {
        return new GenericContainer<>(image)
                .withNetworkMode("host")
                .withCreateContainerCmdModifier(command -> command.getHostConfig()
                        .withBinds(Stream.of(volumes).map(Bind::parse).toList()))
                .withEnv("SPRING_SECURITY_USER_NAME", StatusApi.USERNAME)
                .withEnv("SPRING_SECURITY_USER_PASSWORD", StatusApi.PASSWORD)
                .withCommand(
                        "--mqtt-dq.local.server=" + local.address(),
                        "--mqtt-dq.remotes.cloud.server=" + link.address(),
                        "--mqtt-dq.bridges.up.remote=cloud",
                        "--mqtt-dq.bridges.up.filter-topic=devices/#",
                        "--mqtt-dq.bridges.up.remote-topic=${topic}")
                .waitingFor(logging(STARTED));
    }

    private static WaitStrategy logging(String text) {
        return Wait.forLogMessage("(?s).*" + text + ".*", 1).withStartupTimeout(START_TIMEOUT);
    }

    /** Leaves the remote unreachable, and removes the container with its anonymous volumes. */
    private void queueABacklogAndKill(GenericContainer<?> service) throws IOException {
        service.start();
        status.awaitOk("up");
        link.refuse();
        Publisher.publishAll(local, BACKLOG, 1, "devices/a");
        status.await("up", stats -> stats.enqueue() == BACKLOG);
        run("podman kill $1", service.getContainerId());
        service.stop();
    }

    private void assertBacklogArrives() {
        try (Subscriber subscriber = Subscriber.to(cloud, "devices/#")) {
            link.accept();
            MessageLog log = subscriber.awaitDistinct(BACKLOG);
            assertThat(log.outOfOrder()).isEmpty();
        }
    }

    private static String exec(GenericContainer<?> service, String script) throws IOException {
        return run("podman exec $1 sh -ec \"$2\"", service.getContainerId(), script);
    }
}
