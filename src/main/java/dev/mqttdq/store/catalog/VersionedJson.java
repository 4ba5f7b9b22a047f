package dev.mqttdq.store.catalog;

import dev.mqttdq.store.StorageException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Reads the catalog's JSON documents, whose field {@code version} names their format. */
public final class VersionedJson {

    private VersionedJson() {}

    /**
     * Checks the version before the caller looks at any other field, so that a newer document is never taken for a
     * corrupt one.
     *
     * @param name the name of the document, for the error message
     * @throws StorageException of kind NEWER if its version is above the supported one
     * @throws tools.jackson.core.JacksonException if it is not JSON
     */
    public static JsonNode read(byte[] document, String name, int supported) {
        JsonNode tree = JsonMapper.shared().readTree(document);
        int version = tree.path("version").asInt(0);
        if (version > supported) {
            throw StorageException.newer(name + " (format " + version + ")", supported);
        }
        return tree;
    }
}
