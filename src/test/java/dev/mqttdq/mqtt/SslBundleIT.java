package dev.mqttdq.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.ssl.pem.PemContent;

/**
 * Client keys from SSL bundles, and the expiry of certificates, against a mosquitto that requires a client certificate.
 */
class SslBundleIT {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String PASSWORD = "store-secret";
    private static final Path SOFT_HSM = Path.of("/usr/lib/softhsm/libsofthsm2.so");

    @TempDir
    Path directory;

    private CertificateAuthority authority;
    private Mosquitto broker;

    @BeforeEach
    void createAuthority() {
        authority = CertificateAuthority.expiringIn(Duration.ofHours(3), directory, "plant");
    }

    @AfterEach
    void stopBroker() {
        if (broker != null) {
            broker.close();
        }
    }

    /**
     * The plain listener is the local broker, and the TLS listener is the remote, which logs the certificate's name.
     */
    private ServiceProcess.Builder service(String name, KeyPairFiles server, String more) {
        broker = Mosquitto.builder()
                .tls(server)
                .clientCertificatesOf(authority.certificate())
                .identityAsUsername()
                .build();
        broker.start();
        return ServiceProcess.builder(name, directory.resolve("data"))
                .config("""
                local.server = "%s"
                remotes.cloud {
                  server = "127.0.0.1:%d", max_reconnect_delay_s = 1
                  ssl { enable = true, verify = verify_peer, bundle = site, cacertfile = "%s" }
                }
                bridges.up { remote = cloud, filter_topic = "in/#", remote_topic = "out/${topic}", pool_size = 1 }
                """.formatted(broker.address(), broker.tlsPort(), authority.certificate()) + more);
    }

    private void assertForwardsAs(String identity, ServiceProcess service) {
        await().atMost(PATIENCE).until(() -> broker.log().contains("u'" + identity + "'"));
        service.status().awaitOk("up");
        try (Subscriber subscriber = Subscriber.to(broker, "out/#")) {
            Publisher.publishAll(broker, 5, 1, "in/a");
            assertThat(subscriber.awaitDistinct(5).outOfOrder()).isEmpty();
        }
    }

