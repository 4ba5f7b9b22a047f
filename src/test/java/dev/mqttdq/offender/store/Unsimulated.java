package dev.mqttdq.offender.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/** Goes around the seams of the simulation. */
final class Unsimulated {

    Thread thread(Runnable task) {
        return new Thread(task);
    }

    Instant now() {
        return Instant.now();
    }

    void delete(Path file) throws IOException {
        Files.delete(file);
    }
}
