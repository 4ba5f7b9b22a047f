package dev.mqttdq.login;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** Checks the hashes of {@code mosquitto_passwd}: {@code $6$salt$sha512} and {@code $7$iterations$salt$pbkdf2}. */
final class MosquittoHashes {

    private static final Pattern FORMAT = Pattern.compile("\\$(?:6|7\\$(\\d+))\\$([^$]+)\\$([^$]+)");
    private static final int BITS = 512;

    private MosquittoHashes() {}

    static boolean isHash(String stored) {
        return FORMAT.matcher(stored).matches();
    }

    /** @throws IllegalArgumentException if the hash is malformed */
    static boolean matches(String password, String stored) {
        Matcher parts = FORMAT.matcher(stored);
        if (!parts.matches()) {
            throw new IllegalArgumentException("not a mosquitto hash");
        }
        byte[] salt = Base64.getDecoder().decode(parts.group(2));
        try {
            byte[] actual = parts.group(1) == null
                    ? sha512(password, salt)
                    : pbkdf2(password, salt, Integer.parseInt(parts.group(1)));
            return MessageDigest.isEqual(actual, Base64.getDecoder().decode(parts.group(3)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM lacks SHA-512", e);
        }
    }

    private static byte[] sha512(String password, byte[] salt) throws GeneralSecurityException {
        MessageDigest digest = MessageDigest.getInstance("SHA-512");
        digest.update(password.getBytes(StandardCharsets.UTF_8));
        return digest.digest(salt);
    }

    private static byte[] pbkdf2(String password, byte[] salt, int iterations) throws GeneralSecurityException {
        return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
                .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, BITS))
                .getEncoded();
    }
}
