package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.tls.PemFiles;
import dev.mqttdq.testkit.Arrival;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.RequiresPrograms;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TestBroker;
import dev.mqttdq.testkit.UserShell;
import dev.mqttdq.testkit.WireClient;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import tools.jackson.databind.JsonNode;

/** Secures a running site step by step, by reloads, and publishes with mosquitto's clients. */
@Tag("slow")
@RequiresPrograms({"bash", "mosquitto_pub", "mosquitto_passwd"})
class SecuredDevicesIT {

    private static final String TLS = "ssl { port = %d, certfile = \"%s\", keyfile = \"%s\" }\n";
    private static final String PASSWORD = "-u pump-7 -P s3cret-of-pump";

    private final int port = Ports.free();
    private final int tlsPort = Ports.free();
    private final TestBroker cloud = TestBroker.started();

    @TempDir
    Path directory;

    private CertificateAuthority authority;
    private ServiceProcess.Builder builder;
    private ServiceProcess service;
    private UserShell shell;
    private String user;
    private String tls;

    @BeforeEach
    void prepare() throws Exception {
        shell = new UserShell(directory, Map.of());
        authority = CertificateAuthority.create(directory, "ca");
        KeyPairFiles gateway = authority.issue("localhost");
        tls = TLS.formatted(tlsPort, gateway.certificate(), gateway.key());
        user = "users.pump-7 = \"%s\"\n"
                .formatted(shell.run("mosquitto_passwd -c -b pw pump-7 s3cret-of-pump >&/dev/null; cut -d: -f2 pw")
                        .strip());
        builder = ServiceProcess.builder("secured-devices", directory.resolve("data"));
    }

    @AfterEach
    void close() throws Exception {
        if (service != null) {
            service.close();
        }
        shell.close();
        cloud.close();
    }

    @Test
    @Tag("ci")
    void confinesDevicesWithPasswordsAndCertificates() throws Exception {
        assertThatDevicesAreConfined(true);
    }

    @Test
    void confinesDevicesWithoutTheNativeCryptography() throws Exception {
        assertThatDevicesAreConfined(false);
    }

    private void assertThatDevicesAreConfined(boolean nativeCrypto) throws Exception {
        configure("");
        service = builder.env("MQTT_DQ_NATIVE_CRYPTO", Boolean.toString(nativeCrypto))
                .start()
                .awaitReady();
        assertThat(cryptoProvider()).isEqualTo("JDK");
        assertThat(verify().path("reason").asString()).contains("nobody can connect");

        try (Subscriber received = Subscriber.to(cloud, "devices/+/t")) {
            configure(user + tls);
            await().until(() -> service.json("/listener").has("tls_port"));
            assertConfined(overTls(PASSWORD), "pump-7", "fan-2");
            assertThat(publish("-p " + tlsPort + " " + PASSWORD, "pump-7")).isNotEmpty();
            awaitRefusal("does not use TLS");
            assertThat(publish("-p " + service.port() + " " + PASSWORD, "pump-7"))
                    .isNotEmpty();

            renewsAndRejectsWithoutDisconnecting();
            requiresCertificates();
            if (OS.LINUX.isCurrentOs()) {
                assertThat(cryptoProvider()).startsWith(nativeCrypto ? "AmazonCorrettoCryptoProvider" : "JDK");
            }

            assertThat(verify().path("outcome").asString()).isEqualTo("verified");
            assertThat(received.awaitSize(4).arrivals())
                    .extracting(Arrival::topic)
                    .containsExactlyInAnyOrder(
                            "devices/pump-7/t", "devices/pump-7/t", "devices/pump-7/t", "devices/fan-2/t");
        }
        assertThat(service.log()).doesNotContain("s3cret", "733363726574", "report this bug");
    }

    private void renewsAndRejectsWithoutDisconnecting() throws Exception {
        try (WireClient device = new WireClient(tlsSocket());
                ServerSocket taken = new ServerSocket(0)) {
            assertThat(device.connectCode(connect -> connect.clientId("c")
                            .keepAlive(0)
                            .willFlag(true)
                            .willTopic("devices/pump-7/t")
                            .willMessage(new byte[] {1})
                            .username("pump-7")
                            .password("s3cret-of-pump".getBytes(StandardCharsets.UTF_8))))
                    .isZero();

            authority.issueExpired("localhost");
            awaitLog("the previous certificates stay in use");
            tlsSocket().close();
            KeyPairFiles renewed = authority.issueExpiringIn(Duration.ofHours(1), "localhost");
            awaitLog("listener: the certificate 'CN=localhost' expires");
            try (SSLSocket socket = tlsSocket()) {
                assertThat(socket.getSession().getPeerCertificates()[0])
                        .isEqualTo(PemFiles.certificates(renewed.certificate()).get(0));
            }

            configure(user + TLS.formatted(taken.getLocalPort(), renewed.certificate(), renewed.key()));
            awaitLog("cannot listen on port " + taken.getLocalPort());
            configure(user + TLS.formatted(tlsPort, directory.resolve("missing"), renewed.key()));
            awaitLog("cannot use ssl.certfile: it does not exist");
            device.ping();

            configure(user
                    + tls
                    + "ssl { verify = verify_peer, cacertfile = \"%s\" }".formatted(authority.certificate()));
            device.awaitClose();
        }
    }

