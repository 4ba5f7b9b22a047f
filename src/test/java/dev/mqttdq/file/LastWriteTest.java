package dev.mqttdq.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LastWriteTest {

    @TempDir
    Path directory;

    @Test
    void findsTheNewestFileBeforeTheLimit() throws IOException {
        write("up/shared-journal", 5_000);
        write("down/0/journal", 7_000);
        write("down/1/journal", 9_000);

        assertThat(LastWrite.before(9_000, List.of(directory.resolve("up"), directory.resolve("down"))))
                .isEqualTo(7_000);
    }

    @Test
    void aMissingDirectoryHasNoTime() {
        assertThat(LastWrite.before(Long.MAX_VALUE, List.of(directory.resolve("new"))))
                .isZero();
    }

    private void write(String name, long millis) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setLastModifiedTime(Files.createFile(file), FileTime.fromMillis(millis));
    }
}
