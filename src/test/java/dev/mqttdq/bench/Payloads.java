package dev.mqttdq.bench;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** Writes a file of payloads for {@code load.c}: JSON that compresses like real readings, or random pictures. */
final class Payloads {

    /** Far more than the window of a compressor, so that repeating the file gives it no advantage. */
    private static final int FILE_BYTES = 4 << 20;

    private static final int PICTURE_BYTES = 100_000;
    private static final List<String> FIELDS = List.of("temperature", "pressure", "humidity", "current", "flow", "rpm");

    private Payloads() {}

    static Path write(Path file, int bytes) throws IOException {
        Random random = new Random(1);
        try (OutputStream out = Files.newOutputStream(file)) {
            for (int written = 0; written < FILE_BYTES; written += bytes) {
                byte[] payload = bytes < PICTURE_BYTES ? json(bytes, random) : new byte[bytes];
                if (bytes >= PICTURE_BYTES) {
                    random.nextBytes(payload);
                }
                out.write(payload);
            }
        }
        return file;
    }

    private static byte[] json(int bytes, Random random) {
        StringBuilder text = new StringBuilder("{\"t\":" + "0".repeat(19));
        for (int index = 0; ; index++) {
            String name = FIELDS.get(index % FIELDS.size()) + index / FIELDS.size();
            String field = String.format(Locale.ROOT, ",\"%s\":%.2f", name, 100 * random.nextDouble());
            if (text.length() + field.length() >= bytes) {
                return (text + " ".repeat(bytes - text.length() - 1) + "}").getBytes(StandardCharsets.UTF_8);
            }
            text.append(field);
        }
    }
}
