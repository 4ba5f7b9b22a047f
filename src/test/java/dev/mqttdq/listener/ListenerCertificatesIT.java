package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.ListenerSsl;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.settings.SslSettings.Verify;
import dev.mqttdq.response.ListenerView.RefusedLogin;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.WholeFile;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

/** Client certificates, revocation lists and the diagnoses of a TLS port. */
@Tag("slow")
@Tag("ci")
class ListenerCertificatesIT {

    private static final int NOT_AUTHORIZED = 0x87;
    private static final Duration HOUR = Duration.ofHours(1);

    private final int port = Ports.free();
    private final int plainPort = Ports.free();
    private final ListenerFixture fixture = ListenerFixture.with(ListenerFixture.open(plainPort));

    @TempDir
    private Path directory;

    private CertificateAuthority authority;
    private KeyPairFiles gateway;
    private Path list;
    private Duration timeout = Duration.ofMinutes(1);

    @BeforeEach
    void issue() throws IOException {
        authority = CertificateAuthority.create(directory, "ca");
        gateway = authority.issue("localhost");
        list = Files.writeString(directory.resolve("ca.crl"), authority.revoke(HOUR));
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aRevokedDeviceIsDisconnectedAndCannotResumeItsSession(String protocol) throws IOException {
        KeyPairFiles stolen = authority.issue("pump-3");
        SSLContext device = context(stolen);
        start(list);
        SSLSocket first = connect(device, protocol);
        try (WireClient revoked = loggedIn(first);
                WireClient other = loggedIn(connect(context(authority.issue("pump-7")), protocol))) {
            // An unusable certificate must not delay the revocation, and an outdated list still applies.
            WholeFile.write(gateway.certificate(), "damaged");
            WholeFile.write(list, authority.revoke(HOUR.negated(), stolen.certificate()));

            assertThat(revoked.nextDisconnect()).isEqualTo(NOT_AUTHORIZED);
            other.ping();
        }
        SSLSocket second = connect(device, protocol);
        try (WireClient resumed = new WireClient(second)) {
            assertThat(second.getSession().getCreationTime())
                    .isEqualTo(first.getSession().getCreationTime());
            assertThat(login(resumed)).isEqualTo(NOT_AUTHORIZED);
        }
        assertThat(refusals())
                .extracting(RefusedLogin::username, RefusedLogin::reason)
                .containsExactly(tuple("pump-3", "the client certificate 'pump-3' is revoked by ssl.crlfile"));
        assertThat(fixture.listener().certificates().warnings()).anyMatch(text -> text.contains("is outdated since"));
    }

    @Test
    void aNewSettingRevokesConnectedDevicesAndADamagedListRestoresNone() throws IOException {
        KeyPairFiles stolen = authority.issue("pump-3");
        start(null);
        try (WireClient revoked = loggedIn(connect(context(stolen), "TLSv1.3"))) {
            WholeFile.write(list, authority.revoke(HOUR, stolen.certificate()));
            configure(list);

            assertThat(revoked.nextDisconnect()).isEqualTo(NOT_AUTHORIZED);
        }

        WholeFile.write(list, "");
        await().until(() -> !fixture.listener().certificates().unusable().isEmpty());
        assertThat(fixture.listener().certificates().unusable())
                .singleElement()
                .asString()
                .endsWith("so replace the file");
        try (WireClient revoked = new WireClient(connect(context(stolen), "TLSv1.3"))) {
            assertThat(login(revoked)).isEqualTo(NOT_AUTHORIZED);
        }
    }

    @Test
    void namesEachRefusedCertificate() throws IOException {
        start(list);
        CertificateAuthority impostor =
                CertificateAuthority.create(Files.createDirectory(directory.resolve("x")), "ca");

        for (KeyPairFiles device :
                List.of(authority.issueExpired("pump-1"), authority.issueExpired("pump-2"), impostor.issue("pu\nmp"))) {
            SSLContext context = context(device);
            assertThat(catchThrowable(() -> connect(context, "TLSv1.2"))).isInstanceOf(IOException.class);
        }

        await().untilAsserted(() -> assertThat(refusals())
                .extracting(refusal -> refusal.username() + ": " + refusal.reason())
                .satisfiesExactlyInAnyOrder(
                        row -> assertThat(row).startsWith("pump-1: the client certificate 'pump-1' has expired at 2"),
                        row -> assertThat(row).startsWith("pump-2: the client certificate 'pump-2' has expired at 2"),
                        row -> assertThat(row).startsWith("pu?mp: the client certificate 'pu?mp' was not issued")));
    }

    @Test
    void warnsBeforeTheCertificateOfADeviceExpiresUntilItIsRenewed() throws IOException {
        start(list);

        loggedIn(connect(context(authority.issueExpiringIn(HOUR, "pump-3")), "TLSv1.3"))
                .close();
        assertThat(fixture.listener().certificates().warnings())
                .singleElement()
                .asString()
                .contains("the certificate of the device 'CN=pump-3' expires at");

        loggedIn(connect(context(authority.issue("pump-3")), "TLSv1.3")).close();
        assertThat(fixture.listener().certificates().warnings()).isEmpty();
    }

    @Test
    void servesAChainInAnyOrder() throws IOException {
        CertificateAuthority intermediate = authority.intermediate("sub");
        gateway = intermediate.issue("localhost");
        String own = Files.readString(gateway.certificate());
        Files.writeString(
                gateway.certificate(),
                own + Files.readString(authority.certificate()) + own + Files.readString(intermediate.certificate()));
        start(list);

        try (SSLSocket socket = connect(context(authority.issue("pump-3")), "TLSv1.3")) {
            assertThat(socket.getSession().getPeerCertificates()).hasSize(3);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n", "\r\n\r\n\0\r\nQUIT\n \0\0\0"})
    void namesAProxyHeaderOnEveryPort(String header) {
        start(list);

        for (int target : new int[] {port, plainPort}) {
            try (WireClient client = WireClient.open(target)) {
                client.send(header.getBytes(StandardCharsets.ISO_8859_1));
                client.awaitClose();
            }
        }

        assertThat(refusals()).singleElement().satisfies(refusal -> {
            assertThat(refusal.reason()).contains("PROXY protocol");
            assertThat(refusal.count()).isEqualTo(2);
        });
    }

    @Test
    void theHandshakeTimeoutIsASetting() {
        timeout = Duration.ofMillis(300);
        start(list);

        try (WireClient slow = WireClient.open(port)) {
            slow.sendHex("16 03 03");
            slow.awaitClose();
        }

        assertThat(refusals())
                .singleElement()
                .extracting(RefusedLogin::reason)
                .asString()
                .contains("handshake_timeout");
    }

    private void start(@Nullable Path crlfile) {
        configure(crlfile);
        fixture.start();
    }

    private void configure(@Nullable Path crlfile) {
        ListenerSsl ssl = new ListenerSsl(
                port,
                gateway.certificate(),
                gateway.key(),
                authority.certificate(),
                crlfile,
                Verify.VERIFY_PEER,
                null,
                timeout);
        fixture.change(
                any -> new Listener(Switch.ON, null, plainPort, 0, ssl, false, HOUR, 0, null, Map.of(), List.of()));
    }

    private List<RefusedLogin> refusals() {
        return fixture.listener().view("", 0).refusedLogins();
    }

    private SSLContext context(KeyPairFiles device) throws IOException {
        return SslBundle.of(new PemSslStoreBundle(
                        PemSslStoreDetails.forCertificate(Files.readString(device.certificate()))
                                .withPrivateKey(Files.readString(device.key())),
                        PemSslStoreDetails.forCertificate(Files.readString(authority.certificate()))))
                .createSslContext();
    }

    private SSLSocket connect(SSLContext context, String protocol) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("localhost", port);
        socket.setEnabledProtocols(new String[] {protocol});
        socket.startHandshake();
        return socket;
    }

    private static WireClient loggedIn(SSLSocket socket) {
        WireClient client = new WireClient(socket);
        assertThat(login(client)).isZero();
        return client;
    }

    private static int login(WireClient client) {
        return client.connectCode(
                connect -> connect.protocolVersion(MqttVersion.MQTT_5).clientId("c"));
    }
}
