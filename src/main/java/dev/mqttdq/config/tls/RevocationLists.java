package dev.mqttdq.config.tls;

import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.message.Printable;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CRLException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The certificate revocation lists (CRLs) of the listener. This class replaces JSSE's own check, which would refuse
 * every client once a list is outdated, although a site can be offline for weeks. A list applies even if its signature
 * cannot be verified, because it can only deny access, and the operator has installed it. Immutable.
 */
public final class RevocationLists {

    public static final RevocationLists NONE = new RevocationLists(List.of(), List.of(), new byte[0]);

    private static final String BEGIN = "-----BEGIN X509 CRL-----";

    /** A PEM block, or the start of a DER sequence with a long length, which never occurs in UTF-8 text. */
    private static final Pattern LIST =
            Pattern.compile(BEGIN + "(?<base64>[^-]*+)(?<end>-----END X509 CRL-----)?|\\x30[\\x81-\\x84]");

    /**
     * The heap that each byte of the file requires. A parsed list takes up to 16 times its size, and the service needs
     * some heap too.
     */
    private static final int HEAP_PER_BYTE = 20;

    /**
     * The same for a renewal. It holds the old and the new list while traffic flows, so both must fit into half of the
     * heap.
     */
    private static final int HEAP_PER_RENEWED_BYTE = 64;

    private final List<X509CRL> lists;
    private final List<X509CRL> unverified;
    private final List<X509Certificate> authorities;
    private final byte[] source;

    /**
     * The trusted CAs that are revoked themselves. They are tracked here because a client need not send an intermediate
     * CA that the listener trusts, so its chain may not show them.
     */
    private final List<X509Certificate> revokedAuthorities = new ArrayList<>();

    /** The new lists fit into the heap, but not beside those in use. */
    public static final class RestartRequiredException extends IOException {

        private static final long serialVersionUID = 1L;

        RestartRequiredException(String message) {
            super(message);
        }
    }

    private RevocationLists(List<X509CRL> lists, List<X509Certificate> authorities, byte[] source) {
        this.lists = lists;
        this.authorities = List.copyOf(authorities);
        this.source = source;
        unverified = lists.stream()
                .filter(list -> authorities.stream().noneMatch(authority -> isSigned(list, authority)))
                .toList();
        List<X509Certificate> remaining = new ArrayList<>(authorities);
        do {
            remaining.stream().filter(this::isRevoked).toList().forEach(revokedAuthorities::add);
        } while (remaining.removeAll(revokedAuthorities));
    }

    /**
     * Returns the lists that replace these, or this instance if nothing has changed. An unchanged file is not parsed
     * again, so that a large one does not prevent other changes.
     *
     * @throws IOException if parsing could exhaust the heap while these lists are in use
     */
    public RevocationLists replacedBy(byte[] content, List<X509Certificate> trusted, MemoryBudget memory)
            throws IOException, GeneralSecurityException {
        if (lists.isEmpty() || !Arrays.equals(content, source)) {
            requireHeapFor(content.length, memory.heapBytes());
            return parse(content, trusted);
        }
        return trusted.equals(authorities) ? this : new RevocationLists(lists, trusted, source);
    }

    private void requireHeapFor(long fileBytes, long heapBytes) throws IOException {
        long atStart = fileBytes * HEAP_PER_BYTE;
        if (atStart > heapBytes) {
            throw new IOException(String.format(
                    Locale.ROOT,
                    "it needs a heap of more than %d MB (now %d MB); raise -Xmx, or omit expired certificates",
                    atStart >> 20,
                    heapBytes >> 20));
        }
        long whileRunning = Math.max((source.length + fileBytes) * HEAP_PER_BYTE, fileBytes * HEAP_PER_RENEWED_BYTE);
        if (!lists.isEmpty() && whileRunning > heapBytes) {
            throw new RestartRequiredException(String.format(
                    Locale.ROOT,
                    "its renewal needs a heap of more than %d MB (now %d MB); restart the service to load it",
                    whileRunning >> 20,
                    heapBytes >> 20));
        }
    }

    /**
     * @param content any number of lists, each in PEM or DER format
     * @param authorities those of {@code ssl.cacertfile}
     * @throws GeneralSecurityException with a message for the operator
     */
    public static RevocationLists parse(byte[] content, List<X509Certificate> authorities)
            throws GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        String text = new String(content, StandardCharsets.ISO_8859_1);
        List<X509CRL> lists = new ArrayList<>();
        try {
            Matcher found = LIST.matcher(text);
            int position = 0;
            while (found.find(position)) {
                if (found.group("base64") == null) {
                    ByteArrayInputStream rest =
                            new ByteArrayInputStream(content, found.start(), content.length - found.start());
                    lists.add((X509CRL) factory.generateCRL(rest));
                    position = content.length - rest.available();
                } else if (found.group("end") == null) {
                    throw new CRLException("no end line");
                } else {
                    byte[] encoded = Base64.getMimeDecoder().decode(found.group("base64"));
                    lists.add((X509CRL) factory.generateCRL(new ByteArrayInputStream(encoded)));
                    position = found.end();
                }
            }
        } catch (CRLException | IllegalArgumentException e) {
            throw new CRLException("its revocation list is incomplete or damaged", e);
        }
        if (lists.isEmpty()) {
            throw new CRLException("it contains no revocation list; create one with 'openssl ca -gencrl'");
        }
        return new RevocationLists(List.copyOf(lists), authorities, content);
    }

    /** Whether a PEM text contains a list. */
    public static boolean occurIn(String pem) {
        return pem.contains(BEGIN);
    }

    /** Whether the certificate is listed, or was issued by a trusted CA that is revoked. */
    public boolean isRevoked(X509Certificate certificate) {
        return lists.stream().anyMatch(list -> list.isRevoked(certificate))
                || revokedAuthorities.stream().anyMatch(authority -> PemFiles.isIssuer(authority, certificate));
    }

    /** @param key the setting that names the file */
    public List<String> warnings(String key, Instant now) {
        Stream<String> outdated = lists.stream()
                .filter(list -> list.getNextUpdate() != null
                        && list.getNextUpdate().toInstant().isBefore(now))
                .map(list ->
                        "%s: the revocation list of '%s' is outdated since %s, but still applies; install a new one"
                                .formatted(
                                        key, issuer(list), list.getNextUpdate().toInstant()));
        Stream<String> foreign = unverified.stream()
                .map(list -> ("%s: no CA in ssl.cacertfile has signed the revocation list of '%s', so it may revoke"
                                + " nothing; use the list of the devices' CA, or add that CA to ssl.cacertfile")
                        .formatted(key, issuer(list)));
        return Stream.concat(outdated, foreign).toList();
    }

    private static String issuer(X509CRL list) {
        return Printable.of(list.getIssuerX500Principal().getName());
    }

    private static boolean isSigned(X509CRL list, X509Certificate authority) {
        if (!list.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
            return false;
        }
        try {
            list.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            // Another CA has the same name.
            return false;
        }
    }
}
