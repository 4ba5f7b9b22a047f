package dev.mqttdq.config.source;

import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.value.MemoryBudget;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * The file that {@code mqtt-dq.config-file} names.
 *
 * @param path absolute; may be a symbolic link
 */
public record ConfigFile(Path path) {

    /** The text that follows the name of a file without settings in a warning or error. */
    public static final String IS_EMPTY =
            " is empty and may be truncated; write 'bridges {}' if it is meant to have no bridges";

    /** The length of a fingerprint. It is long enough to make an accidental collision negligible. */
    private static final int FINGERPRINT_BYTES = 8;

    private static final String KEY = SpringSettings.PREFIX + ".config-file";

    /** The file name, whose extension selects the format. */
    public String name() {
        return String.valueOf(path.getFileName());
    }

    /**
     * The parsed content of the file.
     *
     * @throws InvalidConfigurationException if the file is missing, unreadable or malformed
     */
    public Map<String, Object> tree() {
        return ConfigFileFormats.parse(name(), read());
    }

    /** The whole file, in UTF-8. */
    public String read() {
        if (isTooLarge()) {
            throw new InvalidConfigurationException(
                    List.of(new Problem(name(), null, InputLimits.tooLarge(MemoryBudget.OF_PROCESS))));
        }
        try {
            return RegularFile.text(path);
        } catch (NoSuchFileException e) {
            throw refusal("must name a file that exists");
        } catch (RegularFile.NotUtf8Exception e) {
            throw refusal("must name a file in UTF-8");
        } catch (IOException e) {
            throw refusal("must name a file that can be read");
        }
    }

    /** A short hash of the content that reveals nothing about it. The file may be missing. */
    public String fingerprint() {
        if (isTooLarge()) {
            return "large-" + path.toFile().length();
        }
        try {
            return fingerprint(RegularFile.read(path));
        } catch (IOException e) {
            return e.getClass().getSimpleName();
        }
    }

    private boolean isTooLarge() {
        return path.toFile().length() > InputLimits.maxBytes(MemoryBudget.OF_PROCESS);
    }

    static String fingerprint(byte[] content) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content), 0, FINGERPRINT_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    private InvalidConfigurationException refusal(String allowed) {
        return new InvalidConfigurationException(List.of(new Problem(KEY, path.toString(), allowed)));
    }
}
