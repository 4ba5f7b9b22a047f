package dev.mqttdq.store.disk.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mqttdq.store.disk.file.PartitionDirectory;
import dev.mqttdq.store.disk.file.UnreadablePages;
import dev.mqttdq.store.disk.log.FaultyDisk;
import dev.mqttdq.store.engine.SettledOffsets;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettledStoreTest {

    @Test
    void aCheckpointAfterAPartialWriteIsReadable(@TempDir Path directory) {
        FaultyDisk disk = new FaultyDisk();
        SettledStore store = new SettledStore(new PartitionDirectory(directory, disk));
        store.write(new SettledOffsets(1), new SettledOffsets(1), 10, true);
        disk.watch(new FaultyDisk.Watcher() {
            @Override
            public int writableBytes(int offered) {
                return 10;
            }

            @Override
            public void beforeWrite(Path file, long position, ByteBuffer bytes) throws IOException {
                if (position % JournalPages.PAGE_BYTES > 0) {
                    throw new IOException("No space left on device");
                }
            }
        });
        SettledOffsets settled = new SettledOffsets(5);
        assertThatThrownBy(() -> store.write(settled, settled, 10, true)).hasMessageContaining("No space left");
        disk.watch(new FaultyDisk.Watcher() {});

        store.write(settled, settled, 10, true);
        store.close();

        SettledStore.State state = store.read(new UnreadablePages(disk, 1));
        assertThat(state.settled().low()).isEqualTo(5);
        assertThat(state.last()).isTrue();
    }
}
