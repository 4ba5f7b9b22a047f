package dev.mqttdq.mqtt.transport;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Loads the Amazon Corretto Crypto Provider from the jar for one processor architecture. The application's class loader
 * cannot do that: all of these jars have the same entry names, so the first would always win. It would also verify the
 * jar's signature, which takes longer than everything else. Thread-safe.
 */
final class ProviderJarLoader extends ClassLoader {

    private static final String LIBRARY = "com/amazon/corretto/crypto/provider/libamazonCorrettoCryptoProvider.so";

    private final Map<String, byte[]> entries = new HashMap<>();
    private final Path library;

    /**
     * @param classifier the Maven classifier of the jar
     * @param library the file to create for the native library; the caller deletes it
     */
    ProviderJarLoader(String classifier, Path library) throws IOException {
        super("native-crypto", getPlatformClassLoader());
        this.library = library;
        try (ZipInputStream jar =
                new ZipInputStream(new BufferedInputStream(find(classifier).openStream()))) {
            for (ZipEntry entry = jar.getNextEntry(); entry != null; entry = jar.getNextEntry()) {
                if (entry.getName().equals(LIBRARY)) {
                    Files.copy(jar, library);
                } else if (entry.getName().startsWith("com/")) {
                    entries.put(entry.getName(), jar.readAllBytes());
                }
            }
        }
    }

    private static URL find(String classifier) throws IOException {
        for (URL library :
                Collections.list(ProviderJarLoader.class.getClassLoader().getResources(LIBRARY))) {
            if (library.toString().contains(classifier + ".jar")
                    && library.openConnection() instanceof JarURLConnection jar) {
                return jar.getJarFileURL();
            }
        }
        throw new IOException("the library for " + classifier + " is not on the class path");
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        byte[] code = entries.get(name.replace('.', '/') + ".class");
        if (code == null) {
            throw new ClassNotFoundException(name);
        }
        return defineClass(name, code, 0, code.length);
    }

    @Override
    public @Nullable InputStream getResourceAsStream(String name) {
        byte[] content = entries.get(name);
        return content == null ? null : new ByteArrayInputStream(content);
    }

    @Override
    protected String findLibrary(String name) {
        return library.toAbsolutePath().toString();
    }
}
