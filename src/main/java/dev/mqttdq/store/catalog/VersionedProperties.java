package dev.mqttdq.store.catalog;

import dev.mqttdq.store.StorageException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A state document in Java properties syntax. Its first line is the comment {@code #version=<n>}, which cannot collide
 * with a key.
 *
 * @param version 0 for a document without that line, as disk formats 1 and 2 have them
 */
public record VersionedProperties(int version, Properties properties) {

    private static final Pattern VERSION = Pattern.compile("#version=(\\d{1,9})\\R");

    /**
     * A missing document reads as an empty one of the supported version.
     *
     * @throws StorageException of kind NEWER if its version is above the supported one
     */
    public static VersionedProperties read(Catalog catalog, String key, int supported) {
        return parse(catalog.read(key), catalog.locate(key), supported);
    }

    public static VersionedProperties parse(Optional<byte[]> stored, String location, int supported) {
        Properties properties = new Properties();
        byte[] document = stored.orElse(null);
        if (document == null) {
            return new VersionedProperties(supported, properties);
        }
        Matcher header = VERSION.matcher(new String(document, StandardCharsets.ISO_8859_1));
        int version = header.lookingAt() ? Integer.parseInt(header.group(1)) : 0;
        if (version > supported) {
            throw StorageException.newer(location + " (format " + version + ")", supported);
        }
        try {
            properties.load(new ByteArrayInputStream(document));
        } catch (IOException | IllegalArgumentException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT,
                    location + " is corrupt (" + e.getMessage() + "); restore it from a backup",
                    e);
        }
        return new VersionedProperties(version, properties);
    }

    public void write(Catalog catalog, String key) {
        catalog.write(key, encode(), Catalog.Durability.DURABLE);
    }

    public byte[] encode() {
        ByteArrayOutputStream document = new ByteArrayOutputStream();
        try {
            properties.store(document, "version=" + version);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return document.toByteArray();
    }
}
