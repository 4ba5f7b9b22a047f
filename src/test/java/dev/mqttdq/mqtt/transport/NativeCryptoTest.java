package dev.mqttdq.mqtt.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Provider;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class NativeCryptoTest {

    private static final String PLATFORM = "Linux " + System.getProperty("os.arch");

    @TempDir
    Path temporary;

    @Test
    @EnabledOnOs(
            value = OS.LINUX,
            architectures = {"amd64", "aarch64"})
    void encryptsAsTheJdkDoesAndLeavesNoFile() throws Exception {
        Provider provider = NativeCrypto.load(PLATFORM, temporary);

        assertThat(provider.getInfo()).startsWith("AmazonCorrettoCryptoProvider");
        assertThat(encrypt(Cipher.getInstance("AES/GCM/NoPadding", provider)))
                .isEqualTo(encrypt(Cipher.getInstance("AES/GCM/NoPadding", "SunJCE")));
        assertThat(temporary).isEmptyDirectory();
        assertThatThrownBy(() -> NativeCrypto.requireGenericSecrets(provider))
                .as("remove that check once the provider passes it")
                .hasMessageContainingAll("does not support TLS 1.3", "Generic");
    }

    private static byte[] encrypt(Cipher cipher) throws GeneralSecurityException {
        cipher.init(
                Cipher.ENCRYPT_MODE, new SecretKeySpec(new byte[32], "AES"), new GCMParameterSpec(128, new byte[12]));
        return cipher.doFinal(new byte[1_000]);
    }

    /** This also shows that the other architecture's library is on the class path. */
    @Test
    void namesTheLinkersErrorAndLeavesNoFile() {
        String other = PLATFORM.equals("Linux amd64") ? "Linux aarch64" : "Linux amd64";

        assertThatThrownBy(() -> NativeCrypto.load(other, temporary))
                .isInstanceOf(GeneralSecurityException.class)
                .hasMessageContainingAll("UnsatisfiedLinkError", "libcrypto-provider.so", "noexec");
        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void namesAnUnusableTemporaryDirectory() {
        Path missing = temporary.resolve("missing");

        assertThatThrownBy(() -> NativeCrypto.load("Linux amd64", missing))
                .isInstanceOf(GeneralSecurityException.class)
                .hasMessageContaining(missing + " (java.io.tmpdir) must be writable");
    }

    @Test
    void namesAnUnsupportedPlatform() {
        assertThatThrownBy(() -> NativeCrypto.load("Linux arm", temporary))
                .hasMessage("there is no native library for Linux arm");
    }
}
