package dev.mqttdq.listener.transport;

import dev.mqttdq.config.tls.RevocationLists;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Checks a client certificate at each login, after the TLS handshake has verified it. A resumed TLS session skips that
 * verification, so the certificate may have expired or been revoked since. Thread-safe.
 */
public final class ClientCertificates {

    private volatile RevocationLists revocations = RevocationLists.NONE;

    /**
     * Sets the revocation lists, and returns whether they have changed. If so, the connected clients must be checked
     * again.
     */
    public boolean use(RevocationLists current) {
        boolean changed = !current.equals(revocations);
        revocations = current;
        return changed;
    }

    /** @throws CertificateException with a message for the operator, if the client has no usable certificate */
    public X509Certificate verify(SSLSession session) throws CertificateException {
        List<X509Certificate> chain = chainOf(session);
        if (chain.isEmpty()) {
            throw new CertificateException("no client certificate, which ssl.verify = verify_peer requires");
        }
        X509Certificate certificate = chain.get(0);
        requireValidity(certificate);
        Optional<RefusedCertificateException> revoked = revocation(session);
        if (revoked.isPresent()) {
            throw revoked.get();
        }
        if (commonName(certificate)
                .filter(name -> name.chars().noneMatch(Character::isISOControl))
                .isEmpty()) {
            throw new RefusedCertificateException(certificate, "needs exactly one printable common name");
        }
        return certificate;
    }

    /** Present if the client's certificate, or one of its CAs, is revoked. */
    public Optional<RefusedCertificateException> revocation(SSLSession session) {
        List<X509Certificate> chain = chainOf(session);
        return chain.stream().anyMatch(revocations::isRevoked)
                ? Optional.of(new RefusedCertificateException(chain.get(0), "is revoked by ssl.crlfile"))
                : Optional.empty();
    }

    private static List<X509Certificate> chainOf(SSLSession session) {
        try {
            return Stream.of(session.getPeerCertificates())
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (SSLPeerUnverifiedException e) {
            // The client has sent no certificate.
            return List.of();
        }
    }

    static void requireValidity(X509Certificate certificate) throws RefusedCertificateException {
        try {
            certificate.checkValidity();
        } catch (CertificateExpiredException e) {
            throw new RefusedCertificateException(
                    certificate,
                    "has expired at " + certificate.getNotAfter().toInstant()
                            + "; renew it, or correct the system clock");
        } catch (CertificateNotYetValidException e) {
            throw new RefusedCertificateException(
                    certificate,
                    "is not valid before " + certificate.getNotBefore().toInstant() + "; correct the system clock");
        }
    }

    /**
     * The certificate's common name, which becomes the client's user name. Returns the whole subject if the certificate
     * does not have exactly one common name.
     */
    public static String nameOf(X509Certificate certificate) {
        return commonName(certificate)
                .orElseGet(() -> certificate.getSubjectX500Principal().getName());
    }

    private static Optional<String> commonName(X509Certificate certificate) {
        List<Object> names = new ArrayList<>();
        try {
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                Attribute commonName = part.toAttributes().get("CN");
                if (commonName != null) {
                    names.addAll(Collections.list(commonName.getAll()));
                }
            }
        } catch (NamingException e) {
            // A malformed subject has no usable name, and the refusal shows it.
            return Optional.empty();
        }
        return names.size() == 1 && names.get(0) instanceof String name && !name.isEmpty()
                ? Optional.of(name)
                : Optional.empty();
    }
}
