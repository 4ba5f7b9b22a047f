package dev.mqttdq.file;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.disk.log.FaultyDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileTest {

    @Test
    void fsyncsTheContentBeforeTheRenameAndTheDirectoryAfterIt(@TempDir Path directory) throws IOException {
        List<String> steps = new ArrayList<>();
        FaultyDisk disk = new FaultyDisk();
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public void beforeForce(Path file) {
                steps.add("fsync " + file.getFileName());
            }

            @Override
            public void beforeMove(Path source, Path target) {
                steps.add("rename to " + target.getFileName());
            }

            @Override
            public void beforeDirectorySync(Path synced) {
                steps.add("fsync " + synced);
            }
        });

        AtomicFile.write(disk, directory.resolve("state"), ByteBuffer.wrap(new byte[] {1, 2}));

        assertThat(steps).endsWith("fsync state.new", "rename to state", "fsync " + directory);
        assertThat(directory.resolve("state")).hasBinaryContent(new byte[] {1, 2});
    }
}
