package dev.mqttdq.listener.transport;

import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** Finds the user name in a client certificate that the TLS handshake has verified. */
public final class ClientCertificates {

    private ClientCertificates() {}

    /** @throws CertificateException with a message for the operator, unless there is exactly one common name */
    public static String username(SSLSession session) throws CertificateException {
        try {
            X509Certificate certificate = (X509Certificate) session.getPeerCertificates()[0];
            // A resumed session skips the verification, and can outlive the certificate.
            certificate.checkValidity();
            List<Object> names = new ArrayList<>();
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                Attribute commonName = part.toAttributes().get("CN");
                if (commonName != null) {
                    names.addAll(Collections.list(commonName.getAll()));
                }
            }
            if (names.size() == 1
                    && names.get(0) instanceof String name
                    && !name.isEmpty()
                    && name.chars().noneMatch(Character::isISOControl)) {
                return name;
            }
            throw new CertificateException("the client certificate needs exactly one printable common name");
        } catch (SSLPeerUnverifiedException e) {
            throw new CertificateException("no client certificate, which ssl.verify = verify_peer requires", e);
        } catch (CertificateExpiredException | CertificateNotYetValidException e) {
            throw new CertificateException(ClientErrors.OUTSIDE_VALIDITY, e);
        } catch (NamingException e) {
            throw new CertificateException("the subject of the client certificate is malformed", e);
        }
    }
}
