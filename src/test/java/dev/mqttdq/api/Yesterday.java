package dev.mqttdq.api;

import dev.mqttdq.lifecycle.History;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A day behind the bridges and queues that pictures are taken of: their remote, or consumer, was away for some hours.
 */
final class Yesterday {

    private static final int MINUTES = 24 * 60;
    private static final int AWAY = 700;
    private static final int BACK = 880;

    private Yesterday() {}

    static History of(Supplier<List<History.Sample>> now) {
        try {
            Path directory = Files.createTempDirectory("history");
            int last = (int) (Instant.now().getEpochSecond() / 60);
            Files.write(
                    directory.resolve("noted.csv"),
                    Stream.of("to-cloud", "plant-south", "orders")
                            .flatMap(name -> IntStream.range(0, MINUTES)
                                    .mapToObj(minute -> line(name, last - MINUTES + 1 + minute, minute)))
                            .toList());
            return new History(now, new DiskCatalog(directory), ".", InstantSource.system());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String line(String name, int when, int minute) {
        int taken = (int) (9_000 + 4_000 * Math.sin(minute / 230.0) + minute * 7_919 % 700);
        boolean away = minute >= AWAY && minute < BACK;
        int waiting = away ? 9_000 * (minute - AWAY) : Math.max(0, 9_000 * (BACK - AWAY) - 16_000 * (minute - BACK));
        boolean draining = minute >= BACK && waiting > 0;
        int given = away ? 0 : draining ? taken + 16_000 : taken;
        return String.join(
                ",",
                String.valueOf(when),
                name,
                String.valueOf(taken),
                String.valueOf(given),
                "0",
                String.valueOf(minute < AWAY ? 0 : waiting),
                away ? "disconnected" : "ok");
    }
}
