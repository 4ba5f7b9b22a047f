package dev.mqttdq.config.tls;

import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemContent;
import org.springframework.boot.ssl.pem.PemSslStore;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;

/**
 * A certificate chain and its private key. They are parsed one after the other, so that a caller can name the file that
 * is at fault. Immutable.
 */
public final class PemKeyPair {

    /** Has no certificate and no key. */
    public static final PemKeyPair EMPTY = new PemKeyPair(List.of(), null);

    private final List<X509Certificate> chain;
    private final @Nullable PrivateKey key;

    private PemKeyPair(List<X509Certificate> chain, @Nullable PrivateKey key) {
        this.chain = chain;
        this.key = key;
    }

    /** @throws IllegalStateException if the text has no certificate, or a damaged one */
    public static PemKeyPair ofChain(String pem) {
        return new PemKeyPair(PemFiles.chain(pem), null);
    }

    /** @throws IllegalStateException if the text has no usable key */
    public PemKeyPair withKey(String pem) {
        return new PemKeyPair(chain, Objects.requireNonNull(PemContent.of(pem)).getPrivateKey());
    }

    /** The first certificate of a chain that is not empty. */
    public X509Certificate certificate() {
        return chain.get(0);
    }

    /** Whether there is a key, and it belongs to the {@link #certificate}. */
    public boolean keyMatches() throws GeneralSecurityException {
        return key != null && matches(key, certificate());
    }

    public SslBundle bundle() {
        PemSslStore keys = chain.isEmpty() ? null : PemSslStore.of(chain, key);
        return SslBundle.of(new PemSslStoreBundle(keys, null));
    }

    /** Whether the certificate belongs to the key. */
    public static boolean matches(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(
                switch (key.getAlgorithm()) {
                    case "RSA", "RSASSA-PSS" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    case "DSA" -> "SHA256withDSA";
                    default -> key.getAlgorithm();
                });
        signature.initSign(key);
        signature.update((byte) 1);
        byte[] signed = signature.sign();
        try {
            signature.initVerify(certificate.getPublicKey());
            signature.update((byte) 1);
            return signature.verify(signed);
        } catch (InvalidKeyException | SignatureException e) {
            // The certificate's key has another type or size.
            return false;
        }
    }
}
