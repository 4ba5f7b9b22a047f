package dev.mqttdq.listener.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.tls.PemFiles;
import dev.mqttdq.config.tls.RevocationLists;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientCertificatesTest {

    private static final Duration HOUR = Duration.ofHours(1);

    private final ClientCertificates certificates = new ClientCertificates();

    @TempDir
    Path directory;

    private CertificateAuthority root;
    private Instant now = Instant.now();

    @BeforeEach
    void create() {
        root = CertificateAuthority.create(directory, "root");
    }

    @Test
    void refusesAResumedSessionWhoseCertificateHasExpired() throws IOException {
        SSLSession session = resumed(root.issueExpired("pump-3").certificate());

        assertThatThrownBy(() -> certificates.verify(session))
                .hasMessageStartingWith("the client certificate 'pump-3' has expired");
    }

    @Test
    void aRevokedIntermediateCaRevokesItsDevicesWhetherItIsSentOrTrusted() throws Exception {
        CertificateAuthority sub = root.intermediate("sub");
        Path device = sub.issue("pump-3").certificate();
        byte[] list = bytes(root.revoke(HOUR, sub.certificate()));

        certificates.use(RevocationLists.parse(list, read(root.certificate())));
        assertThat(certificates.revocation(resumed(device, sub.certificate()))).isPresent();

        certificates.use(RevocationLists.parse(list, read(root.certificate(), sub.certificate())));
        assertThat(certificates.revocation(resumed(device))).isPresent();
        assertThat(certificates.revocation(resumed(root.issue("pump-7").certificate())))
                .isEmpty();
    }

    @Test
    void readsSeveralListsOrOneInDerFormat() throws Exception {
        KeyPairFiles device = root.issue("pump-3");
        String own = root.revoke(HOUR, device.certificate());
        String foreign = CertificateAuthority.create(directory, "other").revoke(HOUR);
        byte[] der = Base64.getMimeDecoder().decode(own.replaceAll("-----.*-----", ""));

        RevocationLists both = RevocationLists.parse(bytes(foreign + own), read(root.certificate()));
        assertThat(both.isRevoked(read(device.certificate()).get(0))).isTrue();
        assertThat(both.warnings("crlfile", now)).singleElement().asString().contains("no CA", "'CN=other'");
        assertThat(RevocationLists.parse(der, List.of())
                        .isRevoked(read(device.certificate()).get(0)))
                .isTrue();
        assertThatThrownBy(() -> RevocationLists.parse(bytes(foreign + own.substring(0, 100)), List.of()))
                .hasMessageContaining("incomplete");
    }

    @Test
    void readsConcatenatedListsInAnyMixOfFormats() throws Exception {
        List<Path> devices = List.of(
                root.issue("a").certificate(),
                root.issue("b").certificate(),
                root.issue("c").certificate());
        List<String> lists = new ArrayList<>();
        for (Path device : devices) {
            lists.add(root.revoke(HOUR, device));
        }
        for (int formats = 0; formats < 16; formats++) {
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            for (int i = 0; i < lists.size(); i++) {
                String pem = lists.get(i);
                boolean isDer = ((formats >> i) & 1) == 1;
                file.write(isDer ? Base64.getMimeDecoder().decode(pem.replaceAll("-----.*-----", "")) : bytes(pem));
                file.write(bytes(formats < 8 ? "" : "\n"));
            }

            RevocationLists all = RevocationLists.parse(file.toByteArray(), List.of());

            assertThat(read(devices.toArray(Path[]::new))).allMatch(all::isRevoked);
            assertThatThrownBy(
                            () -> RevocationLists.parse(Arrays.copyOf(file.toByteArray(), file.size() - 9), List.of()))
                    .hasMessageContaining("incomplete");
        }
    }

    @Test
    void aListThatFitsTheHeapAloneIsAcceptedAtAStartButNotAsARenewal() throws Exception {
        MemoryBudget memory = new MemoryBudget(32 << 20);
        byte[] small = bytes(root.revoke(HOUR));
        byte[] large = Arrays.copyOf(small, 1 << 20);

        RevocationLists inUse = RevocationLists.NONE.replacedBy(large, List.of(), memory);

        assertThat(inUse.replacedBy(small, List.of(), memory)).isNotSameAs(inUse);
        assertThatThrownBy(() -> inUse.replacedBy(Arrays.copyOf(large, large.length + 1), List.of(), memory))
                .isInstanceOf(RevocationLists.RestartRequiredException.class)
                .hasMessageContainingAll("needs a heap of more than 64 MB", "restart the service");
        assertThatThrownBy(() -> RevocationLists.NONE.replacedBy(new byte[2 << 20], List.of(), memory))
                .hasMessageContainingAll("needs a heap of more than 40 MB", "raise -Xmx");
    }

    @Test
    void aLargeListThatIsUnchangedPreventsNoOtherChange() throws Exception {
        MemoryBudget memory = new MemoryBudget(32 << 20);
        Path device = root.issue("pump-3").certificate();
        byte[] large = Arrays.copyOf(bytes(root.revoke(HOUR, device)), 1 << 20);
        RevocationLists inUse = RevocationLists.NONE.replacedBy(large, List.of(), memory);
        assertThat(inUse.warnings("crlfile", now)).singleElement().asString().contains("no CA");

        RevocationLists withNewCa = inUse.replacedBy(large.clone(), read(root.certificate()), memory);

        assertThat(withNewCa.warnings("crlfile", now)).isEmpty();
        assertThat(withNewCa.isRevoked(read(device).get(0))).isTrue();
        assertThat(inUse.replacedBy(large.clone(), List.of(), memory)).isSameAs(inUse);
        assertThatThrownBy(() -> RevocationLists.NONE.replacedBy(new byte[0], List.of(), memory))
                .hasMessageContaining("contains no revocation list");
    }

    @Test
    void forgetsAnExpiringDeviceAnHourAfterItsLastConnection() throws IOException {
        ExpiringDevices devices = new ExpiringDevices(() -> now, () -> 10);
        X509Certificate expiring =
                read(root.issueExpiringIn(HOUR, "pump-3").certificate()).get(0);
        Runnable takenOver = devices.connected("pump-3", expiring);
        Runnable closed = devices.connected("pump-3", expiring);
        takenOver.run();

        now = now.plus(HOUR.multipliedBy(2));
        assertThat(devices.warnings()).singleElement().asString().contains("'CN=pump-3' expired at");

        closed.run();
        assertThat(devices.warnings()).hasSize(1);
        now = now.plus(HOUR.plusSeconds(1));
        assertThat(devices.warnings()).isEmpty();
    }

    /** A session that has the certificates of an earlier handshake, and nothing else. */
    private static SSLSession resumed(Path... chain) throws IOException {
        Certificate[] peer = read(chain).toArray(Certificate[]::new);
        return (SSLSession) Proxy.newProxyInstance(
                ClientCertificatesTest.class.getClassLoader(),
                new Class<?>[] {SSLSession.class},
                (proxy, method, arguments) -> peer);
    }

    private static List<X509Certificate> read(Path... files) throws IOException {
        List<X509Certificate> all = new ArrayList<>();
        for (Path file : files) {
            all.addAll(PemFiles.certificates(file));
        }
        return all;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
