package dev.mqttdq.config.validation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Notice;
import dev.mqttdq.config.reload.ConfigurationLoader;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialFilesTest {

    private static final String REQUEST =
            "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n";

    @TempDir
    Path directory;

    private CertificateAuthority authority;
    private KeyPairFiles own;

    @BeforeEach
    void issue() {
        authority = CertificateAuthority.create(directory, "ca");
        own = authority.issue("localhost");
    }

    @Test
    void namesASigningRequestAndSkipsOneBesideTheCertificate() throws IOException {
        Files.writeString(own.certificate(), REQUEST + Files.readString(own.certificate()));
        assertThat(check("")).isEmpty();

        Files.writeString(own.certificate(), REQUEST);
        assertThat(check("")).singleElement().asString().contains("ssl.certfile", "certificate signing request");
    }

    @Test
    void warnsOfARevocationListAmongTheCasUnlessItIsTheCrlfileToo() throws IOException {
        Files.writeString(authority.certificate(), authority.revoke(Duration.ofHours(1)), StandardOpenOption.APPEND);

        assertThat(check("")).containsExactly(CredentialFiles.IGNORED_REVOCATIONS);
        assertThat(check("crlfile = \"" + authority.certificate() + "\"")).isEmpty();
    }

    @Test
    void warnsOfACrlfileWithoutAList() throws IOException {
        assertThat(check("crlfile = \"" + authority.certificate() + "\""))
                .singleElement()
                .asString()
                .contains("ssl.crlfile", "no revocation list");
    }

    @Test
    void warnsOfAUserWhoIsAlsoInThePasswordFile() throws IOException {
        Path passwords = Files.writeString(directory.resolve("passwords"), "pump:$2y$05$" + "a".repeat(53));
        Path file = Files.writeString(
                directory.resolve("a.conf"),
                "listener { password_file = \"%s\", users { pump = \"{noop}a\", fan = \"{noop}b\" } }"
                        .formatted(passwords));

        assertThat(CredentialFiles.check(ConfigurationLoader.ofFile(file, null, name -> null), any -> true))
                .singleElement()
                .asString()
                .contains("both list pump.");
    }

    private List<String> check(String more) throws IOException {
        Path file = Files.writeString(
                directory.resolve("a.conf"),
                "listener.ssl { certfile = \"%s\", keyfile = \"%s\", cacertfile = \"%s\", verify = verify_peer, %s }"
                        .formatted(own.certificate(), own.key(), authority.certificate(), more));
        return CredentialFiles.check(ConfigurationLoader.ofFile(file, null, name -> null), any -> true).stream()
                .map(Notice::text)
                .toList();
    }
}