    private Path pkcs12(KeyPairFiles... keys) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (int i = 0; i < keys.length; i++) {
            store.setKeyEntry(
                    "key" + i,
                    PemContent.load(keys[i].key()).getPrivateKey(),
                    PASSWORD.toCharArray(),
                    PemContent.load(keys[i].certificate()).getCertificates().toArray(Certificate[]::new));
        }
        Path file = Files.createDirectories(directory.resolve("keys")).resolve("site.p12");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, PASSWORD.toCharArray());
        }
        return file;
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void usesTheSelectedKeyOfAPkcs12FileAndReconnectsAfterAReload() throws Exception {
        Path file = pkcs12(authority.issue("unused"), authority.issue("first"), authority.issue("also-unused"));
        String undefined = """
                remotes.typo { server = "127.0.0.1:1", ssl { enable = true, bundle = sight } }
                bridges.typo { remote = typo, filter_topic = "other/#", remote_topic = "x/${topic}" }
                """;
        try (ServiceProcess service = service("pkcs12", authority.issue("127.0.0.1"), undefined)
                .property("spring.ssl.bundle.jks.site.keystore.location", file.toString())
                .property("spring.ssl.bundle.jks.site.keystore.password", PASSWORD)
                .property("spring.ssl.bundle.jks.site.key.alias", "key1")
                .property("spring.ssl.bundle.jks.site.reload-on-update", "true")
                .property("spring.ssl.bundle.watch.file.quiet-period", "2s")
                .inside()
                .start()
                .awaitReady()) {
            assertForwardsAs("first", service);

            pkcs12(authority.issue("unused"), authority.issue("second"));

            assertForwardsAs("second", service);
            assertThat(broker.log()).doesNotContain("unused");
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(service.get("/stats/typo").body())
                            .contains("cannot use the SSL bundle 'sight': it is not defined", "[site]"));
        }
    }

    @Test
    @Tag("slow")
    @Tag("ci")
    void usesAnEncryptedKeyAndAnnouncesTheExpiryOfEachCertificate() throws Exception {
        KeyPairFiles own = authority.issueExpiringIn(Duration.ofHours(1), "site7");
        Path encrypted = directory.resolve("encrypted.key");
        run(
                Programs.require("openssl").toString(),
                "pkcs8",
                "-topk8",
                "-v2",
                "aes-256-cbc",
                "-passout",
                "pass:" + PASSWORD,
                "-in",
                own.key().toString(),
                "-out",
                encrypted.toString());
        try (ServiceProcess service = service("expiry", authority.issueExpiringIn(Duration.ofHours(2), "127.0.0.1"), "")
                .property(
                        "spring.ssl.bundle.pem.site.keystore.certificate",
                        own.certificate().toString())
                .property("spring.ssl.bundle.pem.site.keystore.private-key", encrypted.toString())
                .property("spring.ssl.bundle.pem.site.keystore.private-key-password", PASSWORD)
                .inside()
                .start()
                .awaitReady()) {
            assertForwardsAs("site7", service);

            long expiry = PemContent.load(own.certificate())
                    .getCertificates()
                    .get(0)
                    .getNotAfter()
                    .toInstant()
                    .getEpochSecond();
            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(service.json("/status").path("config_warnings").toString())
                        .contains(
                                "spring.ssl.bundle.site: the certificate 'CN=site7' expires at",
                                "remotes.cloud: the server's certificate 'CN=127.0.0.1' expires at",
                                "remotes.cloud: the CA certificate 'CN=plant' expires at");
                List<String> metrics = service.management("/actuator/prometheus")
                        .body()
                        .lines()
                        .toList();
                assertThat(metrics)
                        .filteredOn(line -> line.matches("mqtt_dq_certificate_expiring\\{.*} 1.0"))
                        .hasSize(3);
                assertThat(metrics)
                        .filteredOn(
                                line -> line.matches("mqtt_dq_certificate_expiry_timestamp_seconds\\{.*role=\"own\".*"))
                        .map(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                        .containsExactly(expiry);
            });
            assertThat(service.json("/status").path("status").asString()).isEqualTo("ok");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"EC", "PKCS8"})
    @Tag("slow")
    void signsWithAKeyThatCannotLeaveItsPkcs11Token(CertificateAuthority.KeyFormat format) throws Exception {
        Programs.assumeInstalled(Programs.find("softhsm2-util").isPresent() && Files.exists(SOFT_HSM), "softhsm2");
        Files.writeString(
                directory.resolve("softhsm2.conf"),
                "directories.tokendir = " + Files.createDirectory(directory.resolve("tokens")) + "\n");
        run("softhsm2-util", "--init-token", "--free", "--label", "site", "--so-pin", "87654321", "--pin", PASSWORD);
        Path provider = Files.writeString(directory.resolve("pkcs11.cfg"), """
                name = token
                library = %s
                slotListIndex = 0
                attributes(*, CKO_PRIVATE_KEY, *) = {
                  CKA_SENSITIVE = true
                  CKA_EXTRACTABLE = false
                }
                """.formatted(SOFT_HSM));
        Path file = pkcs12(authority.issue(format, "gateway"));
        run(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-importkeystore",
                "-srckeystore",
                file.toString(),
                "-srcstorepass",
                PASSWORD,
                "-destkeystore",
                "NONE",
                "-deststoretype",
                "PKCS11",
                "-deststorepass",
                PASSWORD,
                "-addprovider",
                "SunPKCS11",
                "-providerarg",
                provider.toString());
        Files.delete(file);
        Path security =
                Files.writeString(directory.resolve("pkcs11.security"), "security.provider.12=SunPKCS11 " + provider);

        ServiceProcess.Builder site = service("pkcs11", authority.issue("127.0.0.1"), "")
                .env("SOFTHSM2_CONF", directory.resolve("softhsm2.conf").toString())
                .jvmOption("-Djava.security.properties=" + security)
                .property("spring.ssl.bundle.jks.site.keystore.type", "PKCS11")
                .property("spring.ssl.bundle.jks.site.keystore.provider", "SunPKCS11-token");
        try (ServiceProcess service = site.property("spring.ssl.bundle.jks.site.keystore.password", "wrong")
                .start()
                .awaitReady()) {
            awaitWarning(service, "CKR_PIN_INCORRECT");
        }
        try (ServiceProcess service = site.property("spring.ssl.bundle.jks.site.keystore.password", PASSWORD)
                .start()
                .awaitReady()) {
            assertForwardsAs("gateway", service);
            assertThat(service.log()).doesNotContain(PASSWORD);
        }
    }

    private void run(String... command) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment()
                .put("SOFTHSM2_CONF", directory.resolve("softhsm2.conf").toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    private static void awaitWarning(ServiceProcess service, String text) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(
                                service.json("/status").path("config_warnings").toString())
                        .contains(text));
    }

    @Test
    @Tag("slow")
    void anUnusableKeyStoreStopsOnlyItsConnection() throws Exception {
        Path file = directory.resolve("keys/site.p12");
        try (ServiceProcess service = service("unusable-store", authority.issue("127.0.0.1"), "")
                .property("spring.ssl.bundle.jks.site.keystore.location", file.toString())
                .property("spring.ssl.bundle.jks.site.keystore.password", PASSWORD)
                .property("spring.ssl.bundle.jks.site.reload-on-update", "true")
                .property("spring.ssl.bundle.watch.file.quiet-period", "2s")
                .start()
                .awaitReady()) {
            Publisher.publishAll(broker, 3, 1, "in/early");
            service.status().await("up", stats -> stats.queued() == 3);
            awaitWarning(service, "spring.ssl.bundle.site: cannot load it");
            assertThat(service.management("/actuator/health").statusCode()).isEqualTo(200);

            pkcs12(authority.issue("first"));
            service.status().await("up", stats -> stats.publish() == 3);
            Files.writeString(file, "damaged");
            awaitWarning(service, "the previous version stays in use");
            assertForwardsAs("first", service);
            assertThat(broker.log()).containsOnlyOnce("u'first'");
        }
    }

    @Test
    @Tag("slow")
    void aBadRenewalKeepsTheWorkingConnection() throws Exception {
        KeyPairFiles own = authority.issue("first");
        String files = "remotes.cloud.ssl { bundle = null, certfile = \"%s\", keyfile = \"%s\" }"
                .formatted(own.certificate(), own.key());
        try (ServiceProcess service = service("bad-renewal", authority.issue("127.0.0.1"), files)
                .start()
                .awaitReady()) {
            assertForwardsAs("first", service);

            replace(own, new KeyPairFiles(authority.issue("unmatched").certificate(), own.key()));
            awaitWarning(service, "the key does not match");
            replace(own, authority.issueExpired("expired"));
            awaitWarning(service, "expired on");
            replace(own, CertificateAuthority.create(directory, "other").issue("foreign"));
            awaitWarning(service, "a handshake with the renewed certificates failed");
            assertForwardsAs("first", service);
            assertThat(broker.log()).containsOnlyOnce("u'first'");

            replace(own, authority.issue("second"));
            assertForwardsAs("second", service);
        }
    }

    private static void replace(KeyPairFiles files, KeyPairFiles next) throws IOException {
        WholeFile.write(files.key(), Files.readString(next.key()));
        WholeFile.write(files.certificate(), Files.readString(next.certificate()));
    }

    @Test
    @Tag("slow")
    void verifiesAHostWithAnUnderscoreAgainstTheUsableFilesOfADirectory() throws Exception {
        broker = Mosquitto.builder().tls(authority.issue("cloud_broker")).build();
        broker.start();
        String pem = Files.readString(authority.certificate());
        Path trusted = Files.createDirectory(directory.resolve("trusted"));
        Files.writeString(trusted.resolve("ca.crt"), pem);
        Files.writeString(trusted.resolve("half.crt"), pem.substring(0, 200));
        Path disabled = Files.createDirectory(directory.resolve("disabled"));
        Files.writeString(disabled.resolve("ca.crt.disabled"), pem);
        String bridge = """
                remotes.%%s { server = "%%s:%d", ssl { enable = true, cacertdir = "%%s" } }
                bridges.%%1$s { remote = %%1$s, filter_topic = in, remote_topic = out }
                """.formatted(broker.tlsPort());
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost cloud_broker other_broker\n");
        try (ServiceProcess service = ServiceProcess.builder("underscore", directory.resolve("data"))
                .jvmOption("-Djdk.net.hosts.file=" + hosts)
                .property("mqtt-dq.local.server", broker.address())
                .config(bridge.formatted("up", "cloud_broker", trusted)
                        + bridge.formatted("other", "other_broker", trusted)
                        + bridge.formatted("off", "cloud_broker", disabled))
                .start()
                .awaitReady()) {
            service.status().awaitOk("up");
            awaitWarning(service, "skipped half.crt");
            awaitWarning(service, "skipped ca.crt.disabled");
            await().untilAsserted(() -> assertThat(service.get("/stats").body())
                    .contains("does not name other_broker", "no readable PEM certificate"));
        }
    }
}
