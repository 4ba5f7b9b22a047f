package dev.mqttdq.config.site;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.file.AtomicFile;
import dev.mqttdq.file.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The random part of the default client IDs, stored in the data directory. The host name would not do: gateways often
 * share one, and containers change theirs. The file is {@code #version=1} and the ID, on two lines; disk format 4 has
 * only the ID.
 *
 * <p>Thread-safe.
 */
final class SiteId {

    private static final Logger log = LoggerFactory.getLogger(SiteId.class);

    private static final String HEADER = "#version=1\n";
    private static final Pattern CONTENT = Pattern.compile("(?:#version=1\\R)?([0-9a-f]{8})");
    private static final Pattern NEWER = Pattern.compile("#version=([2-9]|[1-9]\\d+)\\R");

    private final Path file;
    private final Path nodeFile;
    private final boolean stores;

    private @Nullable String id;

    /**
     * @param stores false for commands, which must not write to the data directory and use zeros if it has no ID
     */
    SiteId(Path dataDir, boolean stores) {
        this.nodeFile = dataDir.resolve("site-id.node");
        this.file = dataDir.resolve("site-id");
        this.stores = stores;
    }

    /**
     * Reads the ID, or creates it. A disk failure is only a warning, and the new ID then lasts until the process exits.
     */
    synchronized String get(ValidationReport findings) {
        if (id != null) {
            return id;
        }
        String value = HexFormat.of().toHexDigits(stores ? new SecureRandom().nextInt() : 0);
        try {
            String stored = Files.exists(file)
                    ? Files.readString(file, StandardCharsets.ISO_8859_1).strip()
                    : "";
            Matcher content = CONTENT.matcher(stored);
            if (content.matches()) {
                value = content.group(1);
            } else if (NEWER.matcher(stored).lookingAt()) {
                findings.refuse(
                        "data-dir", "a newer version of mqtt-dq wrote " + file + "; upgrade again or restore a backup");
                return value;
            } else if (stores) {
                write(value);
            }
        } catch (IOException e) {
            findings.warn("data-dir: cannot use " + file + " (" + e
                    + "), so the client IDs change at the next start; fix the data directory or set clientid_prefix");
        }
        id = value;
        return value;
    }

    boolean exists() {
        return Files.exists(file);
    }

    synchronized void write(String value) throws IOException {
        Files.deleteIfExists(nodeFile);
        AtomicFile.write(Disk.REAL, file, StandardCharsets.US_ASCII.encode(HEADER + value + "\n"));
        id = value;
    }

    /** The node that first used the ID, as release 0.5.0 recorded it. */
    Optional<String> firstNode() {
        try {
            return Optional.of(exists() && Files.exists(nodeFile) ? RegularFile.text(nodeFile) : "")
                    .filter(text -> text.startsWith(HEADER))
                    .map(text -> text.substring(HEADER.length()).strip())
                    .filter(name -> !name.isEmpty());
        } catch (IOException e) {
            log.warn("Cannot read {} ({}), so a copied data directory is not detected", nodeFile, e.toString());
            return Optional.empty();
        }
    }
}
