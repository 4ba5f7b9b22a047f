package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.listener.access.Limits;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.WireClient;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

/** TLS by an SSL bundle of Spring's. */
class ListenerTlsIT {

    private final int port = Ports.free();
    private final ListenerFixture fixture = ListenerFixture.with(withBundle(port));

    @TempDir
    private Path directory;

    private CertificateAuthority authority;

    @BeforeEach
    void issue() {
        authority = CertificateAuthority.create(directory, "authority");
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private static Listener withBundle(int port) {
        return ListenerFixture.at(ListenerFixture.open(port), Switch.ON, port, "queues");
    }

    @Test
    void deliversOverTls() throws Exception {
        fixture.bundles.registerBundle("queues", bundle(authority.issue("localhost")));
        fixture.start();
        try (WireClient client = new WireClient(connect())) {
            assertThat(client.connectCode(connect ->
                            connect.protocolVersion(MqttVersion.MQTT_5).clientId("c")))
                    .isZero();
            client.subscribe("$queue/orders");
            fixture.queues.publish("orders", "t", "x".repeat(500_000));
            fixture.queues.publish("orders", "t", "1");

            assertThat(WireClient.text(client.nextPublish())).hasSize(500_000);
            assertThat(WireClient.text(client.nextPublish())).isEqualTo("1");
        }
    }

    @Test
    void newConnectionsDoNotEvictASlowLogin() throws IOException {
        fixture.bundles.registerBundle("queues", bundle(authority.issue("localhost")));
        fixture.start();
        List<WireClient> idle = new ArrayList<>();
        try (WireClient slow = new WireClient(connect())) {
            for (int i = 0; i <= Limits.DEFAULT.unauthenticated(); i++) {
                idle.add(WireClient.open(port));
            }
            idle.get(0).awaitClose();

            assertThat(slow.connectCode(connect -> connect.clientId("slow"))).isZero();
        } finally {
            idle.forEach(WireClient::close);
        }
    }

    @Test
    void sendsTheDisconnectReasonOverTls() throws Exception {
        fixture.bundles.registerBundle("queues", bundle(authority.issue("localhost")));
        fixture.start();
        try (WireClient client = new WireClient(connect())) {
            client.connectCode(
                    connect -> connect.protocolVersion(MqttVersion.MQTT_5).clientId("c"));
            client.sendHex("50 02 00 01");

            assertThat(client.nextDisconnect()).isEqualTo(0x82);
            client.awaitClose();
        }
    }

    @Test
    void closesNonTlsConnectionsWithoutLoggingThePassword() {
        fixture.bundles.registerBundle("queues", bundle(authority.issue("localhost")));
        fixture.start();
        try (ListenerLog log = ListenerLog.started();
                WireClient client = WireClient.open(port)) {
            client.sendHex("10 18 00 04 4d 51 54 54 04 c2 00 3c 00 01 78 00 01 75 00 06 73 33 63 72 65 74");

            client.awaitClose();
            await().untilAsserted(() -> assertThat(log.text()).contains("closed the connection", "does not use TLS"));
            assertThat(log.text()).doesNotContain("733363726574", "s3cret");
        }
        fixture.awaitConnections(0);
    }

    @Test
    void usesARotatedCertificateForNewConnections() throws Exception {
        fixture.bundles.registerBundle("queues", bundle(authority.issue("localhost", "old.example")));
        fixture.start();
        try (WireClient before = new WireClient(connect())) {
            before.connectCode(
                    connect -> connect.protocolVersion(MqttVersion.MQTT_5).clientId("c"));

            fixture.bundles.updateBundle("queues", bundle(authority.issue("localhost", "new.example")));

            await().atMost(ListenerFixture.PATIENCE).until(() -> names().contains("new.example"));
            before.ping();
        }
    }

    @Test
    void keepsTheOldCertificateIfTheRotatedOneIsInvalid() throws Exception {
        fixture.bundles.registerBundle("queues", bundle(authority.issue("localhost", "old.example")));
        fixture.start();

        fixture.bundles.updateBundle(
                "queues", bundle(new KeyPairFiles(directory.resolve("no.crt"), directory.resolve("no.key"))));

        await().until(() -> !fixture.listener().certificates().unusable().isEmpty());
        assertThat(names()).contains("old.example");
    }

    @Test
    @Tag("slow")
    void waitsForABundleThatIsMissing() {
        fixture.listener().start();
        await().atMost(ListenerFixture.PATIENCE)
                .until(() -> fixture.listener().problem().isPresent());
        assertThat(fixture.listener().problem().orElseThrow()).contains("SSL bundle queues");

        fixture.bundles.registerBundle("queues", bundle(authority.issue("localhost")));

        await().atMost(ListenerFixture.PATIENCE).until(() -> Ports.accepts(port));
        await().atMost(ListenerFixture.PATIENCE)
                .until(() -> fixture.listener().problem().isEmpty());
    }

    @Test
    void aTrustStoreInTheBundleOnlyCausesAWarning() throws IOException {
        KeyStore keys = bundle(authority.issue("localhost")).getStores().getKeyStore();
        fixture.bundles.registerBundle("queues", SslBundle.of(SslStoreBundle.of(keys, null, keys)));
        fixture.start();
        try (WireClient client = new WireClient(connect())) {
            assertThat(client.connectCode(connect -> connect.clientId("c"))).isZero();
        }
        assertThat(fixture.listener().certificates().warnings())
                .singleElement()
                .asString()
                .contains("verify_peer");
    }

    private String names() throws IOException {
        try (SSLSocket socket = connect()) {
            X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            return String.valueOf(certificate.getSubjectAlternativeNames());
        } catch (java.security.cert.CertificateParsingException e) {
            throw new SSLException(e);
        }
    }

    private SSLSocket connect() throws IOException {
        SSLContext context = SslBundle.of(new PemSslStoreBundle(
                        null, PemSslStoreDetails.forCertificate(location(authority.certificate()))))
                .createSslContext();
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("localhost", port);
        socket.startHandshake();
        return socket;
    }

    private static SslBundle bundle(KeyPairFiles files) {
        return SslBundle.of(new PemSslStoreBundle(
                PemSslStoreDetails.forCertificate(location(files.certificate())).withPrivateKey(location(files.key())),
                null));
    }

    private static String location(Path file) {
        return file.toUri().toString();
    }
}