    private void requiresCertificates() throws Exception {
        assertConfined(with(authority.issue("fan-2")) + " " + PASSWORD, "fan-2", "pump-7");
        assertConfined("-p " + port + " " + PASSWORD, "pump-7", "fan-2");
        assertThat(publish(with(authority.issue("stolen")), "stolen")).contains("Not authorized");

        assertRefused(overTls(PASSWORD), "no client certificate");
        assertRefused(with(authority.issueExpired("pump-7")), "has expired");
        assertRefused(
                with(CertificateAuthority.create(directory, "foreign").issue("pump-7")), "by a CA in ssl.cacertfile");
        assertRefused(with(authority.issue("$instance/1")), "common name is reserved");
        assertRefused(with(authority.issue("pump-7,CN=fan-2")), "exactly one");

        KeyPairFiles revoked = authority.issue("pump-7");
        Path list = Files.writeString(
                directory.resolve("ca.crl"), authority.revoke(Duration.ofHours(-1), revoked.certificate()));
        configure(user
                + tls
                + "ssl { verify = verify_peer, cacertfile = \"%s\", crlfile = \"%s\" }"
                        .formatted(authority.certificate(), list));
        awaitLog("is outdated since");
        assertRefused(with(revoked), "'pump-7' is revoked");
    }

    private String cryptoProvider() {
        return ServiceProcess.parse(service.management("/actuator/info"))
                .at("/crypto/provider")
                .asString();
    }

    @Test
    @Tag("ci")
    void leavesAnHttpPortToTheWebServerAndOpensItsOtherPorts() throws Exception {
        configure(user + tls + "ws_port = " + builder.port());
        service = builder.start().awaitReady();

        await().untilAsserted(
                        () -> assertThat(service.json("/listener").toString()).contains("is also server.port"));
        assertConfined(overTls(PASSWORD), "pump-7", "fan-2");
    }

    private void configure(String listener) {
        builder.config("""
                remotes.cloud.server = "127.0.0.1:%d"
                bridges.up { source = listener, remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
                listener {
                  address = "127.0.0.1", port = %d
                  rules = [
                    { allow = false, username = stolen, publish = true, topics = ["#"] }
                    { allow = true, publish = true, topics = ["devices/${username}/#"] }
                  ]
                  %s
                }
                """.formatted(cloud.port(), port, listener));
    }

    private void assertConfined(String options, String own, String other) throws Exception {
        assertThat(publish(options, other)).contains("Not authorized");
        assertThat(publish(options, own)).isEmpty();
    }

    private void assertRefused(String options, String reason) throws Exception {
        assertThat(publish(options, "pump-7")).isNotEmpty();
        awaitRefusal(reason);
    }

    private void awaitRefusal(String reason) {
        await().untilAsserted(() -> assertThat(
                        service.json("/listener").path("refused_logins").toString())
                .contains(reason));
    }

    private void awaitLog(String text) {
        await(text).until(() -> service.log().contains(text));
    }

    /** Returns the client's errors. */
    private String publish(String options, String device) throws Exception {
        return shell.run("mosquitto_pub -V 5 -h localhost -q 1 -m 1 -t devices/%s/t %s 2>&1 || echo failed"
                .formatted(device, options));
    }

    private String overTls(String options) {
        return "-p %d --cafile %s %s".formatted(tlsPort, authority.certificate(), options);
    }

    private String with(KeyPairFiles identity) {
        return overTls("--cert " + identity.certificate() + " --key " + identity.key());
    }

    private JsonNode verify() {
        return service.status().post("/bridges/up/verify?topic=devices/probe&timeout_s=45", "");
    }

    private SSLSocket tlsSocket() throws IOException {
        SSLSocket socket = (SSLSocket) SslBundle.of(new PemSslStoreBundle(
                        null, PemSslStoreDetails.forCertificate(Files.readString(authority.certificate()))))
                .createSslContext()
                .getSocketFactory()
                .createSocket("localhost", tlsPort);
        socket.startHandshake();
        return socket;
    }
}
