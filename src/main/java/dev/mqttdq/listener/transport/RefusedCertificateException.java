package dev.mqttdq.listener.transport;

import dev.mqttdq.message.Printable;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

/** Why a client certificate is refused, in a message for the operator. */
public final class RefusedCertificateException extends CertificateException {

    private static final long serialVersionUID = 1L;

    private final String name;

    /** @param reason continues a sentence about the certificate */
    RefusedCertificateException(X509Certificate certificate, String reason) {
        this(Printable.of(ClientCertificates.nameOf(certificate)), reason);
    }

    private RefusedCertificateException(String name, String reason) {
        super("the client certificate '" + name + "' " + reason);
        this.name = name;
    }

    /** The common name, or else the whole subject. It may be unverified, so use it only for display. */
    public String name() {
        return name;
    }
}
