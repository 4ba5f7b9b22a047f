package dev.mqttdq.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * The password that is generated for the operator's account if none is configured. Only the service's user can read its
 * file, and it is never logged.
 */
public record GeneratedPassword(Path dataDir) {

    public Path file() {
        return dataDir.resolve("operator-password").toAbsolutePath().normalize();
    }

    public String read() throws IOException {
        return Files.readString(file()).strip();
    }

    /** The stored password. A missing or empty file gets a new one. */
    public String readOrCreate() throws IOException {
        String password = Files.exists(file()) ? read() : "";
        if (password.isEmpty()) {
            password = UUID.randomUUID().toString();
            AtomicFile.write(Disk.REAL, file(), StandardCharsets.UTF_8.encode(password + "\n"));
        }
        return password;
    }
}
