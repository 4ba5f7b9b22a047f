package dev.mqttdq.queues.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.store.QueueFixture;
import dev.mqttdq.store.StoredMessage;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DispatchCheckpointTest {

    @TempDir
    Path directory;

    private DispatchCheckpoint open() {
        return new DispatchCheckpoint(new DiskCatalog(directory), "q.sent", null);
    }

    private static ApplicationMessage arrivedAt(long millis) {
        return QueueFixture.message("x").arrivingAt(millis);
    }

    @Test
    void anOffsetReusedAfterARestoreGetsAnotherId() {
        assertThat(open().messageId(7, arrivedAt(1_000)))
                .isEqualTo(open().messageId(7, arrivedAt(1_000)))
                .isNotEqualTo(open().messageId(7, arrivedAt(2_000)));
    }

    @Test
    void aMessageDeliveredUnderVersion1KeepsItsIdAndCountsAsRedelivered() throws IOException {
        Files.write(
                directory.resolve("q.sent"),
                ByteBuffer.allocate(88).putLong(1_000).putLong(8).array());
        assertThat(open().mayHaveDelivered(new StoredMessage(7, arrivedAt(36), null)))
                .isTrue();

        open().advance(List.of(new StoredMessage(20, arrivedAt(36), null)), 2_000);

        assertThat(open().messageId(7, arrivedAt(36))).isEqualTo("7");
        assertThat(open().messageId(8, arrivedAt(36))).isEqualTo("8-10");
    }
}
