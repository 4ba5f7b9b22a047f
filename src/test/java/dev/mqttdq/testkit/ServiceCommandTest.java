package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServiceCommandTest {

    @Test
    void aRebuiltJarWithTheSameTimeAndSizeHasAnotherFingerprint(@TempDir Path directory) throws IOException {
        Path jar = Files.writeString(directory.resolve("service.jar"), "old");
        FileTime time = Files.getLastModifiedTime(jar);
        String before = ServiceCommand.fingerprint(jar);
        assertThat(ServiceCommand.fingerprint(jar)).isEqualTo(before);

        Files.setLastModifiedTime(Files.writeString(jar, "new"), time);

        assertThat(ServiceCommand.fingerprint(jar)).isNotEqualTo(before);
    }
}
