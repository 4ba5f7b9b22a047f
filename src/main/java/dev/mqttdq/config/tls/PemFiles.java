package dev.mqttdq.config.tls;

import dev.mqttdq.config.RegularFile;
import dev.mqttdq.message.Printable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.ssl.pem.PemContent;

/** Reads the PEM files that a configuration names. */
public final class PemFiles {

    private static final int MAX_FILES = 2_000;

    /** The names of certificate files: one of four extensions, or a hash from {@code openssl rehash}. */
    private static final Pattern CERTIFICATE_NAME =
            Pattern.compile("(?i)[^.].*\\.(crt|pem|cer|der)|\\p{XDigit}{8}\\.\\d+");

    /**
     * Matches the names of disabled files and backups. An operator who renames a file to {@code ca.revoked.crt} means
     * to stop trusting it.
     */
    private static final Pattern DISABLED_NAME =
            Pattern.compile("(?i)#.*|.*[._-](disabled?|bak|backup|revoked)[._-].*");

    private static final Pattern OTHER_PEM = Pattern.compile("-----BEGIN [A-Z0-9 ]*(KEY|CRL|REQUEST|PARAMETERS)-----");
    private static final Pattern SIGNING_REQUEST =
            Pattern.compile("-----BEGIN (NEW )?CERTIFICATE REQUEST-----[^-]*+-----END[A-Z ]*+-----");

    private PemFiles() {}

    public static String text(Path file) throws IOException {
        String text = new String(RegularFile.read(file), StandardCharsets.UTF_8);
        // Spring would take any other text for a file name, and quote it in its error.
        if (!PemContent.isPresentInText(text)) {
            throw new IOException(file + " contains no PEM data");
        }
        return text;
    }

    /** Reads an unencrypted PEM file. For any other format, the exception says how to convert it. */
    public static String unencryptedText(Path file) throws IOException {
        String text = new String(RegularFile.read(file), StandardCharsets.UTF_8);
        if (text.contains("BEGIN ENCRYPTED") || text.contains("4,ENCRYPTED")) {
            throw new IOException("encrypted keys need ssl.bundle; or decrypt it with 'openssl pkey'");
        }
        if (!PemContent.isPresentInText(text)) {
            throw new IOException(
                    "it is not in PEM format; convert DER with 'openssl x509' or 'openssl pkey', and use ssl.bundle for PKCS#12");
        }
        return text;
    }

    public static List<X509Certificate> certificates(Path file) throws IOException {
        return parse(text(file));
    }

    /**
     * The certificates of the files in a directory. Other files, such as keys and revocation lists, are ignored.
     *
     * @param skipped receives the name of each disabled, backup or unusable certificate file, with the cause
     */
    public static List<X509Certificate> certificatesIn(Path directory, Consumer<String> skipped) throws IOException {
        if (!Files.exists(directory)) {
            throw new NoSuchFileException(directory.toString(), null, "does not exist");
        }
        if (!Files.isDirectory(directory)) {
            throw new IOException(directory + " is not a directory");
        }
        List<Path> files;
        try (Stream<Path> entries = Files.list(directory)) {
            files = entries.limit(MAX_FILES + 1).sorted().toList();
        }
        if (files.size() > MAX_FILES) {
            throw new IOException(directory + " has more than " + MAX_FILES + " files");
        }
        List<X509Certificate> certificates = new ArrayList<>();
        for (Path file : files) {
            try {
                if (!Files.isDirectory(file)) {
                    certificates.addAll(trustedIn(file));
                }
            } catch (IOException e) {
                skipped.accept("skipped " + Printable.of(String.valueOf(file.getFileName())) + ": " + e.getMessage());
            }
        }
        if (certificates.isEmpty()) {
            throw new IOException(directory + " contains no readable PEM certificate");
        }
        return certificates.stream().distinct().toList();
    }

    private static List<X509Certificate> trustedIn(Path file) throws IOException {
        String name = String.valueOf(file.getFileName());
        // An unreadable file is not always an error, because directories of certificates often hold the private keys of
        // other users.
        boolean isReadable = Files.isRegularFile(file) && Files.isReadable(file);
        String text = isReadable ? new String(RegularFile.read(file), StandardCharsets.UTF_8) : "";
        if (text.contains("BEGIN TRUSTED CERTIFICATE-") && !text.contains("BEGIN CERTIFICATE-")) {
            throw new IOException("OpenSSL's trust settings are not supported; convert it with 'openssl x509'");
        }
        if (!text.contains("BEGIN CERTIFICATE-")) {
            if (CERTIFICATE_NAME.matcher(name).matches()
                    && !OTHER_PEM.matcher(text).find()) {
                throw new IOException(isReadable ? "it contains no PEM certificate" : "it cannot be read");
            }
            return List.of();
        }
        if (!CERTIFICATE_NAME.matcher(name).matches()) {
            throw new IOException(
                    "it is hidden, or its name does not end in .crt, .pem, .cer or .der; move it elsewhere, or rename it to trust it");
        }
        if (DISABLED_NAME.matcher(name).matches()) {
            throw new IOException(
                    "its name marks it as disabled or as a backup; move it elsewhere, or rename it to trust it");
        }
        try {
            return parse(text);
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw new IOException("it is incomplete or damaged; replace it", e);
        }
    }

    /** @throws IllegalStateException if the text has no certificate, or a damaged one */
    public static List<X509Certificate> parse(String text) {
        // Remove signing requests first, because Spring would parse one as a certificate.
        String rest = SIGNING_REQUEST.matcher(text).replaceAll("");
        if (!rest.equals(text) && !rest.contains("CERTIFICATE-")) {
            throw new IllegalStateException(
                    "it is a certificate signing request, not a certificate; have the CA sign it");
        }
        return Objects.requireNonNull(PemContent.of(rest)).getCertificates();
    }

    /**
     * The first certificate, followed by its issuers in order. Like OpenSSL, this accepts any order, and repeated or
     * unrelated certificates. Java's key stores reject those.
     */
    static List<X509Certificate> chain(String text) {
        List<X509Certificate> remaining = new ArrayList<>(new LinkedHashSet<>(parse(text)));
        List<X509Certificate> chain = new ArrayList<>(List.of(remaining.remove(0)));
        while (true) {
            X509Certificate last = chain.get(chain.size() - 1);
            List<X509Certificate> named = remaining.stream()
                    .filter(other -> other.getSubjectX500Principal().equals(last.getIssuerX500Principal()))
                    .toList();
            if (named.isEmpty()) {
                return chain;
            }
            X509Certificate issuer = named.stream()
                    .filter(other -> named.size() == 1 || isIssuer(other, last))
                    .findFirst()
                    .orElse(named.get(0));
            remaining.remove(issuer);
            chain.add(issuer);
        }
    }

    static boolean isIssuer(X509Certificate authority, X509Certificate certificate) {
        if (!authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            // The names can match although the signature does not, because a renewed CA has the same name and another
            // key.
            return false;
        }
    }
}
