package dev.mqttdq.config.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.testkit.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PemFilesTest {

    @Test
    void skipsAndNamesTheFilesThatWereSetAside(@TempDir Path directory) throws IOException {
        Path trusted = Files.createDirectory(directory.resolve("trusted"));
        List<String> active = List.of("ca.crt", "old-ca.pem", "ca-new.crt", "root.2026.crt", "1a2b3c4d.0", "PLANT.CER");
        List<String> aside = List.of(
                "plant",
                "ca.crt.1",
                "ca.crt.retired",
                ".ca.crt",
                "ca.crt.disabled",
                "ca.disabled.crt",
                "ca.crt.BAK",
                "ca.crt~",
                "ca.crt.old",
                "ca.crt.dpkg-old",
                "ca.crt.rpmsave",
                "ca.crt.20260115",
                ".ca.crt.swp",
                "#ca.crt#");
        for (String name : Stream.concat(active.stream(), aside.stream()).toList()) {
            Files.copy(CertificateAuthority.create(directory, "ca").certificate(), trusted.resolve(name));
        }
        List<String> skipped = new ArrayList<>();

        assertThat(PemFiles.certificatesIn(trusted, skipped::add)).hasSameSizeAs(active);
        assertThat(skipped)
                .map(text -> text.replaceAll("^skipped |: .*", ""))
                .containsExactlyInAnyOrderElementsOf(aside);
    }
}
