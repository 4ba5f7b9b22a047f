package dev.mqttdq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.MessageLog;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a user gets who writes only the remote and the bridge. */
@RequiresPrograms("mosquitto")
@Tag("ci")
class ShortestFileIT {

    private static final String FILE = """
            remotes.cloud { server = "%s", username = "site-1", password = "${EMQXDQ_CLOUD_PASSWORD}" }
            bridges.to-cloud { remote = cloud, filter_topic = "devices/#" }
            """;

    @TempDir
    private Path directory;

    private final Mosquitto local = Mosquitto.started();

    @AfterEach
    void stopBroker() {
        local.close();
    }

    private ServiceProcess.Builder site(String name, String file) {
        return ServiceProcess.builder("shortest-" + name, directory.resolve(name))
                .property("mqtt-dq.local.server", local.address())
                .env("EMQXDQ_CLOUD_PASSWORD", "secret")
                .config(file);
    }

    private Mosquitto tlsRemote(CertificateAuthority authority) {
        Mosquitto remote = Mosquitto.builder()
                .tls(authority.issue("127.0.0.1"))
                .user("site-1", "secret")
                .persistence()
                .build();
        remote.start();
        return remote;
    }

    /** Stands for the public CAs that Java trusts. */
    private Path trustStore(CertificateAuthority authority) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        Path file = directory.resolve("cacerts");
        try (InputStream pem = Files.newInputStream(authority.certificate());
                OutputStream out = Files.newOutputStream(file)) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
            store.store(out, "changeit".toCharArray());
        }
        return file;
    }

    @Test
    @Tag("slow")
    void twoLinesForwardThroughAnOutageAndAKill() throws Exception {
        CertificateAuthority authority = CertificateAuthority.create(directory, "public");
        try (Mosquitto remote = tlsRemote(authority);
                Publisher publisher = Publisher.to(local)) {
            ServiceProcess.Builder site = site("site", FILE.formatted("mqtts://127.0.0.1:" + remote.tlsPort()))
                    .jvmOption("-Djavax.net.ssl.trustStore=" + trustStore(authority));
            try (ServiceProcess service = site.start().awaitReady()) {
                service.status().awaitOk("to-cloud");
                assertThat(service.log()).doesNotContain("WARN");
                remote.stop();
                publisher.publishEach(100, 1, "devices/a", "devices/b");
                service.status().await("to-cloud", stats -> stats.enqueue() == 200);
                service.kill();
            }
            publisher.publishEach(100, 1, "devices/a", "devices/b");
            assertThat(publisher.awaitAcknowledged()).isZero();
            remote.start();

            try (Subscriber cloud = Subscriber.withLogin("site-1", "secret", remote, "devices/#");
                    ServiceProcess service = site.start().awaitReady()) {
                assertThat(cloud.awaitDistinct(400).outOfOrder()).isEmpty();
                assertThat(service.status().awaitClosed("to-cloud").drop()).isZero();
            }
        }
    }

    @Test
    @Tag("slow")
    void anUntrustedServerGetsNoPasswordAndTheBacklogWaits() {
        try (Mosquitto remote = tlsRemote(CertificateAuthority.create(directory, "unknown"));
                ServiceProcess service = site("site", FILE.formatted("mqtts://127.0.0.1:" + remote.tlsPort()))
                        .start()
                        .awaitReady()) {
            await().until(() -> local.log().contains("to-cloud"));
            await().untilAsserted(() -> assertThat(service.bridge("to-cloud").toString())
                    .contains("remotes.cloud.ssl.cacertfile", "remotes.cloud.ssl.verify = verify_none"));
            Publisher.publishAll(local, 10, 1, "devices/a");

            assertThat(service.status()
                            .await("to-cloud", stats -> stats.buffered() == 10)
                            .drop())
                    .isZero();
            assertThat(remote.log()).doesNotContain("site-1");
        }
    }

    @Test
    void aDeniedMessageStaysQueued() {
        try (Mosquitto remote =
                Mosquitto.builder().acl("topic readwrite allowed/#").build()) {
            remote.start();
            String file = """
                    remotes.cloud.server = "%s"
                    bridges.up { remote = cloud, filter_topic = "devices/#" }
                    """.formatted(remote.address());
            try (ServiceProcess service = site("site", file).inside().start().awaitReady()) {
                service.status().awaitOk("up");

                Publisher.publishAll(local, 100, 1, "devices/a");

                assertThat(service.status()
                                .await(
                                        "up",
                                        stats -> String.valueOf(stats.reason()).matches("(?is).*not authorized.*"))
                                .publish())
                        .isZero();
            }
        }
    }

    /** The file on a laptop, and at a second site, while the site's own service is stopped. */
    @Test
    @Tag("slow")
    void anotherInstallationTakesNoMessagesAndCommandsKeepTheirOrder() {
        try (Mosquitto remote = Mosquitto.started()) {
            String file = """
                    remotes.cloud.server = "%s"
                    bridges.up { remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
                    bridges.down { source = cloud, remote = local, filter_topic = "commands/#", remote_topic = "${topic}" }
                    """.formatted(remote.address());
            ServiceProcess.Builder site = site("site", file);
            try (ServiceProcess service = site.start().awaitReady()) {
                List.of("up", "down").forEach(service.status()::awaitOk);
                service.terminate();
            }
            String[] commands = IntStream.range(0, 50)
                    .mapToObj(number -> "commands/" + number)
                    .toArray(String[]::new);
            Publisher.publishAll(local, 50, 1, "devices/a");
            Publisher.publishAll(remote, 1, 1, commands);
            try (ServiceProcess other = site("laptop", file).start().awaitReady()) {
                List.of("up", "down").forEach(other.status()::awaitOk);
                other.terminate();
            }

            try (Subscriber cloud = Subscriber.to(remote, "devices/#");
                    Subscriber devices = Subscriber.to(local, "commands/#");
                    ServiceProcess service = site.start().awaitReady()) {
                MessageLog received = devices.awaitDistinct(commands.length);

                assertThat(received.arrivals()).extracting(Arrival::topic).containsExactly(commands);
                assertThat(cloud.awaitDistinct(50).outOfOrder()).isEmpty();
                assertThat(service.status().awaitClosed("up").drop()).isZero();
            }
        }
    }

    @Test
    @Tag("slow")
    void thePortsAreLocalAndTheCommandsFindTheGeneratedPassword() throws IOException {
        try (ServiceProcess service = site("site", "bridges {}")
                .property("spring.security.user.name", "user")
                .property("spring.security.user.password", "")
                .start()) {
            await().until(() -> service.log().contains("Web UI and REST API at"));
            Map<String, String> variables = Map.of(
                    "MQTT_DQ_DATA_DIR",
                    directory.resolve("site").toString(),
                    "SERVER_PORT",
                    Integer.toString(service.port()));
            ByteArrayOutputStream output = new ByteArrayOutputStream();
            PrintStream print = new PrintStream(output, true, StandardCharsets.UTF_8);

            // A port on all interfaces would accept this address too.
            for (int port : List.of(service.port(), service.managementPort())) {
                assertThatThrownBy(() -> new Socket("127.0.0.2", port).close()).isInstanceOf(ConnectException.class);
            }
            assertThat(new CommandLine(InputStream.nullInputStream(), print, print, variables::get).run("status"))
                    .as(output::toString)
                    .isZero();
            assertThat(service.log())
                    .doesNotContain(Files.readString(directory.resolve("site/operator-password"))
                            .strip());
        }
    }

    @Test
    @Tag("slow")
    void theSameCommandInAnotherDirectoryIsRefused() throws IOException {
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
        try (ServiceProcess service = site("site", "bridges {}")
                .property("mqtt-dq.data-dir", "")
                .workingDirectory(elsewhere)
                .start()) {
            await().until(() -> !service.isAlive());

            assertThat(service.log()).contains("mqtt-dq.data-dir: is required", "--mqtt-dq.data-dir=DIRECTORY");
            assertThat(elsewhere).isEmptyDirectory();
        }
    }
}
