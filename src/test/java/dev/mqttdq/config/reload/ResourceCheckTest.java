package dev.mqttdq.config.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.Problem;
import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ResourceCheckTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"certfile", "keyfile", "cacertfile", "crlfile"})
    void aStartWithAnUnusableCertificateFileKeepsTheLastGoodFile(String key) throws IOException {
        CertificateAuthority authority = CertificateAuthority.create(directory, "ca");
        KeyPairFiles own = authority.issue("localhost");
        Path list = Files.writeString(directory.resolve("ca.crl"), authority.revoke(Duration.ofHours(1)));
        String good = """
                listener { enabled = true, address = "127.0.0.1", port = 0, ssl.verify = verify_peer }
                listener.ssl { certfile = "%s", keyfile = "%s", cacertfile = "%s", crlfile = "%s" }
                """.formatted(own.certificate(), own.key(), authority.certificate(), list);
        start(good).close();

        try (ConfigurationService service = start(good + "listener.ssl." + key + " = typo")) {
            assertThat(service.state().lastReload().problems())
                    .extracting(Problem::key)
                    .containsExactly("queues.listener.ssl." + key);
            assertThat(directory.resolve("data/last-good-file.json")).content().doesNotContain("typo");
        }
    }

    private ConfigurationService start(String text) {
        ConfigurationSources sources = ConfigurationSources.hocon("");
        sources.property(
                        "mqtt-dq.config-file",
                        WholeFile.write(directory.resolve("c.conf"), text).toString())
                .property("mqtt-dq.data-dir", directory.resolve("data").toString());
        ConfigurationService service = new ConfigurationService(
                sources.serviceLoader(), Executors.newSingleThreadScheduledExecutor(), Clock.systemUTC());
        service.startSaving();
        return service;
    }
}
