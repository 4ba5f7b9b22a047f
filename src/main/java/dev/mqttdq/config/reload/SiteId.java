package dev.mqttdq.config.reload;

import dev.mqttdq.config.binding.Findings;
import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import dev.mqttdq.file.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The random part of the default client IDs, stored in the data directory. The host name would not do: gateways often share one,
 * and containers change theirs. Thread-safe.
 */
final class SiteId {

    private final Path dataDir;
    private final Path file;
    private final boolean stores;
    private @Nullable String id;

    /** @param stores false for commands, which must not write to the data directory and use zeros if it has no ID */
    SiteId(Path dataDir, boolean stores) {
        this.dataDir = dataDir;
        this.file = dataDir.resolve("site-id");
        this.stores = stores;
    }

    /** A disk failure is a warning, and the ID then lasts until the process exits. */
    synchronized String get(Findings findings) {
        if (id != null) {
            return id;
        }
        String value = HexFormat.of().toHexDigits(stores ? new SecureRandom().nextInt() : 0);
        try {
            String stored = Files.exists(file)
                    ? Files.readString(file, StandardCharsets.ISO_8859_1).strip()
                    : "";
            if (stored.matches("[0-9a-f]{8}")) {
                value = stored;
            } else if (stores) {
                PrivateFiles.createDirectories(dataDir);
                AtomicFile.write(Disk.REAL, file, StandardCharsets.US_ASCII.encode(value + "\n"));
            }
        } catch (IOException e) {
            findings.warn("defaults: cannot use " + file + " (" + e
                    + "), so the client IDs change at the next start; fix the data directory or set clientid_prefix");
        }
        id = value;
        return value;
    }
}
