package dev.mqttdq.egress.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.QueueFixture;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeadLetterShutdownTest {

    @Test
    void aMessageStaysInItsQueueIfTheDeadLettersAreClosed(@TempDir Path directory) {
        DeadLetter letter = new DeadLetter(QueueFixture.message("m"), DropReason.HUNG_UP, 1, "", 0);
        DeadLetters letters;
        try (QueueFixture partition = QueueFixture.open(directory)) {
            letters = new DeadLetters(
                    false, 1_000, false, (settings, drops) -> CompletableFuture.completedFuture(partition.queue));
            CompletableFuture<Void> stored = new CompletableFuture<>();
            letters.keep(letter, () -> stored.complete(null));
            QueueFixture.await(stored);
        }

        // A closed partition refuses an append on the calling thread.
        CompletableFuture<Void> settled = new CompletableFuture<>();
        letters.keep(letter, () -> settled.complete(null));

        assertThat(settled).isNotDone();
    }
}
