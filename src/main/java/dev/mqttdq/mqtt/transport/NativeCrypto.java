package dev.mqttdq.mqtt.transport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Security;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Installs the Amazon Corretto Crypto Provider when the service first needs TLS. JSSE still runs the protocol, and only
 * its algorithms are replaced. Without the optimizing compiler, the JDK's AES-GCM is about 60 times slower.
 * Thread-safe.
 */
public final class NativeCrypto {

    /** Security providers belong to the JVM. Only the service enables this one, so that no command loads it. */
    public static final NativeCrypto OF_PROCESS = new NativeCrypto();

    private static final Logger log = LoggerFactory.getLogger(NativeCrypto.class);
    private static final String PACKAGE = "com.amazon.corretto.crypto.provider.";
    private static final Map<String, String> CLASSIFIERS =
            Map.of("Linux amd64", "linux-x86_64", "Linux aarch64", "linux-aarch_64");

    private boolean pending;
    private volatile State state = State.jdk("mqtt-dq.native-crypto is false");

    /**
     * @param provider {@code JDK}, or the name and version of the native provider
     * @param reason why the JDK's algorithms are in use
     */
    public record State(String provider, @Nullable String reason) {

        static State jdk(String reason) {
            return new State("JDK", reason);
        }
    }

    private NativeCrypto() {}

    /** Lets the next {@link #install} load the library. */
    public synchronized void enable() {
        pending = true;
        state = State.jdk("no broker or listener has used TLS yet");
    }

    public State state() {
        return state;
    }

    /** Call this before keys are parsed, because the provider converts a foreign key at each use. May block briefly. */
    public synchronized void install() {
        if (!pending) {
            return;
        }
        pending = false;
        try {
            Provider provider = load(
                    System.getProperty("os.name") + " " + System.getProperty("os.arch"),
                    Path.of(System.getProperty("java.io.tmpdir")));
            if (tlsUsesGenericSecrets()) {
                requireGenericSecrets(provider);
            }
            Security.insertProviderAt(provider, 1);
            state = new State(provider.getInfo(), null);
        } catch (GeneralSecurityException e) {
            state = State.jdk(String.valueOf(e.getMessage()));
            log.warn(
                    "TLS uses the JDK's slower cryptography, because {}. To accept that, set mqtt-dq.native-crypto=false",
                    e.getMessage());
        }
    }

    /**
     * @param platform the operating system and the architecture, as Java names them
     * @throws GeneralSecurityException with a message for the operator
     */
    static Provider load(String platform, Path temporary) throws GeneralSecurityException {
        String classifier = CLASSIFIERS.get(platform);
        if (classifier == null) {
            throw new GeneralSecurityException("there is no native library for " + platform);
        }
        Provider provider;
        try {
            provider = unpackAndLoad(classifier, temporary);
        } catch (IOException | ReflectiveOperationException | LinkageError e) {
            throw new GeneralSecurityException(
                    "the native library cannot be loaded (" + NestedExceptionUtils.getMostSpecificCause(e)
                            + "); it needs glibc, and " + temporary
                            + " (java.io.tmpdir) must be writable and not mounted with noexec",
                    e);
        }
        try {
            // This waits for the provider's self-tests. Oracle's JDK also demands a signed jar here.
            Cipher.getInstance("AES/GCM/NoPadding", provider);
        } catch (GeneralSecurityException | SecurityException e) {
            throw new GeneralSecurityException("this JVM rejects the native provider (" + e + ")", e);
        }
        return provider;
    }

    /**
     * Whether the JDK's TLS asks a key agreement for a secret of the type "Generic". Releases after Java 25 do, and so
     * do updates of older releases that have the hybrid key exchange of JEP 527.
     */
    private static boolean tlsUsesGenericSecrets() {
        return Runtime.version().feature() > 25
                || Class.forName(Object.class.getModule(), "sun.security.ssl.HybridProvider") != null;
    }

    /**
     * Tests the key agreement of a TLS 1.3 handshake with this provider. If it failed in a real handshake, Java would
     * not try another provider.
     */
    static void requireGenericSecrets(Provider provider) throws GeneralSecurityException {
        KeyPair keys = KeyPairGenerator.getInstance("EC", provider).generateKeyPair();
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH", provider);
        agreement.init(keys.getPrivate());
        agreement.doPhase(keys.getPublic(), true);
        try {
            agreement.generateSecret("Generic");
        } catch (GeneralSecurityException e) {
            throw new GeneralSecurityException(
                    "the native provider does not support TLS 1.3 on Java " + Runtime.version() + " (" + e.getMessage()
                            + ")",
                    e);
        }
    }

    private static Provider unpackAndLoad(String classifier, Path temporary)
            throws IOException, ReflectiveOperationException {
        // The provider then asks its class loader for the library, instead of unpacking a second copy.
        System.setProperty(PACKAGE + "useExternalLib", "true");
        // Random numbers are no bottleneck, and the JDK's generator needs no native memory for each thread.
        System.setProperty(PACKAGE + "registerSecureRandom", "false");
        Path directory = Files.createTempDirectory(temporary, "mqtt-dq-crypto");
        Path library = directory.resolve("libcrypto-provider.so");
        try {
            Class<?> type =
                    new ProviderJarLoader(classifier, library).loadClass(PACKAGE + "AmazonCorrettoCryptoProvider");
            Provider provider = (Provider) type.getField("INSTANCE").get(null);
            if (type.getMethod("getLoadingError").invoke(provider) instanceof Throwable failure) {
                // The provider attaches the linker's error to a note that it has skipped its own copy.
                Throwable[] attempts = failure.getSuppressed();
                throw new IOException(attempts.length == 0 ? failure : attempts[0]);
            }
            return provider;
        } finally {
            Files.deleteIfExists(library);
            Files.delete(directory);
        }
    }
}
