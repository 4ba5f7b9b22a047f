package dev.mqttdq.config.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.config.InvalidConfigurationException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigFileTest {

    @TempDir
    Path directory;

    @Test
    void readsTextWithoutByteOrderMark() throws Exception {
        Path file = Files.writeString(directory.resolve("x.conf"), "\uFEFFbridges {}");

        assertThat(new ConfigFile(file).read()).isEqualTo("bridges {}");
    }

    @Test
    void rejectsAnythingButATextFile() throws Exception {
        Path latin = Files.write(directory.resolve("l.conf"), "ü".getBytes(StandardCharsets.ISO_8859_1));

        assertThatThrownBy(() -> new ConfigFile(latin).read())
                .isInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("mqtt-dq.config-file: must name a file in UTF-8, not '" + latin);
        assertThatThrownBy(() -> new ConfigFile(directory.resolve("none")).read())
                .hasMessageContaining("must name a file that exists");
        assertThatThrownBy(() -> new ConfigFile(directory).read())
                .hasMessageContaining("must name a file that can be read");
    }

    @Test
    void neverReadsUnboundedFiles() throws Exception {
        Path device = Files.createSymbolicLink(directory.resolve("zero.conf"), Path.of("/dev/zero"));
        Path huge = directory.resolve("huge.conf");
        try (RandomAccessFile file = new RandomAccessFile(huge.toFile(), "rw")) {
            file.setLength(1L << 40);
        }

        assertThatThrownBy(() -> new ConfigFile(device).read())
                .hasMessageContaining("must name a file that can be read");
        assertThat(new ConfigFile(device).fingerprint()).isEqualTo("IOException");
        assertThatThrownBy(() -> new ConfigFile(huge).read())
                .hasMessageContainingAll("is too large", "the limit is", "password_file");
        assertThat(new ConfigFile(huge).fingerprint()).isEqualTo("large-" + (1L << 40));
    }

    @Test
    void followsSymbolicLinks() throws Exception {
        Path target = Files.writeString(directory.resolve("target"), "bridges {}");

        assertThat(new ConfigFile(Files.createSymbolicLink(directory.resolve("link.conf"), target)).read())
                .isEqualTo("bridges {}");
    }
}
